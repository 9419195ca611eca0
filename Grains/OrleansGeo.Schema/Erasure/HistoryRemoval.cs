using OrleansGeo.Schema.Tenants;

namespace OrleansGeo.Schema.Erasure;

/// <summary>
/// Removes what deleted rows have left in the ranges: their versions, their index entries, and the records of their requests.
/// <para>
/// A row is found through its parent, and an entry through its row. So entries go before rows, and followers before parents. After a crash,
/// the next search then finds all that is left.
/// </para>
/// </summary>
internal sealed class HistoryRemoval(ErasureCalls calls, ErasureSearch search, HlcTimestamp collectsUpTo)
{
    /// <summary>Test builds only: the old entries of indexes stay.</summary>
    public const string BugKeepsEntries = "erasure.keeps-entries";

    /// <summary>Test builds only: the records of requests stay as they are.</summary>
    public const string BugKeepsRequests = "erasure.keeps-requests";

    /// <summary>Test builds only: an entry loses the versions that it had for earlier rows of other tenants.</summary>
    public const string BugRemovesOthers = "erasure.removes-entries-of-others";

    private const int StepItems = 500;

    private readonly List<VersionPosition> _entries = [];
    private readonly List<VersionPosition> _blanked = [];
    private readonly List<KeySpan> _formerIndexes = [];
    private readonly List<RequestStamp> _requests = [];

    // The removed entries, in the first partition of their table.
    private readonly HashSet<Key> _entryNames = [];

    /// <summary>Finds the entries and records.</summary>
    /// <param name="partitions">All partitions of the database. The answer of a statement is recorded in any table that it writes.</param>
    public async Task PlanAsync(IEnumerable<long> partitions)
    {
        foreach (var found in search.Tables.Where(_ => !PlantedBug.Is(BugKeepsEntries)))
        {
            foreach (var partition in found.Table.Partitions)
            {
                await FindEntriesAsync(found, partition.Id);
            }
        }

        foreach (var partition in partitions.Where(_ => !PlantedBug.Is(BugKeepsRequests)))
        {
            var found = search.Tables.Find(one => one.Table.HomeOf(partition) is not null);
            var span = found is null ? TableKeys.Span(partition, SequenceCounter.Index) : TableKeys.Span(partition);
            for (var reader = new HistoryReader(calls, span, search.At, HistoryKind.Requests); reader.HasMorePages;)
            {
                _requests.AddRange((await reader.ReadPageAsync()).Requests.SelectMany(request => ReplacementsOf(request, found)));
            }
        }
    }

    public async Task RemoveAsync()
    {
        var empty = new ErasureStep(search.At);
        await SendAsync(_requests, static one => one.Anchor, some => empty with { Requests = some });
        await SendAsync(_blanked, static one => one.Key, some => empty with { Blanked = some });
        await SendAsync(_entries, static one => one.Key, some => empty with { Removed = some });
        await calls.EraseAsync(_formerIndexes, empty with { RemovesAll = true });

        // An entry whose row was collected, and a row whose parent was, are garbage that could not be attributed.
        foreach (var found in search.Tables)
        {
            var step = empty with { Threshold = HlcTimestamp.Later(ThresholdFor(found), collectsUpTo) };
            await calls.EraseAsync([.. found.Table.Partitions.Select(static one => TableKeys.Span(one.Id))], step);
        }

        foreach (var found in Enumerable.Reverse(search.Tables))
        {
            await SendAsync(found.Blanked, static one => one.Key, some => empty with { Blanked = some });
            await SendAsync(found.Removed, static one => one.Key, some => empty with { Removed = some });
        }
    }

    /// <summary>Describes what cannot be removed.</summary>
    public IEnumerable<string> FindRemains(SystemView view)
    {
        foreach (var found in search.Tables.Where(found => ParentOf(found)?.Threshold > ThresholdFor(found)))
        {
            yield return $"{found.Table.Spec.Name} keeps versions for longer than {ParentOf(found)!.Table.Spec.Name}, so it may have old "
                + "versions of rows whose parents are no longer known";
        }

        foreach (var range in view.RangesByStart.Values)
        {
            if (search.Tables.Find(one => one.Table.HomeOf(range.PartitionId) is not null) is { } found
                && range.Span.Start != TableKeys.Span(range.PartitionId).Start && BeginsErasedKey(range.Span.Start, found))
            {
                yield return $"the range {range.Id.Value} of {found.Table.Spec.Name} begins at an erased key, which all nodes store";
            }
        }
    }

    private static long IndexOf(Key key)
    {
        TableKeys.TryDecodeRow(key.Span[..TableKeys.IndexPrefixLength(key.Span)], out _, out var index, out _);
        return index;
    }

    private static Key NameOfEntry(Key entry, FoundRows found) => RowLayout.Of(found.Table).Regions?.NameOf(entry) ?? entry;

    private FoundRows? ParentOf(FoundRows found) => found.Erased.Parent < 0 ? null : search.Tables[found.Erased.Parent];

    private HlcTimestamp ThresholdFor(FoundRows found) =>
        ParentOf(found) is { } parent && RetentionOf(found) <= RetentionOf(parent)
            ? HlcTimestamp.Later(found.Threshold, parent.Threshold)
            : found.Threshold;

    private long RetentionOf(FoundRows found) => VersionRetention.OfTable(found.Table, calls.Core.Host.VersionRetentionMs);

    private bool IsErased(Key key, FoundRows found) => IndexOf(key) == TableKeys.PrimaryIndex
        ? found.IsLastErased(TenantTables.NameOf(key))
        : _entryNames.Contains(NameOfEntry(key, found)) || _formerIndexes.Exists(span => span.Contains(key));

    // The bound of a range may have only the first values of a key.
    private bool BeginsErasedKey(Key bound, FoundRows found)
    {
        var isOfRow = IndexOf(bound) == TableKeys.PrimaryIndex;
        var start = isOfRow ? TenantTables.NameOf(bound) : NameOfEntry(bound, found);
        return bound.Length > TableKeys.IndexPrefixLength(bound.Span) && (IsErased(bound, found)
            || (isOfRow ? found.Lives.Keys.Where(found.IsLastErased) : _entryNames).Any(name => name.Span.StartsWith(start.Span)));
    }

    private async Task FindEntriesAsync(FoundRows found, long partition)
    {
        var span = TableKeys.Span(partition) with { Start = TableKeys.Span(partition, TableKeys.PrimaryIndex).End };
        var (reader, versions) = (new HistoryReader(calls, span, search.At, HistoryKind.Changed), new List<FoundValue>());
        while (await reader.PeekAsync() is { } key)
        {
            var id = IndexOf(key);
            if (RowLayout.Of(found.Table).Indexes.FirstOrDefault(one => one.State.Id == id) is not { } index)
            {
                // The entries of a dropped index cannot be decoded, and no one reads them.
                _formerIndexes.Add(TableKeys.Span(partition, id));
                reader.SkipTo(_formerIndexes[^1].End);
                continue;
            }

            versions.Clear();
            await reader.TakeAsync(versions.Add);
            versions.Reverse();
            AddEntry(found, index, versions);
        }
    }

    // A unique value may have belonged to other rows too. They must still be found by it at their timestamps.
    private void AddEntry(FoundRows found, RowIndex index, List<FoundValue> versions)
    {
        bool[] isErased =
        [
            .. versions.Select((one, i) => one.Value is not null && i + 1 < versions.Count
                && found.IsErased(TenantTables.NameOf(index.RowOf(one.Key, one.Value)), one.Version)),
        ];
        var count = PlantedBug.Is(BugRemovesOthers) ? Array.LastIndexOf(isErased, true) + 1
            : versions.TakeWhile((one, i) => one.Value is null || isErased[i]).Count();
        if (count > 0)
        {
            _entries.Add(new(versions[0].Key, versions[count - 1].Version));
        }

        if (count == versions.Count)
        {
            _entryNames.Add(NameOfEntry(versions[0].Key, found));
        }

        _blanked.AddRange(
            versions.Where((_, i) => i >= count && isErased[i]).Select(static one => new VersionPosition(one.Key, one.Version)));
    }

    // A write of a restore may be recorded at the key of a row that a later layer has deleted.
    private bool IsOfRestore(RequestStamp request) => collectsUpTo != HlcTimestamp.Zero && RecordedOutcome.Read(request.Outcome) switch
    {
        RecordedOutcome.Run run => run.Result.Version != HlcTimestamp.Zero && run.Result.Version <= collectsUpTo,
        RecordedOutcome.Made made => made.Version <= collectsUpTo,
        _ => false,
    };

    // An answer does not say whose values it has, so all answers lose theirs.
    private IEnumerable<RequestStamp> ReplacementsOf(RequestStamp request, FoundRows? found) =>
        found is not null && (IsErased(request.Anchor, found) || IsOfRestore(request)) ? [request with { Outcome = [] }]
        : RecordedOutcome.Read(request.Outcome) is RecordedOutcome.Answered recorded && recorded.Version <= search.At
            && calls.Core.WithoutValues(recorded.Answer) is var answer && !answer.SequenceEqual(recorded.Answer)
            ? [request with { Outcome = (recorded with { Answer = answer }).Encode() }]
        : [];

    private async Task SendAsync<T>(List<T> items, Func<T, Key> keyOf, Func<ImmutableArray<T>, ErasureStep> stepOf)
    {
        foreach (var some in items.GroupBy(item => TableKeys.TableOf(keyOf(item).Span)).SelectMany(static same => same.Chunk(StepItems)))
        {
            await calls.EraseAsync([new(some.Min(keyOf), some.Max(keyOf).Successor)], stepOf([.. some]));
        }
    }
}
