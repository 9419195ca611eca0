namespace OrleansGeo.Sql.Running;

/// <summary>
/// Answers the operations of a range from the rows of a temporary table. One transaction at a time uses the table. So every lock is free,
/// no read changes behind its transaction, and the conditions that guard a write against others hold.
/// </summary>
internal readonly struct TemporaryRange(IGatewayHost host, TemporaryPages pages, long table, TemporaryRows rows)
{
    // Each key may need a page from the file, and the gateway has other requests.
    private const int KeysWithoutPause = 64;

    private static readonly RangeOutcome.ConditionChecked s_holds = new(Holds: true);

    /// <summary>Executes an operation.</summary>
    /// <exception cref="SqlException">The disk is full, or has failed.</exception>
    /// <exception cref="StoreFailedException">The table was dropped meanwhile.</exception>
    public async Task<RangeOutcome> AnswerAsync(RangeOperation operation)
    {
        var (now, self) = (host.Clock, host.Self.Id);
        switch (operation)
        {
            case RangeOperation.TransactionalGet get:
                return AtTimestamp(await GetAsync(get.Keys, HlcTimestamp.Later(get.AtLeast, get.UpTo)), resume: null, get.AtLeast);
            case RangeOperation.TransactionalScan { Fragment: null } scan:
                var read = rows.Scan(scan.Span, HlcTimestamp.Later(scan.AtLeast, scan.UpTo), scan.Descending, scan.RowsMax, scan.BytesMax);
                return AtTimestamp(read.Rows, read.Resume, scan.AtLeast);
            case RangeOperation.LockRows { ReadAt: { } at } locking:
                return AtTimestamp(await GetAsync(locking.Keys, HlcTimestamp.Max), resume: null, at);
            case RangeOperation.LockRows or RangeOperation.Refresh:
                return s_holds;
            case RangeOperation.Get get:
                return new RangeOutcome.Found(await GetAsync(get.Keys, get.At ?? HlcTimestamp.Max), get.At ?? now, get.At is null, self);
            case RangeOperation.Scan { ChangesAfter: not null } scan:
                return new RangeOutcome.Scanned([], null, scan.At ?? now, scan.At is null, self);
            case RangeOperation.Scan { Fragment: null } scan:
                var page = rows.Scan(scan.Span, scan.At ?? HlcTimestamp.Max, scan.Descending, scan.RowsMax, scan.BytesMax);
                return new RangeOutcome.Scanned(page.Rows, page.Resume, scan.At ?? now, scan.At is null, self);
            case RangeOperation.LatestTimestamp:
                return new RangeOutcome.Found([], now, Strong: true, self);
            case RangeOperation.EstimateRows estimate:
                return new RangeOutcome.RowsEstimated(rows.Estimate(estimate.Span));
            case RangeOperation.Write { Run: not null } run:
                return await WriteRunAsync(run.Writes);
            case RangeOperation.Write { Writes: [var write], Checks.IsEmpty: true }:
                return WriteCounter(write);
            default:
                return new RangeOutcome.Unsuitable($"a temporary table cannot execute {operation.GetType().Name}");
        }
    }

    private static byte[]? ValueOf(KeyWrite write) => write.Value.IsEmpty ? null : write.Value.ToArray();

    // The transaction need not move to a later timestamp to see the rows.
    private RangeOutcome.TransactionalRows AtTimestamp(ImmutableArray<FoundValue> found, KeySpan? resume, HlcTimestamp at) =>
        new(found, resume, at, TableKeys.Span(table)) { Clock = host.Clock };

    private async ValueTask<ImmutableArray<FoundValue>> GetAsync(ImmutableArray<Key> keys, HlcTimestamp at)
    {
        var found = ImmutableArray.CreateBuilder<FoundValue>(keys.Length);
        foreach (var key in keys)
        {
            found.Add(rows.Get(key, at));
            await PauseAsync(found.Count);
        }

        return found.MoveToImmutable();
    }

    // The rows of a transaction arrive in runs, before its commit.
    private async Task<RangeOutcome> WriteRunAsync(ImmutableArray<KeyWrite> writes)
    {
        // A commit may send many runs at once, and each would answer without a pause.
        await Task.Yield();
        var (version, kept) = (host.NextTimestamp(), ImmutableArray.CreateBuilder<KeptRow>());
        foreach (var (position, write) in writes.Index())
        {
            if (write.Kind == WriteKind.Insert && rows.Get(write.Key, HlcTimestamp.Max) is { Value: not null } taken)
            {
                kept.Add(new(position, taken.Version));
            }
            else
            {
                rows.Put(write.Key, ValueOf(write), version);
            }

            await PauseAsync(position + 1);
        }

        return new RangeOutcome.RunDecided(new(version, writes.Length, IsDeclined: false, Created: 0, kept.DrainToImmutable()), null);
    }

    // Only the counter of a sequence is written outside of a transaction.
    private RangeOutcome WriteCounter(KeyWrite write)
    {
        var (before, value) = (rows.Get(write.Key, HlcTimestamp.Max), ValueOf(write));
        RefusalReason? refusal = write.Kind switch
        {
            WriteKind.Insert when before.Value is not null => RefusalReason.Exists,
            WriteKind.Increment when before.Value is null => RefusalReason.Missing,
            WriteKind.Increment when !RowPatch.TryApply(before.Value, write.Value.Span, out value) => RefusalReason.OutOfRange,
            _ => null,
        };
        if (refusal is { } reason)
        {
            return new RangeOutcome.Refused(0, reason, before.Version);
        }

        rows.Put(write.Key, value, TemporaryRows.Permanent);
        return new RangeOutcome.Written(TemporaryRows.Permanent, [new(before.Value is null, value)], Replayed: false, default, null);
    }

    private async ValueTask PauseAsync(int keys)
    {
        if (keys % KeysWithoutPause == 0 && pages.HasFile)
        {
            await Task.Yield();
        }
    }
}
