using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Scenarios;

namespace OrleansGeo.Tests.Simulation.Sql;

/// <summary>The values that released nodes cannot read wait for the upgrade of all nodes.</summary>
public sealed class NewerValueTests
{
    private const string Insert = "INSERT INTO t VALUES (1.50, '-0', '[1.50]') RETURNING *";

    private readonly ScenarioHost _host = new(880_301, syncMicros: 200);

    [Fact]
    public void Values_keep_their_older_forms_until_all_nodes_are_upgraded()
    {
        _host.Expect("ok CREATE TABLE t (k numeric PRIMARY KEY, f float8, j jsonb, a real[])");
        OlderBuild.Keep(_host, ClusterVersion.TaggedFields);
        _host.Expect("""
            0A000 INSERT INTO t VALUES ('NaN')
            0A000 INSERT INTO t (k, f) VALUES (1, 'Infinity')
            0A000 INSERT INTO t (k, a) VALUES (1, '{NaN}')
            55000 CREATE TABLE u (j json)
            55000 ALTER TABLE t ALTER j TYPE json
            55000 ALTER TABLE t ALTER f SET DEFAULT 'NaN'
            55000 ALTER TABLE t ADD b float8[] DEFAULT '{-0}'
            55000 ALTER TABLE t ADD CHECK (json_typeof(j::json) = 'array')
            ok SELECT '[1]'::json, * FROM t WHERE k < 'Infinity' AND f <> 'NaN'
            """);
        var write = new RowWrite(WriteKind.Put, [Datum.FromDecimal(1)], [new("f", Datum.FromAnyFloat64(double.NaN))], Precondition.None);
        var answer = _host.Ask(1, store => store.WriteRowAsync(new(SqlHost.Database, "t"), write, SqlHost.Patient, default));
        Assert.Equal("upgrade-needed", answer.Error?.Code);
        Assert.Equal("1.5 0 [1.5] null; 1.5 0 [1.5] null", _host.Define($"{Insert}; DELETE FROM t RETURNING *").Text());

        _host.Cluster.Net.Loses = null;
        _host.RunFor(6_000);
        Assert.Equal("1.50 -0 [1.50] null; 1.50 -0 [1.50] null", _host.Define($"{Insert}; DELETE FROM t RETURNING *").Text());
        _host.Expect("ok CREATE TABLE u (j json, n numeric DEFAULT 'NaN'); INSERT INTO t VALUES ('NaN')");
        Assert.Contains("DEFAULT 'NaN'", _host.ShowCreate("u"), StringComparison.Ordinal);
    }

    [Fact]
    [Long]
    public void Definitions_with_newer_functions_wait_until_all_nodes_are_upgraded()
    {
        const string Table = """
            CREATE TABLE u (id uuid PRIMARY KEY DEFAULT uuid_generate_v1(), token bytea DEFAULT public.gen_random_bytes(4)
            CHECK (get_byte(token, 3) >= 0 AND digest(token, 'sha1') <> ''), note text DEFAULT format('%I', ROW(1)))
            """;
        _host.Expect("ok CREATE TABLE t (k int PRIMARY KEY, b bytea)");
        OlderBuild.Keep(_host, ClusterVersion.TaggedFields);
        _host.Expect("""
            55000 ALTER TABLE t ADD CHECK (get_byte(b, 0) > 0)
            55000 CREATE TABLE u (id uuid DEFAULT uuid_generate_v1())
            55000 CREATE TABLE u (id text DEFAULT uuid_generate_v4()::text)
            55000 CREATE TABLE u (id text DEFAULT public.gen_random_uuid()::text)
            55000 CREATE TABLE u (note text DEFAULT ROW(1)::text)
            ok CREATE TABLE v (id uuid PRIMARY KEY DEFAULT public.uuid_generate_v4(), CHECK (to_jsonb(v) ? 'id'))
            """);
        Assert.Contains("DEFAULT gen_random_uuid()", _host.ShowCreate("v"), StringComparison.Ordinal);

        _host.Cluster.Net.Loses = null;
        _host.RunFor(6_000);
        _host.Expect($"""
            ok {Table.ReplaceLineEndings(" ")}
            ok INSERT INTO u SELECT FROM generate_series(1, 3)
            0A000 ALTER TABLE t ADD CHECK (t IS NOT NULL)
            0A000 ALTER TABLE t ADD CHECK (ROW(t.*) IS NOT NULL)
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
