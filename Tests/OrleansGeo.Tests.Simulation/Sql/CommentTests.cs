using OrleansGeo.Protocol;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Backups;
using OrleansGeo.Tests.Simulation.Scenarios;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Sql;

/// <summary>Tests the storage and the limits of comments. The scripts comments.sql compare the statements with PostgreSQL.</summary>
public sealed class CommentTests
{
    private const string All = "SELECT description FROM pg_description ORDER BY 1";

    private readonly BackupStory _story = new(880_056);

    private ScenarioHost Host => _story.Host;

    [Fact]
    public void A_table_keeps_its_comment()
    {
        Ok(Host.Define("COMMENT ON TABLE zonal IS 'table'"));

        Assert.Equal("table", Host.Query(7, "SELECT obj_description('zonal'::regclass)").Text());
    }

    [Long]
    [Fact]
    public void A_restore_has_the_comments_of_its_backup()
    {
        Ok(Host.Define("COMMENT ON COLUMN zonal.k IS 'column'; COMMENT ON INDEX zonal_pkey IS 'key'"));
        Ok(Host.Define("COMMENT ON SCHEMA public IS 'schema'"));
        _story.BackUp(BackupStory.Spec("full"));

        _story.End(_story.BeginRestore("full", "other"));

        Assert.Equal("column; key; schema", Host.Define(All, "other").Text());
    }

    [Long]
    [Fact]
    public void Comments_have_a_limit_together()
    {
        var half = new string('x', (TableComments.CharsMax / 2) + 1);

        Host.Expect($"""
            ok COMMENT ON TABLE zonal IS '{half}'
            ok COMMENT ON TABLE zonal IS '{half}'
            54000 COMMENT ON COLUMN zonal.k IS '{half}'
            ok COMMENT ON SCHEMA public IS '{half}'
            ok COMMENT ON SCHEMA public IS '{half}'
            ok CREATE SCHEMA s
            54000 COMMENT ON SCHEMA s IS '{half}'
            """);
    }
}
