namespace OrleansGeo.Ranges;

/// <summary>The loads above which a range is split, in microseconds of processor time a second.</summary>
/// <param name="Whole">The limit of all its cost.</param>
/// <param name="Shared">The limit of the cost that its leader could pass on to another node.</param>
/// <param name="SharesEntries">False if the other nodes apply the entries of the range already, so that these cannot be passed on.</param>
internal readonly record struct LoadLimits(double Whole, double Shared = double.PositiveInfinity, bool SharesEntries = false);

/// <summary>The sums of the load of a range, or their growth in a period.</summary>
/// <param name="Requests">The number of requests.</param>
/// <param name="OwnCalls">The number of those that came from the leader's own gateway.</param>
/// <param name="Micros">The cost of the requests; see <see cref="RangeCosts"/>.</param>
/// <param name="SendMicros">The cost of the own calls for this node if another node had the lease.</param>
/// <param name="Entries">The number of log entries.</param>
internal readonly record struct LoadSums(long Requests, long OwnCalls, long Micros, long SendMicros, long Entries)
{
    public long EntryMicros => Entries * RangeCosts.EntryMicros;

    /// <summary>The processor time that this node saves by moving the lease. It is negative if the move adds work here.</summary>
    public long LeaseMicros => Micros - SendMicros;

    public LoadSums Since(LoadSums before) => new(
        Requests - before.Requests, OwnCalls - before.OwnCalls, Micros - before.Micros, SendMicros - before.SendMicros,
        Entries - before.Entries);
}

/// <summary>
/// The load of a range at its leader. Adds up the cost of the requests and, while it is high, samples their keys in proportion to it. When
/// the load stays above a limit, chooses a key at which a split divides it.
/// </summary>
internal sealed class RangeLoad(RangeId range, MonoTime createdAt)
{
    private const int SamplesMax = 200;
    private const int SamplesPerSecond = 20;
    private const long MeasureMicros = 1_000_000;
    private const long PatienceMicros = 10_000_000;

    // A split is worth its cost if each half gets at least one sample of this many.
    private const int ShareMin = 4;

    private readonly List<KeySpan> _samples = [];
    private readonly Prng _prng = new((ulong)range.Value);
    private int _oldest;
    private long _requests;
    private long _ownCalls;
    private long _micros;
    private long _sendMicros;

    // The cost by which requests are sampled. It includes their entries, which are applied only later.
    private long _weight;
    private long _nextSample = long.MaxValue;
    private long _sampleEvery;
    private (LoadSums Sums, long Weight) _measured;
    private MonoTime _measuredAt = createdAt;
    private MonoTime _busySince = MonoTime.Forever;
    private (MonoTime Start, LoadSums Sums)? _period;
    private bool _wasLow;

    /// <summary>The number of requests in the current period of <see cref="NodeReporter"/>.</summary>
    public long RequestsInPeriod { get; set; }

    /// <summary>The keys that the last scan has read on the node's thread.</summary>
    public KeySpan? LastScanned { get; set; }

    /// <summary>Returns the sums so far.</summary>
    /// <param name="entries">The number of log entries so far.</param>
    public LoadSums SumsAt(long entries) => new(_requests, _ownCalls, _micros, _sendMicros, entries);

    /// <summary>Counts a request with its cost. True if its keys are to be sampled.</summary>
    public bool Count(long micros, bool isOwnCall, bool isWrite)
    {
        _requests++;
        _ownCalls += isOwnCall ? 1 : 0;
        _sendMicros += isOwnCall ? RangeCosts.OwnCallMicros : 0;
        _weight += isWrite ? RangeCosts.EntryMicros : 0;
        return Add(micros);
    }

    /// <summary>Adds further cost of a request. True if the keys on which it was spent are to be sampled.</summary>
    public bool Add(long micros)
    {
        _micros += micros;
        _weight += micros;
        return _weight >= _nextSample;
    }

    /// <summary>Adds to <see cref="LoadSums.SendMicros"/>.</summary>
    public void AddSendCost(long micros) => _sendMicros += micros;

    /// <summary>Samples the keys of the last cost, several times if it was high. They are null if it has none.</summary>
    public void Sample(KeySpan? keys)
    {
        for (var taken = 0; _nextSample <= _weight; taken++)
        {
            _nextSample = (taken < SamplesPerSecond ? _nextSample : _weight) + 1 + _prng.Below(2 * _sampleEvery);
            if (keys is { } span && _samples.Count < SamplesMax)
            {
                _samples.Add(span);
            }
            else if (keys is not null)
            {
                _samples[_oldest] = keys.Value;
                _oldest = (_oldest + 1) % SamplesMax;
            }
        }
    }

    /// <summary>Measures the load. True if it was above a limit for a while, and a split should be considered.</summary>
    /// <param name="limits">The limits.</param>
    /// <param name="entries">The number of log entries so far.</param>
    /// <param name="now">The current time.</param>
    public bool IsHigh(LoadLimits limits, long entries, MonoTime now)
    {
        var micros = now.MicrosSince(_measuredAt);
        if (micros >= MeasureMicros)
        {
            var (load, seconds) = (SumsAt(entries).Since(_measured.Sums), micros / 1e6);
            var shared = load.LeaseMicros + (limits.SharesEntries ? load.EntryMicros : 0);
            if ((load.Micros + load.EntryMicros) / seconds <= limits.Whole && shared / seconds <= limits.Shared)
            {
                Restart(entries, now);
                return false;
            }

            _busySince = MonoTime.Min(_busySince, _measuredAt);
            _sampleEvery = Math.Max(1, (long)((_weight - _measured.Weight) / seconds / SamplesPerSecond));
            _nextSample = Math.Min(_nextSample, _weight + _sampleEvery);
            (_measured, _measuredAt) = ((SumsAt(entries), _weight), now);
        }

        return now.MicrosSince(_busySince) >= PatienceMicros;
    }

    /// <summary>True if the average load was within two limits in the last whole period, and can still be in the current one.</summary>
    /// <param name="requestsMax">The most requests a second.</param>
    /// <param name="microsMax">The highest cost of the requests of a second.</param>
    /// <param name="periodMicros">The length of a period.</param>
    /// <param name="now">The current time.</param>
    public bool IsLow(long requestsMax, double microsMax, long periodMicros, MonoTime now)
    {
        var (start, before) = _period ??= (now, SumsAt(0));
        var (load, micros) = (SumsAt(0).Since(before), now.MicrosSince(start));
        var seconds = Math.Max(micros, periodMicros) / 1e6;
        var isLow = load.Requests / seconds <= requestsMax && load.Micros / seconds <= microsMax;
        if (micros >= periodMicros)
        {
            (_period, _wasLow) = ((now, SumsAt(0)), isLow);
        }

        return _wasLow && isLow;
    }

    /// <summary>Makes <see cref="IsLow"/> false for another whole period.</summary>
    public void ForgetLow() => (_period, _wasLow) = (null, false);

    /// <summary>Forgets the load until now, because the range has changed or cannot be split usefully.</summary>
    public void Restart(long entries, MonoTime now)
    {
        (_measured, _measuredAt, _busySince) = ((SumsAt(entries), _weight), now, MonoTime.Forever);
        (_nextSample, _oldest) = (long.MaxValue, 0);
        _samples.Clear();
    }

    /// <summary>The key that divides the sampled requests best; null if each key leaves nearly all of them on one side.</summary>
    public Key? ChooseKey(KeySpan within, bool avoidsCrossing = false) =>
        ChooseKey([.. _samples[_oldest..], .. _samples[.._oldest]], within, avoidsCrossing);

    /// <summary>
    /// Chooses a key that divides these requests, the oldest of which is first. It must divide both the older and the newer half of them.
    /// So it does not split a table whose rows are inserted in key order: the right-hand range would receive all later inserts. A request
    /// with keys on both sides counts for neither, because it would cost more after the split.
    /// </summary>
    /// <param name="requests">The keys of the requests.</param>
    /// <param name="within">The keys of the range.</param>
    /// <param name="avoidsCrossing">True to count such a request against the key, because too few nodes could make up for it.</param>
    public static Key? ChooseKey(ReadOnlySpan<KeySpan> requests, KeySpan within, bool avoidsCrossing = false)
    {
        var half = requests.Length / 2;
        var older = requests[..half];
        var newer = requests[half..];
        var starts = new SortedSet<Key>();
        foreach (var request in requests)
        {
            starts.Add(RowAt(request.Start));
        }

        (Key? best, var most, var before) = (null, (half - 1) / ShareMin, within.Start);
        foreach (var start in starts)
        {
            if (start <= within.Start || start >= within.End)
            {
                continue;
            }

            var least = Math.Min(SmallerSide(older, start, avoidsCrossing), SmallerSide(newer, start, avoidsCrossing));
            if (least > most)
            {
                (best, most) = (TableKeys.Between(before, start), least);
            }

            before = start;
        }

        return best;
    }

    // A scan continues directly after a row. That key cannot be shortened, so every node would learn the whole key of the row.
    private static Key RowAt(Key start) =>
        start.Span is [.. var row, 0] && !TableKeys.TryDecodeRow(start.Span, out _, out _, out _)
        && TableKeys.TryDecodeRow(row, out _, out _, out _) ? new(row.ToArray()) : start;

    private static int SmallerSide(ReadOnlySpan<KeySpan> requests, Key at, bool avoidsCrossing)
    {
        var (left, right) = (0, 0);
        foreach (var request in requests)
        {
            left += request.End <= at ? 1 : 0;
            right += request.Start >= at ? 1 : 0;
        }

        return Math.Min(left, right) - (avoidsCrossing ? requests.Length - left - right : 0);
    }
}
