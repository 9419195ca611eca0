using OrleansGeo.Transactions;

namespace OrleansGeo.Ranges;

/// <summary>
/// Starts a node whose data has a format below <see cref="ClusterVersions.Minimum"/>. This build cannot write the messages and records
/// that such old nodes read, so an operator stops all nodes and starts them with the new build.
/// <para>
/// The node does not open its replicas. It reads the members from its stored system data, and asks each for its build. When all of them
/// have just answered with the new build, it raises the format of its data to the minimum, which old builds refuse, and opens its replicas.
/// Until then it has changed no data, so the operator can return to the old build.
/// </para>
/// <para>
/// Nothing is converted. This build reads all old records and log entries, and applies the entries that the old build has left. It takes
/// a lower cluster version as the minimum, and <see cref="ClusterUpgrade"/> then raises it to the newest.
/// </para>
/// <para>
/// The stored members may be outdated, and the operator may name some as lost. So the wait also ends when any node states the minimum as
/// the version of the cluster. A node that was left out and still runs an old build cannot disturb the others: they ignore its messages
/// (<see cref="KnownVersion.Refuses"/>), and it cannot read theirs.
/// </para>
/// </summary>
internal sealed class DataMigration(Node node, Action openReplicas)
{
    /// <summary>Test builds only: a node with old data starts without asking the other members.</summary>
    public const string BugStartsUnasked = "migration.starts-unasked";

    private const long QueryMicros = 500_000;
    private const long FirstReportMicros = 5_000_000;
    private const long ReportMicros = 30_000_000;

    // An older answer does not count: the operator may have returned its node to the old build since.
    private const long AnswerMicros = 3_000_000;

    private readonly Dictionary<NodeId, MonoTime> _upgradedUntil = [];
    private ImmutableArray<NodeRecord> _members = [];
    private MonoTime _reportAt = node.Clock.Mono().AddMicros(FirstReportMicros);

    /// <summary>True while this node waits for the other members.</summary>
    public bool IsPending { get; private set; } = NodeStore.ReadFormat(node.Storage) < ClusterVersions.Minimum;

    /// <summary>Begins to ask the other members. A node whose data needs no migration opens its replicas at once.</summary>
    public void Start()
    {
        if (!IsPending)
        {
            openReplicas();
            return;
        }

        var rows = new MvccReader().ReadAll(node.Storage, SystemKeys.Nodes, HlcTimestamp.Max);
        _members = [.. rows.Select(static row => SystemRecords.DecodeNode(row.Value))];
        AskAll();
    }

    /// <summary>Returns a member while this node waits, and so has no view of the system data; otherwise null.</summary>
    public NodeRecord? FindMember(NodeId id) => _members.FirstOrDefault(member => member.Id == id);

    /// <summary>Handles an envelope that arrives while this node waits. Only its version and a report of a build are read.</summary>
    public void Receive(Envelope envelope)
    {
        var report = envelope.Messages is [VersionReport only] ? only : null;
        if (report is { IsQuery: true })
        {
            node.Upgrade.Receive(envelope.From, report);
        }

        if (report?.Newest >= ClusterVersions.Newest)
        {
            _upgradedUntil[envelope.From] = node.Clock.Mono().AddMicros(AnswerMicros);
        }

        var isClusterMigrated = envelope.Version >= ClusterVersions.Minimum && (envelope.IsOfRanges || report is not null);
        if (isClusterMigrated || (report is not null && !AwaitedMembers().Any()))
        {
            End();
        }
    }

    private void AskAll()
    {
        if (!IsPending)
        {
            return;
        }

        string[] awaited = [.. AwaitedMembers().Select(static member => member.Name)];
        if (awaited.Length == 0 || PlantedBug.Is(BugStartsUnasked))
        {
            End();
            return;
        }

        foreach (var member in _members.Where(member => member.Id != node.Id))
        {
            node.Messages.SendAlone(member.Id, new VersionReport { Newest = ClusterVersions.Newest, IsQuery = true });
        }

        var now = node.Clock.Mono();
        node.Timers.At(now.AddMicros(QueryMicros), AskAll);
        if (now >= _reportAt)
        {
            _reportAt = now.AddMicros(ReportMicros);
            node.Events.UpgradesAwaited(node, awaited);
        }
    }

    private IEnumerable<NodeRecord> AwaitedMembers() =>
        _members.Where(member => member.Id != node.Id && !IsLost(member) && !HasNewBuild(member));

    private bool HasNewBuild(NodeRecord member) => _upgradedUntil.TryGetValue(member.Id, out var until) && node.Clock.Mono() < until;

    // A member is also lost if a recovery of the system data has excluded it, or if its silo has joined again with another disk.
    private bool IsLost(NodeRecord member) => node.Options.MigrateWithout.Contains(member.Name) || node.Exclusion.Excludes(member.Id)
        || _members.Any(other => other.Id.Value > member.Id.Value && NodeNames.HaveSameSilo(other.Name, member.Name));

    // The new format is the first write of the next turn, so no write of a replica is durable without it.
    private void End()
    {
        (IsPending, _members) = (false, []);
        NodeStore.PutIdentity(node.Turn.Batch, node.Identity, node.Turn.Buffer);
        node.Turn.NeedsSync();
        openReplicas();
    }
}
