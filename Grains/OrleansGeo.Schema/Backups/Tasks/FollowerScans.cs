namespace OrleansGeo.Schema.Backups;

/// <summary>Some rows of a span, and the part of the span that was not read; null if there is none.</summary>
internal readonly record struct RowPage(IReadOnlyList<FoundValue> Rows, KeySpan? Rest);

/// <summary>The most rows and bytes in a page.</summary>
internal readonly record struct PageSize(int Rows, int Bytes)
{
    /// <summary>A node reads this in less than a millisecond.</summary>
    public static PageSize Full => new(500, 256 << 10);

    /// <summary>A node reads this in a fraction of the time that a write takes.</summary>
    public static PageSize Small => new(64, 32 << 10);
}

/// <summary>
/// Reads pages of rows at a fixed timestamp from the followers in this region. The leader is asked only if none of them can answer. A page
/// is small, because the node that reads it does nothing else in that time.
/// </summary>
internal sealed class FollowerScans(GatewayServices core, FixedTimestampReads fixedReads)
{
    /// <summary>Test builds only: rows are read at the latest possible time.</summary>
    public const string BugReadsNow = "backups.reads-now";

    private static readonly TimeSpan s_followerTimeout = TimeSpan.FromSeconds(1);

    /// <summary>Reads the rows at a timestamp; without one, the newest rows from the leaseholder.</summary>
    /// <exception cref="BackupTaskException">The page cannot be read.</exception>
    public Task<RowPage> ReadAsync(RequestState scope, KeySpan span, HlcTimestamp? at, PageSize size) =>
        AskAsync(scope, new(span, PlantedBug.Is(BugReadsNow) ? null : at, false, size.Rows, size.Bytes));

    /// <summary>Reads the rows at a timestamp that changed after an earlier one. A row that was deleted has no value.</summary>
    /// <exception cref="BackupTaskException">The page cannot be read.</exception>
    public async Task<RowPage> ReadChangesAsync(RequestState scope, KeySpan span, HlcTimestamp since, HlcTimestamp at, PageSize size)
    {
        var (versions, rest) = await AskAsync(scope, new(span, at, false, size.Rows, size.Bytes) { ChangesAfter = since });
        List<FoundValue> rows = [.. versions.Where((version, i) => i + 1 == versions.Count || versions[i + 1].Key != version.Key)];
        if (rows is not [.., var last] || rest?.Start != last.Key)
        {
            return new(rows, rest);
        }

        // The page ends within the versions of a row, of which only the newest is needed.
        var newest = await ReadAsync(scope, KeySpan.Of(last.Key), at, size);
        rows[^1] = newest.Rows is [var row] ? row : new(last.Key, at, null);
        return new(rows, last.Key.Successor < span.End ? span with { Start = last.Key.Successor } : null);
    }

    /// <summary>True if this node's replica for a key has resolved a timestamp, and is a follower or has none in this region.</summary>
    public bool ShouldReadLocally(Key key, HlcTimestamp at) =>
        core.Router.Find(core.View, key) is { } range && core.Host.LocalReplica(range.Id) is { } own && own.Resolved >= at
        && (own.Leader != core.Host.Self.Id || !FollowersOf(range).Any());

    /// <summary>Opens the rows of a span that this node has in its first range; null if the replica cannot serve the timestamps.</summary>
    public async Task<IStoredRows?> OpenLocalAsync(KeySpan span, HlcTimestamp? since, HlcTimestamp at)
    {
        if (core.Router.Find(core.View, span.Start) is not { } range || core.Host.LocalReplica(range.Id) is not { } own)
        {
            return null;
        }

        at = PlantedBug.Is(BugReadsNow) ? own.Resolved : at;
        var scan = new RangeOperation.Scan(span, at, false, 1, 1, LocalOnly: true) { ChangesAfter = since, IsBulk = true };
        var call = await core.Host.CallAsync(core.Host.Self.Id, range.Id, scan, s_followerTimeout, default);
        return (call.Outcome as RangeOutcome.Scanned)?.Stored;
    }

    /// <summary>True if a range begins at a key.</summary>
    public bool IsBoundary(Key key) => core.Router.Find(core.View, key)?.Span.Start == key;

    private async Task<RowPage> AskAsync(RequestState scope, RangeOperation.Scan scan)
    {
        // A call to a replica of this node ends at once. Without this, a task would block the node.
        await Task.Yield();
        var end = await fixedReads.ScanAsync(scope, scan, () => AskFollowersAsync(scope, scan.Span.Start, scan with { LocalOnly = true }));
        if (end.Outcome is not RangeOutcome.Scanned scanned)
        {
            throw BackupTaskException.Of(end);
        }

        return new(scanned.Rows, scanned.Resume);
    }

    private async Task<CallEnd?> AskFollowersAsync(RequestState scope, Key start, RangeOperation operation)
    {
        if (core.Router.Find(core.View, start) is not { } range)
        {
            return null;
        }

        foreach (var node in FollowersOf(range))
        {
            var outcome = (await core.Host.CallAsync(node, range.Id, operation, s_followerTimeout, scope.Cancellation)).Outcome;
            if (outcome is RangeOutcome.Scanned or RangeOutcome.TooOld)
            {
                return new(outcome, null);
            }
        }

        return null;
    }

    private IOrderedEnumerable<NodeId> FollowersOf(RangeDescriptor range)
    {
        var (self, leader) = (core.Host.Self, core.Host.LeaderHint(range.Id));
        return range.Configuration.Members()
            .Where(node => node != leader && core.Host.IsLive(node) && !range.Configuration.IsWitness(node)
                && core.View.Nodes.GetValueOrDefault(node)?.Region == self.Region)
            .OrderBy(node => (node != self.Id, node));
    }
}
