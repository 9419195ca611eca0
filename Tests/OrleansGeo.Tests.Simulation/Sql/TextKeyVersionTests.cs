using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Scenarios;

namespace OrleansGeo.Tests.Simulation.Sql;

/// <summary>While nodes of an older build may run, keys compare texts as that build does.</summary>
public sealed class TextKeyVersionTests
{
    private readonly ScenarioHost _host = new(880_033, syncMicros: 200);

    public TextKeyVersionTests() => OlderBuild.Keep(_host, ClusterVersion.TaggedFields);

    [Fact]
    public void On_conflict_agrees_with_an_index_that_folds_letters()
    {
        _host.Expect("""
            ok CREATE TABLE words (id int PRIMARY KEY, word varchar(9), uses int DEFAULT 0); CREATE UNIQUE INDEX ON words (lower(word))
            ok INSERT INTO words VALUES (1, 'οδός')
            23505 INSERT INTO words VALUES (2, 'ΟΔΌΣ')
            ok INSERT INTO words VALUES (2, 'ΟΔΌΣ'), (3, 'ſo'), (4, 'SO') ON CONFLICT DO NOTHING
            ok INSERT INTO words VALUES (5, 'οδόσ'), (6, 'so') ON CONFLICT (lower(word)) DO UPDATE SET uses = excluded.id
            """);
        Assert.Equal("1 οδός 5; 3 ſo 6", _host.Query(1, "SELECT * FROM words ORDER BY id").Text());
        Assert.Equal("1", _host.Query(1, "SELECT id FROM unnest('{οδόσ,οδός,so}'::text[]) w JOIN words ON lower(word) = w").Text());

        var exact = new IndexWork.Add(new("exact", [IndexSpec.LowerCase("word")], Unique: true));
        var refused = _host.Ask(1, store => store.WorkOnIndexAsync(new(SqlHost.Database, "words"), exact, SqlHost.Patient, default));
        Assert.Equal(GeoErrorKind.Unprocessable, refused.Error?.Kind);
    }

    [Fact]
    [Long]
    public void A_padded_child_is_refused_because_older_nodes_would_miss_it() => _host.Expect("""
        ok CREATE TABLE countries (code char(3) PRIMARY KEY); CREATE TABLE towns (country text REFERENCES countries)
        ok INSERT INTO countries VALUES ('DE'); INSERT INTO towns VALUES ('DE')
        23503 INSERT INTO towns VALUES ('DE ')
        """);
}
