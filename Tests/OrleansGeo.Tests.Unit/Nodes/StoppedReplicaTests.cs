using OrleansGeo.Consensus;
using OrleansGeo.Hosting;
using OrleansGeo.Protocol;
using OrleansGeo.Ranges;
using OrleansGeo.Storage.Memory;

namespace OrleansGeo.Tests.Unit.Nodes;

/// <summary>A replica that stops because it cannot apply an entry.</summary>
public sealed class StoppedReplicaTests : ITransport, INodeEvents
{
    private static readonly NodeId s_leader = new(1);
    private static readonly NodeId s_follower = new(2);
    private readonly List<Message> _sent = [];
    private readonly List<RangeId> _stopped = [];

    [Fact]
    public async Task A_stopped_replica_acknowledges_only_stored_entries()
    {
        var scheduler = new SerialTaskScheduler(static _ => { });
        var storage = new MemoryDisk().Open(TimeProvider.System);
        var options = new NodeOptions { Name = "n2", Region = "r", Zone = "b" };
        NodeRecord[] nodes =
            [new(s_leader, "n1", "r", "a", null), new(s_follower, "n2", "r", "b", null), new(new(3), "n3", "r", "c", null)];
        var range = SystemBootstrap.SystemRange(nodes);
        var secret = new byte[32];
        await NodeStore.InitialiseAsync(
            storage, new("c", s_follower, "n2", secret), range, s_leader, SystemBootstrap.InitialRecords("c", secret, nodes, range));
        var node = await OnNode(() => Node.StartAsync(
            options, new(storage, this, scheduler, TimeProvider.System, 1, this, Gateway.RecoveryOf)));

        // The second entry has a kind that only a later version knows, and is already committed when it arrives.
        await AppendAsync(new LogEntry(NodeStore.FirstTerm, new(11), EntryKind.LeaderStart, default));
        await AppendAsync(new LogEntry(NodeStore.FirstTerm, new(12), EntryKind.Command, new byte[] { 1, 250 }));
        Assert.Equal([range.Id], _stopped);
        Assert.Equal([new LogIndex(11)], _sent.Where(sent => sent.Kind == MessageKind.AppendReply).Select(sent => sent.Index));
        await OnNode(() =>
        {
            node.Dispose();
            return Task.FromResult(true);
        });

        async Task<T> OnNode<T>(Func<Task<T>> work) =>
            await await Task.Factory.StartNew(work, TestContext.Current.CancellationToken, TaskCreationOptions.None, scheduler);

        // Returns after the batch in which the entry was received.
        async Task AppendAsync(LogEntry entry)
        {
            var append = new Message
            {
                Kind = MessageKind.Append,
                Range = range.Id,
                From = s_leader,
                To = s_follower,
                Term = entry.Term,
                LogTerm = entry.Term,
                Index = entry.Index.Previous,
                Commit = entry.Index,
                Entries = [entry],
            };
            scheduler.Post(
                _ => node.Receive(new() { From = s_leader, To = s_follower, Lane = Lane.Normal, Consensus = [append] }), null);
            await OnNode(() => Task.FromResult(true));
            await OnNode(() => Task.FromResult(true));
        }
    }

    void ITransport.Send(Envelope envelope) => _sent.AddRange(envelope.Consensus);

    void INodeEvents.NodeFailed(Node node, Exception reason) => Assert.Fail(reason.ToString());

    void INodeEvents.ReplicaStopped(Node node, RangeId range, Exception reason) => _stopped.Add(range);

    void INodeEvents.ClockRefused(Node node, NodeId peer, TimeSpan ahead) => Assert.Fail("a clock");
}
