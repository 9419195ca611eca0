using OrleansGeo.Hosting;
using OrleansGeo.Schema;
using OrleansGeo.Simulation.Cluster;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Backups;
using OrleansGeo.Tests.Simulation.Seeds;
using OrleansGeo.Tests.Simulation.Sql;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Undo;

/// <summary>A region is cut off with the table t, and keeps writing to it. Meanwhile no other table may get that name.</summary>
public sealed class ReusedNameTests
{
    private const string Taken = "two tables have the name";
    private const string Columns = "(k text PRIMARY KEY, v text)";
    private static readonly RequestOptions s_short = new(TimeSpan.FromSeconds(5));
    private static readonly TableRef s_table = new("d", "t");
    private static readonly TableRef s_other = new("d", "other");
    private readonly BackupStory _story = new(640_201);

    public ReusedNameTests() => Host.DefineEach(
        $"CREATE DATABASE d PRIMARY REGION 'us-east1' REGIONS 'us-west1'; CREATE TABLE other {Columns}; "
        + $"CREATE TABLE t {Columns} LOCALITY REGIONAL IN 'us-west1'; CREATE VIEW v AS TABLE t",
        "d");

    private ScenarioHost Host => _story.Host;

    [Theory]
    [InlineData("create")]
    [InlineData("create, if it does not exist")]
    [InlineData("rename")]
    [InlineData("undrop")]
    [InlineData("copy")]
    [InlineData("former name")]
    [InlineData("removed former name")]
    [InlineData("database")]
    [InlineData("purged database")]
    [InlineData("database under another name")]
    [InlineData("view")]
    [ShowsPlantedBug(FormerTables.BugReusesDatabaseName, Taken, "database")]
    [ShowsPlantedBug(FormerTables.BugForgetsPurged, Taken, "purged database")]
    public void A_name_is_given_again_only_when_no_node_can_use_its_former_table(string way)
    {
        var name = way == "view" ? s_table with { Table = "v" } : s_table;
        Prepare(way);
        var former = Host.NodeOf(new(1)).System.FindTable(name)!.Info.Id;
        Host.Cluster.Network.Partition(WanSide.Regions("us-west1"), CutDirection.Both);
        Host.RunFor(3_000);

        Free(way);
        Give(way, name);
        Host.RunFor(5_000);

        Assert.True((Host.NodeOf(new(1)).System.FindTable(name)?.Info.Id ?? former) == former, Taken);
        Ok(Host.Write(4, s_table, "a", "1"));
    }

    [Fact]
    public void A_refused_creation_names_the_way_out_and_succeeds_when_the_region_is_back()
    {
        Host.DefineEach("DROP VIEW v", "d");
        Host.Cluster.Network.Partition(WanSide.Regions("us-west1"), CutDirection.Both);
        Free("create");
        Assert.Contains("decommission them", Create(s_table).Error?.Detail, StringComparison.Ordinal);

        Host.Cluster.Network.HealAll();
        Host.AwaitReady();
        Ok(Create(s_table));
    }

    [Fact]
    public void A_table_that_was_closed_before_its_region_was_lost_blocks_nothing()
    {
        Host.DefineEach("DROP VIEW v; DROP TABLE t", "d");
        Host.RunFor(3_000);
        Host.Crash(ScenarioHost.NodesOf("us-west1"));
        Host.RunFor(3_000);
        Ok(Create(s_table, node: 8));
    }

    [Fact]
    public void A_database_comes_back_under_its_own_name_while_the_region_is_cut_off()
    {
        Host.Cluster.Network.Partition(WanSide.Regions("us-west1"), CutDirection.Both);
        Ok(Host.Ask(1, store => store.DropDatabaseWithTablesAsync("d", true, SqlHost.Patient, default)));
        Ok(Host.Ask(1, store => store.UndropDatabaseAsync("d", null, SqlHost.Patient, default)));
        Ok(Host.Write(1, s_other, "a", "1"));
    }

    [Fact]
    public void Nodes_that_are_decommissioned_are_not_waited_for()
    {
        Host.Crash(ScenarioHost.NodesOf("us-west1"));
        Host.RunFor(3_000);
        Free("purged database");
        foreach (var lost in new[] { "n4", "n5" })
        {
            Ok(Host.Ask(1, store => store.ChangeNodeAsync(lost, NodeLifecycleAction.Leave, true, SqlHost.Patient, default)));
        }

        Ok(Create(s_table));
        Host.RunUntil(() => Host.NodeOf(new(1)).System.Dropped.IsEmpty, 60_000, "the purged table stays");
    }

    private void Prepare(string way)
    {
        if (way != "view")
        {
            Host.DefineEach("DROP VIEW v", "d");
        }

        if (way.EndsWith("former name", StringComparison.Ordinal))
        {
            Ok(Alter(s_table, new TableAlteration.Rename("u")));
        }
    }

    private void Free(string way)
    {
        if (way == "removed former name")
        {
            Alter(s_table with { Table = "u" }, new TableAlteration.DropFormerName("t"));
            return;
        }

        if (way != "view" && !way.Contains("database", StringComparison.Ordinal))
        {
            var table = way == "former name" ? s_table with { Table = "u" } : s_table;
            Ok(Host.Ask(1, store => store.DropTableAsync(table, SqlHost.Patient, default)));
            return;
        }

        var kept = $"d@{Ok(Host.Ask(1, store => store.DropDatabaseWithTablesAsync("d", true, SqlHost.Patient, default))).Id}";
        if (way == "purged database")
        {
            Ok(Host.Ask(1, store => store.PurgeDatabaseAsync(kept, SqlHost.Patient, default)));
            Host.RunFor(20_000);
        }
        else if (way == "database under another name")
        {
            Host.Ask(1, store => store.UndropDatabaseAsync(kept, "e", s_short, default));
        }

        Ok(Host.Ask(1, store => store.CreateDatabaseAsync(new("d", "us-east1", ["us-east1"]), SqlHost.Patient, default)));
    }

    private void Give(string way, TableRef name)
    {
        switch (way)
        {
            case "create, if it does not exist":
                Host.Define($"CREATE TABLE IF NOT EXISTS t {Columns}", "d", s_short);
                break;
            case "rename":
                Alter(s_other, new TableAlteration.Rename(name.Table));
                break;
            case "undrop":
                Ok(Host.Ask(1, store => store.DropTableAsync(s_other, SqlHost.Patient, default)));
                Host.Ask(1, store => store.UndropTableAsync(s_other, name.Table, s_short, default));
                break;
            case "copy":
                Ok(Host.Ask(1, store => store.CopyTableAsync(s_other, name.Table, null, SqlHost.Patient, default)));
                Host.RunFor(20_000);
                break;
            default:
                Create(name);
                break;
        }
    }

    private GeoResult<TableInfo> Create(TableRef name, int node = 1)
    {
        TableSpec spec = new(name.Table, [new("k", DatumType.String)], ["k"], new TableLocality.Regional());
        return Host.Ask(node, store => store.CreateTableAsync(name.Database, spec, s_short, default));
    }

    private GeoResult<TableInfo> Alter(TableRef table, TableAlteration alteration) =>
        Host.Ask(1, store => store.AlterTableAsync(table, alteration, s_short, default));
}
