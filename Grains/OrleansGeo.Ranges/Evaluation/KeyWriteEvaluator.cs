using OrleansGeo.Transactions;

namespace OrleansGeo.Ranges;

/// <summary>The steps that the evaluations of writes and of intents share.</summary>
internal sealed class KeyWriteEvaluator(IRangeView view, ILease lease, RangeData data)
{
    /// <summary>Test builds only: a write reads any amount of stored rows in one piece.</summary>
    public const string BugReadsAll = "transactions.reads-all-rows";

    private const long FarAheadMs = 300_000;

    /// <summary>The next step if this replica must not evaluate the writes; null if it may.</summary>
    public NextStep.Redirect? Redirect(ImmutableArray<KeyWrite> writes, ImmutableArray<KeyCheck> checks) =>
        OutOfRange(writes, checks) is { } moved ? new(moved) : lease.MayServe() ? null : new(lease.NotLeaseholder());

    // The new value of each key, or the reason why the write is refused. If there is only one key, its row can be given as missing.
    // The given bytes count toward the limit of the size. A write that is divisible ends early if its stored rows are too large.
    public Evaluation Evaluate(
        ImmutableArray<KeyWrite> writes, ImmutableArray<KeyCheck> checks, bool isDivisible, FoundValue? missing = null,
        int extraBytesEach = 0, long bytes = 0)
    {
        var bytesMax = isDivisible && !PlantedBug.Is(BugReadsAll) ? data.Rows.Limits.StoredBytes : long.MaxValue;
        var stored = new NewestRows(data, bytesMax, missing);
        var found = ImmutableArray.CreateBuilder<FoundValue>(checks.Length);
        for (var i = 0; i < checks.Length; i++)
        {
            var check = checks[i];
            if (stored.Read(check.Key) is not var (_, version, row))
            {
                return stored.TooHeavy;
            }

            if (!WriteRules.Holds(check, version, row))
            {
                return Evaluation.Nothing with { Refusal = new(i, RefusalReason.Check, version), Newest = stored.Newest };
            }

            found.Add(new(check.Key, version, check.IsWanted ? row : null));
        }

        var values = new byte[]?[writes.Length];
        var created = new bool[writes.Length];
        for (var i = 0; i < writes.Length; i++)
        {
            var write = writes[i];
            if (stored.Read(write.Key) is not var (_, version, row))
            {
                return stored.TooHeavy;
            }

            var reason = WriteRules.Refuses(write, row is not null, version);
            if (reason is null)
            {
                created[i] = row is null;
                (values[i], reason) = WriteRules.Result(write, row, RowLimit.BytesMax);
            }

            if (reason is { } refused)
            {
                return Evaluation.Nothing with { Refusal = new(i, refused, version), Newest = stored.Newest };
            }

            bytes += write.Key.Length + (values[i]?.Length ?? 0) + extraBytesEach;
            if (LogEntryLimit.IsExceeded(bytes))
            {
                return Evaluation.Nothing with { Refusal = LogEntryLimit.Refusal, Newest = stored.Newest };
            }
        }

        return new(null, values, created, found.MoveToImmutable(), stored.Newest);
    }

    public HlcTimestamp NewestRead(ImmutableArray<KeyWrite> writes)
    {
        var read = HlcTimestamp.Zero;
        foreach (var write in writes)
        {
            // This includes shared locks: a lock that a search did not find must not appear afterwards.
            read = HlcTimestamp.Later(read, data.Reads.MaxRead(write.Key));
        }

        return read;
    }

    // A replica that applies a write raises its clock to the write's timestamp. The first writes of a leader lie a little above its bound.
    // A write that lies far above it comes from a clock that other nodes may reject, and would carry their clocks along. So it waits.
    public bool MustWaitForClock(HlcTimestamp at) => at > lease.Bound.AddMillis(FarAheadMs);

    private RangeOutcome.Moved? OutOfRange(ImmutableArray<KeyWrite> writes, ImmutableArray<KeyCheck> checks)
    {
        foreach (var check in checks)
        {
            if (!view.Descriptor.Span.Contains(check.Key))
            {
                return view.MovedFrom(check.Key);
            }
        }

        foreach (var write in writes)
        {
            if (!view.Descriptor.Span.Contains(write.Key))
            {
                return view.MovedFrom(write.Key);
            }
        }

        return null;
    }

    // Reads the newest versions of keys. A key is mostly written right after it was checked, and then not read again.
    private struct NewestRows(RangeData data, long bytesMax, FoundValue? known)
    {
        private FoundValue? _last = known;
        private long _bytes;
        private int _keys;

        // The highest timestamp among the versions that Read has found. Deletions count too.
        public HlcTimestamp Newest { get; private set; }

        public readonly Evaluation TooHeavy => Evaluation.Nothing with { TooHeavy = RangeOutcome.TooHeavy.After(_keys) };

        // Returns null if earlier calls have read more than bytesMax.
        public FoundValue? Read(Key key)
        {
            if (_last?.Key == key)
            {
                return _last;
            }

            if (_bytes > bytesMax)
            {
                return null;
            }

            _last = new(key, HlcTimestamp.Zero, null);
            if (data.TryGet(key, HlcTimestamp.Max, out var current))
            {
                Newest = HlcTimestamp.Later(Newest, current.Timestamp);
                _last = current.IsTombstone ? _last : new(key, current.Timestamp, current.Bytes);
            }

            (_bytes, _keys) = (_bytes + (_last.Value?.Length ?? 0), _keys + 1);
            return _last;
        }
    }
}
