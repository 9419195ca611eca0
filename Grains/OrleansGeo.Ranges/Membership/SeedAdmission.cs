using OrleansGeo.Storage;

namespace OrleansGeo.Ranges;

/// <summary>
/// Keeps a seed node that lost its disk from starting as if it were new. It would vote without the entries that it has acknowledged.
/// <para>
/// A seed with a new disk takes part in nothing until a majority of the <i>other</i> seeds has durably recorded the random id of that disk.
/// Any two such majorities share a node, and a node records only one disk for each seed. So a second disk is never admitted, whichever
/// nodes are down. Old data has no such records, so a node that has ever given support to the seed refuses it, too.
/// </para>
/// <para>
/// Seeds admit each other only if they have the same build. The request states the newest version of its sender: an older build cannot
/// read it, and a newer build ignores it.
/// </para>
/// <para>
/// A seed that is refused records this and stops. At its next start, its disk joins as a new node.
/// </para>
/// <para>
/// If most seeds lose their disks together, they admit each other. Such a seed stops at the first heartbeat of a node that still
/// has its support, before it answers.
/// </para>
/// </summary>
internal sealed class SeedAdmission(Node node, Action admitted)
{
    /// <summary>Test builds only: a seed with a new disk starts without asking.</summary>
    public const string BugStartsUnasked = "seeds.start-unasked";

    /// <summary>Test builds only: a seed counts itself in the majority that admits it.</summary>
    public const string BugCountsItself = "seeds.count-themselves";

    private const long FirstReportMicros = 10_000_000;
    private const long ReportMicros = 60_000_000;

    private readonly SortedSet<NodeId> _granted = [];
    private ulong? _disk = PlantedBug.Is(BugStartsUnasked) ? null : NodeStore.ReadDisk(node.Storage, LocalKeys.PendingDisk);
    private MonoTime _reportAt = node.Clock.Mono().AddMicros(FirstReportMicros);
    private bool _isGranted;
    private bool _isRefused;

    /// <summary>True while this node waits to be admitted.</summary>
    public bool IsPending => _disk is not null;

    /// <summary>Asks the other seeds until they admit this node. A node that was admitted before starts at once.</summary>
    public void Start()
    {
        if (IsPending)
        {
            AskAll();
        }
        else
        {
            admitted();
        }
    }

    /// <summary>Handles a request or an answer.</summary>
    /// <exception cref="NodeExcludedException">This node has run with another disk.</exception>
    public void Receive(NodeId from, SeedAdmissionMessage message)
    {
        if (message.Kind == SeedAdmissionKind.Request)
        {
            Answer(from, message.Disk);
        }
        else if (message.Disk == _disk && message.Kind == SeedAdmissionKind.Refused)
        {
            StopAsRefused(from);
        }
        else if (message.Disk == _disk)
        {
            _granted.Add(from);
            EndIfGranted();
        }
    }

    /// <summary>Checks the heartbeats of an envelope. Call it before anything else of the envelope is processed.</summary>
    /// <exception cref="NodeExcludedException">This node has run with another disk.</exception>
    public void Check(Envelope envelope)
    {
        foreach (var message in envelope.Liveness)
        {
            if (node.Liveness.ShowsLostDisk(message) && !PlantedBug.Is(BugStartsUnasked))
            {
                StopAsRefused(message.From);
            }
        }
    }

    /// <summary>Starts the node if enough seeds have answered. It also needs the time of the cluster, because it has never run.</summary>
    public void EndIfGranted()
    {
        var needed = PlantedBug.Is(BugCountsItself) ? (node.Peers.Count + 1) / 2 : (node.Peers.Count / 2) + 1;
        if (IsPending && !_isGranted && !_isRefused && _granted.Count >= needed && node.Clock.IsWallClockMeasured)
        {
            // Durably: after a crash it must not ask a node that knows it only from its heartbeats.
            _isGranted = true;
            var batch = new WriteBatch();
            batch.Delete(LocalKeys.PendingDisk);
            node.Turns.WriteDurably(batch, () =>
            {
                // A later refusal proves nothing: its sender may know this node from the heartbeats that begin now.
                _disk = null;
                admitted();
            });
        }
    }

    private void AskAll()
    {
        if (_isGranted)
        {
            return;
        }

        var now = node.Clock.Mono();
        node.Timers.At(now.AddMicros(node.Options.HeartbeatMicros), AskAll);
        NodeId[] missing = [.. node.Peers.Where(peer => !_granted.Contains(peer))];
        Ask(missing);
        if (now >= _reportAt)
        {
            _reportAt = now.AddMicros(ReportMicros);
            node.Events.SeedsAwaited(node, [.. missing.Select(node.System.NameOf)]);
        }
    }

    private void Ask(NodeId[] seeds)
    {
        foreach (var seed in seeds)
        {
            var request = new SeedAdmissionMessage { Kind = SeedAdmissionKind.Request, Disk = _disk!.Value };
            node.Messages.SendAlone(seed, request, version: ClusterVersions.Newest);
        }

        if (!node.Clock.IsWallClockMeasured)
        {
            node.ClockMeasurement.Run();
        }
    }

    private void Answer(NodeId seed, ulong disk)
    {
        var known = NodeStore.ReadDisk(node.Storage, LocalKeys.DiskOf(seed));
        if (known is null ? node.Storage.TryGet(LocalKeys.Support(seed), out _) : known != disk)
        {
            Send(seed, SeedAdmissionKind.Refused, disk);
            return;
        }

        var batch = new WriteBatch();
        NodeStore.PutDisk(batch, LocalKeys.DiskOf(seed), disk);
        node.Turns.WriteDurably(batch, () => Send(seed, SeedAdmissionKind.Granted, disk));
        if (known is null && IsPending)
        {
            // The asking seed has just started, so it did not receive this node's earlier requests.
            node.ClockMeasurement.Hurry();
            Ask([seed]);
        }
    }

    private void Send(NodeId to, SeedAdmissionKind kind, ulong disk) =>
        node.Messages.SendAlone(to, new SeedAdmissionMessage { Kind = kind, Disk = disk });

    private void StopAsRefused(NodeId witness)
    {
        // An admitted node may have acknowledged writes, so only an operator may delete its data.
        if (!IsPending || _isGranted)
        {
            throw LostDisk(witness, "Start it with its data, or with an empty disk and without the option for the first start");
        }

        if (!_isRefused)
        {
            _isRefused = true;
            var batch = new WriteBatch();
            batch.Put(LocalKeys.NoSeed, []);
            var reason = LostDisk(witness, "Start it with its data, or start it again as it is: it then joins as a new node");
            node.Turns.WriteDurably(batch, () => node.Fail(reason));
        }
    }

    private NodeExcludedException LostDisk(NodeId witness, string advice) => new(
        $"Node {node.Identity.Name} has run before with other data, as node {node.System.NameOf(witness)} knows. Without that data it "
        + $"would forget its votes, and acknowledged writes could be lost. {advice}. To begin a new cluster, stop all nodes of the old one "
        + "and delete their data.");
}
