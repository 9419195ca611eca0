using OrleansGeo.Hosting;
using OrleansGeo.Ranges;
using OrleansGeo.Simulation;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Seeds;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Scenarios;

/// <summary>A gateway has a scheduler of its own, and its node continues in the middle of its pieces.</summary>
public sealed class GatewayThreadTests
{
    private const int CatalogChanges = 12;
    private readonly ScenarioHost _host = new(83, syncMicros: 200);
    private readonly SimNodeScheduler _ofNode;
    private readonly SimNodeScheduler _ofGateway;
    private readonly Node _node;
    private readonly NodeVisits _visits;
    private readonly VisitedNode _visited;
    private HlcTimestamp _resolvedAtStart;

    public GatewayThreadTests()
    {
        var leaseholder = _host.Cluster.Cluster.Nodes[_host.LeaseholderOf(ScenarioHost.Zonal)];
        (_node, _ofNode) = (leaseholder.Node!, (SimNodeScheduler)leaseholder.Scheduler!);
        _ofGateway = _ofNode.Gateway!;
        _visits = new(_ofGateway, _ofNode);
        _visited = new(_node, _ofGateway, _visits);
    }

    [Fact]
    public void A_gateway_that_stands_still_costs_its_node_no_lease_and_delays_no_other_gateway()
    {
        var other = ScenarioHost.NodesOf(ScenarioHost.Home).First(node => node != _node.Id).Value;
        _ofGateway.Pause(20_000_000);
        _host.RunFor(5_000);

        var (written, ms) = _host.Measure(() => _host.Write(other, ScenarioHost.Zonal, "k", "v"));

        Ok(written);
        Assert.InRange(ms, 0, 20);
        Assert.Equal(_node.Id, _host.LeaseholderOf(ScenarioHost.Zonal));
    }

    [Fact]
    public void Calls_are_work_of_the_node_in_their_order_and_end_at_once_or_in_a_later_piece()
    {
        var (begun, calls, atOnce) = (new List<int>(), new List<Task<int>>(), 0);
        _host.World.RunTask(_ofGateway, CallAsync, 1_000_000);

        Assert.Equal(Enumerable.Range(0, 600), begun);
        Assert.InRange(atOnce, 1, 599);

        async Task<int[]> CallAsync()
        {
            while (calls.Count < 600)
            {
                var open = calls.Count(static call => !call.IsCompleted);
                for (var i = 0; i < 3; i++)
                {
                    calls.Add(_visits.AskAsync(calls.Count, BeginAsync));
                    (atOnce, open) = calls[^1].IsCompleted ? (atOnce + 1, open) : (atOnce, open + 1);
                }

                Assert.Equal(open, calls.Count(static call => !call.IsCompleted));
                await Task.Yield();
            }

            return await Task.WhenAll(calls);
        }

        Task<int> BeginAsync(int number)
        {
            Assert.True(_ofNode.IsCurrent);
            begun.Add(number);
            return Task.FromResult(number);
        }
    }

    [Fact]
    [ShowsPlantedBug(RecentReplicas.BugIgnoresView, "the replica is ahead of the view")]
    public void A_piece_has_one_view_and_sees_no_later_state_of_the_system_range() => WhileCatalogChanges(view =>
    {
        var replica = _visited.LocalReplica(SystemKeys.RangeId);
        Assert.Same(view, _visited.System);
        Assert.True(replica!.Applied <= view.Applied && replica.Resolved <= _resolvedAtStart, "the replica is ahead of the view");
        return Task.CompletedTask;
    });

    [Fact]
    [ShowsPlantedBug(VisitedNode.BugKeepsPiece, "the view lacks the awaited index")]
    public void A_wait_for_an_index_ends_with_a_view_that_has_it() => WhileCatalogChanges(async _ =>
    {
        var index = _node.System.Applied;
        await _visited.AwaitSystemAsync(index, CancellationToken.None);
        Assert.True(_visited.System.Applied >= index, "the view lacks the awaited index");
    });

    [Fact]
    public void A_call_whose_timeout_ends_while_it_waits_for_the_node_is_not_sent()
    {
        var (other, status) = (_host.Nodes.First(node => node != _node.Id), new RangeOperation.Status());
        var result = _host.World.RunTask(
            _ofGateway,
            () =>
            {
                _ofNode.Pause(2_000_000);
                return _visited.CallAsync(other, SystemKeys.RangeId, status, TimeSpan.FromSeconds(1), CancellationToken.None);
            },
            5_000_000);

        Assert.Equal((null, CallFailure.TooLate), (result.Outcome, result.Failure));
    }

    [Fact]
    [ShowsPlantedBug(PostedGateway.BugNeverExpires, "an operation was executed after a long wait")]
    public void Operations_wait_for_a_gateway_only_in_limited_number_and_time()
    {
        _ofGateway.Pause(15_000_000);
        var answers = _host.World.RunTask(_ofNode, () => Task.FromResult(Ask(PostedGateway.WaitingMax + 1)), 1_000_000);
        Assert.Equal(1, answers.Count(static answer => answer.IsCompleted));

        var late = _host.World.RunTask(_host.Cluster.Driver, () => Task.WhenAll(answers), 30_000_000);

        Assert.True(late.All(static answer => answer is RangeOutcome.Overloaded), "an operation was executed after a long wait");
        Assert.IsType<RangeOutcome.TableUsersFound>(_host.World.RunTask(_ofNode, () => Ask(1)[0], 1_000_000));

        Task<RangeOutcome>[] Ask(int count) =>
            [.. Enumerable.Range(0, count).Select(_ => _node.Gateway!.AnswerAsync(default, new RangeOperation.FindTableUsers([]), null))];
    }

    // Calls the check in each piece of the gateway during which the node gets a newer view.
    private void WhileCatalogChanges(Func<SystemView, Task> check)
    {
        var (changes, checks) = (Task.CompletedTask, 0);
        _host.Cluster.Driver.Post(_ => changes = ChangeAsync(), null);
        _host.RunFor(1);
        _host.World.RunTask(_ofGateway, WatchAsync, 60_000_000);
        Assert.True(changes.IsCompletedSuccessfully && checks > 0, $"{checks} pieces have seen a change: {changes.Exception}");

        async Task<bool> WatchAsync()
        {
            while (!changes.IsCompleted)
            {
                var view = _visited.System;
                _resolvedAtStart = _node.LocalReplica(SystemKeys.RangeId)!.Resolved;
                for (var i = 0; i < 5; i++)
                {
                    _visits.TryRead(0, static one => one, out _);
                }

                if (_node.System != view)
                {
                    checks++;
                    await check(view);
                }

                await Task.Yield();
            }

            return true;
        }
    }

    private async Task ChangeAsync()
    {
        for (var i = 0; i < CatalogChanges; i++)
        {
            var database = new DatabaseSpec($"db{i}", ScenarioHost.Home, [ScenarioHost.Home]);
            Ok(await _host.StoreOf(_node.Id)!.CreateDatabaseAsync(database, RequestOptions.Default, CancellationToken.None));
        }
    }
}
