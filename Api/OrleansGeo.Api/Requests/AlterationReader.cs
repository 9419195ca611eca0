using System.Text.Json;
using OrleansGeo.Api.Views;
using OrleansGeo.Primitives;

namespace OrleansGeo.Api.Requests;

/// <summary>Reads changes of columns and names from JSON.</summary>
internal static class AlterationReader
{
    private static readonly string[] s_changes = ["name", "type", "nullable", "default"];

    /// <summary>Reads the change of a column. The result and the error are both null if the request forbids nulls in it.</summary>
    public static TableAlteration? Column(JsonElement body, TableInfo table, string column, out GeoError? error)
    {
        var members = new JsonMembers(body);
        var name = members.Text("name");
        var type = members.Choice("type", SchemaWords.Types);
        var nullable = members.Flag("nullable");
        var given = members.Element("default");
        members.Refuse(SpecReader.WrongName(name, "name", upperCase: true));

        // The store reports a column that does not exist.
        var (value, function) = given is { } element && table.IndexOf(column) is >= 0 and var position
            ? SpecReader.Default(element, table.Spec.Columns[position].Type, members) : default;
        error = members.Finish();
        if (s_changes.Count(members.IsGiven) != 1 || !(members.IsGiven("default") || s_changes.Any(members.Has)))
        {
            error ??= Refusal.Wrong("body", "one-change", "The body must have exactly one of name, type, nullable and default.");
        }

        return error is not null || nullable is false ? null
            : name is not null ? new TableAlteration.RenameColumn(column, name)
            : type is { } wider ? new TableAlteration.WidenColumn(column, wider)
            : nullable is true ? new TableAlteration.AllowNull(column)
            : new TableAlteration.SetDefault(column, value ?? Datum.Null, function);
    }

    /// <summary>Reads a new name of a table; null if the body has none.</summary>
    public static string? TableName(JsonMembers members, bool required)
    {
        var name = members.Text("name", required);
        members.Refuse(SpecReader.WrongName(name, "name", upperCase: false));
        return name;
    }
}
