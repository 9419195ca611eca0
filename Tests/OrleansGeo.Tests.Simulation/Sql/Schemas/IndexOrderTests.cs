using System.Text.Json;
using OrleansGeo.Protocol;
using OrleansGeo.Tests.Simulation.Backups;
using OrleansGeo.Tests.Simulation.Scenarios;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Sql.Schemas;

/// <summary>Tests the declared order of an index in copies, backups and upgrades. The script index-orders.sql has the statements.</summary>
[Long]
public sealed class IndexOrderTests
{
    private const string Create = "CREATE TABLE t (id int PRIMARY KEY, a int); CREATE INDEX i ON t (a DESC, id NULLS FIRST)";
    private const string Options = "SELECT indoption::text FROM pg_index WHERE NOT indisprimary";

    private readonly BackupStory _story = new(880_062);

    [Fact]
    public void A_copy_and_a_restore_keep_the_order()
    {
        Ok(_story.Host.Define(Create));
        _story.End(_story.Do((store, options) => store.CopyTableAsync(new(SqlHost.Database, "t"), "copy", null, options, default)));
        _story.BackUp(BackupStory.Spec("full"));

        _story.End(_story.BeginRestore("full", "other"));

        Assert.Equal("3 2; 3 2", _story.Host.Define(Options, "other").Text());
    }

    [Fact]
    public void No_order_is_stored_before_the_upgrade_of_all_nodes()
    {
        Ok(_story.Host.Define(Create));
        _story.BackUp(BackupStory.Spec("full"));
        Ok(_story.Host.Define("DROP TABLE t"));
        OlderBuild.Keep(_story.Host, ClusterVersion.TaggedFields);

        Ok(_story.Host.Define(Create));
        var refused = _story.Try((store, options) => store.RestoreBackupAsync(new(new("main", "full"), "other"), options, default));

        Assert.Equal("0 0", _story.Host.Define(Options).Text());
        Assert.Equal("upgrade-needed", refused.Error?.Code);
        var header = _story.Main.Files.Single(static file => file.Key.EndsWith("backup.json", StringComparison.Ordinal)).Value;
        Assert.Equal(2, JsonElement.Parse(header).GetProperty("format").GetInt32());
    }
}
