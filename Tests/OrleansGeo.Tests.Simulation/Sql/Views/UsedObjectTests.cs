using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Backups;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Sql.Views;

/// <summary>Tests what the requests outside of SQL do with a view, and with the table that it needs.</summary>
[Long]
public sealed class UsedObjectTests
{
    private static readonly TableRef s_table = new(SqlHost.Database, "t");
    private static readonly TableRef s_view = new(SqlHost.Database, "v");

    private readonly BackupStory _story = new(880_072);

    // After the rewrite, the id of the table differs from its identity.
    public UsedObjectTests()
    {
        Ok(Host.Define("CREATE TABLE t (id int PRIMARY KEY, n int, spare int); CREATE VIEW v AS SELECT id, n FROM t"));
        Ok(Host.Define("INSERT INTO v VALUES (1, 2); ALTER TABLE t ALTER spare TYPE text"));
    }

    private ScenarioHost Host => _story.Host;

    [Fact]
    public void Requests_for_tables_refuse_a_view()
    {
        Assert.Equal("not-a-table", Host.Read(1, s_view, "a").Error?.Code);
        Assert.Equal("not-a-table", Host.Write(1, s_view, "a", "b").Error?.Code);
        Assert.Equal("not-a-table", CodeOf((store, options) => store.DropTableAsync(s_view, options, default)));
        Assert.Equal("not-a-table", CodeOf((store, options) => store.CopyTableAsync(s_view, "w", null, options, default)));
        Assert.Equal("not-a-table", Alter(s_view, new TableAlteration.Rename("w")));
    }

    [Fact]
    public void Requests_change_only_what_a_view_does_not_need()
    {
        Assert.Equal("object-in-use", CodeOf((store, options) => store.DropTableAsync(s_table, options, default)));
        Assert.Equal("object-in-use", CodeOf((store, options) => store.SetSqlTypeAsync(s_table, "n", "bigint", options, default)));
        Assert.Equal("object-in-use", CodeOf((store, options) => store.SetSqlTypeAsync(s_table, "n", "smallint", options, default)));
        Assert.Equal("object-in-use", Alter(s_table, new TableAlteration.DropColumn("n")));

        Assert.Null(Alter(s_table, new TableAlteration.DropColumn("spare")));
        Assert.Null(Alter(s_table, new TableAlteration.RenameColumn("n", "m")));
        Assert.Null(Alter(s_table, new TableAlteration.Rename("u")));
        Ok(Host.Define("ALTER TABLE u SET LOCALITY REGIONAL BY ROW"));
        Assert.Equal("1 2", Host.Define("SELECT * FROM v").Text());
    }

    [Fact]
    public void A_view_comes_back_only_after_its_own_table()
    {
        Ok(Host.Define("DROP TABLE t CASCADE; CREATE TABLE t (id int, n int)"));
        Assert.Equal("needed-object-missing", CodeOf((store, options) => store.UndropTableAsync(s_view, null, options, default)));

        _story.Do((store, options) => store.UndropTableAsync(s_table, "u", options, default));
        _story.Do((store, options) => store.UndropTableAsync(s_view, null, options, default));

        Assert.Equal("1 2", Host.Define("SELECT * FROM v").Text());
        Host.Expect("ok DROP TABLE t\n2BP01 DROP TABLE u");
    }

    [Fact]
    public void A_restored_view_reads_the_table_that_was_restored_with_it()
    {
        _story.BackUp(BackupStory.Spec("full"));
        Ok(Host.Define("UPDATE v SET n = 3"));

        Assert.Equal("needed-object-missing", Restore("alone", ("v", "v")).Error?.Code);
        _story.End(Ok(Restore("whole")));
        _story.End(Ok(Restore(SqlHost.Database, ("v", "of_present"))));
        _story.End(Ok(Restore(SqlHost.Database, ("v", "of_saved"), ("t", "saved"))));

        Assert.Equal("1 2", Host.Define("SELECT * FROM v", "whole").Text());
        Assert.Equal("1 3; 1 2", Host.Define("SELECT * FROM of_present; SELECT * FROM of_saved").Text());
        Host.Expect("2BP01 DROP TABLE saved");

        GeoResult<OperationInfo> Restore(string database, params (string, string)[] tables) => _story.Try((store, options) =>
            store.RestoreBackupAsync(new(new("main", "full"), database) { Tables = BackupStory.Pairs(tables) }, options, default));
    }

    [Fact]
    public void A_database_with_views_is_not_empty_and_comes_back_with_them()
    {
        Ok(Host.Define("CREATE DATABASE other"));
        Ok(Host.Define("CREATE VIEW a AS SELECT 1; CREATE VIEW b AS TABLE a", "other"));
        Assert.Equal("database-not-empty", CodeOf(static (store, options) => store.DropDatabaseAsync("other", options, default)));

        Ok(Host.Define("DROP DATABASE other"));
        _story.Do(static (store, options) => store.UndropDatabaseAsync("other", "back", options, default));

        Assert.Equal("1", Host.Define("TABLE b", "back").Text());
    }

    private string? CodeOf<T>(Func<IGeoStore, RequestOptions, Task<GeoResult<T>>> ask)
        where T : class => _story.Try(ask).Error?.Code;

    private string? Alter(TableRef table, TableAlteration alteration) =>
        CodeOf((store, options) => store.AlterTableAsync(table, alteration, options, default));
}
