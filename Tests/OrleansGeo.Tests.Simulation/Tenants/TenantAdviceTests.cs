using OrleansGeo.Reports;
using OrleansGeo.Tests.Simulation.Sql;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;
using static OrleansGeo.Tests.Simulation.Tenants.TenantStory;

namespace OrleansGeo.Tests.Simulation.Tenants;

/// <summary>Tests the advice to add FOLLOWS and to move a tenant. Its statement must be accepted, and save what it has promised.</summary>
[Long]
public sealed class TenantAdviceTests
{
    private const string OfFirst = "SELECT count(*) FROM issues WHERE tenant = 1";
    private const string FirstToEurope = "UPDATE public.tenants SET region = 'europe-west1' WHERE id = 1";

    private readonly TenantStory _story = new();

    [Theory]
    [InlineData("")]
    [InlineData("LOCALITY REGIONAL BY ROW")]
    public void A_table_that_is_read_by_its_parent_gets_FOLLOWS(string locality)
    {
        const string Query = "SELECT count(*) FROM \"Notes\" WHERE tenant = 2";
        Define($"""
            CREATE TABLE "Notes" (
                id int PRIMARY KEY, issue int REFERENCES issues, tenant int NOT NULL REFERENCES tenants, INDEX (tenant)) {locality};
            INSERT INTO "Notes" VALUES (1, 10, 1), (2, 20, 2)
            """);
        var before = Repeat(Europe, 5, Query);
        Repeat(Europe, 9, "SELECT count(*) FROM \"Notes\" WHERE issue = 20");

        var advice = Assert.Single(Advice());

        Assert.Equal("ALTER TABLE public.\"Notes\" SET LOCALITY REGIONAL BY ROW FOLLOWS public.tenants (tenant)", advice.Statement);
        Define(advice.Statement);
        Assert.Equal((before, 0), (advice.SavedRoundTrips, Repeat(Europe, 5, Query)));
        Assert.Empty(Advice());
    }

    [Fact]
    public void The_first_follower_needs_many_round_trips_and_has_its_columns_in_the_order_of_the_key()
    {
        const string Query = "SELECT count(*) FROM sales WHERE shop = 1 AND chain = 'a'";
        Define("""
            CREATE TABLE shops (chain text, id int, PRIMARY KEY (chain, id)) LOCALITY REGIONAL BY ROW;
            CREATE TABLE sales (
                id int PRIMARY KEY, shop int, chain text, region text, FOREIGN KEY (shop, chain) REFERENCES shops (id, chain))
            """);
        _story.Run(Europe, "INSERT INTO shops VALUES ('a', 1)");
        Repeat(Europe, 99, Query);
        Assert.Empty(Advice());
        Repeat(Europe, 1, Query);

        var advice = Assert.Single(Advice());

        Assert.Equal("ALTER TABLE public.sales SET LOCALITY REGIONAL BY ROW FOLLOWS public.shops (chain, shop)", advice.Statement);
        Define(advice.Statement);
        Assert.Equal(0, Repeat(Europe, 1, Query));
    }

    [Fact]
    public void No_table_gets_FOLLOWS_that_would_not_help_or_would_be_refused()
    {
        Define("""
            CREATE TABLE scanned (id int PRIMARY KEY, tenant int REFERENCES tenants) LOCALITY REGIONAL BY ROW;
            CREATE TABLE reported (id int PRIMARY KEY, tenant int REFERENCES tenants);
            CREATE TABLE computed (
                id int PRIMARY KEY, tenant int REFERENCES tenants,
                region text AS (CASE WHEN id IN (1) THEN 'us-west1' ELSE 'us-east1' END) STORED) LOCALITY REGIONAL BY ROW AS region;
            CREATE UNIQUE INDEX ON tenants (name);
            CREATE TABLE named (id int PRIMARY KEY, tenant text REFERENCES tenants (name)) LOCALITY REGIONAL BY ROW;
            CREATE TABLE nested (id int PRIMARY KEY, tenant int REFERENCES nested) LOCALITY REGIONAL BY ROW;
            CREATE TABLE above (id int PRIMARY KEY, tenant int) LOCALITY REGIONAL BY ROW;
            CREATE TABLE below (id int PRIMARY KEY, above int) LOCALITY REGIONAL BY ROW FOLLOWS above (above);
            ALTER TABLE above ADD FOREIGN KEY (tenant) REFERENCES below
            """);
        Repeat(Europe, 3, "SELECT count(*) FROM scanned WHERE tenant > 1");
        Repeat(East, 2, "SELECT count(*) FROM reported");
        foreach (var table in (string[])["reported", "computed", "named", "above"])
        {
            Assert.NotEqual(0, Repeat(Europe, 3, $"SELECT count(*) FROM {table} WHERE tenant = '2'"));
        }

        Repeat(Europe, 100, "SELECT count(*) FROM nested WHERE tenant = 2");

        Assert.Empty(Advice());
    }

    [Fact]
    public void A_tenant_moves_to_the_region_of_most_of_its_calls()
    {
        Define("");
        var session = new SqlClientSession(_story.Host, Europe);
        for (var i = 0; i < 35; i++)
        {
            _story.Run(Europe, OfFirst);
            _story.Run(Europe, "INSERT INTO log (tenant) VALUES (1)");
            Assert.Null(session.Query("BEGIN; SELECT number FROM issues WHERE tenant = 1 AND id = 10").Error);
            Assert.Null(session.Query("COMMIT").Error);
            Ok(_story.Send(Europe, "issues", Write(WriteKind.Merge, 10, ("tenant", 1), ("number", i))));
        }

        Repeat(East, 20, "SELECT number FROM issues WHERE tenant = 1 AND id = 10");
        Repeat(Europe, 150, "SELECT count(*) FROM issues WHERE tenant = 2");

        var advice = Assert.Single(Advice());

        Assert.Equal((AdviceKind.TenantRegion, FirstToEurope, 120), (advice.Kind, advice.Statement, advice.SavedRoundTrips));
        Assert.EndsWith(
            "of the calls for the tenant with id = 1 in tenants came from europe-west1, and 12% from its region us-east1.", advice.Reason,
            StringComparison.Ordinal);
        _story.Run(East, advice.Statement);
        Assert.Equal(0, Repeat(Europe, 1, OfFirst));
        Assert.Empty(Advice());
    }

    [Fact]
    public void Only_calls_that_name_one_tenant_count_and_those_at_home_hold_it_back()
    {
        Define("");
        Repeat(Europe, 110, "SELECT count(*) FROM issues WHERE tenant IN (1, 2)");
        Repeat(Europe, 110, "SELECT count(*) FROM labels WHERE issue = 10");
        Assert.Empty(Advice());

        Repeat(Europe, 210, OfFirst);
        Repeat(East, 105, OfFirst);
        Assert.Equal(FirstToEurope, Assert.Single(Advice()).Statement);
        Repeat(East, 1, OfFirst);
        Assert.Empty(Advice());
    }

    [Theory]
    [InlineData("DELETE FROM tenants WHERE id = 1")]
    [InlineData("ALTER DATABASE geo ADD SUPER REGION america VALUES \"us-east1\", \"us-west1\"")]
    [InlineData("ALTER DATABASE geo PLACEMENT RESTRICTED")]
    public void A_tenant_that_is_deleted_or_must_stay_is_not_named(string change)
    {
        Define("DROP TABLE regional");
        Repeat(Europe, 100, OfFirst);
        Assert.Single(Advice());

        Ok(_story.Host.Define(change));

        Assert.Empty(Advice());
    }

    [Fact]
    public void A_key_of_text_is_quoted_and_a_computed_region_gets_no_advice()
    {
        Define("""
            CREATE TABLE firms (name text, branch int, PRIMARY KEY (name, branch)) LOCALITY REGIONAL BY ROW;
            CREATE TABLE bills (id int PRIMARY KEY, firm text, branch int) LOCALITY REGIONAL BY ROW FOLLOWS firms (firm, branch);
            CREATE TABLE clubs (id int PRIMARY KEY, region text AS (CASE WHEN id IN (1) THEN 'us-west1' ELSE 'us-east1' END) STORED)
                LOCALITY REGIONAL BY ROW AS region;
            CREATE TABLE fees (id int PRIMARY KEY, club int) LOCALITY REGIONAL BY ROW FOLLOWS clubs (club);
            INSERT INTO firms VALUES ('O''Neil', 1), ('O''Neil', 2); INSERT INTO clubs VALUES (1)
            """);
        Repeat(Europe, 100, "SELECT count(*) FROM bills WHERE firm = 'O''Neil' AND branch = 2");
        Repeat(Europe, 100, "SELECT count(*) FROM fees WHERE club = 1");

        _story.Run(East, Assert.Single(Advice()).Statement);

        Assert.Equal("1 us-east1; 2 europe-west1", _story.Run(East, "SELECT branch, region FROM firms ORDER BY 1"));
    }

    // The nodes have then counted for long enough, and only what follows.
    private void Define(string sql)
    {
        _story.Host.DefineEach(sql);
        Ok(_story.Host.Ask(East, static store => store.ResetStatementsAsync(SqlHost.Database, SqlHost.Patient, default)));
        _story.Host.RunFor(60_000);
    }

    private long Repeat(int node, int times, string sql) => Enumerable.Range(0, times).Sum(_ => _story.TripsOf(node, sql));

    private ImmutableArray<TableAdvice> Advice() =>
        Ok(_story.Host.Ask(West, static store => store.ListAdviceAsync(SqlHost.Database, SqlHost.Patient, default))).Advice;
}
