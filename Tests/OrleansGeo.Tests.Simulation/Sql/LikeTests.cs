using OrleansGeo.Simulation.Scenarios;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Sql;

/// <summary>Tests LIKE with the tables that PostgreSQL does not have. The script like.sql compares the rest with PostgreSQL.</summary>
public sealed class LikeTests
{
    private readonly ScenarioHost _host = new(880_057, syncMicros: 200);

    [Fact]
    public void A_table_of_REST_is_copied_with_its_key()
    {
        Ok(_host.Define("CREATE TABLE copied (LIKE zonal INCLUDING ALL)"));

        var (original, copy) = (_host.TableOf("zonal").Spec, _host.TableOf("copied").Spec);
        Assert.Equal<ColumnSpec>(original.Columns, copy.Columns);
        Assert.Equal<string>(original.PrimaryKey, copy.PrimaryKey);
    }

    [Long]
    [Fact]
    public void Parts_that_depend_on_the_locality_are_refused()
    {
        Ok(_host.Define("""
            CREATE TABLE indexed (n int) LOCALITY REGIONAL BY ROW; CREATE INDEX ON indexed (region, n);
            CREATE TABLE computed (home text GENERATED ALWAYS AS ('us-east1') STORED) LOCALITY REGIONAL BY ROW AS home
            """));

        _host.Expect("""
            0A000 CREATE TABLE a (LIKE indexed INCLUDING INDEXES)
            0A000 CREATE TABLE a (LIKE computed INCLUDING GENERATED)
            ok CREATE TABLE a (LIKE indexed, LIKE computed)
            ok INSERT INTO a VALUES (1, 'anywhere')
            """);
    }
}
