using OrleansGeo.Simulation.Scenarios;

namespace OrleansGeo.Tests.Simulation.Sql;

/// <summary>Statements that once gave another result than PostgreSQL now give its result, or are refused.</summary>
public sealed class SilentDifferenceTests
{
    private readonly ScenarioHost _host = new(880_034, syncMicros: 200);

    [Fact]
    public void A_new_type_takes_no_trailing_zeros_from_a_key()
    {
        _host.Expect("""
            ok CREATE TABLE rates (rate numeric(6,2) PRIMARY KEY); INSERT INTO rates VALUES (1.5), (2.25)
            0A000 ALTER TABLE rates ALTER rate TYPE numeric
            """);
        Assert.Equal("1.50; 2.25", _host.Query(1, "SELECT rate::text FROM rates ORDER BY 1").Text());
        _host.Expect("""
            ok DELETE FROM rates WHERE rate = 1.5
            ok ALTER TABLE rates ALTER rate TYPE numeric
            """);
    }

    [Fact]
    public void A_foreign_key_does_not_mix_real_and_double_precision() => _host.Expect("""
        ok CREATE TABLE sizes (narrow real PRIMARY KEY, wide float8 UNIQUE)
        0A000 CREATE TABLE parts (size float8 REFERENCES sizes)
        0A000 CREATE TABLE parts (size real REFERENCES sizes (wide))
        ok CREATE TABLE parts (narrow real REFERENCES sizes, wide float8 REFERENCES sizes (wide))
        0A000 ALTER TABLE parts ALTER wide TYPE real
        """);

    [Fact]
    public void A_cast_never_moves_the_positions_of_a_vector()
    {
        _host.Expect("""
            ok CREATE TABLE pairs (a int, b int, PRIMARY KEY (b, a))
            0A000 SELECT (indkey::int[])[0] FROM pg_index
            0A000 SELECT array_upper(indkey::int2[]::int[], 1) FROM pg_index
            """);
        const string Query = """
            SELECT (indkey::int2[])[0], (indkey::int2[])[0:1]::text, array_upper(indkey::int2[], 1)
            FROM pg_index WHERE indrelid = 'pairs'::regclass
            """;
        Assert.Equal("2 {2,1} 1", _host.Query(1, Query).Text());
    }

    [Fact]
    public void Ilike_and_initcap_know_the_capital_i_with_a_dot() =>
        Assert.Equal("İzmir", _host.Query(1, "SELECT initcap('İZMİR') WHERE 'İzmir' ILIKE 'izm%' AND 'izmir' ILIKE 'İZMİR'").Text());
}
