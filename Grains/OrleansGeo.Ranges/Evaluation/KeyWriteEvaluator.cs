using OrleansGeo.Transactions;

namespace OrleansGeo.Ranges;

/// <summary>The steps that the evaluations of writes and of intents share.</summary>
internal sealed class KeyWriteEvaluator(IRangeView view, ILease lease, RangeData data)
{
    private const long FarAheadMs = 300_000;

    /// <summary>The next step if this replica must not evaluate the writes; null if it may.</summary>
    public NextStep.Redirect? Redirect(ImmutableArray<KeyWrite> writes, ImmutableArray<KeyCheck> checks) =>
        OutOfRange(writes, checks) is { } moved ? new(moved) : lease.MayServe() ? null : new(lease.NotLeaseholder());

    // The new value of each key, or the reason why the write is refused. If there is only one key, its row can be given as missing.
    // The given bytes count toward the limit of the size.
    public Evaluation Evaluate(
        ImmutableArray<KeyWrite> writes, ImmutableArray<KeyCheck> checks, FoundValue? missing = null, int extraBytesEach = 0,
        long bytes = 0)
    {
        var newest = HlcTimestamp.Zero;
        var last = missing;
        var found = ImmutableArray.CreateBuilder<FoundValue>(checks.Length);
        for (var i = 0; i < checks.Length; i++)
        {
            var check = checks[i];
            var (_, version, row) = ReadNewest(check.Key, ref last, ref newest);
            if (!WriteRules.Holds(check, version, row))
            {
                return Evaluation.Nothing with { Refusal = new(i, RefusalReason.Check, version), Newest = newest };
            }

            found.Add(new(check.Key, version, check.IsWanted ? row : null));
        }

        var values = new byte[]?[writes.Length];
        var created = new bool[writes.Length];
        for (var i = 0; i < writes.Length; i++)
        {
            var write = writes[i];
            var (_, version, row) = ReadNewest(write.Key, ref last, ref newest);
            var reason = WriteRules.Refuses(write, row is not null, version);
            if (reason is null)
            {
                created[i] = row is null;
                (values[i], reason) = WriteRules.Result(write, row);
            }

            if (reason is { } refused)
            {
                return Evaluation.Nothing with { Refusal = new(i, refused, version), Newest = newest };
            }

            bytes += write.Key.Length + (values[i]?.Length ?? 0) + extraBytesEach;
            if (LogEntryLimit.IsExceeded(bytes))
            {
                return Evaluation.Nothing with { Refusal = LogEntryLimit.Refusal(view.Version), Newest = newest };
            }
        }

        return new(null, values, created, found.MoveToImmutable(), newest);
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

    // Reads the newest version of a key, and includes its timestamp in the newest of all keys, even if it is a deletion. A key is mostly
    // written right after it was checked, and then not read again.
    private FoundValue ReadNewest(Key key, ref FoundValue? last, ref HlcTimestamp newest)
    {
        if (last is { } known && known.Key == key)
        {
            return known;
        }

        var row = new FoundValue(key, HlcTimestamp.Zero, null);
        if (data.Rows.Newest.TryGet(key, HlcTimestamp.Max, out var current))
        {
            newest = HlcTimestamp.Later(newest, current.Timestamp);
            row = current.IsTombstone ? row : new(key, current.Timestamp, current.Bytes);
        }

        last = row;
        return row;
    }
}
