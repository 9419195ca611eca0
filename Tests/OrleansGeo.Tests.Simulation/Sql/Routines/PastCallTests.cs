using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Scenarios;
using static OrleansGeo.Tests.Simulation.Sql.LockStory;

namespace OrleansGeo.Tests.Simulation.Sql.Routines;

/// <summary>Tests functions that use tables, in queries of the past and of stale rows.</summary>
public sealed class PastCallTests
{
    private readonly LockStory _story = new();
    private readonly string _past;

    public PastCallTests()
    {
        Assert.Null(Host.Define("""
            CREATE FUNCTION total() RETURNS bigint LANGUAGE plpgsql AS $$ BEGIN RETURN (SELECT sum(n) FROM items); END $$;
            CREATE FUNCTION twice() RETURNS bigint LANGUAGE sql AS $$ SELECT total() + total() FROM items LIMIT 1 $$;
            CREATE FUNCTION bump() RETURNS int LANGUAGE sql AS $$ UPDATE items SET n = n + 1 WHERE id = 1 RETURNING n $$;
            CREATE FUNCTION define() RETURNS void LANGUAGE plpgsql AS $$ BEGIN CREATE TABLE t (); END $$;
            CREATE SCHEMA other;
            CREATE FUNCTION other.hidden() RETURNS bigint LANGUAGE plpgsql AS $$ BEGIN RETURN public.total(); END $$;
            CREATE FUNCTION unseen() RETURNS bigint LANGUAGE plpgsql
                AS $$ BEGIN SET LOCAL search_path = other, public; RETURN hidden(); END $$
            """).Error);
        _past = $"AS OF SYSTEM TIME '{Host.Query(1, "UPDATE items SET n = 1").Meta.ReadTimestamp}'";
        Assert.Null(Host.Query(1, "UPDATE items SET n = 2").Error);
    }

    private ScenarioHost Host => _story.Host;

    [Fact]
    public void A_function_reads_at_the_time_of_its_query()
    {
        Assert.Equal("1 4 8", Host.Query(Europe, $"SELECT n, total(), twice() FROM items {_past} WHERE id = 1").Text());
        Assert.Equal("4", _story.Send(_story.Connect(Europe), $"BEGIN {_past}; SELECT total()"));
    }

    [Fact]
    public void A_function_sees_the_columns_of_that_time()
    {
        Assert.Null(Host.Define("ALTER TABLE items RENAME n TO m").Error);

        Assert.Equal("4", Host.Query(Europe, $"SELECT total() FROM items {_past} WHERE id = 1").Text());
    }

    [Theory]
    [InlineData("total()")]
    [InlineData("unseen()")]
    public void A_function_of_a_stale_query_reads_nearby_and_agrees_with_it(string call)
    {
        Host.RunFor(5_000);
        Assert.Null(Host.Query(1, "UPDATE items SET n = 3").Error);

        var stale = Host.Query(Europe, $"SELECT 4 * n - {call} FROM items AS OF SYSTEM TIME with_max_staleness('10s') WHERE id = 1");

        Assert.Equal(("0", 0), (stale.Text(), stale.Meta.RoundTrips));
    }

    [Fact]
    public void A_function_that_the_outline_does_not_show_reads_the_present()
    {
        Assert.Equal("8", Host.Query(Europe, "SELECT unseen()").Text());
    }

    [Fact]
    public void A_function_cannot_change_the_schema_in_the_past()
    {
        Assert.Equal("25006", _story.Send(_story.Connect(Europe), $"SELECT define() FROM items {_past} LIMIT 1"));
    }

    [Fact]
    public void A_function_cannot_write_in_the_past()
    {
        Assert.Equal(("25006", "2; 2; 2; 2"), (Host.Query(Europe, $"SELECT bump() FROM items {_past} LIMIT 1").State(), _story.Values()));
    }
}
