using OrleansGeo.Simulation.Scenarios;

namespace OrleansGeo.Tests.Simulation.Sql;

/// <summary>Tests the limit of memory that the transactions of connections share with those of REST.</summary>
public sealed class BlockMemoryTests
{
    private const string Update = "UPDATE items SET region = repeat('x', 30000) || n, n = n + 1";

    private readonly ScenarioHost _host = new(880_012, static options => options with { OpenTransactionBytesMax = 200_000 }, 200);
    private readonly SqlClientSession _session;

    public BlockMemoryTests()
    {
        _host.CreateItems("regional");
        _session = new(_host, 1);
        _session.Run("INSERT INTO items (id, n) VALUES (1, 0)");
    }

    [Fact]
    public void Savepoints_count_for_the_limit_that_REST_has_too()
    {
        Assert.Null(_session.Query("BEGIN").State);
        Assert.All(Enumerable.Range(0, 10), _ => Assert.Null(_session.Query(Update).State));
        Assert.Null(BeginOverRest());

        Assert.Contains(Enumerable.Range(0, 10), _ => _session.Query($"SAVEPOINT a; {Update}").State is not null);
        Assert.Equal(GeoErrorKind.Overloaded, BeginOverRest());
        Assert.Equal("ROLLBACK", _session.Run("ROLLBACK"));
        Assert.Null(BeginOverRest());
    }

    [Fact]
    [Long]
    public void A_request_with_DDL_cannot_grow_beyond_the_limit()
    {
        const string Text = """
            INSERT INTO items (id, region) SELECT i, repeat('x', 30000) FROM generate_series(2, 11) i; CREATE TABLE t ()
            """;

        Assert.Equal(GeoErrorKind.Overloaded, _host.Define(Text).Error?.Kind);
        Assert.Null(BeginOverRest());
    }

    private GeoErrorKind? BeginOverRest() =>
        _host.Ask(1, static store => store.BeginTransactionAsync(SqlHost.Database, new(), SqlHost.Patient, default)).Error?.Kind;
}
