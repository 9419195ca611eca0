namespace OrleansGeo.Localities;

/// <summary>
/// The transactions of this node that are committing versions of one row. Each has computed its version from that of the one before. One
/// call at a time commits all that are ready, so their number grows with the time of a round of consensus.
/// </summary>
internal sealed class RowPipeline(GatewayServices core, IntentResolver resolver, Key key)
{
    /// <summary>Test builds only: a commit is sent although the one before it has failed.</summary>
    public const string BugIgnoresFailure = "pipelines.ignores-failure";

    /// <summary>Test builds only: transactions follow the members of a pipeline after one of them has failed.</summary>
    public const string BugGrowsAfterFailure = "pipelines.grows-after-failure";

    private const int CommitsPerCall = 32;

    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(10);

    private readonly List<PendingVersion> _members = [];

    // The commit of the transaction before the first member; null if it has failed.
    private HlcTimestamp? _previous;
    private bool _isSending;
    private bool _hasFailed;

    public Key Key => key;

    /// <summary>Null after a member has failed. All later ones then fail too, and new followers would continue that for ever.</summary>
    public PendingVersion? Last => _hasFailed && !PlantedBug.Is(BugGrowsAfterFailure) ? null : _members[^1];

    public PendingVersion Add(TableDescriptor table, byte[] value)
    {
        _members.Add(new(this, table, value));
        return _members[^1];
    }

    /// <inheritdoc cref="PendingVersion.QueueAsync"/>
    public Task<RequestState?> CommitAsync(PendingVersion member, PipelinedCommit commit)
    {
        var answer = member.QueueAsync(commit);
        Send();
        return answer;
    }

    /// <summary>Records the outcome of a member, which is null unless it is known to be committed. Later calls change nothing.</summary>
    public void End(PendingVersion member, HlcTimestamp? at)
    {
        member.End(at);
        _hasFailed |= member.CommittedAt is null;
        while (_members is [{ HasEnded: true } first, ..])
        {
            _members.RemoveAt(0);
            _previous = PlantedBug.Is(BugIgnoresFailure) ? first.CommittedAt ?? _previous : first.CommittedAt;
            if (_members.Count == 0)
            {
                core.Pipelines.Remove(key);
            }

            first.Publish();
        }

        Send();
    }

    private void Send()
    {
        if (!_isSending && _members is [{ Queued: not null }, ..])
        {
            _isSending = true;
            core.Host.StartShared(this, static pipeline => pipeline.SendAllAsync());
        }
    }

    private async Task SendAllAsync()
    {
        while (_members is [{ Queued: not null } first, ..])
        {
            if (_previous is not { } version || !await TrySendAsync(first.Table, version))
            {
                first.Dequeue(committedBy: null);
            }
        }

        _isSending = false;
    }

    // Returns false if the first member is not known to be committed. The call has one version of the schema for all members.
    private async Task<bool> TrySendAsync(TableDescriptor table, HlcTimestamp version)
    {
        var ready = _members.TakeWhile(one => one.Queued is not null && one.Table.VersionInRequests == table.VersionInRequests)
            .Take(CommitsPerCall).ToList();
        ready.ForEach(static member => member.WasSent = true);
        var scope = core.Host.NewRequest(s_timeout);
        scope.Schema.RelyOn(new());
        scope.AddTable(table);
        var operation = new RangeOperation.CommitPipeline(key, version, [.. ready.Select(static member => member.Queued!)]);
        var cleanup = core.Router.Find(core.View, key) is { } range ? resolver.TakeWaiting(range.Id) : null;
        var end = await core.AskAsync(scope, key, operation with { Cleanup = cleanup?.Operation() });
        var answer = end.Outcome as RangeOutcome.PipelineCommitted;
        if (cleanup is not null)
        {
            resolver.EndCarried(cleanup, answer?.Cleaned);
        }

        var times = answer?.CommittedAt ?? [];
        for (var i = 0; i < times.Length; i++)
        {
            End(ready[i], times[i]);
            ready[i].Dequeue(scope);
        }

        return !times.IsEmpty;
    }
}
