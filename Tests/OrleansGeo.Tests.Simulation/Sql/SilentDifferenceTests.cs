using OrleansGeo.Expressions;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Sql.Planning.Binding;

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
    public void A_new_serial_numbers_the_rows_of_a_table_without_a_key_in_the_order_of_their_insertion()
    {
        _host.Expect("ok CREATE TABLE log (n int)");
        foreach (var (position, node) in ((int[])[1, LockStory.Europe, 3, 2]).Index())
        {
            Assert.True(_host.Query(node, $"INSERT INTO log SELECT {3 * position} + generate_series(1, 3)").IsOk);
        }

        Assert.Equal(string.Join("; ", Enumerable.Range(1, 12)), _host.Query(1, "SELECT n FROM log").Text());
        _host.Expect("ok ALTER TABLE log ADD COLUMN id serial PRIMARY KEY");
        Assert.Equal("12", _host.Query(1, "SELECT count(*) FROM log WHERE id = n").Text());
    }

    [Fact]
    public void A_sequence_continues_when_a_rollback_undoes_a_rewrite_or_values_after_a_restart()
    {
        const string Next = "SELECT nextval('orders_id_seq')";
        var session = new SqlClientSession(_host, 1);
        _host.Expect("ok CREATE TABLE orders (id serial PRIMARY KEY, code int)");

        var answer = session.Query($"""
            BEGIN; ALTER TABLE orders ALTER code TYPE text; SAVEPOINT a;
            ALTER TABLE orders ALTER code TYPE int USING code::int; {Next}; ROLLBACK TO a; {Next};
            TRUNCATE orders RESTART IDENTITY; SAVEPOINT b; {Next}; ROLLBACK TO b; {Next}; ROLLBACK; {Next}
            """);

        Assert.Equal("1; 2; 1; 2; 3", answer.Text);
    }

    [Fact]
    public void Now_has_microseconds_and_is_the_same_in_a_whole_transaction_on_any_node()
    {
        const string Insert = "INSERT INTO visits (seen) VALUES (now())";
        var session = new SqlClientSession(_host, LockStory.Europe);
        _host.Expect("""
            ok CREATE TABLE visits (seen timestamptz, made timestamptz DEFAULT current_timestamp)
            ok CREATE FUNCTION visit() RETURNS timestamptz LANGUAGE plpgsql SET search_path = public AS 'BEGIN RETURN now(); END'
            """);
        string HasMicroseconds(string column) =>
            _host.Query(1, $"SELECT bool_or(extract(microseconds FROM {column}) % 1000 > 0)::text FROM visits").Text();

        var began = session.Query("BEGIN; SELECT now()").Text;
        Assert.Null(session.Query($"{Insert}; ALTER TABLE visits ADD added timestamptz DEFAULT now(); {Insert}").Error);
        Assert.Equal($"{began} {began} {began} {began}", session.Query("SELECT DISTINCT *, visit() FROM visits; COMMIT").Text);
        Assert.Equal("true", HasMicroseconds("seen"));

        _host.Expect("ok DELETE FROM visits; INSERT INTO visits (seen, made) VALUES (visit(), now())");
        Assert.Equal(("true", "1"), (HasMicroseconds("seen"), _host.Query(1, "SELECT count(*) FROM visits WHERE seen = made").Text()));

        _host.Expect("ok DELETE FROM visits");
        _host.Fill(1, "visits", [new(WriteKind.Insert, [Datum.Null], [], Precondition.None)]);
        Assert.Equal("true", HasMicroseconds("made"));
    }

    [Fact]
    public void A_literal_beside_json_is_a_string_except_in_an_expression_that_is_stored_already()
    {
        const string Merged = """body || '{"b": 2}'""";
        var bound = TextExpression.Read($"({Merged}) ->> 'b'", new(PlaceKind.IndexPart, "notes", [new("body", SqlType.Json, true)])).Bound;
        Assert.Equal("2", ExpressionCompiler.Compile(bound, static column => column)([SqlValue.Text("{}")], new()).AsText);

        _host.Expect($$"""
            ok CREATE TABLE notes (body json); INSERT INTO notes VALUES ('{}')
            ok CREATE INDEX ON notes ((({{Merged}})::text))
            23514 ALTER TABLE notes ADD CHECK (({{Merged}})::text = '{"b": 2}')
            ok ALTER TABLE notes ADD CHECK (length({{Merged}}::text) < 99)
            """);
        Assert.Equal("""{}{"b": 2}""", _host.Query(1, $"SELECT {Merged} FROM notes").Text());
    }

    [Fact]
    public void Versions_of_rows_are_not_compared_by_their_order() => _host.Expect("""
        ok CREATE TABLE items (id int PRIMARY KEY)
        ok SELECT id FROM items WHERE xmin::text::bigint = 7
        0A000 SELECT id FROM items WHERE xmin::text::bigint > 7
        0A000 SELECT id FROM items ORDER BY xmin::text::bigint
        0A000 SELECT max(xmin::text::bigint) FROM items
        """);

    [Fact]
    public void A_new_type_changes_the_arithmetic_of_no_check() => _host.Expect("""
        ok CREATE TABLE prices (a numeric CHECK (a / 2 > 0), b numeric CHECK (CASE WHEN b > 0 THEN b / 2 > 0 END))
        ok ALTER TABLE prices ALTER a TYPE int
        ok INSERT INTO prices (a) VALUES (1)
        ok ALTER TABLE prices ALTER b TYPE int
        ok INSERT INTO prices (b) VALUES (1)
        """);

    [Fact]
    public void Ilike_and_initcap_know_the_capital_i_with_a_dot() =>
        Assert.Equal("İzmir", _host.Query(1, "SELECT initcap('İZMİR') WHERE 'İzmir' ILIKE 'izm%' AND 'izmir' ILIKE 'İZMİR'").Text());
}
