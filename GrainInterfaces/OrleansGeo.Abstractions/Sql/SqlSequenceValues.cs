namespace OrleansGeo.Sql;

/// <summary>The value of a sequence that currval returns.</summary>
/// <param name="Table">The identity of the table with the counter.</param>
/// <param name="Column">The id of the column with the counter.</param>
/// <param name="Value">The value.</param>
/// <param name="IsLast">True for the sequence of the last nextval.</param>
[Encoded]
internal sealed record SqlSequenceValue(long Table, int Column, long Value, bool IsLast);

/// <summary>The values that a statement or a session has last got from sequences.</summary>
/// <param name="Items">One for each sequence, the newest last.</param>
/// <param name="IsIncomplete">True if a sequence that is not listed may have a value too.</param>
[Encoded]
internal sealed record SqlSequenceValues(ImmutableArray<SqlSequenceValue> Items, bool IsIncomplete)
{
    private const int ItemsMax = 10_000;

    public static SqlSequenceValues None { get; } = new([], IsIncomplete: false);

    /// <summary>The state after a statement has failed without a report of the values that it took.</summary>
    public static SqlSequenceValues Unknown { get; } = new([], IsIncomplete: true);

    public SqlSequenceValue? Find(long table, int column) => Items.FirstOrDefault(one => one.Table == table && one.Column == column);

    /// <summary>Returns the values after those of a later statement.</summary>
    public SqlSequenceValues Then(SqlSequenceValues later) =>
        later.Items.Aggregate(later.IsIncomplete ? Unknown : this, static (all, one) => all.Then(one));

    /// <summary>Returns the values after a call of nextval or setval.</summary>
    public SqlSequenceValues Then(SqlSequenceValue next)
    {
        var earlier = Find(next.Table, next.Column);
        var others = earlier is null ? Items : Items.Remove(earlier);
        if (next.IsLast && others.FirstOrDefault(static one => one.IsLast) is { } last)
        {
            others = others.Replace(last, last with { IsLast = false });
        }

        var all = others.Add(earlier is { IsLast: true } && !next.IsLast ? next with { IsLast = true } : next);
        return all.Length <= ItemsMax ? new(all, IsIncomplete) : new(all.RemoveAt(0), IsIncomplete: true);
    }
}
