using System.Diagnostics;
using OrleansGeo.Placement;
using OrleansGeo.Ranges;
using OrleansGeo.Reports;

namespace OrleansGeo.Hosting;

/// <summary>
/// A node, for a gateway with a scheduler of its own. Each piece of the gateway sees one view of the system range. Settings, clocks,
/// liveness and hints of leaders can be read on any thread. All else goes through <see cref="NodeVisits"/>. See docs/adr/0084.
/// </summary>
internal sealed class VisitedNode : IGatewayHost, INodeReporter
{
    /// <summary>Test builds only: a wait for an index of the system range may end in a piece whose view lacks it.</summary>
    public const string BugKeepsPiece = "threads.awaited-view-not-seen";

    private readonly Node _node;
    private readonly IGatewayHost _host;
    private readonly NodeScheduler _gateway;
    private readonly NodeVisits _visits;
    private readonly RecentReplicas _replicas;
    private SystemView _view = SystemView.Empty;
    private long _viewPiece = -1;

    /// <summary>Call it on the node's scheduler.</summary>
    public VisitedNode(Node node, NodeScheduler gateway, NodeVisits visits)
    {
        (_node, _host, _gateway, _visits) = (node, node, gateway, visits);
        _replicas = new(node, visits);
        Prng = node.Prng.Fork(0);
    }

    public SystemView System
    {
        get
        {
            if (!_gateway.IsCurrent)
            {
                return _node.System;
            }

            if (_viewPiece != _gateway.Piece)
            {
                (_view, _viewPiece) = (_node.System, _gateway.Piece);
            }

            return _view;
        }
    }

    public Prng Prng { get; }

    public INodeReporter Reporter => this;

    public NodeRecord Self => _host.Self;

    public TimeSpan SupportDuration => _host.SupportDuration;

    public long ClosedTargetMs => _host.ClosedTargetMs;

    public long VersionRetentionMs => _host.VersionRetentionMs;

    public long OpenTransactionBytesMax => _host.OpenTransactionBytesMax;

    public SpillSettings Spilling => _host.Spilling;

    public long TransactionPartBytes => _host.TransactionPartBytes;

    public int ListedKeysMax => _host.ListedKeysMax;

    public int SwitchKeysMax => _host.SwitchKeysMax;

    public (long PeriodMicros, long RangeBytes) Verification => _host.Verification;

    public ReadOnlyMemory<byte> TokenSecret => _host.TokenSecret;

    public TimeProvider Time => _host.Time;

    public NodeMetrics? Metrics => _host.Metrics;

    public HlcTimestamp Clock => _host.Clock;

    public HlcTimestamp WallTime => _host.WallTime;

    public HlcTimestamp GlobalWriteTimestamp => _host.GlobalWriteTimestamp;

    public long AppliedEntries => _host.AppliedEntries;

    INodeProcess? INodeReporter.Process => _node.Reporter.Process;

    public IBackupLocation? BackupLocation(string name) => _host.BackupLocation(name);

    public HlcTimestamp NextTimestamp() => _host.NextTimestamp();

    public HlcTimestamp ClockAgo(long millis) => _host.ClockAgo(millis);

    public bool TryObserve(HlcTimestamp timestamp) => _host.TryObserve(timestamp);

    public bool IsLive(NodeId node) => _host.IsLive(node);

    public bool MayBeLive(NodeId node) => _host.MayBeLive(node);

    public bool IsDraining(NodeId node) => _host.IsDraining(node);

    public long? LastHeardMicros(NodeId node) => _host.LastHeardMicros(node);

    public long? RttMicros(NodeId node) => _host.RttMicros(node);

    public NodeId LeaderHint(RangeId range) => _host.LeaderHint(range);

    public Incarnation? IncarnationOf(NodeId node) => _host.IncarnationOf(node);

    public Task<T> RunBesideAsync<T>(Func<T> work) => _host.RunBesideAsync(work);

    public Task<T> ScanBesideAsync<T>(Func<T> work) => _host.ScanBesideAsync(work);

    public int ScanThreads => _host.ScanThreads;

    public Task<T> RunOnOwnThreadAsync<T>(Func<T> work) => _host.RunOnOwnThreadAsync(work);

    public void StartShared<T>(T state, Func<T, Task> work)
    {
        using var own = _gateway.EnterOwn();
        _ = work(state);
    }

    public Task<CallResult> CallAsync(NodeId to, RangeId range, RangeOperation operation, TimeSpan timeout, CancellationToken cancellation)
    {
        var deadline = _node.Clock.Mono().AddMicros((long)timeout.TotalMicroseconds);
        var call = new Call(_node, to, range, operation, deadline, NodeTraces.Ambient, cancellation);
        return _node.Calls.IsDirect(to, operation) ? _visits.AskAsync(call, Call.BeginAsync) : _visits.SendAsync(call, Call.BeginAsync);
    }

    public async Task AwaitSystemAsync(LogIndex applied, CancellationToken cancellation)
    {
        if (System.Applied < applied)
        {
            await _visits.AskAsync(_node, async node =>
            {
                await node.AwaitSystemAsync(applied, cancellation);
                return true;
            });
        }

        // The node may have had the index at once. Only the next piece sees it.
        if (System.Applied < applied && !PlantedBug.Is(BugKeepsPiece))
        {
            await Task.Yield();
        }
    }

    public LocalReplicaStatus? LocalReplica(RangeId range) => _replicas.Of(range, System);

    public bool IsFit(RangeId range, NodeId member) =>
        _visits.StopAndRead((_node, range, member), static of => of._node.IsFit(of.range, of.member));

    public NodeStatus StatusOf(NodeId node) => _visits.StopAndRead(node, _node.StatusOf);

    public ImmutableArray<string> OlderNodes() => _visits.StopAndRead(_node, static node => node.OlderNodes());

    public bool IsUpgradeExpected() => _visits.StopAndRead(_node, static node => node.IsUpgradeExpected());

    public void NoteCompared(RangeDescriptor range, long bytes, IReadOnlyList<NodeId> differing) => _ = _visits.AskAsync(_host, host =>
    {
        host.NoteCompared(range, bytes, differing);
        return Task.FromResult(true);
    });

    NodeUsage INodeReporter.MeasureUsage() => _visits.StopAndRead(_node, static node => node.Reporter.MeasureUsage());

    ImmutableArray<ReplicaReport> INodeReporter.DescribeReplicas(int count) => _visits.StopAndRead(count, _node.Reporter.DescribeReplicas);

    Task<ImmutableArray<ReplicaSize>> INodeReporter.MeasureReplicasAsync(ImmutableArray<StoredIndex> indexes) =>
        _visits.AskAsync(indexes, _node.Reporter.MeasureReplicasAsync);

    // The time that it waits for the node is part of its timeout. So a write is never sent long after its caller has given up.
    private readonly record struct Call(
        Node Node, NodeId To, RangeId Range, RangeOperation Operation, MonoTime Deadline, ActivityContext? Parent,
        CancellationToken Cancellation)
    {
        public static Task<CallResult> BeginAsync(Call call)
        {
            var left = TimeSpan.FromMicroseconds(call.Deadline.MicrosSince(call.Node.Clock.Mono()));
            return left > TimeSpan.Zero
                ? call.Node.Calls.CallAsync(call.To, call.Range, call.Operation, left, call.Parent, call.Cancellation)
                : Task.FromResult(new CallResult(null, call.To, null, CallFailure.TooLate));
        }
    }
}
