using OrleansGeo.Consensus;
using OrleansGeo.Hosting;
using OrleansGeo.Placement;
using OrleansGeo.Protocol;
using OrleansGeo.Ranges;
using OrleansGeo.Transactions;

namespace OrleansGeo.Simulation;

/// <summary>
/// Checks what clients cannot see: every consensus message on the network, and every disk at the end. A term has one leader. An index and
/// term have one entry. Read replicas have all committed entries. Replicas of a range that have applied the same index hold the same data.
/// </summary>
internal sealed class SimWatch
{
    /// <summary>Counts witnesses that were elected and transferred the lead to a full voter.</summary>
    public const string HandedOverByWitness = "handed over by a witness";

    /// <summary>Counts the messages of witnesses whose oldest entries are only in storage.</summary>
    public const string FromUnloadedWitness = "messages of a witness with unloaded entries";

    private const long PromiseCheckMicros = 100_000;

    private readonly SimCluster _cluster;
    private readonly Dictionary<(RangeId Range, Term Term), NodeId> _leaders = [];
    private readonly Dictionary<(RangeId Range, LogIndex Index, Term Term), ulong> _entries = [];
    private readonly Dictionary<RangeId, LogIndex> _committed = [];
    private long _promisesCheckedAt;

    /// <summary>Observes the network of a cluster.</summary>
    public SimWatch(SimCluster cluster)
    {
        _cluster = cluster;
        cluster.Net.Observer = Observe;
        cluster.Goals ??= new(cluster);
    }

    /// <summary>True if a running replica has a switch.</summary>
    public static bool HasSwitch(SimCluster cluster) => cluster.Cluster.Nodes.Values.Select(static one => one.Node).OfType<Node>()
        .Any(static node => node.Replicas.Values.Any(static replica => replica is { Stopped: false, Data.Prepared.State: not null }));

    /// <summary>
    /// The first range whose replicas are not placed correctly, and why, according to a running node; null if there is none.
    /// </summary>
    public static string? FirstMisplaced(SimCluster cluster)
    {
        var node = cluster.Cluster.Nodes.Values.First(n => n.Node is not null).Node!;
        var check = new PlacementCheck(node.System, PlacementNodes.Of(node.System, node.StatusOf));
        return node.System.RangesByStart.Values
            .Select(range => (range.Id, Why: check.Difference(range)))
            .Where(range => range.Why is not null)
            .Select(range => $"{range.Id}: {range.Why}")
            .FirstOrDefault();
    }

    /// <summary>
    /// The first range that could not survive the failures of its goal; null if there is none. This uses the actual state of the nodes, not
    /// what they believe: a member that does not run counts as lost.
    /// </summary>
    public static string? FirstInDanger(SimCluster cluster)
    {
        var node = cluster.Cluster.Nodes.Values.First(n => n.Node is not null).Node!;
        foreach (var range in node.System.RangesByStart.Values)
        {
            VoterPlace[] voters = [.. range.Configuration.Voters.Select(voter =>
                cluster.Cluster.Nodes[voter] is var at ? new VoterPlace(voter, at.Record.Region, at.Record.Zone, at.IsRunning) : default)];
            if (GoalCheck.Evaluate(voters, range.Goal) is { } danger)
            {
                return $"{range.Id}: {danger}";
            }
        }

        return null;
    }

    /// <summary>The first witness that stores data of its range, such as rows, records or intents; null if there is none.</summary>
    public static string? FirstWitnessWithData(SimCluster cluster)
    {
        var view = cluster.Cluster.Nodes.Values.First(n => n.Node is not null).Node!.System;
        foreach (var range in view.RangesByStart.Values)
        {
            foreach (var witness in range.Configuration.Witnesses)
            {
                foreach (var bounds in ReplicatedSpaces.Of(range.Span))
                {
                    using var cursor = cluster.Cluster.Nodes[witness].Storage?.OpenCursor(bounds.Start, bounds.End);
                    cursor?.SeekAtOrAfter(bounds.Start);
                    if (cursor is null or { IsValid: true })
                    {
                        return $"{witness} is a witness of {range.Id} and {(cursor is null ? "does not run" : "holds some of its data")}";
                    }
                }
            }
        }

        return null;
    }

    /// <summary>Returns the first difference between replicas; null if there is none.</summary>
    public string? CompareReplicas()
    {
        var views = _cluster.Cluster.Nodes.Values.First(n => n.Node is not null).Node!.System.RangesByStart.Values;
        foreach (var range in views)
        {
            var digests = new SortedDictionary<(LogIndex Applied, long Generation), (NodeId Node, ulong Digest)>();
            foreach (var (id, status) in ReplicasOf(_cluster, range.Span.Start))
            {
                var digest = DigestOf(id, status.Descriptor.Span);
                var at = (status.Applied, status.Descriptor.Generation);
                if (digests.TryGetValue(at, out var other) && other.Digest != digest)
                {
                    return $"{status.Descriptor.Id} at {status.Applied} has different data on {id} and on {other.Node}";
                }

                digests[at] = (id, digest);
            }
        }

        return null;
    }

    /// <summary>The replicas of running nodes that contain a key.</summary>
    internal static IEnumerable<(NodeId Node, LocalReplicaStatus Status)> ReplicasOf(SimCluster cluster, Key key)
    {
        foreach (var node in cluster.Cluster.Nodes.Values)
        {
            foreach (var range in node.Node?.ReplicasHere() ?? [])
            {
                if (node.Node!.LocalReplica(range) is { } status && status.Descriptor.Span.Contains(key))
                {
                    yield return (node.Record.Id, status);
                }
            }
        }
    }

    // Replicas collect old versions independently, so versions that no read can use are not compared.
    private ulong DigestOf(NodeId node, KeySpan span)
    {
        var reader = _cluster.Cluster.Nodes[node].Storage!;
        var digest = 14695981039346656037UL;
        var garbage = MvccGarbage.List(reader, span, VersionThreshold.Load(reader, span), int.MaxValue).StorageKeys
            .Select(key => new Key(key)).ToHashSet();
        foreach (var bounds in ReplicatedSpaces.Of(span))
        {
            using var cursor = reader.OpenCursor(bounds.Start, bounds.End);
            for (cursor.SeekAtOrAfter(bounds.Start); cursor.IsValid; cursor.MoveNext())
            {
                if (garbage.Count == 0 || !garbage.Contains(new(cursor.Key.ToArray())))
                {
                    digest = Mix(Mix(digest, cursor.Key), cursor.Value);
                }
            }
        }

        return digest;
    }

    private void Observe(Envelope envelope)
    {
        if (_cluster.World.NowMicros >= _promisesCheckedAt + PromiseCheckMicros)
        {
            _promisesCheckedAt = _cluster.World.NowMicros;
            CheckPromises();
        }

        foreach (var message in envelope.Consensus)
        {
            if (message.Kind != MessageKind.Append)
            {
                var sender = _cluster.Cluster.Nodes[message.From].Node?.Replicas.GetValueOrDefault(message.Range)?.Core;
                _cluster.World.Count(HandedOverByWitness, message.Kind == MessageKind.TimeoutNow && sender is { IsLogOnly: true } ? 1 : 0);
                _cluster.World.Count(FromUnloadedWitness, sender is { HasUnloadedEntries: true } ? 1 : 0);
                continue;
            }

            if (_leaders.TryGetValue((message.Range, message.Term), out var leader) && leader != message.From)
            {
                _cluster.World.Fail($"{message.Range} has two leaders in {message.Term}: {leader} and {message.From}");
            }

            _leaders[(message.Range, message.Term)] = message.From;
            CheckReadReplicas(message);
            foreach (var entry in message.Entries)
            {
                var digest = Mix((ulong)entry.Kind, entry.Payload.Span);
                if (_entries.TryAdd((message.Range, entry.Index, entry.Term), digest))
                {
                    CheckNewVoters(message.From, message.Range, entry);
                    _cluster.World.Count(MergeChurn.Proposed, IsOfKind(entry, CommandKind.Merge) ? 1 : 0);
                }
                else if (_entries[(message.Range, entry.Index, entry.Term)] != digest)
                {
                    _cluster.World.Fail($"{message.Range} has two entries at {entry.Index} in {entry.Term}");
                }
            }
        }
    }

    // A lease depends on promises of followers. Every promise that a serving leader counts must still hold. If a late message has withdrawn
    // one, a partition is enough for a second leader.
    private void CheckPromises()
    {
        _cluster.World.IsObserved = true;
        foreach (var node in _cluster.Cluster.Nodes.Values.Where(static node => node.Node is { IsStopped: false }))
        {
            foreach (var leader in node.Node!.Replicas.Values.Where(static replica => replica.Leads && replica.MayServe()))
            {
                foreach (var peer in leader.Core.Progress(node.Node.Clock.Mono()).Where(static peer => peer.Fortified))
                {
                    // A node that lost its promise with its disk is not admitted again, so it cannot break the promise.
                    if (_cluster.Cluster.Nodes[peer.Peer].Node is { Admission.IsPending: false } other
                        && other.Replicas.GetValueOrDefault(leader.Id) is { Stopped: false } follower
                        && follower.Core.HardState is var promise
                        && (promise.FortifiedLeader != node.Record.Id || promise.FortifiedTerm != leader.Core.Term))
                    {
                        _cluster.World.Fail(
                            $"{node.Record.Id} serves {leader.Id} in {leader.Core.Term} and counts a promise that {peer.Peer} does not "
                            + $"hold: {promise}");
                    }
                }
            }
        }

        _cluster.World.IsObserved = false;
    }

    // A voter without data would block the range after the next failure, or vote without knowing the log.
    private void CheckNewVoters(NodeId leader, RangeId range, LogEntry entry)
    {
        if (entry.Kind != EntryKind.Configuration)
        {
            return;
        }

        var reader = new CodecReader(entry.Payload.Span);
        var members = Configuration.Read(ref reader);
        foreach (var voter in members.IsJoint ? members.Voters.RemoveRange(members.OutgoingVoters) : [])
        {
            if (_cluster.Cluster.Nodes[voter].Node is { Admission.IsPending: false } node
                && node.Replicas.GetValueOrDefault(range)?.Descriptor is null && !IsOfRemovedTable(leader, range))
            {
                _cluster.World.Fail($"{range} makes {voter} a voter, but {voter} has no data of the range");
            }
        }
    }

    // Each node deletes such a range when it learns that, and its leader may be the last.
    private bool IsOfRemovedTable(NodeId leader, RangeId range) =>
        _cluster.Cluster.Nodes[leader].Node?.Replicas.GetValueOrDefault(range)?.Descriptor is { PartitionId: not 0 and var partition }
        && _cluster.View.TableOf(partition) is null;

    // A read replica that may answer must have every entry that the leader reports as committed, because the leader acknowledges writes
    // after that.
    private void CheckReadReplicas(Message append)
    {
        if (append.Commit <= _committed.GetValueOrDefault(append.Range))
        {
            return;
        }

        _committed[append.Range] = append.Commit;
        _cluster.World.IsObserved = true;
        foreach (var node in _cluster.Cluster.Nodes.Values)
        {
            if (node.Node?.Replicas.GetValueOrDefault(append.Range) is { GlobalReads.IsServing: true } replica && !replica.Stopped
                && replica.Core.LastIndex < append.Commit)
            {
                _cluster.World.Fail(
                    $"{node.Record.Id} answers strong reads of {append.Range} with {replica.Core.LastIndex}, {append.Commit} is committed");
            }
        }

        _cluster.World.IsObserved = false;
    }

    private static bool IsOfKind(LogEntry entry, CommandKind kind) =>
        entry.Kind == EntryKind.Command && RangeCommand.KindOf(entry.Payload.Span) == kind;

    private static ulong Mix(ulong digest, ReadOnlySpan<byte> bytes)
    {
        foreach (var b in bytes)
        {
            digest = (digest ^ b) * 1099511628211UL;
        }

        return (digest ^ (ulong)bytes.Length) * 1099511628211UL;
    }
}
