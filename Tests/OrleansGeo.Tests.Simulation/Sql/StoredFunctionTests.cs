using OrleansGeo.Simulation.Scenarios;

namespace OrleansGeo.Tests.Simulation.Sql;

/// <summary>Tests the functions of extensions in definitions, and a change of a column to json.</summary>
public sealed class StoredFunctionTests
{
    private readonly ScenarioHost _host = new(880_301, syncMicros: 200);

    [Fact]
    [Long]
    public void Defaults_and_checks_can_call_the_functions_of_extensions()
    {
        const string Table = """
            CREATE TABLE u (id uuid PRIMARY KEY DEFAULT uuid_generate_v1(), token bytea DEFAULT public.gen_random_bytes(4)
            CHECK (get_byte(token, 3) >= 0 AND digest(token, 'sha1') <> ''), note text DEFAULT format('%I', ROW(1)))
            """;
        _host.Expect("ok CREATE TABLE t (k int PRIMARY KEY, b bytea)");
        _host.Expect("""
            ok CREATE TABLE v (id uuid PRIMARY KEY DEFAULT public.uuid_generate_v4(), CHECK (to_jsonb(v) ? 'id'))
            """);
        Assert.Contains("DEFAULT gen_random_uuid()", _host.ShowCreate("v"), StringComparison.Ordinal);

        _host.Expect($"""
            ok {Table.ReplaceLineEndings(" ")}
            ok INSERT INTO u SELECT FROM generate_series(1, 3)
            ok ALTER TABLE t ADD CHECK (t IS NOT NULL)
            ok ALTER TABLE t ADD CHECK (ROW(t.*) IS NOT NULL)
            0A000 CREATE INDEX ON t (k) WHERE t IS NOT NULL
            0A000 CREATE TABLE w AS SELECT t FROM t
            """);
        var write = new RowWrite(WriteKind.Insert, [Datum.Null], [], Precondition.None);
        Assert.Null(_host.Ask(1, store => store.WriteRowAsync(new(SqlHost.Database, "u"), write, SqlHost.Patient, default)).Error);
        Assert.Equal("4 4 \"(1)\"", _host.Define("SELECT count(DISTINCT id), count(DISTINCT token), min(note) FROM u").Text());
    }

    [Fact]
    public void A_change_from_jsonb_to_json_keeps_the_texts()
    {
        _host.Expect("""
            ok CREATE TABLE t (id int PRIMARY KEY, j jsonb DEFAULT '{"aa":1,"b":2}')
            ok INSERT INTO t VALUES (1, '1.50'), (2, NULL), (3, '[1,2]')
            ok ALTER TABLE t ALTER j TYPE json
            ok INSERT INTO t VALUES (4)
            """);
        Assert.Equal("""1.50; null; [1, 2]; {"b": 2, "aa": 1}""", _host.Define("SELECT j::text FROM t ORDER BY id").Text());
    }
}
