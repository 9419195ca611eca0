using OrleansGeo.Tests.Simulation.Sql;
using static OrleansGeo.Tests.Simulation.Backups.BackupStory;

namespace OrleansGeo.Tests.Simulation.Backups;

/// <summary>Backups of tables that SQL has defined.</summary>
[Long]
public sealed class SqlBackupTests
{
    private const string Rows = "SELECT * FROM spans ORDER BY n; SELECT * FROM parts ORDER BY id; SELECT * FROM keys ORDER BY n";

    private readonly BackupStory _story = new(23);

    [Fact]
    public void Restored_rows_still_follow_their_parents_also_in_other_regions()
    {
        _story.Host.Expect("""
            ok CREATE TABLE tenants (id int PRIMARY KEY) LOCALITY REGIONAL BY ROW
            ok CREATE TABLE issues (id int PRIMARY KEY, tenant int) LOCALITY REGIONAL BY ROW FOLLOWS tenants (tenant)
            ok INSERT INTO tenants (id, region) VALUES (1, 'europe-west1'); INSERT INTO issues VALUES (1, 1)
            """);
        _story.BackUp(Spec("full"));
        _story.End(_story.BeginRestore("full", "copy", (Europe, West), (West, Europe)));

        _story.Host.Expect("ok INSERT INTO issues VALUES (2, 1)", "copy");

        Assert.Equal(_story.Host.ShowCreate("issues"), _story.Host.ShowCreate("issues", "copy"));
        Assert.Equal($"{West}; {West}", _story.Host.Define("SELECT region FROM issues WHERE tenant = 1", "copy").Text());
    }

    [Fact]
    public void A_restore_has_the_values_and_the_constraints_of_SQL()
    {
        _story.Host.Expect("""
            ok CREATE TABLE spans (day date PRIMARY KEY, at timestamptz, n numeric UNIQUE CHECK (n <> 0))
            ok CREATE TABLE parts (id serial, day date REFERENCES spans ON DELETE CASCADE)
            ok INSERT INTO spans VALUES ('-infinity', 'infinity', 1e300 + 0.50), ('2024-01-01', '-infinity', 1)
            ok INSERT INTO parts (day) VALUES ('-infinity'), ('2024-01-01')
            ok ALTER TABLE parts ADD PRIMARY KEY (id), ADD note json, ADD weight real
            ok UPDATE parts SET note = '{"b": 1.0, "a": 2}', weight = 'NaN'; INSERT INTO spans VALUES ('2024-01-02', NULL, 'NaN')
            ok CREATE TABLE keys (n numeric, f float8, j jsonb, other jsonb UNIQUE, PRIMARY KEY (n, f, j))
            ok INSERT INTO keys VALUES (1.50, '-0', '[2.0]', 'null'), ('NaN', 'Infinity', 'null', '[19.90]') RETURNING xmin
            """);
        _story.BackUp(Spec("full"));
        _story.Host.Expect("ok INSERT INTO spans VALUES ('infinity', NULL, -1e-90); INSERT INTO parts (day) VALUES ('infinity')");
        _story.BackUp(Spec("later", based: "full"));
        _story.End(_story.BeginRestore("later", "copy"));

        Assert.Equal(_story.Host.Define(Rows).Text(), _story.Host.Define(Rows, "copy").Text());
        Assert.Equal(_story.Host.ShowCreate("parts"), _story.Host.ShowCreate("parts", "copy"));
        _story.Host.Expect(
            """
            23505 INSERT INTO spans VALUES ('2025-01-01', NULL, 1e300 + 0.5)
            23514 INSERT INTO spans VALUES ('2025-01-01', NULL, 0)
            23503 INSERT INTO parts (day) VALUES ('2025-01-01')
            23505 INSERT INTO parts VALUES (1, NULL)
            ok INSERT INTO parts (day) VALUES ('2024-01-01'); DELETE FROM spans WHERE day <> '2024-01-01'
            """,
            "copy");
        Assert.Equal("2", _story.Host.Define("SELECT count(*) FROM parts", "copy").Text());
        Assert.Equal("3", _story.Host.Define("SELECT count(*) FROM parts").Text());
    }
}
