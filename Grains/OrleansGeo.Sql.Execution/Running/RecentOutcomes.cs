namespace OrleansGeo.Sql.Execution;

/// <summary>The latest results of a subquery or function in one execution, by their arguments. They take little memory.</summary>
internal sealed class RecentOutcomes : IRunState
{
    private const long BytesMax = 256 << 10;

    private readonly Dictionary<SqlValue[], Outcome> _outcomes = new(IdenticalRows.Comparer);
    private MemoryBudget.Reservation? _memory;

    public void Reset()
    {
        _memory = null;
        _outcomes.Clear();
    }

    public Outcome? Find(SqlValue[] arguments) => _outcomes.TryGetValue(arguments, out var outcome) ? outcome : null;

    public void Add(SqlValue[] arguments, Outcome outcome, MemoryBudget budget)
    {
        var bytes = KeyComparer.EntryBytes + MemoryBudget.BytesOf(arguments) + outcome.Value.Bytes;
        _memory ??= budget.Reserve();
        if (_memory.Bytes + bytes > BytesMax)
        {
            _outcomes.Clear();
            _memory.Clear();
        }

        if (bytes <= BytesMax && !budget.IsHalfUsed && _outcomes.TryAdd(arguments, outcome))
        {
            _memory.Add(bytes);
        }
    }
}
