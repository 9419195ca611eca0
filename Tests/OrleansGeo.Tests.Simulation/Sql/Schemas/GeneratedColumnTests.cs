using OrleansGeo.Protocol;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Backups;
using OrleansGeo.Tests.Simulation.Constraints;
using OrleansGeo.Tests.Simulation.Scenarios;
using static OrleansGeo.Tests.Simulation.Constraints.ConstraintStory;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Sql.Schemas;

/// <summary>Tests what generated-columns.sql cannot compare with PostgreSQL. <see cref="WritePathTests"/> has the writes.</summary>
[Long]
public sealed class GeneratedColumnTests
{
    private const string Area = "area bigint GENERATED ALWAYS AS (side * side) STORED";
    private static readonly TableRef s_boxes = new(SqlHost.Database, "boxes");

    private readonly ConstraintStory _story = new(880_079);

    private ScenarioHost Host => _story.Host;

    [Fact]
    public void Changes_by_REST_keep_the_expression_valid()
    {
        Fill();
        Assert.Equal("column-in-use", _story.Alter(s_boxes, new TableAlteration.DropColumn("side")).Error?.Code);
        Assert.Equal("generated-column", _story.Alter(s_boxes, new TableAlteration.SetDefault("area", Value(1), null)).Error?.Code);
        foreach (var column in (string[])["side", "area"])
        {
            Assert.Equal("column-in-use", _story.Alter(s_boxes, new TableAlteration.WidenColumn(column, DatumType.Decimal)).Error?.Code);
            Assert.Equal("refused: 0A000", _story.SetType(s_boxes, column, "smallint"));
        }

        Ok(_story.Alter(s_boxes, new TableAlteration.RenameColumn("side", "edge")));
        Ok(_story.Send(s_boxes, Write(WriteKind.Merge, 1, ("side", 5))));
        Assert.Equal("1 5 25", Host.Query(1, "TABLE boxes").Text());
        Assert.Contains("GENERATED ALWAYS AS (edge * edge) STORED", Host.ShowCreate("boxes"), StringComparison.Ordinal);
    }

    [Fact]
    public void A_patch_of_an_input_follows_foreign_keys()
    {
        Fill();
        Host.Expect("""
            ok CREATE TABLE areas (n bigint PRIMARY KEY); INSERT INTO areas VALUES (4), (9)
            ok ALTER TABLE boxes ADD FOREIGN KEY (area) REFERENCES areas
            """);
        var grow = Write(WriteKind.Increment, 1, ("side", 1));
        Ok(_story.Send(s_boxes, grow));
        Assert.Equal("23503 boxes_area_fkey", Describe(_story.Send(s_boxes, grow).Error));
    }

    [Fact]
    public void A_repeated_insert_finds_its_outcome_after_the_expression_is_dropped()
    {
        Host.Expect($"ok CREATE TABLE boxes (id int PRIMARY KEY, side bigint, {Area} NOT NULL)");
        var insert = Write(WriteKind.Insert, 2, ("side", 3));
        Ok(_story.Send(s_boxes, insert, key: "once"));
        Host.Expect("ok ALTER TABLE boxes ALTER area DROP EXPRESSION");
        Ok(_story.Send(s_boxes, insert, key: "once"));
    }

    [Fact]
    public void A_restored_table_computes_its_columns()
    {
        Fill();
        _story.Cluster.BackUp(BackupStory.Spec("full"));
        _story.Cluster.End(_story.Cluster.BeginRestore("full", "other"));
        Assert.Equal("9", Host.Define("UPDATE boxes SET side = area - 1; SELECT area FROM boxes", "other").Text());
    }

    [Fact]
    public void Regions_and_generated_columns_cannot_follow_from_each_other()
    {
        const string Region = "r text AS (CASE WHEN area = 1 THEN 'us-east1' ELSE 'us-west1' END) STORED";
        Host.Expect($"""
            0A000 CREATE TABLE t (side int, {Area}, {Region}) LOCALITY REGIONAL BY ROW AS r
            0A000 CREATE TABLE t (r text, g text AS (upper(r)) STORED) LOCALITY REGIONAL BY ROW AS r
            ok CREATE TABLE t (r text NOT NULL, g text NOT NULL AS (upper(r)) STORED)
            0A000 ALTER TABLE t SET LOCALITY REGIONAL BY ROW AS r
            0A000 ALTER TABLE t SET LOCALITY REGIONAL BY ROW AS g
            0A000 ALTER TABLE t ALTER PRIMARY KEY USING COLUMNS (g)
            """);
    }

    private void Fill() => Host.Expect($"""
        ok CREATE TABLE boxes (id int PRIMARY KEY, side bigint, {Area})
        ok INSERT INTO boxes VALUES (1, 2)
        """);
}
