using OrleansGeo.Consensus;
using OrleansGeo.Hosting;
using OrleansGeo.Protocol;
using OrleansGeo.Ranges;
using OrleansGeo.Simulation;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Storage;
using OrleansGeo.Tests.Simulation.Seeds;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Scenarios;

/// <summary>Two of three regions are lost with the majority of the system range. The nodes of europe-west1 recover it.</summary>
public sealed class SystemRecoveryTests
{
    private const string Europe = "europe-west1";
    private const long NeverMicros = 600_000_000;
    private static readonly int[] s_lost = [1, 2, 3, 4, 5, 6];
    private static readonly int[] s_survivors = [7, 8, 9];
    private static readonly RequestOptions s_patient = new(TimeSpan.FromSeconds(30));
    private static readonly TableRef s_late = new("geo", "late");
    private readonly ScenarioHost _host = new(
        71, options => options with { TimeUntilDeadMicros = 20_000_000, MergeAfterMicros = 10_000_000 }, syncMicros: 200);

    [Fact]
    public void Tables_are_recovered_by_the_usual_commands_afterwards()
    {
        TableRef[] tables = [ScenarioHost.Zonal, ScenarioHost.Regional];
        Assert.All(tables, table => Ok(_host.Write(1, table, "k", "before")));
        _host.RunFor(1_000);
        RecoverEurope();
        Change(new DatabaseChange.StartAnew());
        _host.RunFor(5_000);
        Assert.All(tables, table => Assert.Equal("before", Ok(_host.Read(8, table, "k")).Row["v"].AsString()));
        Assert.All(tables, table => Ok(_host.Write(9, table, "k", "after")));

        Ok(_host.Ask(7, store => store.MoveTableAsync(
            ScenarioHost.Regional, new(Survive: new(SurvivalGoal.Zone)), s_patient, CancellationToken.None)));
        Change(new DatabaseChange.Set(PrimaryRegion: Europe));
        Change(new DatabaseChange.DropRegion("us-east1", Force: true));
        Change(new DatabaseChange.DropRegion("us-west1", Force: true));
        _host.RunUntil(() => NodeOf(7).System.Nodes.Count == 3, 60_000, "the lost nodes were not removed");
        Assert.All(NodeOf(7).System.RangesByStart.Values, range => Assert.Equal(Ids(s_survivors), range.Configuration.Voters));
    }

    [Fact]
    public void A_table_is_recovered_with_merges_that_the_surviving_directory_missed()
    {
        var (table, range) = (ScenarioHost.Zonal, _host.RangeOf(ScenarioHost.Zonal));
        foreach (var key in new[] { "t", "m" })
        {
            Ok(_host.Ask(1, store => store.SplitRangeAsync(range.Id.Value, ScenarioHost.Key(key), s_patient, CancellationToken.None)));
        }

        HideFromEurope();
        _host.RunUntil(() => _host.RangeOf(table).Span == range.Span, 120_000, "the ranges are not merged");
        string[] keys = ["a", "n", "z"];
        Assert.All(keys, key => Ok(_host.Write(1, table, key, key)));
        _host.RunFor(2_000);
        RecoverEurope();
        Change(new DatabaseChange.StartAnew());
        _host.RunFor(5_000);
        Assert.Equal(keys, keys.Select(key => Ok(_host.Read(8, table, key)).Row["v"].AsString()));
        Assert.Equal(range.Span, _host.RangeOf(table).Span);
    }

    [Fact]
    [ShowsPlantedBug("system-recovery.takes-first", "entry.Index > _commit")]
    public void The_most_complete_log_is_kept()
    {
        Stop(7, 9);
        _host.CreateTable(s_late, SurvivalGoal.Zone);
        _host.RunFor(500);
        RecoverEurope();
        Assert.All(s_survivors, node => Assert.True(NodeOf(node).System.Tables.ContainsKey(("geo", "late"))));
    }

    [Fact]
    public void Entries_that_no_survivor_knew_as_committed_are_kept()
    {
        HideFromEurope(onlyCommits: true);
        _host.Ask(1, store => store.CreateDatabaseAsync(new("late", Europe, [Europe]), s_patient, CancellationToken.None));
        _host.RunFor(500);
        Assert.All(s_survivors, node => Assert.False(NodeOf(node).System.Databases.ContainsKey("late")));
        RecoverEurope();
        Assert.True(NodeOf(7).System.Databases.ContainsKey("late"));
    }

    [Fact]
    public void System_data_is_recovered_during_a_change_of_its_voters()
    {
        var system = NodeOf(7).Replicas[SystemKeys.RangeId].Core;
        Stop(system.Configuration!.Voters[0].Value);
        for (var ms = 0; ms < 30_000 && !system.Configuration.IsJoint; ms++)
        {
            _host.RunFor(1);
        }

        _host.RunFor(5);
        Assert.True(SurvivorReport.Parse(StopAndReport(7)).Configuration.IsJoint);
        RecoverEurope();
        CreateDatabase(9, "new");
    }

    [Fact]
    [ShowsPlantedBug("system-recovery.reuses-ids", "an id is used again")]
    [ShowsPlantedBug("system-recovery.reuses-node-ids", "the id of a lost node is free")]
    public void Ids_of_lost_entries_are_not_assigned_again()
    {
        Stop(s_survivors);
        _host.CreateTable(s_late, SurvivalGoal.Zone);
        var (range, lost) = (_host.RangeOf(s_late), Join(1, "lost", ScenarioHost.Home));
        Stop(lost);
        RecoverEurope();
        Assert.True(CreateDatabase(7, "new") > range.Id.Value, "an id is used again");
        Assert.True(NodeOf(7).Exclusion.SystemRecovery!.Excludes(new(lost)), "the id of a lost node is free");
        var joined = Join(7, "new", Europe);
        Assert.True(joined > lost);
        _host.RunUntil(() => NodeOf(joined).Exclusion.SystemRecovery is not null, 20_000, "the new node did not learn of the recovery");
        CreateDatabase(joined, "newer");
    }

    [Fact]
    [ShowsPlantedBug("system-recovery.keeps-schema-version", "Code = schema-changed")]
    public void A_table_is_writable_although_its_last_change_was_lost()
    {
        HideFromEurope();
        _host.Ask(1, store => store.WorkOnIndexAsync(
            ScenarioHost.Zonal, new IndexWork.Add(new("byV", ["v"])), s_patient, CancellationToken.None));
        _host.RunFor(5_000);
        Assert.Contains("A change of table geo.zonal was lost", RecoverEurope(), StringComparison.Ordinal);
        Change(new DatabaseChange.StartAnew());
        _host.RunFor(5_000);
        Ok(_host.Write(7, ScenarioHost.Zonal, "k", "v"));
    }

    [Fact]
    public void A_table_whose_drop_was_lost_can_be_dropped_again()
    {
        HideFromEurope();
        _host.Ask(1, store => store.PurgeTableAsync(ScenarioHost.Regional, s_patient, CancellationToken.None));
        _host.RunFor(5_000);
        Assert.Contains("The drop of table geo.regional was lost", RecoverEurope(), StringComparison.Ordinal);
        Change(new DatabaseChange.StartAnew());
        _host.RunFor(5_000);
        Ok(_host.Ask(7, store => store.PurgeTableAsync(ScenarioHost.Regional, s_patient, CancellationToken.None)));
        _host.RunUntil(() => NodeOf(7).System.Dropped.IsEmpty, 30_000, "the ranges of the table were not removed");
    }

    [Fact]
    [ShowsPlantedBug("system-recovery.hears-lost-nodes", "Expected: i11")]
    public void A_majority_that_returns_changes_nothing_on_the_survivors()
    {
        RecoverEurope();
        var zonal = NodeOf(7).System.RangesByStart.Values.First(static range => range.PartitionId != 0);
        var replica = NodeOf(zonal.Configuration.NonVoters.Max().Value).Replicas[zonal.Id];
        var end = replica.Core.LastIndex;
        HideRecoveryFromLostNodes();
        Start(s_lost);
        Ok(_host.Write(1, ScenarioHost.Zonal, "k", "old", s_patient));
        _host.RunFor(1_000);
        Assert.Equal(end, replica.Core.LastIndex);
        CreateDatabase(1, "old", ScenarioHost.Home);
        CreateDatabase(7, "new");
        Assert.All(s_survivors, node => Assert.False(NodeOf(node).System.Databases.ContainsKey("old") || NodeOf(node).IsLive(new(1))));
    }

    [Fact]
    public void Requests_between_survivors_and_lost_nodes_are_not_executed()
    {
        _host.Cluster.Carrier = new(_host.World, _host.Cluster.Net);
        RecoverEurope();
        HideRecoveryFromLostNodes();
        Start(1);
        Assert.IsType<RangeOutcome.Expired>(Call(1, 7).Outcome);
        Assert.Equal(CallFailure.NotSent, Call(7, 1).Failure);

        CallResult Call(int from, int to) => _host.World.RunTask(
            (SimNodeScheduler)_host.Cluster.Cluster.Nodes[new(from)].Scheduler!,
            () => NodeOf(from).CallAsync(
                new(to), SystemKeys.RangeId, new RangeOperation.MeasuredRtts(), TimeSpan.FromSeconds(2), CancellationToken.None),
            5_000_000);
    }

    [Fact]
    [ShowsPlantedBug("system-recovery.lost-nodes-run", "a lost node runs")]
    public void Lost_nodes_stop_when_they_reach_a_survivor()
    {
        RecoverEurope();
        Start(s_lost);
        Assert.All(s_lost, node => Assert.True(HasMissedRecovery(node), "a lost node runs"));
        CreateDatabase(7, "new");
    }

    [Fact]
    [ShowsPlantedBug("system-recovery.forgotten-node-runs", "a forgotten node runs")]
    public void A_survivor_that_was_skipped_stops_and_can_be_recovered_later()
    {
        var reports = StopAndReport(s_survivors);
        Recover([7, 8], reports, s_lost);
        Start(s_survivors);
        Assert.True(HasMissedRecovery(9), "a forgotten node runs");
        Stop(9);
        Recover([9], reports, s_lost);
        Start(9);
        CreateDatabase(9, "new");
    }

    [Fact]
    [ShowsPlantedBug("system-recovery.not-synced", "No exception was thrown")]
    public void The_command_can_be_repeated_after_a_crash_and_after_success()
    {
        var reports = StopAndReport(s_survivors);
        foreach (var node in s_survivors)
        {
            _host.Cluster.DiskOf(new(node)).FailNextSync = true;
            Assert.Throws<StorageFailedException>(() => Recover([node], reports, s_lost));
            _host.Cluster.DiskOf(new(node)).FailNextSync = false;
        }

        Recover(s_survivors, reports, s_lost);
        Start(s_survivors);
        CreateDatabase(7, "new");
        Stop(s_survivors);
        Assert.Contains("Nothing was changed", Recover(s_survivors, reports, s_lost), StringComparison.Ordinal);
        Start(s_survivors);
        CreateDatabase(7, "newer");
        Assert.True(NodeOf(7).System.Databases.ContainsKey("new"));
    }

    [Fact]
    [ShowsPlantedBug("system-recovery.runs-twice", "not refused: already recovered")]
    [ShowsPlantedBug("system-recovery.shares-term", "not refused: already recovered")]
    public void Recoveries_from_different_reports_are_not_mixed()
    {
        var (all, some) = (StopAndReport(s_survivors), StopAndReport(8, 9));
        Recover([7, 9], all, s_lost);
        Recover([8], some, [.. s_lost, 7]);
        Refused("already recovered with other reports", 9, some, [.. s_lost, 7]);

        // Both n7 and n8 are the only voter of their own log, and have n9 as a follower.
        Start(s_survivors);
        Assert.Single(
            s_survivors.Where(node => !HasMissedRecovery(node)).Select(node => NodeOf(node).Exclusion.SystemRecovery!.Term).Distinct());
    }

    [Fact]
    [ShowsPlantedBug("system-recovery.mixes-recoveries", "not refused: same earlier recovery")]
    public void The_others_recover_again_if_the_chosen_survivor_is_lost()
    {
        Recover(s_survivors, StopAndReport(s_survivors), s_lost);
        Start(7);
        var id = CreateDatabase(7, "lost");
        Refused("same earlier recovery", 8, StopAndReport(6, 8, 9), [1, 2, 3, 4, 5, 7]);
        Recover([8, 9], StopAndReport(8, 9), [7]);
        Start(s_survivors);
        Join(8, "new", Europe);
        _host.RunFor(3_000);
        Assert.True(CreateDatabase(8, "new") > id);
        Assert.True(HasMissedRecovery(7));
    }

    [Fact]
    [ShowsPlantedBug("system-recovery.trusts-old-report", "not refused: has changed since its report")]
    public void A_report_is_refused_after_the_log_has_changed()
    {
        var reports = StopAndReport(s_survivors);
        Start([.. s_lost, .. s_survivors]);
        CreateDatabase(7, "late");
        Stop(7);
        Refused("has changed since its report", 7, reports, s_lost);
    }

    [Fact]
    [ShowsPlantedBug("system-recovery.ignores-majority", "not refused: needs no recovery")]
    public void Recovery_is_refused_while_the_survivors_have_a_majority() =>
        Refused("needs no recovery", 7, StopAndReport(4, 5, 6, 7, 8, 9), [1, 2, 3]);

    [Fact]
    [ShowsPlantedBug("system-recovery.forgets-nodes", "not refused: There is no report of n9")]
    public void Wrong_reports_and_names_are_refused()
    {
        var (all, some, last) = (StopAndReport(s_survivors), StopAndReport(7, 8), StopAndReport(9));
        Refused("There is no report of n9.", 7, some, s_lost);
        Refused("There is no report of node n9", 9, some, [.. s_lost, 9]);
        Refused("n9 has a report and is also named", 7, all, [.. s_lost, 9]);
        Refused("no node 'n10'", 7, all, [.. s_lost, 10]);
        Refused("two reports of node n9", 7, $"{all}\r\n{last}", s_lost);
        Refused("Line 3 of the reports", 7, all[..^4], s_lost);
        Refused("There are no reports", 7, "\n", s_lost);
        Refused("cluster other", 7, $"{some}\n{(SurvivorReport.Parse(last) with { ClusterId = "other" }).ToLine()}", s_lost);
        Assert.Equal(all, StopAndReport(s_survivors));
    }

    private static IEnumerable<NodeId> Ids(int[] nodes) => nodes.Select(static node => new NodeId(node));

    private Node NodeOf(int node) => _host.NodeOf(new(node));

    private bool HasMissedRecovery(int node) => _host.Cluster.Cluster.Nodes[new(node)].Failure is NodeExcludedException;

    private void Stop(params int[] nodes) => _host.Crash(Ids(nodes));

    private void Start(params int[] nodes)
    {
        _host.Restart(Ids(nodes));
        _host.RunFor(6_000);
    }

    // Moves the lease of the system range to another region, and delays its further entries, or only the news of their commit. Changes
    // are then made, but their outcome is reported as unknown.
    private void HideFromEurope(bool onlyCommits = false)
    {
        foreach (var node in s_survivors)
        {
            Ok(_host.Ask(
                1, store => store.ChangeNodeAsync($"n{node}", NodeLifecycleAction.Drain, true, s_patient, CancellationToken.None)));
        }

        _host.RunFor(3_000);
        var committed = NodeOf(7).System.Applied;
        _host.Cluster.Net.Delays = sent => sent is Message { From.Value: < 7, To.Value: >= 7 } message
            && message.Range == SystemKeys.RangeId && (!onlyCommits || message.Commit > committed) ? NeverMicros : 0;
    }

    private void HideRecoveryFromLostNodes() => _host.Cluster.Net.Delays = static sent =>
        sent is Message { From.Value: >= 7, To.Value: < 7 } message && message.Range == SystemKeys.RangeId ? NeverMicros : 0;

    private void Change(DatabaseChange change) => Ok(_host.Ask(
        7, store => store.ChangeDatabaseAsync("geo", change, s_patient, CancellationToken.None)));

    private long CreateDatabase(int node, string name, string region = Europe)
    {
        Ok(_host.Ask(node, store => store.CreateDatabaseAsync(new(name, region, [region]), s_patient, CancellationToken.None)));
        return NodeOf(node).System.Databases[name].Id;
    }

    private int Join(int member, string name, string region) => Ok(_host.Ask(
        member, _ => _host.Cluster.Cluster.JoinAsync(new(member), new("sim", name, region, "z", null, [.. new byte[16]]), s_patient)))
        .Node.Value;

    private string RecoverEurope()
    {
        var output = Recover(s_survivors, StopAndReport(s_survivors), s_lost);
        Start(s_survivors);
        return output;
    }

    private string StopAndReport(params int[] nodes)
    {
        _host.Crash(_host.Nodes);
        return OnDisks(nodes, SystemRecovery.Report);
    }

    private string Recover(int[] nodes, string reports, int[] lost) => OnDisks(nodes, (storage, name) =>
    {
        string[] names = [.. lost.Select(static node => $"n{node}")];
        return string.Join(
            '\n', _host.World.RunTask(_host.Cluster.Driver, () => SystemRecovery.RecoverAsync(storage, name, reports, names), 1_000_000));
    });

    private void Refused(string reason, int node, string reports, int[] lost)
    {
        var refusal = Record.Exception(() => Recover([node], reports, lost));
        Assert.True(refusal is not null, $"not refused: {reason}");
        Assert.Contains(reason, Assert.IsType<RecoveryRefusedException>(refusal).Message, StringComparison.Ordinal);
    }

    // Each machine loses power after its command.
    private string OnDisks(int[] nodes, Func<IStorageEngine, string, string> command) => string.Join('\n', Ids(nodes).Select(node =>
    {
        try
        {
            return command(_host.Cluster.DiskOf(node).Open(_host.Time), node.ToString());
        }
        finally
        {
            _host.Cluster.CrashStorage(node);
        }
    }));
}
