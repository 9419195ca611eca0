using OrleansGeo.Schema;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Backups;
using OrleansGeo.Tests.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Seeds;
using OrleansGeo.Tests.Simulation.Sql;
using static OrleansGeo.Tests.Simulation.Constraints.ConstraintStory;
using static OrleansGeo.Tests.Simulation.Constraints.FamilyStory;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Constraints;

/// <summary>Foreign keys follow the changes of their tables, or prevent them. A valid key never has an orphan.</summary>
public sealed class ForeignKeyCatalogTests
{
    private readonly FamilyStory _family = new(3902);

    private BackupStory Cluster => _family.Cluster;

    private ScenarioHost Host => _family.Host;

    [Fact]
    public void Changes_that_would_break_a_key_are_refused()
    {
        _family.Create("parents (u) ON DELETE SET NULL");
        var expiry = new TableExpiry(null, TimeSpan.FromHours(1));
        GeoError?[] errors =
        [
            Cluster.Try((store, options) => store.DropTableAsync(Parents, options, default)).Error,
            Cluster.Try((store, options) => store.PurgeTableAsync(Parents, options, default)).Error,
            Cluster.Try((store, options) => store.WorkOnIndexAsync(Parents, new IndexWork.Drop("parents_u_key"), options, default)).Error,
            Cluster.Try((store, options) => store.SetExpiryAsync(Parents, expiry, options, default)).Error,
            Cluster.Try((store, options) => store.SetExpiryAsync(Children, expiry, options, default)).Error,
            _family.Story.Alter(Children, new TableAlteration.WidenColumn("up", DatumType.Decimal)).Error,
        ];
        Assert.Equal(["2BP01 up", "2BP01 up", "2BP01 up", "0A000 up", "0A000 up", "42804 up"], errors.Select(Describe));

        ForeignKeySpec[] invalid =
        [
            new("k", ["up"], "nowhere", []), new("k", ["x"], "parents", []), new("k", ["up"], "parents", ["n"]),
                new("k", [], "parents", []),
            new("k", ["up", "id"], "parents", []), new("k", ["up"], "zonal", []), new("up", ["up"], "parents", []),
        ];
        Assert.Equal(
            ["42P01", "42703", "42830", "42830", "42830", "42804", "42710"],
            invalid.Select(
                key => Describe(Cluster.Try((store, options) => store.AddForeignKeyAsync(Children, key, options, default)).Error)));

        _family.Run("ALTER TABLE parents RENAME TO elders; ALTER TABLE elders RENAME u TO v; ALTER TABLE children RENAME up TO elder");
        Assert.Contains("CONSTRAINT up FOREIGN KEY (elder) REFERENCES elders(v) ON DELETE SET NULL\n", Host.ShowCreate("children"));
        Ok(_family.Story.Alter(Children, new TableAlteration.DropColumn("elder")));
        Assert.Equal(("", "ok"), (_family.KeysOf(Children), _family.Try("DROP TABLE elders")));
    }

    [Fact]
    [Long]
    public void A_table_that_comes_back_is_tested_again()
    {
        _family.Create("parents");
        _family.Run("INSERT INTO children VALUES (1, 1); DROP TABLE children");
        Assert.Equal("up parents(id)", Undrop(Children));

        _family.Run("DROP TABLE children; DELETE FROM parents WHERE id = 1");
        Assert.Equal("up parents(id) not valid", Undrop(Children));
        Assert.Equal("23503 up", _family.Try("INSERT INTO children VALUES (2, 9)"));
        _family.Run("UPDATE children SET up = 2; ALTER TABLE children VALIDATE CONSTRAINT up; DROP TABLE parents, children");
        Assert.Equal(("", "up parents(id)"), (Undrop(Parents), Undrop(Children)));
        Assert.Equal("23503 up", _family.Try("DELETE FROM parents"));

        _family.Run("DROP TABLE parents, children; CREATE TABLE parents (id int PRIMARY KEY)");
        Assert.Equal("", Undrop(Children));

        string Undrop(TableRef table)
        {
            Cluster.Do((store, options) => store.UndropTableAsync(table, null, options, default));
            _family.AwaitOperations();
            return _family.KeysOf(table);
        }
    }

    [Fact]
    [Long]
    public void Restored_and_copied_tables_refer_only_to_each_other()
    {
        _family.Create("parents ON DELETE CASCADE");
        _family.Run("ALTER TABLE children ADD CONSTRAINT self FOREIGN KEY (id) REFERENCES children");
        _family.Run("INSERT INTO children VALUES (1, 1), (2, 2)");
        Cluster.BackUp(BackupStory.Spec("b"));

        Cluster.End(Cluster.BeginRestore("b", "other"));
        Assert.Equal("up parents(id); self children(id)", _family.KeysOf(Children with { Database = "other" }));
        Assert.Equal("2", _family.Run("DELETE FROM parents WHERE id = 1; SELECT id FROM children", "other"));
        _family.Run("DROP DATABASE other CASCADE");

        Restore(("parents", "p2"), ("children", "c2"));
        Assert.Equal("up p2(id); self c2(id)", _family.KeysOf(Children with { Table = "c2" }));
        Assert.Contains("without the foreign keys to other tables (up)", Restore(("children", "c3")).What);
        Restore(("parents", "p3"));
        Cluster.End(Cluster.Do((store, options) => store.CopyTableAsync(Children, "c4", null, options, default)));
        Assert.Equal("self c4(id)", _family.KeysOf(Children with { Table = "c4" }));
        Assert.Equal("0; 2", _family.Run("DELETE FROM p3; DELETE FROM p2; SELECT count(*) FROM c2; SELECT count(*) FROM children"));

        OperationInfo Restore(params (string, string)[] tables) => Cluster.End(Cluster.Do((store, options) =>
            store.RestoreBackupAsync(
                new(new("main", "b"), BackupStory.Database) { Tables = BackupStory.Pairs(tables) }, options, default)));
    }

    [Fact]
    [Long]
    public void A_key_is_not_valid_after_its_parents_were_recovered()
    {
        _family.Create("parents", parents: $"REGIONAL IN \"{BackupStory.Europe}\"");
        _family.Run("INSERT INTO children VALUES (1, 1); DROP TABLE regional");
        Host.RunFor(3_000);
        Host.Crash(ScenarioHost.NodesOf(BackupStory.Europe));
        Host.RunFor(20_000);
        var drop = new DatabaseChange.DropRegion(BackupStory.Europe, Force: true);
        Cluster.Do((store, options) => store.ChangeDatabaseAsync(BackupStory.Database, drop, options, default));
        Host.RunUntil(() => Host.Cluster.View.QuorumRecoveries.Count > 0, 600_000, "no range is recovered");
        Host.RunFor(5_000);

        Assert.Equal("up parents(id) not valid", _family.KeysOf(Children));
        Assert.Equal("ok", _family.Story.Run((store, options) => store.ValidateForeignKeyAsync(Children, "up", options, default)));
        Assert.Equal("up parents(id)", _family.KeysOf(Children));
    }

    [Theory]
    [Long]
    [InlineData(true)]
    [InlineData(false)]
    [ShowsPlantedBug(ForeignKeyRecords.BugParentUnfenced, "a node with an old record deleted a parent", true)]
    public void A_node_that_has_missed_a_new_key_cannot_delete_a_parent(bool isAdded)
    {
        _family.Create(null);
        var (late, system) = (Host.Nodes.Last(node => node != Cluster.Runner), SystemKeys.RangeId);
        Host.RunFor(1_000);
        Host.Cluster.Net.Delays = message =>
            message is Consensus.Message sent && sent.To == late && sent.Range == system ? 600_000_000 : 0;
        var quick = new RequestOptions(TimeSpan.FromSeconds(10));
        const string Key = "FOREIGN KEY (up) REFERENCES parents";
        Host.Define(isAdded ? $"ALTER TABLE children ADD {Key}" : $"CREATE TABLE more (id int, up int, {Key})", options: quick);
        var table = isAdded ? Children : Children with { Table = "more" };
        Host.RunUntil(() => _family.KeysOf(table).EndsWith("(id)", StringComparison.Ordinal), 60_000, "the key does not become valid");
        _family.Run($"INSERT INTO {table.Table} VALUES (1, 1)");

        Assert.Empty(Host.NodeOf(late).System.FindTable(Parents)!.Info.Referrers);
        var deletion = Host.Ask(late.Value, store => store.WriteRowAsync(Parents, Delete(1), quick, default));
        Assert.False(deletion.IsOk, "a node with an old record deleted a parent");
    }
}
