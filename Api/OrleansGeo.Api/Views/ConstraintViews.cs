using System.Text.Json.Serialization;

namespace OrleansGeo.Api.Views;

/// <summary>A condition that every row must meet, as an expression of SQL on its columns. A row for which it is null passes.</summary>
internal sealed record CheckBody(string Name, string Expression)
{
    /// <summary>Creates the view.</summary>
    public static CheckBody Of(CheckSpec check) => new(check.Name, check.Expression);
}

/// <summary>
/// Requires that each row without a null in <c>columns</c> names a row of <c>referencedTable</c>: by its primary key, or by the
/// <c>referencedColumns</c> of a unique index. <c>onDelete</c> and <c>onUpdate</c> are no-action, restrict, cascade or set-null. With
/// <c>valid</c> false, new writes must meet the key, but the existing rows are not known to. Only answers have the members that SQL
/// sets: <c>deferrable</c> is initially-immediate or initially-deferred, and <c>disabledTriggers</c> is child, parent or both.
/// </summary>
internal sealed record ForeignKeyBody(
    string Name, ImmutableArray<string> Columns, string ReferencedTable, ImmutableArray<string>? ReferencedColumns = null,
    string? OnDelete = "no-action", string? OnUpdate = "no-action", bool? Valid = true)
{
    internal static readonly (string Word, ForeignKeyAction Value)[] Actions =
    [
        ("no-action", ForeignKeyAction.NoAction), ("restrict", ForeignKeyAction.Restrict), ("cascade", ForeignKeyAction.Cascade),
        ("set-null", ForeignKeyAction.SetNull),
    ];

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Deferrable { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? DisabledTriggers { get; init; }

    /// <summary>Creates the view.</summary>
    public static ForeignKeyBody Of(ForeignKeySpec key) =>
        new(key.Name, key.Columns, key.ReferencedTable, key.ReferencedColumns, WordOf(key.OnDelete), WordOf(key.OnUpdate), key.Valid)
        {
            Deferrable = key.IsInitiallyDeferred ? "initially-deferred" : key.IsDeferrable ? "initially-immediate" : null,
            DisabledTriggers = key.IsChildDisabled ? key.IsParentDisabled ? "both" : "child" : key.IsParentDisabled ? "parent" : null,
        };

    private static string WordOf(ForeignKeyAction action) => Array.Find(Actions, one => one.Value == action).Word;
}

/// <summary>
/// A counter that numbers the rows that are written without a value in an int64 column. <c>kind</c> says how SQL shows the column:
/// by-default, always or serial. <c>cache</c> is the number of values that a node takes at once.
/// </summary>
internal sealed record SequenceBody(string? Kind = "by-default", long? Start = 1, long? Increment = 1, int? Cache = null)
{
    internal static readonly (string Word, SequenceKind Value)[] Kinds =
        [("by-default", SequenceKind.ByDefault), ("always", SequenceKind.Always), ("serial", SequenceKind.Serial)];

    /// <summary>Creates the view; null for a column without a sequence.</summary>
    public static SequenceBody? Of(ColumnSequence? sequence) => sequence is null ? null
        : new(Array.Find(Kinds, kind => kind.Value == sequence.Kind).Word, sequence.Start, sequence.Increment, sequence.Cache);
}
