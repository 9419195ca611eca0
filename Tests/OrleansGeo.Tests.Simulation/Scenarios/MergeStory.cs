using OrleansGeo.Consensus;
using OrleansGeo.Ranges;
using OrleansGeo.Simulation;
using OrleansGeo.Simulation.Scenarios;

namespace OrleansGeo.Tests.Simulation.Scenarios;

/// <summary>
/// A table with the rows "a" and "z", split at "m", whose halves merge after a few seconds. Their leaders are on different nodes, and the
/// left one does not lead the system range. So every step of the merge is a message that a test can delay.
/// </summary>
internal sealed class MergeStory
{
    public const long Forever = 3_600_000_000;
    public static readonly TableRef Table = ScenarioHost.Zonal;
    public static readonly NodeId LeftLeader = new(3);
    public static readonly NodeId RightLeader = new(2);

    public MergeStory(Func<NodeOptions, NodeOptions>? tune = null)
    {
        tune ??= static options => options;

        // A leader whose entry a test holds back must keep it.
        Host = new(
            71,
            options => tune(options with { MergeAfterMicros = 2_000_000, HousekeepingMicros = 25_000, StalledLeaderMicros = Forever }),
            syncMicros: 200);
        Watch = new(Host.Cluster);
        Write("a", "old");
        Write("z", "old");
        Left = Host.RangeOf(Table).Id;
        Right = Split(Left, "m");
        foreach (var (range, leader) in new[] { (Left, LeftLeader), (Right, RightLeader) })
        {
            Answers.Ok(Host.Ask(1, store => store.TransferLeaderAsync(range.Value, $"{leader}", Patient, CancellationToken.None)));
        }

        Host.RunFor(500);
    }

    public static RequestOptions Patient => new(TimeSpan.FromSeconds(30));

    public ScenarioHost Host { get; }

    public SimWatch Watch { get; }

    public RangeId Left { get; }

    public RangeId Right { get; }

    /// <summary>The ranges of the table in the directory.</summary>
    public RangeDescriptor[] Ranges =>
        [.. Host.NodeOf(LeftLeader).System.RangesByStart.Values.Where(range => range.PartitionId == Host.RangeOf(Table).PartitionId)];

    /// <summary>The left range, as its leader has applied it.</summary>
    public RangeDescriptor LeftRange => Host.NodeOf(LeftLeader).Replicas[Left].Descriptor!;

    public static bool IsMerge(LogEntry entry) =>
        entry.Kind == EntryKind.Command && RangeCommand.KindOf(entry.Payload.Span) == CommandKind.Merge;

    public Key KeyOf(string key) => TableKeys.Row(Host.RangeOf(Table).PartitionId, TableKeys.PrimaryIndex, Datum.FromString(key));

    public HlcTimestamp Write(string key, string value, int node = 1) => Answers.Ok(Host.Write(node, Table, key, value, Patient)).Version;

    public string Read(string key, int node = 1) => Answers.Ok(Host.Read(node, Table, key, options: Patient)).Row["v"].AsString();

    /// <summary>Splits a range and returns the right half.</summary>
    public RangeId Split(RangeId range, string key)
    {
        Answers.Ok(Host.Ask(1, store => store.SplitRangeAsync(range.Value, ScenarioHost.Key(key), Patient, CancellationToken.None)));
        return Host.Nodes.SelectMany(node => Host.NodeOf(node).ReplicasHere()).Max();
    }

    public RangeOutcome? Call(NodeId node, RangeId range, RangeOperation operation) => Host.World.RunTask(
        Host.Cluster.Driver, () => Host.Cluster.CallAsync(node, range, operation, TimeSpan.FromSeconds(2)), 5_000_000).Outcome;

    /// <summary>Delays the matching messages from now on, and no others.</summary>
    public void Delay(long micros, Func<object, bool> matches) => Host.Cluster.Net.Delays = message => matches(message) ? micros : 0;

    public void DelayNothing() => Host.Cluster.Net.Delays = null;

    /// <summary>Lets some nodes receive no more entries of the left range.</summary>
    public void LeaveBehind(params IReadOnlyList<NodeId> nodes) =>
        Delay(Forever, message => message is Message sent && sent.Range == Left && nodes.Contains(sent.To));

    /// <summary>Runs until the right range is frozen. Its data reaches the left one after a delay.</summary>
    public void Freeze(long delayMicros)
    {
        Delay(delayMicros, static message => message is RangeReply { Outcome: RangeOutcome.Frozen });
        RunUntil(() => Host.NodeOf(RightLeader).LocalReplica(Right)?.Descriptor.Merge?.IsFrozen == true, "the range is not frozen");
    }

    /// <summary>Runs until the left leader has applied the merge. It cannot write to the directory afterwards.</summary>
    public void MergeUnpublished()
    {
        Freeze(10_000);
        Delay(Forever, static message => message is RangeRequest { Operation: RangeOperation.Write, Range.Value: 1 });
        RunUntil(() => LeftRange.MergeGeneration > 0, "the ranges are not merged");
    }

    /// <summary>Runs until the directory of every node has the merge.</summary>
    public void Merge() =>
        RunUntil(() => Host.Nodes.All(node => Host.NodeOf(node).System.MergedRanges.Contains(Right)), "the ranges are not merged");

    /// <summary>Moves a non-voting replica to another node of its region.</summary>
    public void MoveNonVoter(NodeId leader, RangeId range, NodeId from)
    {
        var descriptor = Host.NodeOf(leader).LocalReplica(range)!.Descriptor;
        var to = ScenarioHost.NodesOf(ScenarioHost.RegionOf(from)).First(node => node != from);
        var target = Configuration.Of(descriptor.Configuration.Voters, descriptor.Configuration.NonVoters.Replace(from, to));
        Assert.IsType<RangeOutcome.Described>(Call(leader, range, new RangeOperation.Reconfigure(target, descriptor.Generation)));
    }

    /// <summary>Runs until a condition holds, which is checked after every event.</summary>
    public void RunUntil(Func<bool> condition, string otherwise) =>
        Assert.True(Host.World.RunUntil(condition, Host.World.NowMicros + 30_000_000), otherwise);

    /// <summary>Ends all delays, and checks that the table becomes one range with equal replicas.</summary>
    public void Settle()
    {
        DelayNothing();
        Host.RunUntil(() => MergeChurn.FirstUnfinished(Host.Cluster) is null, 120_000, "", () => MergeChurn.FirstUnfinished(Host.Cluster)!);
        Assert.Null(Watch.CompareReplicas());
    }
}
