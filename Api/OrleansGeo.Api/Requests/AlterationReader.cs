using System.Text.Json;
using OrleansGeo.Api.Views;
using OrleansGeo.Primitives;

namespace OrleansGeo.Api.Requests;

/// <summary>Reads changes of columns from JSON.</summary>
internal static class AlterationReader
{
    private static readonly string[] s_changes = ["name", "type", "sqlType", "nullable", "default", "defaultExpression", "sequence"];

    /// <summary>
    /// Reads the change of a column. The result and the error are both null if an operation has to test the rows: for a declared type, or
    /// else to forbid nulls.
    /// </summary>
    public static TableAlteration? Column(JsonElement body, TableInfo table, string column, out string? sqlType, out GeoError? error)
    {
        var members = new JsonMembers(body);
        var name = members.Text("name");
        var type = members.Choice("type", SchemaWords.Types);
        sqlType = members.Text("sqlType");
        var nullable = members.Flag("nullable");
        var sequence = members.Object("sequence", ConstraintReader.Sequence);
        members.Refuse(SpecReader.WrongName(name, "name", NameKind.Member));

        // The store reports a column that does not exist.
        var position = table.IndexOf(column);
        var known = position < 0 ? null : table.Spec.Columns[position];
        var (value, function) = SpecReader.Default(known?.Type ?? DatumType.None, ValueForms.Of(known?.SqlType), members);
        error = members.Finish();
        if (s_changes.Count(members.IsGiven) != 1
            || !(members.IsGiven("default") || members.IsGiven("sequence") || s_changes.Any(members.Has)))
        {
            error ??= Refusal.Wrong("body", "one-change", $"The body must have exactly one of {string.Join(", ", s_changes)}.");
        }

        return error is not null || nullable is false || sqlType is not null ? null
            : name is not null ? new TableAlteration.RenameColumn(column, name)
            : type is { } wider ? new TableAlteration.WidenColumn(column, wider)
            : nullable is true ? new TableAlteration.AllowNull(column)
            : members.IsGiven("sequence") ? new TableAlteration.SetSequence(column, sequence)
            : new TableAlteration.SetDefault(column, value ?? Datum.Null, function);
    }
}
