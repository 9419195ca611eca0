namespace OrleansGeo.Localities;

/// <summary>
/// Hands out the values of sequences on one node. One call asks for the values of all callers that are waiting. Unless the sequence has a
/// cache, it takes no more than they need, from the <see cref="SequenceReservations"/> of the counter's leaseholder. So a value is above
/// all that any node has handed out before the call. For a table that is regional by row, the next block of the cache is taken in the
/// background, and the node keeps a reserve that grows with its use. If the values are keys, it first asks for their
/// <see cref="KeyBlockGrants"/>.
/// </summary>
internal sealed class Sequences(GatewayServices core)
{
    /// <summary>Test builds only: a node hands out the values that it has cached before a setval through another node.</summary>
    public const string BugKeepsCache = "sequences.keeps-cache";

    private const int PeerCallsMax = 2;

    // The deadline of a request says nothing about the rows here: no row was written yet.
    private static readonly GeoError s_late =
        GatewayServices.Deadline("the values of a sequence did not arrive in time; nothing was written");

    private static readonly TimeSpan s_peerTimeout = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan s_aheadTimeout = TimeSpan.FromSeconds(6);

    // The other statements of a transaction take their values first. Its commit then takes longer than the renewal.
    private static readonly TimeSpan s_renewalDelay = TimeSpan.FromMilliseconds(10);

    private readonly Dictionary<Key, Supply> _supplies = [];

    public KeyBlockGrants Grants { get; set; } = null!;

    /// <summary>Takes the next values of the sequence of a column. They are not given back if the request fails.</summary>
    public async Task<(long[]? Values, GeoError? Error)> NextAsync(RequestState scope, TableDescriptor table, int position, int count)
    {
        var counter = new SequenceCounter(core, table, position);
        if (count == 0)
        {
            return ([], null);
        }

        // The counter of a temporary table is in memory, and has one user.
        if (TemporaryTables.HasId(table.Id))
        {
            var (first, error) = await counter.TakeAsync(scope, count);
            long[] taken = [.. counter.ValuesFrom(first, error is null ? count : 0)];
            return taken.Length == count ? (taken, null) : (null, error ?? counter.Exhausted());
        }

        var supply = SupplyOf(counter);
        if ((!supply.IsBusy || supply is { IsTakingAhead: true, Waiting: [] }) && supply.Values.Count >= count)
        {
            var values = supply.Take(count);
            if (supply.RunsLow)
            {
                StartServing(supply);
            }

            return (values, null);
        }

        return await WaitAsync(supply, new(scope, counter, count));
    }

    /// <summary>Answers <see cref="RangeOperation.TakeSequenceValues"/> and <see cref="RangeOperation.ReturnSequenceValues"/>.</summary>
    public async Task<RangeOutcome> AnswerAsync(RangeOperation operation)
    {
        if (operation is RangeOperation.ReturnSequenceValues returned)
        {
            var first = core.Reservations.Return(returned.Counter, returned.Version);
            return new RangeOutcome.SequenceValues(first is >= long.MinValue and <= long.MaxValue ? [(long)first] : [], null);
        }

        var (key, position, count) = (RangeOperation.TakeSequenceValues)operation;
        if (LeaderOf(key) is var leader && leader != core.Host.Self.Id)
        {
            return new RangeOutcome.NotLeaseholder(leader, Ambiguous: false, NoQuorum: false, Descriptor: null);
        }

        var table = core.View.TableOf(TableKeys.TableOf(key.Span))?.Info;
        var hasSequence = table?.Spec.Columns.ElementAtOrDefault(position)?.Sequence is not null;
        var counter = hasSequence ? new SequenceCounter(core, table!, position) : null;
        var scope = core.Host.NewRequest(s_peerTimeout);
        long[]? values = null;
        if (counter is { Block: 1 } && counter.Key == key)
        {
            (values, _) = await WaitAsync(SupplyOf(counter), new(scope, counter, count) { MustStayHere = true });
        }

        return new RangeOutcome.SequenceValues([.. values ?? []], scope.Cost.Path);
    }

    /// <summary>Sets a sequence as setval does. Other nodes keep their cached values until the table changes.</summary>
    /// <param name="scope">The state of the request.</param>
    /// <param name="table">The table.</param>
    /// <param name="position">The position of the column.</param>
    /// <param name="value">The value.</param>
    /// <param name="isCalled">Whether the value counts as taken, so that the sequence continues after it.</param>
    public async Task<GeoError?> SetAsync(RequestState scope, TableDescriptor table, int position, long value, bool isCalled)
    {
        var counter = new SequenceCounter(core, table, position);
        if (counter.CheckBounds(value) is { } invalid)
        {
            return invalid;
        }

        scope.AddTable(table);
        var error = await counter.SetAsync(scope, counter.NextAfter(value, isCalled), isUncalled: !isCalled);
        _supplies.Remove(counter.Key);
        return error;
    }

    private async Task<(long[]? Values, GeoError? Error)> WaitAsync(Supply supply, Caller caller)
    {
        var scope = caller.Scope;
        supply.Waiting.Add(caller);
        StartServing(supply);
        try
        {
            var time = TimeSpan.FromMilliseconds(Math.Max(1, Math.Ceiling(scope.Remaining.TotalMilliseconds)));
            var (values, error, path) = await caller.Answer.Task.WaitAsync(time, core.Host.Time, scope.Cancellation);
            scope.Cost.AddHops(path);
            return (values, error);
        }
        catch (Exception late) when (late is TimeoutException or OperationCanceledException)
        {
            supply.Waiting.Remove(caller);
            return (null, s_late);
        }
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

    private void StartServing(Supply supply)
    {
        if (!supply.IsBusy)
        {
            supply.IsBusy = true;
            core.Host.StartShared(supply, ServeAsync);
        }
    }

    private async Task ServeAsync(Supply supply)
    {
        GeoError? error = null;
        while (supply.Waiting.Count > 0 || (error is null && supply.RunsLow && _supplies.GetValueOrDefault(supply.Counter.Key) == supply))
        {
            if (supply.Waiting.Count == 0)
            {
                error = await TakeAheadAsync(supply);
                continue;
            }

            Caller[] callers = [.. supply.Waiting];
            supply.Waiting.Clear();
            var counter = callers.MaxBy(static caller => caller.Counter.Table.SchemaVersion)!.Counter;
            var scope = core.Host.NewRequest(callers.Max(static caller => caller.Scope.Remaining));
            scope.AddTable(counter.Table);
            var wanted = callers.Sum(static caller => caller.Count);

            // The reserve comes with the same write, because the counter may be lost before a later one.
            var missing = wanted <= supply.Values.Count ? 0 : wanted - supply.Values.Count + supply.ReserveAfter(wanted);
            var mustStayHere = Array.Exists(callers, static caller => caller.MustStayHere);
            error = await RefillAsync(scope, supply, counter, missing, mustStayHere);
            foreach (var caller in callers)
            {
                caller.Answer.SetResult(supply.Values.Count >= caller.Count
                    ? (supply.Take(caller.Count), null, scope.Cost.Path)
                    : (null, error ?? counter.Exhausted(), scope.Cost.Path));
            }

            // The last values of a sequence were too few for their caller. They must not outlast a setval through another node.
            if (counter.Block == 1)
            {
                supply.Values.Clear();
            }
        }

        supply.IsBusy = false;
        if (error is null && !supply.IsRenewing && core.Reservations.RunsLow(supply.Counter.Key))
        {
            await RenewAsync(supply);
        }
    }

    private async Task<GeoError?> TakeAheadAsync(Supply supply)
    {
        var scope = core.Host.NewRequest(s_aheadTimeout);
        scope.AddTable(supply.Counter.Table);
        supply.IsTakingAhead = true;
        var error = await RefillAsync(scope, supply, supply.Counter, supply.Reserve - supply.Values.Count, mustStayHere: false);
        supply.IsTakingAhead = false;
        return error;
    }

    private async Task RenewAsync(Supply supply)
    {
        supply.IsRenewing = true;
        await Task.Delay(s_renewalDelay, core.Host.Time);
        if (core.Reservations.RunsLow(supply.Counter.Key) && LeaderOf(supply.Counter.Key) == core.Host.Self.Id)
        {
            await WaitAsync(supply, new(core.Host.NewRequest(s_peerTimeout), supply.Counter, Count: 0) { MustStayHere = true });
        }

        supply.IsRenewing = false;
    }

    private async Task<GeoError?> RefillAsync(RequestState scope, Supply supply, SequenceCounter counter, int missing, bool mustStayHere)
    {
        var isReserved = counter.Block == 1;
        if ((!isReserved && missing == 0) || (isReserved && !mustStayHere && await AskLeaseholderAsync(scope, supply, counter, missing)))
        {
            return null;
        }

        var count = isReserved ? missing : Math.Max(missing, counter.Block);
        decimal next;
        GeoError? error;
        if (isReserved)
        {
            (next, error) = await core.Reservations.TakeAsync(scope, counter, count);
        }
        else if (KeyBlockGrants.AreWanted(counter))
        {
            (next, count, error) = await TakeBlocksAsync(scope, counter, count);
        }
        else
        {
            (next, error) = await counter.TakeAsync(scope, count);
        }

        foreach (var value in counter.ValuesFrom(next, error is null ? count : 0))
        {
            supply.Values.Enqueue(value);
        }

        supply.HasReachedEnd = error is null && !counter.Holds(next + ((decimal)count * counter.Sequence.Increment));
        return error?.Kind == GeoErrorKind.OutcomeUnknown ? s_late : error;
    }

    // After a setval, one more write lets the counter end with a block again. Its values are lost if another node was first.
    private async Task<(decimal First, int Count, GeoError? Error)> TakeBlocksAsync(RequestState scope, SequenceCounter counter, int count)
    {
        count += RestOfBlock(count);
        var (first, error) = await counter.TakeAsync(scope, count);
        if (error is null && RestOfBlock(first + count - 1) is > 0 and var rest
            && await counter.TakeAsync(scope, rest) is (var next, null) && next == first + count)
        {
            count += rest;
        }

        if (error is null && counter.ValuesFrom(first, count).ToArray() is [var lowest, .., var highest] && highest - lowest < count)
        {
            await Grants.TryAsync(scope, counter.Table, lowest, highest);
        }

        return (first, count, error);

        static int RestOfBlock(decimal last) => (int)((KeyBlock.Size - (last % KeyBlock.Size)) % KeyBlock.Size);
    }

    // Returns false if this node must take the values itself. The leaseholder reports no error, so this node meets it again.
    private async ValueTask<bool> AskLeaseholderAsync(RequestState scope, Supply supply, SequenceCounter counter, int count)
    {
        if (core.Router.Find(core.View, counter.Key) is not { } range)
        {
            return false;
        }

        var request = new RangeOperation.TakeSequenceValues(counter.Key, counter.Position, count);
        var node = core.LeaseholderHint(range.Id) is { IsSome: true } known ? known : LeaseholderGuess.Of(core, range);
        for (var calls = 0; calls < PeerCallsMax && node.IsSome && node != core.Host.Self.Id && core.Host.IsLive(node); calls++)
        {
            var timeout = scope.Remaining / 2 < s_peerTimeout ? scope.Remaining / 2 : s_peerTimeout;
            var call = await core.Host.CallAsync(node, SystemKeys.RangeId, request, timeout, CancellationToken.None);
            scope.Cost.AddHops(call.Path);
            if (call.Outcome is RangeOutcome.SequenceValues answer && answer.Values.Length == count)
            {
                core.Router.NoteLeaseholder(range.Id, node);
                scope.Cost.AddHops(answer.Path);
                Array.ForEach([.. answer.Values], supply.Values.Enqueue);
                return true;
            }

            node = call.Outcome is RangeOutcome.NotLeaseholder other ? other.Hint : NodeId.None;
        }

        return false;
    }

    // None unless this node has a replica of the range that knows its leader.
    private NodeId LeaderOf(Key counter) =>
        core.Router.Find(core.View, counter) is { } range ? core.Host.LeaderHint(range.Id) : NodeId.None;

    private sealed record Caller(RequestState Scope, SequenceCounter Counter, int Count)
    {
        /// <summary>True for another node, and for the renewal of a reservation. They are never passed on.</summary>
        public bool MustStayHere { get; init; }

        public TaskCompletionSource<(long[]? Values, GeoError? Error, WanPath? Path)> Answer { get; } = new();
    }

    /// <summary>The values of a sequence that this node has taken and not handed out, and the callers that wait for more.</summary>
    private sealed class Supply(SequenceCounter counter, int schemaVersion)
    {
        private const int ReservePerUse = 8;
        private const int ReserveMax = 16_384;

        // A small cache was chosen for small gaps, and a small type cannot spare many values.
        private readonly long _reserveMax = counter.Block < KeyBlock.Size ? 0 : Math.Min(ReserveMax, counter.Max / 4_096);
        private long _used;

        public SequenceCounter Counter => counter;

        public int SchemaVersion => schemaVersion;

        public Queue<long> Values { get; } = new();

        public List<Caller> Waiting { get; } = [];

        public bool IsBusy { get; set; }

        public bool IsRenewing { get; set; }

        /// <summary>True while it is busy with a block for which no caller has asked. Its values can be handed out meanwhile.</summary>
        public bool IsTakingAhead { get; set; }

        public bool HasReachedEnd { get; set; }

        /// <summary>The values that it wants to have for a time without the counter.</summary>
        public int Reserve => Math.Max(counter.Block * 2 / 3, ReserveAfter(0));

        public bool RunsLow => counter.IsTakenAhead && !HasReachedEnd && 4 * Values.Count < 3 * Reserve;

        /// <summary>Returns the part of the reserve that grows with the use, as it will be after so many further values.</summary>
        public int ReserveAfter(int count) => counter.IsTakenAhead ? (int)Math.Min(ReservePerUse * (_used + count), _reserveMax) : 0;

        public long[] Take(int count)
        {
            _used += count;
            return [.. Enumerable.Range(0, count).Select(_ => Values.Dequeue())];
        }
    }
}
