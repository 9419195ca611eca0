using OrleansGeo.Sql.Planning.Plans;

namespace OrleansGeo.Sql.Execution;

/// <summary>The part of a join that does not depend on its algorithm: which pairs match, and which rows result.</summary>
internal sealed class JoinShape(JoinKind kind, int leftWidth, int rightWidth, Calculation? condition)
{
    private readonly SqlValue[] _pair = new SqlValue[leftWidth + rightWidth];

    public JoinKind Kind => kind;

    public bool ReturnsPairs => kind is not (JoinKind.Semi or JoinKind.Anti);

    /// <summary>True if the condition has effects, such as an advisory lock. No pair may then be tested before its row is needed.</summary>
    public bool IsStepwise { get; init; }

    public ValueTask<bool> MatchesAsync(Frame frame, SqlValue[] left, SqlValue[] right)
    {
        if (frame.Run.Spend((condition?.WorkBytes ?? 0) + (16 * (_pair.Length + 1))) || condition is { HasSubqueries: true })
        {
            return MatchesSlowlyAsync(frame, Combine(left, right));
        }

        return new(condition?.Test(frame, Fill(_pair, left, right)) ?? true);
    }

    public SqlValue[] Combine(SqlValue[]? left, SqlValue[]? right) => Fill(new SqlValue[_pair.Length], left, right);

    /// <summary>Returns the row that a left row gives after all its pairs, if any.</summary>
    public SqlValue[]? FinishLeft(SqlValue[] row, bool isMatched) => (kind, isMatched) switch
    {
        (JoinKind.Left or JoinKind.Full, false) => Combine(row, null),
        (JoinKind.Semi, true) or (JoinKind.Anti, false) => row,
        _ => null,
    };

    public SqlValue[]? FinishRight(SqlValue[] row, bool isMatched) =>
        !isMatched && kind is JoinKind.Right or JoinKind.Full ? Combine(null, row) : null;

    // Most rows have so few values that a loop is faster than a call of the runtime.
    private SqlValue[] Fill(SqlValue[] pair, ReadOnlySpan<SqlValue> left, ReadOnlySpan<SqlValue> right)
    {
        for (var i = 0; i < left.Length; i++)
        {
            pair[i] = left[i];
        }

        for (var i = 0; i < right.Length; i++)
        {
            pair[leftWidth + i] = right[i];
        }

        return pair;
    }

    private async ValueTask<bool> MatchesSlowlyAsync(Frame frame, SqlValue[] pair)
    {
        await frame.Run.SpendAsync(0);
        return condition is null || (await condition.EvaluateAsync(frame, pair))[0].IsTrue;
    }
}

/// <summary>Collects rows into batches.</summary>
internal sealed class BatchBuilder
{
    private const long BytesMax = 1 << 20;

    private Batch _rows = [];
    private long _bytes;

    /// <summary>True if its rows may come from disk, so that nothing else bounds their memory.</summary>
    public bool CountsBytes { get; init; }

    public int RowsMax { get; init; } = Operator.BatchRowsMax;

    public bool HasRows => _rows.Count > 0;

    /// <summary>Adds a row unless it is null, and tells if the batch is full.</summary>
    public bool Add(SqlValue[]? row)
    {
        if (row is not null)
        {
            _rows.Add(row);
            _bytes += CountsBytes ? MemoryBudget.BytesOf(row) : 0;
        }

        return _rows.Count >= RowsMax || _bytes > BytesMax;
    }

    public Batch Take()
    {
        (var rows, _rows, _bytes) = (_rows, [], 0);
        return rows;
    }
}
