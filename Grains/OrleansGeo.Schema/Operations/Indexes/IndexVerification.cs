using OrleansGeo.Schema.Jobs;

namespace OrleansGeo.Schema.Operations;

/// <summary>
/// Compares every row of a table with its entry in an index, and every entry with its row, all at one timestamp in the past. It reads from
/// nearby replicas and blocks no request.
/// </summary>
internal sealed class IndexVerification(GatewayServices core, RowReads rows, FixedTimestampReads pins)
{
    private const int RowsPerStep = 500;
    private const int BytesPerStep = 1024 * 1024;

    /// <summary>Compares a part of the table. Returns null when that is not possible now.</summary>
    public async Task<IndexJobStep?> CompareAsync(RequestState scope, TableDescriptor table, RowIndex index, IndexJobState job)
    {
        if (job.At == HlcTimestamp.Zero)
        {
            return new(job with { At = HlcTimestamp.Later(core.Host.Clock, index.State.ReadableFrom) }, false);
        }

        table = PastTables.At(table, job.At);
        index = RowLayout.Of(table).IndexOf(index.Spec.Name)!;
        var throttle = new JobThrottle(core);
        var pin = new FixedReadTimestamp(job.At, false, $"at;ts={job.At}", 0, core.Host.Clock.WallMillis);
        foreach (var span in IndexSpans.All(table, job.IndexId, job.Next))
        {
            KeySpan? rest = span;
            while (rest is { IsEmpty: false } todo)
            {
                var scan = new RangeOperation.Scan(todo, pin.At, false, RowsPerStep, BytesPerStep);
                var end = await pins.AskAsync(scope, todo.Start, false, pin, scan);
                if (end.Outcome is not RangeOutcome.Scanned scanned)
                {
                    return Failed(job, end);
                }

                var (compared, failed) = await CompareAsync(scope, index, job, pin, scanned.Rows);
                if (compared is null)
                {
                    return Failed(job, failed);
                }

                rest = scanned.Resume;
                job = compared with { Examined = job.Examined + scanned.Rows.Length, Next = rest?.Start ?? span.End };
                if (throttle.IsOver)
                {
                    return new(job, false);
                }

                await throttle.RestAsync();
            }
        }

        return new(job, true);
    }

    // Each range removes old versions at its own time, so the range of an entry may lack them before the range of its row does.
    private static IndexJobStep? Failed(IndexJobState job, CallEnd read) => read.Outcome is RangeOutcome.TooOld
        ? new(job with { Failure = $"the comparison at {job.At} took longer than old versions of rows are kept" }, true)
        : null;

    private async Task<(IndexJobState? Job, CallEnd Failed)> CompareAsync(
        RequestState scope, RowIndex index, IndexJobState job, FixedReadTimestamp pin, ImmutableArray<FoundValue> some)
    {
        var isRow = !some.IsEmpty && TableKeys.TryDecodeRow(some[0].Key.Span, out _, out var at, out _) && at == TableKeys.PrimaryIndex;
        var entries = await core.RunAsync(index.IsCostly, () => isRow ? some.ToDictionary(static row => row.Key, index.EntryOf) : []);
        Key[] others =
        [
            .. some.SelectMany(one => !isRow ? [index.RowOf(one.Key, one.Value)]
                : entries[one.Key] is { } entry ? index.PlacesOf(entry) : []).Order().Distinct(),
        ];
        if (others.Length == 0)
        {
            return (job, default);
        }

        var (found, failed) = await rows.ReadPinnedAsync(scope, others, pin);
        if (found is null)
        {
            return (null, failed);
        }

        var findings = await core.RunAsync(
            index.IsCostly && !isRow,
            () => some.Select(one => isRow ? OfRow(index, one, entries[one.Key], found) : OfEntry(index, one, found)).ToList());
        return (findings.OfType<IndexFinding>().Aggregate(job, static (all, finding) => all.With(finding)), failed);
    }

    private static IndexFinding? OfRow(RowIndex index, FoundValue row, IndexEntry? wanted, Dictionary<Key, FoundValue> found)
    {
        if (wanted is not { } entry)
        {
            return null;
        }

        var key = RowMapper.KeyOf(row.Key);
        foreach (var place in index.PlacesOf(entry))
        {
            // Two rows in different partitions have an entry each, and each finds that of the other. Only one of them reports it.
            if (found[place].Value is { } value && index.KeyOf(place, value) is var owner && !owner.AsSpan().SequenceEqual(key.AsSpan())
                && (place == entry.Key || place < entry.Key))
            {
                return new(IndexFault.Duplicate, key, owner);
            }
        }

        return found[entry.Key].Value.AsSpan().SequenceEqual(entry.Value) && found[entry.Key].Value is not null
            ? null : new(IndexFault.Missing, key, []);
    }

    private static IndexFinding? OfEntry(RowIndex index, FoundValue entry, Dictionary<Key, FoundValue> found)
    {
        var row = found[index.RowOf(entry.Key, entry.Value)];
        return row.Value is not null && index.EntryOf(row)?.Key == entry.Key ? null
            : new(IndexFault.Extra, index.KeyOf(entry.Key, entry.Value), []);
    }
}
