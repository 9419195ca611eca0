namespace OrleansGeo.Sql.Execution;

/// <summary>The state that all operators of one execution share. Only one of them runs at a time.</summary>
internal sealed class StatementRun(EvaluationContext context, IRowSource source, IRowSink sink, IQueryHost host, QueryLimits limits)
    : IAsyncDisposable
{
    /// <summary>Work is counted in bytes, because functions count theirs so. Handling a row costs as much as this many.</summary>
    public const int RowWorkBytes = 128;

    private const long SliceWorkBytes = 1 << 20;

    private readonly List<IAsyncDisposable> _kept = [];
    private PendingChanges? _changes;
    private long _sliceEnd = context.WorkBytes + SliceWorkBytes;

    public EvaluationContext Context => context;

    public IRowSource Source => source;

    public IRowSink Sink => sink;

    public PendingChanges Changes => _changes ??= new(limits.ChangedBytesMax);

    public MemoryBudget Memory { get; } = new(limits.MemoryBytesMax);

    /// <summary>The outer values of the expression that is being evaluated.</summary>
    public SqlValue[] Outer { get; set; } = [];

    /// <summary>The results of subqueries for the row that is being evaluated.</summary>
    public RowProgress? Progress { get; set; }

    /// <summary>Counts work, and tells if the caller must now await <see cref="YieldAsync"/>.</summary>
    public bool Spend(long workBytes = RowWorkBytes) => (context.WorkBytes += workBytes) >= _sliceEnd;

    public ValueTask SpendAsync(long workBytes = RowWorkBytes) => Spend(workBytes) ? YieldAsync() : default;

    public ValueTask YieldAsync()
    {
        _sliceEnd = context.WorkBytes + SliceWorkBytes;
        return host.YieldAsync(Memory.UsedBytes + (_changes?.Bytes ?? 0));
    }

    public ValueTask SleepAsync(TimeSpan time) => host.SleepAsync(time);

    /// <summary>Disposes something when the statement ends.</summary>
    public T Keep<T>(T resource)
        where T : IAsyncDisposable
    {
        _kept.Add(resource);
        return resource;
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var resource in _kept)
        {
            await resource.DisposeAsync();
        }
    }
}

/// <summary>The surroundings of one run of a plan. A correlated subquery has a frame for each outer row.</summary>
/// <param name="Tables">The common table expressions in scope, by id.</param>
/// <param name="WorkTables">The newest rows of the recursions in scope, by id.</param>
internal sealed record Frame(
    StatementRun Run,
    IRowSource Source,
    SqlValue[] Outer,
    ImmutableDictionary<int, Spool> Tables,
    ImmutableDictionary<int, Batch> WorkTables)
{
    /// <summary>Takes the partial groups of a scan, for the aggregate above it.</summary>
    public Action<PartialGroup>? MergeGroup { get; init; }

    public static Frame Root(StatementRun run) => new(run, run.Source, [], [], []);

    /// <summary>Returns the frame for a result that all outer rows share. Its reads must not wait for those of other outer rows.</summary>
    public Frame Detach() => this with { Source = Run.Source };

    public SqlValue Evaluate(Evaluator evaluator, SqlValue[] row)
    {
        Run.Outer = Outer;
        return evaluator(row, Run.Context);
    }
}
