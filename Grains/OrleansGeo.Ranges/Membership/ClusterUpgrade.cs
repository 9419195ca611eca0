namespace OrleansGeo.Ranges;

/// <summary>
/// Raises the cluster version once every node runs a build that reads it, and draws the instance id of a cluster that has none. The leader
/// of the system range writes both. A node that is down holds the version back until it returns or is decommissioned. Until then every node
/// asks the others for their builds, so that it can name the older ones.
/// </summary>
internal sealed class ClusterUpgrade(Node node)
{
    /// <summary>Test builds only: the version is raised without the report of every node.</summary>
    public const string BugIgnoresSilentNodes = "versions.ignores-silent-nodes";

    private const long QueryMicros = 5_000_000;
    private const int QueriesOfOlderNode = 3;
    private const int InstanceIdBytes = 16;
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(5);

    // Only the answers to the last query count: an operator may have returned a node to its older build since an earlier one.
    private readonly Dictionary<NodeId, ClusterVersion> _reports = [];
    private readonly Dictionary<NodeId, int> _queriesWhileLive = [];
    private HashSet<NodeId> _upgradedBefore = [];
    private MonoTime _queryAt = MonoTime.Never;
    private bool _isWriting;

    /// <summary>True if this node must draw the instance id or raise the version.</summary>
    public bool IsDue => (node.System.InstanceId is null || node.System.Version < ClusterVersions.Newest)
        && node.Replicas.TryGetValue(SystemKeys.RangeId, out var system) && system.Leads;

    /// <summary>The names of the nodes that have answered neither of the last two queries with the newest version.</summary>
    public ImmutableArray<string> OlderNodes() =>
        node.System.Version >= ClusterVersions.Newest ? [] : [.. node.Peers.Where(SeemsOlder).Select(node.System.NameOf)];

    /// <summary>True if only nodes that have just started are still to report. An older build is known only after some queries.</summary>
    public bool IsExpected() =>
        node.Peers.Where(SeemsOlder).All(peer => node.IsLive(peer) && _queriesWhileLive.GetValueOrDefault(peer) < QueriesOfOlderNode);

    /// <summary>Takes the next step, if there is one.</summary>
    public void Run()
    {
        if (_isWriting)
        {
            return;
        }

        if (IsDue && node.System.InstanceId is null)
        {
            _ = WriteAsync(DrawInstanceIdAsync);
        }
        else if (node.System.Version < ClusterVersions.Newest && node.Peers.Count > 0 && node.Clock.Mono() >= _queryAt)
        {
            Query();
        }
        else if (IsDue && node.Peers.All(ReadsNewest))
        {
            _ = WriteAsync(RaiseVersionAsync);
        }
    }

    /// <summary>Handles the report of another node.</summary>
    public void Receive(NodeId from, VersionReport report)
    {
        if (report.IsQuery)
        {
            Report(from, isQuery: false);
            return;
        }

        _reports[from] = report.Newest;
        Run();
    }

    private void Query()
    {
        _queryAt = node.Clock.Mono().AddMicros(QueryMicros);
        _upgradedBefore = [.. node.Peers.Where(ReadsNewest)];
        _reports.Clear();
        foreach (var peer in node.Peers)
        {
            _queriesWhileLive[peer] = node.IsLive(peer) ? _queriesWhileLive.GetValueOrDefault(peer) + 1 : 0;
            Report(peer, isQuery: true);
        }
    }

    // The envelope states the cluster version only if this node knows it. That tells a node with old data that the migration is over.
    private void Report(NodeId to, bool isQuery) => node.Messages.SendAlone(
        to, new VersionReport { Newest = ClusterVersions.Newest, IsQuery = isQuery },
        version: node.IsWaiting || node.System.IsEmpty ? ClusterVersions.Unstated : node.Version.Current);

    private bool SeemsOlder(NodeId peer) => !ReadsNewest(peer) && !_upgradedBefore.Contains(peer);

    private bool ReadsNewest(NodeId peer) =>
        _reports.GetValueOrDefault(peer) >= ClusterVersions.Newest || PlantedBug.Is(BugIgnoresSilentNodes);

    private async Task WriteAsync(Func<Task> write)
    {
        _isWriting = true;
        await write();
        _isWriting = false;
    }

    private Task<CallResult> DrawInstanceIdAsync()
    {
        var id = new byte[InstanceIdBytes];
        node.Prng.Fill(id);
        KeyWrite write = new(WriteKind.Put, SystemKeys.InstanceId, SystemRecords.EncodeInstanceId(id), Precondition.Absent);
        return CallAsync(node.SystemRange.CreateWrite(write));
    }

    // Every join changes the counter of nodes. So the write fails if a node has joined that was not asked.
    private async Task RaiseVersionAsync()
    {
        var read = await CallAsync(new RangeOperation.Get([SystemKeys.Version, SystemKeys.LastNode], null));
        if (read.Outcome is RangeOutcome.Found { Values: [var version, var lastNode] }
            && SystemRecords.DecodeVersion(version.Value) < ClusterVersions.Newest && node.Peers.All(ReadsNewest))
        {
            var unchanged = KeyCheck.AsFound(version.Key, version.Version).Precondition;
            var write = node.SystemRange.CreateWrite(
                new(WriteKind.Put, version.Key, SystemRecords.Encode(ClusterVersions.Newest), unchanged));
            await CallAsync(write with { Checks = [KeyCheck.AsFound(lastNode.Key, lastNode.Version)] });
        }

        _reports.Clear();
    }

    private Task<CallResult> CallAsync(RangeOperation operation) =>
        node.Calls.CallDirectlyAsync(node.Id, SystemKeys.RangeId, operation, s_timeout, null, CancellationToken.None);
}
