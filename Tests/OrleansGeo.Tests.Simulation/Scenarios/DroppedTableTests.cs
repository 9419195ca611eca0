using OrleansGeo.Protocol;
using OrleansGeo.Simulation.Scenarios;
using Xunit;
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
    public void A_table_comes_back_without_the_index_that_was_being_built()
    {
        _story.Lose(static passing =>
            passing.Operation is RangeOperation.Fence or RangeOperation.Versioned { Operation: RangeOperation.Fence });
        Ok(Host.Ask(1, store => store.WorkOnIndexAsync(TransactionStory.Near, new IndexWork.Add(new("by-v", ["v"])), s_patient, default)));
        var kept = Drop(TransactionStory.Near);
        _story.LoseNothing();
        Assert.Empty(Ok(Undrop(kept)).Spec.Indexes);
    }

    private TableRef Drop(TableRef table) =>
        table with { Table = $"{table.Table}@{Ok(Host.Ask(1, store => store.DropTableAsync(table, s_patient, default))).Id}" };

    private GeoResult<TableInfo> Undrop(TableRef kept) => Host.Ask(1, store => store.UndropTableAsync(kept, null, s_patient, default));

    private void Change(DatabaseChange change, string database = "geo")
    {
        var id = Ok(Host.Ask(1, store => store.ChangeDatabaseAsync(database, change, s_patient, default))).Id;
        Host.RunUntil(() => View.Operations[id].HasEnded, 60_000, "the operation did not end");
    }
}
