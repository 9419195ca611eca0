namespace OrleansGeo;

/// <summary>A trigger of a table or view. Its <see cref="ObjectUse"/>s name its function and columns. See docs/adr/0081.</summary>
/// <param name="Id">Its number in the table, from 1.</param>
/// <param name="Name">Its name in the table.</param>
/// <param name="IsBefore">False for AFTER. For the rows of a view it means INSTEAD OF.</param>
/// <param name="IsForRows">False for FOR EACH STATEMENT.</param>
/// <param name="Events">The writes that fire it, ascending.</param>
/// <param name="ColumnIds">The columns of UPDATE OF; none for every update.</param>
/// <param name="Condition">The text of WHEN, or null. Without a <see cref="Tree"/>, it has the ids of columns, as in <c>new.$3</c>.</param>
/// <param name="Arguments">The texts for its function.</param>
/// <param name="IsDisabled">True after DISABLE TRIGGER.</param>
/// <param name="OldTable">The name of its transition table with the rows before the statement, or null.</param>
/// <param name="NewTable">The same for the rows after it.</param>
[Encoded]
internal sealed record TriggerSpec(
    int Id, string Name, bool IsBefore, bool IsForRows, ImmutableArray<TriggerEvent> Events, ImmutableArray<int> ColumnIds,
    string? Condition, ImmutableArray<string> Arguments, bool IsDisabled, string? OldTable, string? NewTable)
{
    /// <summary>The meaning of its condition, whose inputs are named like <c>new.price</c>; null if only the text is stored.</summary>
    [StoredSince(4)]
    internal ExpressionTree? Tree { get; init; }

    public bool HasTransitionTables() => OldTable is not null || NewTable is not null;

    public bool IsFiredBy(TriggerEvent kind) => !IsDisabled && Events.Contains(kind);
}
