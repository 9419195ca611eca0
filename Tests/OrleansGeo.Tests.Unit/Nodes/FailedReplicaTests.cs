using System.Reflection;
using OrleansGeo.Consensus;
using OrleansGeo.Hosting;
using OrleansGeo.Protocol;
using OrleansGeo.Ranges;
using OrleansGeo.Storage.Memory;

namespace OrleansGeo.Tests.Unit.Nodes;

/// <summary>An exception in the work of a replica stops that replica. Any other exception stops the node.</summary>
public sealed class FailedReplicaTests : ITransport, INodeEvents
{
    private static readonly NodeId s_self = new(2);
    private static readonly RangeId s_other = new(9_000);
    private static readonly NodeRecord[] s_nodes =
        [new(new(1), "n1", "r", "a", null), new(s_self, "n2", "r", "b", null), new(new(3), "n3", "r", "c", null)];

    private readonly SerialTaskScheduler _scheduler;
    private readonly MemoryDisk _disk = new();
    private readonly List<Message> _sent = [];
    private readonly List<RangeId> _stopped = [];
    private readonly List<Exception> _unhandled = [];
    private Exception? _nodeFailure;

    public FailedReplicaTests() => _scheduler = new(_unhandled.Add);

    [Fact]
    public async Task A_second_leader_in_one_term_stops_the_replica()
    {
        var node = await StartAsync();
        await ReceiveAsync(node, AppendFrom(new(1)));
        Assert.Empty(_stopped);
        await ReceiveAsync(node, AppendFrom(new(3)));
        AssertStopped(node, SystemKeys.RangeId);
    }

    [Fact]
    public async Task An_exception_in_a_replica_stops_it_and_reverts_its_writes()
    {
        var node = await StartAsync();
        await OnNodeAsync(() =>
        {
            node.Enter(node.Replicas[SystemKeys.RangeId], node, static (system, node) =>
            {
                // This happens when a split was applied and a later entry of the same batch cannot be applied.
                Assert.NotNull(Create(node, new(9_001)));
                throw new InvalidOperationException("a bug");
            });
        });
        AssertStopped(node, SystemKeys.RangeId);
        Assert.DoesNotContain(new(9_001), node.Replicas.Keys);
        Assert.False(NodeStore.HasReplica(node.Storage, new(9_001)));
        Assert.True(NodeStore.HasReplica(node.Storage, s_other));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_failed_split_keeps_the_term_of_the_replica_it_replaced(bool isDrained)
    {
        var node = await StartAsync();
        var right = new RangeId(9_001);
        var append = Message(MessageKind.Append, right, new(1), new(5));
        if (isDrained)
        {
            await ReceiveAsync(node, append);
        }

        await OnNodeAsync(() =>
        {
            node.Receive(EnvelopeOf(append));
            node.Enter(node.Replicas[SystemKeys.RangeId], node, (_, node) =>
            {
                Assert.NotNull(Create(node, right));
                throw new InvalidOperationException("a bug");
            });
        });
        await ReceiveAsync(node, Message(MessageKind.Append, right, new(3), new(4)));
        Assert.Equal(new Term(5), node.Replicas[right].Core.Term);
        Assert.Equal(new Term(5), ReplicaStore.LoadAll(node.Storage).Single(stored => stored.Range == right).HardState.Term);
    }

    [Fact]
    public async Task A_stopped_replica_keeps_promises_for_a_term_it_can_win()
    {
        var node = await StartAsync();
        await OnNodeAsync(() => node.Enter(node.Replicas[SystemKeys.RangeId], 0, static (_, _) => Invariant.Fail("broken")));

        // A node of the previous version asks about its own term.
        await ReceiveAsync(node, Message(MessageKind.Resume, SystemKeys.RangeId, new(3), new(5)));
        for (var i = 0; i < 10_000 && !_sent.Exists(static sent => sent.Kind == MessageKind.Defortify); i++)
        {
            await OnNodeAsync(static () => { });
        }

        Assert.Equal(NodeStore.FirstTerm, _sent.Single(static sent => sent.Kind == MessageKind.Defortify).Term);
    }

    [Fact]
    public async Task A_replica_stops_even_when_its_nested_exception_is_caught()
    {
        var node = await StartAsync();
        await OnNodeAsync(() =>
        {
            node.Enter(node.Replicas[SystemKeys.RangeId], node, static (system, node) =>
            {
                node.Enter(system, 0, static (_, _) => Invariant.Fail("broken"));
                Assert.NotNull(Create(node, new(9_001)));
            });
        });
        AssertStopped(node, SystemKeys.RangeId);
        Assert.DoesNotContain(new(9_001), node.Replicas.Keys);
    }

    [Fact]
    public async Task Writes_after_a_replica_has_stopped_are_kept()
    {
        var node = await StartAsync();
        await OnNodeAsync(() =>
        {
            node.Enter(node.Replicas[SystemKeys.RangeId], 0, static (_, _) => Invariant.Fail("broken"));

            // This happens when the replica is removed.
            node.Enter(node.Replicas[SystemKeys.RangeId], node, static (_, node) => Create(node, new(9_001)));
        });
        Assert.True(NodeStore.HasReplica(node.Storage, new(9_001)));
    }

    [Fact]
    public async Task A_broken_invariant_in_background_work_stops_the_replica()
    {
        var node = await StartAsync();
        await OnNodeAsync(() => node.Supervisor.WatchAsync(node.Replicas[SystemKeys.RangeId], BreakAsync()));
        AssertStopped(node, SystemKeys.RangeId);

        static async Task BreakAsync()
        {
            await Task.Yield();
            Invariant.Fail("broken");
        }
    }

    [Theory]
    [InlineData("closed timestamps")]
    [InlineData("read grants")]
    [InlineData("snapshots")]
    [InlineData("the system view")]
    [InlineData("placement")]
    public async Task An_exception_in_shared_node_work_stops_only_its_replica(string about)
    {
        var node = await StartAsync();
        var range = new RangeId(9_002);
        await OnNodeAsync(() =>
        {
            Create(node, range, isAlone: true);
            node.ScheduleTurn();
        });
        for (var i = 0; i < 10_000 && !node.Replicas[range].MayServe(); i++)
        {
            await OnNodeAsync(static () => { });
        }

        await OnNodeAsync(() =>
        {
            // The configuration of the replica cannot be read any more.
            var replica = node.Replicas[range];
            replica.Log.Stored = replica.Log.Stored with
            {
                State = replica.Log.Stored.State with { Descriptor = replica.Descriptor! with { Configuration = null! } },
            };
            switch (about)
            {
                case "closed timestamps":
                    Break(replica);
                    node.Closed.Touch(replica);
                    node.Closed.Publish();
                    break;
                case "read grants":
                    Break(replica);
                    var ask = new GlobalReadLeaseRequest { Incarnation = new(1), SentAt = default, KnownIncarnation = default, Known = 0 };
                    node.GlobalReadLeases.Answer(new(3), ask, node.Clock.Mono());
                    break;
                case "snapshots":
                    node.Snapshots.Answer(new(3), new() { Range = range, Snapshot = 0, AtLeast = default, After = [] });
                    break;
                case "the system view":
                    node.SystemRange.Load();
                    break;
                default:
                    node.Rebalancer.Run();
                    break;
            }
        });
        AssertStopped(node, range);
        Assert.Null(_nodeFailure);

        static void Break(RangeReplica replica) => typeof(RangeReplica)
            .GetField("_core", BindingFlags.Instance | BindingFlags.NonPublic)!.SetValue(replica, null);
    }

    [Fact]
    public async Task An_exception_outside_of_replicas_stops_the_node()
    {
        var node = await StartAsync();
        await OnNodeAsync(() => node.Timers.At(node.Clock.Mono(), static () => throw new InvalidOperationException("a bug")));
        await Eventually.HoldsAsync("the node has stopped", async () =>
        {
            await OnNodeAsync(static () => { });
            return _nodeFailure is not null;
        });

        Assert.Equal("a bug", _nodeFailure?.Message);
        Assert.True(node.IsStopped);
        Assert.Empty(_unhandled);
    }

    private static RangeReplica? Create(Node node, RangeId id, bool isAlone = false)
    {
        var descriptor = SystemBootstrap.SystemRange(s_nodes) with { Id = id };
        descriptor = isAlone ? descriptor with { Configuration = Configuration.Of([s_self], []), IsGlobal = true } : descriptor;
        return node.Creation.Create(
            id, new(descriptor, RangeReplica.InitialIndex, NodeStore.FirstTerm, descriptor.Configuration), NodeStore.FirstTerm,
            isAlone ? s_self : new(1));
    }

    private static Message AppendFrom(NodeId leader) => new()
    {
        Kind = MessageKind.Append,
        Range = SystemKeys.RangeId,
        From = leader,
        To = s_self,
        Term = NodeStore.FirstTerm.Next,
        LogTerm = NodeStore.FirstTerm,
        Index = RangeReplica.InitialIndex,
    };

    private static Message Message(MessageKind kind, RangeId range, NodeId from, Term term) =>
        new() { Kind = kind, Range = range, From = from, To = s_self, Term = term };

    private static Envelope EnvelopeOf(Message message) =>
        new() { From = message.From, To = s_self, Lane = Lane.Normal, Consensus = [message] };

    private async Task<Node> StartAsync()
    {
        var storage = _disk.Open(TimeProvider.System);
        var range = SystemBootstrap.SystemRange(s_nodes);
        var secret = new byte[32];
        await NodeStore.InitialiseAsync(
            storage, new("c", s_self, "n2", secret), range, new(1), SystemBootstrap.InitialRecords("c", secret, s_nodes, range));
        Node? node = null;
        var options = new NodeOptions { Name = "n2", Region = "r", Zone = "b", HousekeepingMicros = 3_600_000_000 };
        await OnNodeAsync(async () =>
        {
            node = await Node.StartAsync(options, new(storage, this, _scheduler, TimeProvider.System, 1, this, Gateway.RecoveryOf));
            Create(node, s_other);
            node.ScheduleTurn();
        });
        return node!;
    }

    private void AssertStopped(Node node, RangeId range)
    {
        Assert.Equal([range], _stopped);
        Assert.True(node.Replicas[range].Stopped);
        Assert.False(node.Replicas[s_other].Stopped);
        Assert.False(node.IsStopped);
        Assert.Empty(_unhandled);
    }

    private Task ReceiveAsync(Node node, Message message) => OnNodeAsync(() => node.Receive(EnvelopeOf(message)));

    private Task OnNodeAsync(Action work) => OnNodeAsync(() =>
    {
        work();
        return Task.CompletedTask;
    });

    // Returns after the batch that the work schedules.
    private async Task OnNodeAsync(Func<Task> work)
    {
        await Run(work);
        await Run(static () => Task.CompletedTask);

        Task Run(Func<Task> work) => Task.Factory.StartNew(
            work, TestContext.Current.CancellationToken, TaskCreationOptions.None, _scheduler).Unwrap();
    }

    void ITransport.Send(Envelope envelope) => _sent.AddRange(envelope.Consensus);

    void INodeEvents.NodeFailed(Node node, Exception reason) => _nodeFailure = reason;

    void INodeEvents.ReplicaStopped(Node node, RangeId range, Exception reason) => _stopped.Add(range);

    void INodeEvents.ClockRefused(Node node, NodeId peer, TimeSpan ahead) => Assert.Fail("a clock");
}
