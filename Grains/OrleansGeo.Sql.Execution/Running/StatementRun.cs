using OrleansGeo.Sql.Planning.Catalog;
using OrleansGeo.Sql.Planning.Explaining;

namespace OrleansGeo.Sql.Execution;

/// <summary>A part of compiled operators that remembers something for the length of one execution.</summary>
internal interface IRunState
{
    /// <summary>Forgets the execution that has ended.</summary>
    void Reset();
}

/// <summary>
/// The state that the compiled operators of a statement share. It serves one execution at a time, in which only one operator runs at a
/// time.
/// </summary>
internal sealed class StatementRun(QueryLimits limits) : IRowSource, IAsyncDisposable
{
    /// <summary>Work is counted in bytes, because functions count theirs so. Handling a row costs as much as this many.</summary>
    public const int RowWorkBytes = 128;

    /// <summary>The work to move a row without looking at its values.</summary>
    public const int LightWorkBytes = 16;

    public const long SliceWorkBytes = 1 << 20;

    private readonly List<IAsyncDisposable> _kept = [];
    private readonly List<IRunState> _states = [];
    private IRowSource _source = null!;
    private IQueryHost _host = null!;
    private PendingChanges? _changes;
    private SpillSpace? _space;
    private ValuesInFlight? _inFlight;
    private long _sliceEnd;
    private long _pauseAt;

    public EvaluationContext Context { get; private set; } = null!;

    /// <summary>The frame of the whole statement.</summary>
    public Frame Root => field ??= new(this, this, [], [], []);

    public IRowSink Sink { get; private set; } = null!;

    public ITriggerHost Triggers => _host.Triggers;

    public PendingChanges Changes => _changes ??= new(limits.ChangedBytesMax, WritesOnce);

    /// <inheritdoc cref="PreparedQuery.WritesOnce"/>
    public bool WritesOnce { get; set; }

    public MemoryBudget Memory { get; } = new(limits.MemoryBytesMax);

    public SpillSpace Space => _space ??= new(this, _host, limits.MemoryBytesMax);

    /// <summary>The outer values of the expression that is being evaluated.</summary>
    public SqlValue[] Outer { get; set; } = [];

    /// <summary>The results of subqueries for the row that is being evaluated.</summary>
    public RowProgress? Progress { get; set; }

    /// <summary>Begins an execution.</summary>
    public void Begin(EvaluationContext context, IRowSource source, IRowSink sink, IQueryHost host)
    {
        (Context, _source, Sink, _host) = (context, source, sink, host);
        _pauseAt = _sliceEnd = context.WorkBytes + SliceWorkBytes;
        Memory.Reset();
    }

    /// <summary>Begins an execution that only evaluates a few expressions, and so needs no source, sink or host.</summary>
    public void BeginWithoutPauses(EvaluationContext context)
    {
        (Context, _pauseAt, _sliceEnd) = (context, long.MaxValue, long.MaxValue);
        Memory.Reset();
    }

    /// <summary>Forgets an execution that is disposed, and returns its changes; null if it has none.</summary>
    public PendingChanges? End()
    {
        var changes = _changes;
        (Context, _source, Sink, _host) = (null!, null!, null!, null!);
        (_changes, _space, _inFlight, Outer, Progress) = (null, null, null, [], null);
        _kept.Clear();
        _states.ForEach(static state => state.Reset());
        return changes;
    }

    /// <summary>Resets a part of the operators at the end of each execution.</summary>
    public T Track<T>(T state)
        where T : IRunState
    {
        _states.Add(state);
        return state;
    }

    IRowCursor IRowSource.Open(TableRead read) => _source.Open(read);

    /// <summary>Counts work, and tells if the caller must now await <see cref="YieldAsync"/>.</summary>
    public bool Spend(long workBytes = RowWorkBytes) => (Context.WorkBytes += workBytes) >= _pauseAt;

    public ValueTask SpendAsync(long workBytes = RowWorkBytes) => Spend(workBytes) ? YieldAsync() : default;

    /// <summary>Counts a value that an expression or an aggregate has made. See <see cref="ValuesInFlight"/>.</summary>
    public void CountValue(object source, long bytes)
    {
        if (bytes > ValuesInFlight.SmallBytesMax)
        {
            (_inFlight ??= new()).Add(source, bytes);
        }
    }

    /// <summary>Lets other work run, and spills rows if memory is short.</summary>
    public ValueTask YieldAsync() => _space is null ? YieldToHostAsync() : SpillAndYieldAsync(_space);

    /// <summary>Makes the next <see cref="Spend"/> ask for a yield.</summary>
    public void PauseSoon() => _pauseAt = 0;

    public ValueTask<SqlValue> CallAsync(WaitingCall call, SqlValue[] arguments) => call switch
    {
        Planning.Plans.RoutineCall routine => _host.CallAsync(routine.Target, arguments, _changes),
        Planning.Plans.TriggerCall trigger => Triggers.CallAsync(trigger, arguments, Changes),
        _ => _host.CallAsync(((GatewayCall)call).Function, arguments),
    };

    public WorkReading ReadWork() => _host.ReadWork();

    public Task<SystemTable> LoadAsync(ILiveTable table) => _host.LoadAsync(table);

    /// <summary>Disposes something when the statement ends.</summary>
    public T Keep<T>(T resource)
        where T : IAsyncDisposable
    {
        _kept.Add(resource);
        return resource;
    }

    public async ValueTask DisposeAsync()
    {
        using var space = _space;
        foreach (var resource in _kept)
        {
            await resource.DisposeAsync();
        }
    }

    private ValueTask YieldToHostAsync()
    {
        _pauseAt = _sliceEnd = Context.WorkBytes + SliceWorkBytes;

        // The batches of small values on their way through the operators count as one slice.
        var inFlightBytes = SliceWorkBytes + (_inFlight?.Bytes ?? 0);
        return _host.YieldAsync(inFlightBytes + Memory.UsedBytes + (_space?.HeldBytes ?? 0) + (_changes?.Bytes ?? 0));
    }

    private async ValueTask SpillAndYieldAsync(SpillSpace space)
    {
        _pauseAt = _sliceEnd;
        if (Context.WorkBytes >= _sliceEnd)
        {
            await YieldToHostAsync();
            space.Refresh();
        }

        await space.SpillAsync();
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
    ImmutableDictionary<int, RowBuffer> WorkTables)
{
    /// <summary>Takes the partial groups of a scan, for the aggregate above it.</summary>
    public Action<PartialGroup>? MergeGroup { get; init; }

    /// <summary>Takes the bytes that the operators which run in this frame write to disk. An input may replace it with its own.</summary>
    public Action<long>? CountSpilled { get; init; }

    /// <summary>Returns the frame for a result that all outer rows share. Its reads must not wait for those of other outer rows.</summary>
    public Frame Detach() => this with { Source = Run };

    /// <summary>Evaluates an expression of an operator. A large result is counted here, so no function needs to count its own.</summary>
    public SqlValue Evaluate(Evaluator evaluator, SqlValue[] row)
    {
        Run.Outer = Outer;
        var before = Run.Context.WorkBytes;
        var value = evaluator(row, Run.Context);

        // Each call spends the size of its result. So an expression that has spent little only passes on a value that exists.
        if (Run.Context.WorkBytes - before > ValuesInFlight.SmallBytesMax)
        {
            Run.CountValue(evaluator, value.Bytes);
        }

        return value;
    }
}
