namespace OrleansGeo.Localities;

/// <summary>
/// Hands out the values of sequences on one node. A node writes a counter once at a time, for all callers that are waiting. Unless the
/// sequence has a cache, it takes no more values than they need. So a value is above all that any node has handed out before the call.
/// </summary>
internal sealed class Sequences(GatewayServices core)
{
    /// <summary>Test builds only: a node hands out the values that it has cached before a setval through another node.</summary>
    public const string BugKeepsCache = "sequences.keeps-cache";

    // The deadline of a request says nothing about the rows here: no row was written yet.
    private static readonly GeoError s_late =
        GatewayServices.Deadline("the values of a sequence did not arrive in time; nothing was written");

    private readonly Dictionary<Key, Supply> _supplies = [];

    /// <summary>Takes the next values of the sequence of a column. They are not given back if the request fails.</summary>
    public async Task<(long[]? Values, GeoError? Error)> NextAsync(RequestState scope, TableInfo table, int position, int count)
    {
        var counter = new SequenceCounter(core, table, position);
        var supply = SupplyOf(counter);
        if (count == 0 || (!supply.IsBusy && supply.Values.Count >= count))
        {
            return (supply.Take(count), null);
        }

        var caller = new Caller(scope, counter, count);
        supply.Waiting.Add(caller);
        if (!supply.IsBusy)
        {
            supply.IsBusy = true;
            core.Host.StartShared(supply, ServeAsync);
        }

        try
        {
            var time = TimeSpan.FromMilliseconds(Math.Max(1, Math.Ceiling(scope.Remaining.TotalMilliseconds)));
            var (values, error, path) = await caller.Answer.Task.WaitAsync(time, core.Host.Time, scope.Cancellation);
            scope.AddHops(path);
            return (values, error);
        }
        catch (Exception late) when (late is TimeoutException or OperationCanceledException)
        {
            supply.Waiting.Remove(caller);
            return (null, s_late);
        }
    }

    /// <summary>Sets a sequence as setval does. Other nodes keep their cached values until the table changes.</summary>
    /// <param name="scope">The state of the request.</param>
    /// <param name="table">The table.</param>
    /// <param name="position">The position of the column.</param>
    /// <param name="value">The value.</param>
    /// <param name="isCalled">Whether the value counts as taken, so that the sequence continues after it.</param>
    public async Task<GeoError?> SetAsync(RequestState scope, TableInfo table, int position, long value, bool isCalled)
    {
        var counter = new SequenceCounter(core, table, position);
        if (counter.CheckBounds(value) is { } invalid)
        {
            return invalid;
        }

        scope.AddTable(table);
        var error = await counter.SetAsync(scope, counter.NextAfter(value, isCalled));
        _supplies.Remove(counter.Key);
        return error;
    }

    // A supply that is replaced still serves the callers that it has. The version is that of the node, because the caller's may be older.
    private Supply SupplyOf(SequenceCounter counter)
    {
        var version = core.View.TableOf(counter.Table.Id)?.Info.SchemaVersion ?? 0;
        if (_supplies.TryGetValue(counter.Key, out var known) && known.Counter.Sequence == counter.Sequence
            && (known.SchemaVersion == version || PlantedBug.Is(BugKeepsCache)))
        {
            return known;
        }

        foreach (var (key, _) in _supplies.Where(one => core.View.TableOf(one.Value.Counter.Table.Id) is null).ToList())
        {
            _supplies.Remove(key);
        }

        return _supplies[counter.Key] = new(counter, version);
    }

    private async Task ServeAsync(Supply supply)
    {
        while (supply.Waiting.Count > 0)
        {
            Caller[] callers = [.. supply.Waiting];
            supply.Waiting.Clear();
            var counter = callers.MaxBy(static caller => caller.Counter.Table.SchemaVersion)!.Counter;
            var scope = core.Host.NewRequest(callers.Max(static caller => caller.Scope.Remaining));
            scope.AddTable(counter.Table);
            var missing = callers.Sum(static caller => caller.Count) - supply.Values.Count;
            var error = missing > 0 ? await RefillAsync(scope, supply, counter, Math.Max(missing, counter.Block)) : null;
            foreach (var caller in callers)
            {
                caller.Answer.SetResult(supply.Values.Count >= caller.Count
                    ? (supply.Take(caller.Count), null, scope.Path)
                    : (null, error ?? counter.Exhausted(), scope.Path));
            }
        }

        supply.IsBusy = false;
    }

    private static async Task<GeoError?> RefillAsync(RequestState scope, Supply supply, SequenceCounter counter, int count)
    {
        var (next, error) = await counter.TakeAsync(scope, count);
        foreach (var value in counter.ValuesFrom(next, error is null ? count : 0))
        {
            supply.Values.Enqueue(value);
        }

        return error?.Kind == GeoErrorKind.OutcomeUnknown ? s_late : error;
    }

    private sealed record Caller(RequestState Scope, SequenceCounter Counter, int Count)
    {
        public TaskCompletionSource<(long[]? Values, GeoError? Error, WanPath? Path)> Answer { get; } = new();
    }

    /// <summary>The values of a sequence that this node has taken and not handed out, and the callers that wait for more.</summary>
    private sealed class Supply(SequenceCounter counter, int schemaVersion)
    {
        public SequenceCounter Counter => counter;

        public int SchemaVersion => schemaVersion;

        public Queue<long> Values { get; } = new();

        public List<Caller> Waiting { get; } = [];

        public bool IsBusy { get; set; }

        public long[] Take(int count) => [.. Enumerable.Range(0, count).Select(_ => Values.Dequeue())];
    }
}
