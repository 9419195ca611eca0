using OrleansGeo.Expressions;

namespace OrleansGeo.Protocol;

/// <summary>
/// Views, routines and types. Each is stored as a table without rows, so drafts, schemas, backups and undo need no rules for them. See
/// docs/adr/0077. Pure.
/// </summary>
internal static class RowlessObjects
{
    private const string KeyName = "key";
    private const string TypeSuffix = " (type)";

    /// <summary>Returns the table of a new object. Its check refuses every row.</summary>
    public static TableSpec TableOf(string name, RecordKind kind) =>
        new(name, [new(KeyName, DatumType.Int64, Nullable: false)], [KeyName], new TableLocality.Regional())
        {
            Kind = kind,
            Checks = [new("has_no_rows", "false")],
        };

    /// <summary>Returns the stored name for a type that has the name of a sequence. Two records cannot have one name.</summary>
    public static string BesideSequence(string name) => QualifiedNames.Beside(name, QualifiedNames.LocalOf(name) + TypeSuffix);

    /// <summary>Returns the stored name of a record without the effect of <see cref="BesideSequence"/>.</summary>
    public static string NameInSql(TableSpec record) =>
        record.Kind == RecordKind.Type && QualifiedNames.LocalOf(record.Name) is var local
        && local.EndsWith(TypeSuffix, StringComparison.Ordinal)
            ? QualifiedNames.Beside(record.Name, local[..^TypeSuffix.Length])
            : record.Name;

    /// <summary>Returns the kind and the name of an object, such as "view totals".</summary>
    public static string Describe(TableSpec record) => $"{WordOf(record.Kind)} {DroppedTables.PlainName(record.Name)}";

    /// <summary>Returns null for a table. The requests for tables and rows cannot use another object.</summary>
    public static GeoError? CheckIsTable(TableSpec record) => record.Kind == RecordKind.Table ? null
        : new GeoError(GeoErrorKind.Unprocessable, "not-a-table", $"the {Describe(record)} is not a table; use it with SQL", "table")
            .WithState(SqlStates.WrongObjectType);

    private static string WordOf(RecordKind kind) => kind switch
    {
        RecordKind.View => "view",
        RecordKind.Routines => "function",
        RecordKind.Type => "type",
        _ => "table",
    };
}
