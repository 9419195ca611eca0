namespace OrleansGeo.Ranges;

/// <summary>
/// The load of a range at its leader. Counts the requests and, while there are many, samples the keys that they use. When the load stays
/// above the limit, chooses a key at which a split divides it. All results follow from the requests, so simulations are repeatable.
/// </summary>
internal sealed class RangeLoad(RangeId range, MonoTime createdAt)
{
    private const int SamplesMax = 200;
    private const int SamplesPerSecond = 20;
    private const long MeasureMicros = 1_000_000;
    private const long PatienceMicros = 10_000_000;

    // A write is a request and a log entry, and takes a leader about as long as four reads.
    private const int EntryAsRequests = 3;

    // A split is worth its cost if each half gets at least one request of this many.
    private const int ShareMin = 4;

    private readonly List<KeySpan> _samples = [];
    private readonly Prng _prng = new((ulong)range.Value);
    private int _oldest;
    private long _nextSample = long.MaxValue;
    private long _sampleEvery;
    private (long Requests, long Entries) _measured;
    private MonoTime _measuredAt = createdAt;
    private MonoTime _busySince = MonoTime.Forever;
    private (MonoTime Start, long Requests)? _period;
    private bool _wasLow;

    /// <summary>The number of requests so far.</summary>
    public long Requests { get; private set; }

    /// <summary>The number of requests in the current period of <see cref="NodeReporter"/>.</summary>
    public long RequestsInPeriod { get; set; }

    /// <summary>True if the keys of the next scan are to be sampled. They are known when the scan has ended.</summary>
    public bool AwaitsScan { get; private set; }

    /// <summary>Counts a request. True if its keys are to be sampled.</summary>
    public bool Count() => ++Requests >= _nextSample;

    /// <summary>Samples a request that uses these keys; null if it uses none, or is a scan.</summary>
    public void Sample(KeySpan? keys, bool isScan = false)
    {
        _nextSample = Requests + 1 + _prng.Below(2 * _sampleEvery);
        AwaitsScan = isScan;
        if (keys is not { } span)
        {
            return;
        }

        if (_samples.Count < SamplesMax)
        {
            _samples.Add(span);
        }
        else
        {
            _samples[_oldest] = span;
            _oldest = (_oldest + 1) % SamplesMax;
        }
    }

    /// <summary>Measures the load. True if it was above the limit for a while, and a split should be considered.</summary>
    /// <param name="readsPerSecondMax">The limit, in reads.</param>
    /// <param name="entries">The number of log entries so far.</param>
    /// <param name="now">The current time.</param>
    public bool IsHigh(long readsPerSecondMax, long entries, MonoTime now)
    {
        var micros = now.MicrosSince(_measuredAt);
        if (micros >= MeasureMicros)
        {
            var requests = Requests - _measured.Requests;
            var load = requests + (EntryAsRequests * (entries - _measured.Entries));
            if (load * 1e6 / micros <= readsPerSecondMax)
            {
                Restart(entries, now);
                return false;
            }

            _busySince = MonoTime.Min(_busySince, _measuredAt);
            (_measured, _measuredAt) = ((Requests, entries), now);
            _sampleEvery = Math.Max(1, (long)(requests * 1e6 / micros / SamplesPerSecond));
            _nextSample = Math.Min(_nextSample, Requests + _sampleEvery);
        }

        return now.MicrosSince(_busySince) >= PatienceMicros;
    }

    /// <summary>True if the average load was at most a limit in the last whole period, and can still be in the current one.</summary>
    public bool IsLow(long requestsPerSecondMax, long periodMicros, MonoTime now)
    {
        var (start, before) = _period ??= (now, Requests);
        var micros = now.MicrosSince(start);
        var isLow = (Requests - before) * 1e6 / Math.Max(micros, periodMicros) <= requestsPerSecondMax;
        if (micros >= periodMicros)
        {
            (_period, _wasLow) = ((now, Requests), isLow);
        }

        return _wasLow && isLow;
    }

    /// <summary>Makes <see cref="IsLow"/> false for another whole period.</summary>
    public void ForgetLow() => (_period, _wasLow) = (null, false);

    /// <summary>Forgets the load until now, because the range has changed or cannot be split usefully.</summary>
    public void Restart(long entries, MonoTime now)
    {
        (_measured, _measuredAt, _busySince) = ((Requests, entries), now, MonoTime.Forever);
        (_nextSample, _oldest, AwaitsScan) = (long.MaxValue, 0, false);
        _samples.Clear();
    }

    /// <summary>The key that divides the sampled requests best; null if each key leaves nearly all of them on one side.</summary>
    public Key? ChooseKey(KeySpan within) => ChooseKey([.. _samples[_oldest..], .. _samples[.._oldest]], within);

    /// <summary>
    /// Chooses a key that divides these requests, the oldest of which is first. It must divide both the older and the newer half of them.
    /// So it does not split a table whose rows are inserted in key order: the right-hand range would receive all later inserts. A request
    /// with keys on both sides counts for neither, because it would cost more after the split.
    /// </summary>
    public static Key? ChooseKey(ReadOnlySpan<KeySpan> requests, KeySpan within)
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

            var least = Math.Min(SmallerSide(older, start), SmallerSide(newer, start));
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

    private static int SmallerSide(ReadOnlySpan<KeySpan> requests, Key at)
    {
        var (left, right) = (0, 0);
        foreach (var request in requests)
        {
            left += request.End <= at ? 1 : 0;
            right += request.Start >= at ? 1 : 0;
        }

        return Math.Min(left, right);
    }
}
