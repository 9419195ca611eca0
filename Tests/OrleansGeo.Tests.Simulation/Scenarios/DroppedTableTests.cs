using OrleansGeo.Hosting;
using OrleansGeo.Localities;
using OrleansGeo.Protocol;
using OrleansGeo.Schema;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Expiry;
using OrleansGeo.Tests.Simulation.Seeds;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Scenarios;

/// <summary>Dropped tables are kept while their database and the cluster change, until their time is over.</summary>
public sealed class DroppedTableTests
{
    private const long RetentionMs = 100_000;
    private static readonly RequestOptions s_patient = new(TimeSpan.FromSeconds(30));
    private static readonly TableRef s_byRow = new("geo", "by-row");
    private readonly TransactionStory _story = new(43, static options => options with { VersionRetentionMs = RetentionMs });

    private ScenarioHost Host => _story.Host;

    private SystemView View => Host.NodeOf(new(1)).System;

    [Fact]
    public void A_dropped_table_is_removed_when_its_time_is_over()
    {
        var kept = Drop(TransactionStory.Near);
        Host.RunFor(RetentionMs - 10_000);
        Assert.Equal(0, Ok(Host.Read(7, kept, "k")).Row["v"].AsInt64());
        Host.RunUntil(() => View.Dropped.IsEmpty, 40_000, "the table was not removed");
        Assert.DoesNotContain(View.RangesByStart.Values, range => range.PartitionId == DroppedTables.IdIn(kept.Table));
        Assert.Equal("dropped-table-not-found", Undrop(kept).Error?.Code);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [ShowsPlantedBug(MissingRanges.BugAwaitsRemovedTable, "deadline-exceeded", false)]
    public void A_request_does_not_wait_for_the_ranges_of_a_purged_table(bool hasSpan)
    {
        var (node, span) = (Host.NodeOf(new(1)), Host.RangeOf(TransactionStory.Near).Span);
        Ok(Host.Ask(1, store => store.PurgeTableAsync(TransactionStory.Near, s_patient, default)));
        Host.RunUntil(() => !View.RangesByStart.ContainsKey(span.Start), 30_000, "the table was not removed");

        var error = Host.World.RunTask(Host.Cluster.Cluster.Nodes[node.Id].Scheduler!, GroupAsync, 60_000_000);
        Assert.Equal(RangeRequestSender.TableDropped, error?.Code);

        async Task<GeoError?> GroupAsync()
        {
            var (core, scope) = (new GatewayServices(node), new RequestState(node, s_patient, default, default));
            if (hasSpan)
            {
                return (await SpansByRange.CoverAsync(core, scope, span)).Error;
            }

            return (await KeysByRange.ByRangeAsync(core, scope, [span.Start], [0])).Error;
        }
    }

    [Fact]
    public void A_transaction_whose_record_is_in_a_dropped_table_commits_everywhere()
    {
        _story.LockNear(4);
        Host.Crash([new(4)]);
        var kept = Drop(TransactionStory.Near);
        _story.LoseNothing();
        Assert.Equal(1, Ok(Host.Read(7, TransactionStory.Far, "k", options: s_patient)).Row["v"].AsInt64());
        Ok(Undrop(kept));
        Assert.Equal(1, Ok(Host.Read(7, TransactionStory.Near, "k", options: s_patient)).Row["v"].AsInt64());
    }

    [Fact]
    public void A_table_with_its_own_goal_comes_back_after_regions_were_dropped()
    {
        Ok(Host.Ask(1, store => store.PurgeTableAsync(ScenarioHost.Regional, s_patient, default)));
        var (wide, far) = (Drop(TransactionStory.Wide), Drop(TransactionStory.Far));
        Change(new DatabaseChange.DropRegion("europe-west1"));

        // The rows of the other table were bound to the region, so they must not move.
        Assert.Equal("dropped-table-not-found", Undrop(far).Error?.Code);
        Assert.Equal(SurvivalGoal.Zone, Ok(Undrop(wide)).EffectiveGoal);
        Assert.Equal(0, Ok(Host.Read(4, TransactionStory.Wide, "k")).Row["v"].AsInt64());
        Assert.All(
            View.RangesByStart.Values.Where(static range => range.PartitionId != 0),
            static range => Assert.DoesNotContain(ScenarioHost.NodesOf("europe-west1"), range.Configuration.IsMember));
    }

    [Fact]
    public void A_table_by_row_comes_back_with_the_regions_that_were_added()
    {
        var table = s_byRow with { Database = "solo" };
        Ok(Host.Ask(1, store => store.CreateDatabaseAsync(new("solo", "us-east1", ["us-east1"]), s_patient, default)));
        Host.CreateTable(table, SurvivalGoal.Zone, new TableLocality.RegionalByRow("region"));
        Ok(Host.Write(1, table, "old", "v"));
        var kept = Drop(table);
        Change(new DatabaseChange.AddRegion("us-west1"), "solo");
        Ok(Undrop(kept));
        var tries = 0;
        Host.RunUntil(
            () => Host.Write(4, table, $"k{tries++}", "v").Value?.Row?["region"] == Datum.FromString("us-west1"), 30_000,
            "the new region takes no rows");
        Assert.Equal("us-east1", Ok(Host.Read(4, table, "old")).Row["region"].AsString());
    }

    [Fact]
    public void A_new_database_does_not_get_the_dropped_tables_of_its_name()
    {
        var table = s_byRow with { Database = "solo" };
        DatabaseSpec spec = new("solo", "us-west1", ["us-west1"]);
        Ok(Host.Ask(1, store => store.CreateDatabaseAsync(spec, s_patient, default)));
        Host.CreateTable(table, SurvivalGoal.Zone);
        var kept = Drop(table);
        var record = View.Dropped.Values.Single();
        Ok(Host.Ask(1, store => store.DropDatabaseAsync("solo", s_patient, default)));
        Ok(Host.Ask(1, store => store.CreateDatabaseAsync(spec, s_patient, default)));
        Assert.False(DroppedTables.MayBeKept(View, record.Info));
        Assert.Equal("dropped-table-not-found", Undrop(kept).Error?.Code);
        Ok(Host.Ask(1, store => store.PurgeDatabaseAsync(View.DroppedDatabases.Values.Single().Spec.Name, s_patient, default)));
        Host.RunUntil(() => View.Dropped.IsEmpty, 30_000, "the table was not removed");
    }

    [Fact]
    public void A_decommissioned_node_gives_up_the_replicas_of_dropped_tables()
    {
        var range = Host.RangeOf(TransactionStory.Near);
        var leaving = range.Configuration.NonVoters.First(static node => ScenarioHost.RegionOf(node) == "us-west1");
        var kept = Drop(TransactionStory.Near);
        Ok(Host.Ask(1, store => store.ChangeNodeAsync($"{leaving}", NodeLifecycleAction.Leave, true, s_patient, default)));
        Host.RunUntil(() => !View.RangesByStart[range.Span.Start].Configuration.IsMember(leaving), 60_000, "the replica did not move");
        Assert.Equal(0, Ok(Host.Read(1, kept, "k")).Row["v"].AsInt64());
    }

    [Fact]
    public void An_index_that_was_being_built_is_dropped_after_the_table_is_back()
    {
        LoseFences();
        IndexWork work = new IndexWork.Add(new("by-v", ["v"]));
        var build = Ok(Host.Ask(1, store => store.WorkOnIndexAsync(TransactionStory.Near, work, s_patient, default)));
        Ok(Host.Ask(1, store => store.SteerOperationAsync(build.Id, OperationCommand.Pause, s_patient, default)));
        var kept = Drop(TransactionStory.Near);
        _story.LoseNothing();
        Ok(Undrop(kept));
        Host.RunUntil(() => View.FindTable(TransactionStory.Near)!.Info.Spec.Indexes.IsEmpty, 30_000, "the index was not dropped");
        Assert.Equal(OperationState.Cancelled, View.Operations[build.Id].State);
    }

    [Fact]
    public void An_unfinished_index_leaves_no_entries_after_the_table_is_back()
    {
        var story = new ExpiryStory("by-row", isIndexed: true, expiry: null);
        var (host, table, work) = (story.Host, ExpiryStory.Table, new IndexWork.Drop(ExpiryStory.ByValue.Name));
        Ok(story.Write(ExpiryStory.Row("a", "x", null)));
        var begun = Ok(host.Ask(1, store => store.WorkOnIndexAsync(table, work, s_patient, default)));
        Ok(host.Ask(1, store => store.SteerOperationAsync(begun.Id, OperationCommand.Pause, s_patient, default)));
        Assert.Equal(2, story.CountStored());
        Ok(host.Ask(1, store => store.DropTableAsync(table, s_patient, default)));
        Ok(host.Ask(1, store => store.UndropTableAsync(table, null, s_patient, default)));
        host.RunUntil(() => story.CountStored() == 1, 30_000, "the entry is still stored");
    }

    [Fact]
    public void A_purge_is_refused_when_a_dropped_table_has_the_same_name()
    {
        var kept = Drop(TransactionStory.Near);
        _story.Create(TransactionStory.Near, SurvivalGoal.Zone, null);
        var refused = Host.Ask(7, store => store.PurgeTableAsync(TransactionStory.Near, s_patient, default)).Error;
        Assert.Equal((GeoErrorKind.Conflict, "ambiguous-table"), (refused?.Kind, refused?.Code));
        Assert.Contains(kept.Table, refused!.Detail, StringComparison.Ordinal);
        Ok(Host.Ask(7, store => store.PurgeTableAsync(kept, s_patient, default)));
        Ok(Host.Ask(7, store => store.PurgeTableAsync(TransactionStory.Near, s_patient, default)));
    }

    [Fact]
    public void A_repeated_creation_gets_its_table_however_many_attempts_were_refused_before()
    {
        var spec = new TableSpec(TransactionStory.Near.Table, [new("k", DatumType.String)], ["k"], new TableLocality.Regional());
        Assert.All(Enumerable.Range(0, 6), _ => Assert.Equal("table-exists", Create().Error?.Code));
        Drop(TransactionStory.Near);
        Assert.Equal(Ok(Create()).Id, Ok(Create()).Id);

        GeoResult<TableInfo> Create() =>
            Host.Ask(1, store => store.CreateTableAsync("geo", spec, s_patient with { IdempotencyKey = "create" }, default));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [ShowsPlantedBug(FormerTables.BugReusesName, "a write to the new table went to the dropped one", false)]
    public void A_name_is_given_again_only_when_no_node_can_write_to_its_dropped_table(bool isPurged)
    {
        var table = s_byRow with { Table = "west" };
        _story.Create(table, SurvivalGoal.Zone, "us-west1");
        Host.Cluster.Network.Partition(WanSide.Regions("us-west1"), CutDirection.Both);
        Host.RunFor(3_000);
        Ok(Host.Ask(
            1, store => isPurged ? store.PurgeTableAsync(table, s_patient, default) : store.DropTableAsync(table, s_patient, default)));
        var spec = new TableSpec(table.Table, [new("k", DatumType.String), new("v", DatumType.Int64)], ["k"], new TableLocality.Regional());
        var options = new RequestOptions(TimeSpan.FromSeconds(5), "again");
        var created = Host.Ask(1, store => store.CreateTableAsync(table.Database, spec, options, default));
        Assert.False(created.IsOk && _story.Put(4, table, "new", 1).IsOk, "a write to the new table went to the dropped one");

        Host.Cluster.Network.HealAll();
        Host.AwaitReady();
        Ok(Host.Ask(1, store => store.CreateTableAsync(table.Database, spec, options, default)));
        Ok(_story.Put(4, table, "new", 2));
        Assert.Equal(2, Ok(Host.Read(1, table, "new")).Row["v"].AsInt64());
    }

    [Fact]
    public void A_dropped_table_stays_in_its_region_after_the_region_is_dropped()
    {
        Ok(Host.Ask(1, store => store.PurgeTableAsync(ScenarioHost.Regional, s_patient, default)));
        Drop(TransactionStory.Wide);
        var west = s_byRow with { Table = "west" };
        _story.Create(west, SurvivalGoal.Zone, "us-west1");
        var range = Host.RangeOf(west);
        Drop(west);

        // This delays the removal of the range, because the leader of the system range is in another region.
        LoseFences();
        Ok(Host.Ask(1, store => store.ChangeDatabaseAsync("geo", new DatabaseChange.DropRegion("us-west1"), s_patient, default)));
        Host.RunFor(20_000);
        Assert.Equal<NodeId>(range.Configuration.Voters, View.RangesByStart[range.Span.Start].Configuration.Voters);
        _story.LoseNothing();
        Host.RunUntil(() => !View.RangesByStart.ContainsKey(range.Span.Start), 30_000, "the table was not removed");
    }

    private void LoseFences() => _story.Lose(static passing => passing.Operation?.Unwrapped is RangeOperation.Fence);

    private TableRef Drop(TableRef table) =>
        table with { Table = $"{table.Table}@{Ok(Host.Ask(1, store => store.DropTableAsync(table, s_patient, default))).Id}" };

    private GeoResult<TableInfo> Undrop(TableRef kept) => Host.Ask(1, store => store.UndropTableAsync(kept, null, s_patient, default));

    private void Change(DatabaseChange change, string database = "geo")
    {
        var id = Ok(Host.Ask(1, store => store.ChangeDatabaseAsync(database, change, s_patient, default))).Id;
        Host.RunUntil(() => View.Operations[id].HasEnded, 60_000, "the operation did not end");
    }
}
