namespace OrleansGeo.Localities;

/// <summary>
/// The values that this node has reserved of sequences whose values must ascend across nodes. It reserves them with one write of the
/// counter, and hands them out while a strong read shows that this write is the newest. So they cost no round of consensus, and every
/// other write of the counter ends the reservation. Any node may reserve at any time. Usually only the leaseholder does, so gaps are rare.
/// See docs/adr/0047.
/// </summary>
internal sealed class SequenceReservations(GatewayServices core)
{
    /// <summary>Test builds only: reserved values are handed out although the counter was written since.</summary>
    public const string BugTrustsReservation = "sequences.trusts-reservation";

    /// <summary>Test builds only: a node still hands out the values that it has returned.</summary>
    public const string BugKeepsReturned = "sequences.keeps-returned-values";

    // PostgreSQL also logs 32 values ahead. A sequence with so many requests in a second reserves the values of a second.
    private const int AheadMin = 32;
    private const int AheadMax = 1_024;
    private const int ReplacementsMax = 3;

    private static readonly TimeSpan s_period = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_returnTimeout = TimeSpan.FromSeconds(1);

    private readonly Dictionary<Key, Reservation> _byCounter = [];

    /// <summary>Takes values, and returns the first. Taking none renews a reservation that <see cref="RunsLow"/>.</summary>
    public async Task<(decimal First, GeoError? Error)> TakeAsync(RequestState scope, SequenceCounter counter, int count)
    {
        var own = _byCounter.GetValueOrDefault(counter.Key) ?? Add(counter);
        own.CountRequest(core.Host.Time, count);
        for (var attempt = 0; attempt < ReplacementsMax; attempt++)
        {
            var (stored, error) = await counter.ReadAsync(scope, at: null);

            // A renewal would make a sequence seem called that has just been set.
            if (error is not null || (count == 0 && stored.IsUncalled))
            {
                return (0, error);
            }

            var isNewest = own.Version == stored.Version || PlantedBug.Is(BugTrustsReservation);
            if (isNewest && count > 0 && own.Has(count, counter.Sequence.Increment) && counter.Holds(own.Next))
            {
                return (own.Take(count), null);
            }

            var (first, ahead) = (await TakeBackAsync(scope, counter.Key, stored), AheadOf(counter, own));
            if (!counter.Holds(first))
            {
                return (0, counter.Exhausted());
            }

            var next = first + ((decimal)count * counter.Sequence.Increment);
            (var version, error) = await counter.ReplaceAsync(
                scope, stored, next + ((decimal)ahead * counter.Sequence.Increment), ahead > 0 ? core.Host.Self.Id : NodeId.None);
            if (version is not null || error is not null)
            {
                own.Begin(version, next, ahead, counter.Sequence.Increment);
                return (first, error);
            }
        }

        // Other nodes keep changing the counter. An addition cannot be refused, but skips their reserved values.
        return await counter.TakeAsync(scope, count);
    }

    /// <summary>
    /// True if a write of a counter crosses regions. Other sequences reserve values only while they are busy, because a restart loses them.
    /// </summary>
    public bool IsAlwaysReserved(SequenceCounter counter) =>
        core.Router.Find(core.View, counter.Key) is { Goal: SurvivalGoal.Region } or { IsGlobal: true };

    /// <summary>True if this node has handed out more than half of its reservation.</summary>
    public bool RunsLow(Key counter) => _byCounter.GetValueOrDefault(counter) is { IsReturned: false } own && 2 * own.Left < own.Size;

    /// <summary>
    /// Ends the reservation of a version of a counter, and returns the first value that was not handed out. If its node does not answer,
    /// all reserved values count as handed out, and it may continue with them until that version is replaced.
    /// </summary>
    public async ValueTask<decimal> TakeBackAsync(RequestState scope, Key counter, StoredCounter stored)
    {
        if (stored.Holder == core.Host.Self.Id)
        {
            return Return(counter, stored.Version) ?? stored.Next;
        }

        if (!stored.Holder.IsSome || !core.Host.IsLive(stored.Holder))
        {
            return stored.Next;
        }

        var timeout = scope.Remaining / 2 < s_returnTimeout ? scope.Remaining / 2 : s_returnTimeout;
        var request = new RangeOperation.ReturnSequenceValues(counter, stored.Version);
        var call = await core.Host.CallAsync(stored.Holder, SystemKeys.RangeId, request, timeout, scope.Cancellation);
        scope.Cost.AddHops(call.Path);
        return call.Outcome is RangeOutcome.SequenceValues { Values: [var first] } ? first : stored.Next;
    }

    /// <summary>Stops handing out the values of a version, and returns the first of them; null if this node does not have them.</summary>
    public decimal? Return(Key counter, HlcTimestamp version)
    {
        if (_byCounter.GetValueOrDefault(counter) is not { } own || own.Version != version)
        {
            return null;
        }

        own.IsReturned = !PlantedBug.Is(BugKeepsReturned);
        return own.Next;
    }

    private int AheadOf(SequenceCounter counter, Reservation own) =>
        own.RecentRequests >= AheadMin ? (int)Math.Clamp(own.RecentValues, AheadMin, AheadMax) : IsAlwaysReserved(counter) ? AheadMin : 0;

    private Reservation Add(SequenceCounter counter)
    {
        foreach (var key in _byCounter.Keys.Where(key => core.View.TableOf(TableKeys.TableOf(key.Span)) is null).ToList())
        {
            _byCounter.Remove(key);
        }

        return _byCounter[counter.Key] = new();
    }

    /// <summary>The values that are left of the newest reservation, and the use of the sequence in the last two periods.</summary>
    private sealed class Reservation
    {
        private (int Requests, long Values) _current;
        private (int Requests, long Values) _previous;
        private long _periodBegan;
        private long _increment;

        /// <summary>The version of the counter that has reserved them; null before the first.</summary>
        public HlcTimestamp? Version { get; private set; }

        public decimal Next { get; private set; }

        public int Left { get; private set; }

        public int Size { get; private set; }

        /// <summary>True if another write of the counter may continue with <see cref="Next"/>.</summary>
        public bool IsReturned { get; set; }

        public int RecentRequests => Math.Max(_current.Requests, _previous.Requests);

        public long RecentValues => Math.Max(_current.Values, _previous.Values);

        /// <summary>Begins a reservation, unless its write has failed or a later one has begun.</summary>
        public void Begin(HlcTimestamp? version, decimal next, int size, long increment)
        {
            if (version > (Version ?? HlcTimestamp.Zero))
            {
                (Version, Next, Left, Size, IsReturned, _increment) = (version, next, size, size, false, increment);
            }
        }

        /// <summary>True if so many values are left. With another increment, they would run past the reserved ones.</summary>
        public bool Has(int count, long increment) => !IsReturned && Left >= count && increment == _increment;

        public decimal Take(int count)
        {
            var first = Next;
            (Next, Left) = (Next + ((decimal)count * _increment), Left - count);
            return first;
        }

        public void CountRequest(TimeProvider time, int values)
        {
            if (time.GetElapsedTime(_periodBegan) is var age && age >= s_period)
            {
                (_previous, _current, _periodBegan) = (age < 2 * s_period ? _current : default, default, time.GetTimestamp());
            }

            _current = (_current.Requests + 1, _current.Values + values);
        }
    }
}
