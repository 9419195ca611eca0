using OrleansGeo.Ranges;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Sql;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Tenants;

/// <summary>
/// Tenant 1 is in us-east1, and tenant 2 in Europe. Each has an issue, 10 or 20, with one label. The log follows the tenants without a
/// foreign key.
/// </summary>
internal sealed class TenantStory
{
    public const int East = 1;
    public const int West = 4;
    public const int Europe = 7;

    private const string Schema = """
        CREATE TABLE tenants (id int PRIMARY KEY, name text) LOCALITY REGIONAL BY ROW;
        CREATE TABLE issues (
            id int PRIMARY KEY, tenant int REFERENCES tenants ON DELETE CASCADE ON UPDATE CASCADE, number int, UNIQUE (tenant, number))
            LOCALITY REGIONAL BY ROW FOLLOWS tenants (tenant);
        CREATE TABLE labels (issue int REFERENCES issues ON DELETE CASCADE, name text, PRIMARY KEY (issue, name))
            LOCALITY REGIONAL BY ROW FOLLOWS issues (issue);
        CREATE TABLE log (id uuid PRIMARY KEY DEFAULT gen_random_uuid(), tenant int, note text, INDEX (tenant))
            LOCALITY REGIONAL BY ROW FOLLOWS tenants (tenant)
        """;

    public TenantStory(Func<NodeOptions, NodeOptions>? tune = null)
    {
        Sessions = new(tune: tune);
        Run(East, Schema);
        Host.RunFor(5_000);
        foreach (var (node, id) in new[] { (East, 1), (Europe, 2) })
        {
            Run(node, $"""
                INSERT INTO tenants VALUES ({id}); INSERT INTO issues VALUES ({id}0, {id}, 1); INSERT INTO labels VALUES ({id}0, 'bug')
                """);
        }
    }

    public LockStory Sessions { get; }

    public ScenarioHost Host => Sessions.Host;

    public static TableRef NameOf(string table) => new(SqlHost.Database, table);

    public static RowWrite Write(WriteKind kind, long id, params (string Column, object Value)[] values) => new(
        kind, [Datum.FromInt64(id)],
        [
            .. values.Select(static one =>
                KeyValuePair.Create(one.Column, one.Value is int number ? Datum.FromInt64(number) : Datum.FromString($"{one.Value}"))),
        ],
        Precondition.None);

    /// <summary>Executes statements that must succeed, and returns their rows.</summary>
    public string Run(int node, string sql) => Host.Query(node, sql).Text();

    /// <summary>Returns the SQLSTATE with which a statement fails; null after success.</summary>
    public string? StateOf(int node, string sql) => Host.Query(node, sql).State();

    /// <summary>Returns the regions of the rows of a table that meet a condition.</summary>
    public string RegionsOf(string table, string condition) =>
        Run(East, $"SELECT DISTINCT region FROM {table} WHERE {condition} ORDER BY 1");

    /// <summary>Returns the round trips of a request.</summary>
    public int TripsOf(int node, string sql)
    {
        var answer = Host.Query(node, sql);
        Ok(answer);
        return answer.Meta.RoundTrips;
    }

    public GeoResult<WriteResult> Send(int node, string table, RowWrite write) =>
        Host.Ask(node, store => store.WriteRowAsync(NameOf(table), write, SqlHost.Patient, default));

    /// <summary>Fails if a row is in another region than its parent. The casts keep the reads from relying on that rule.</summary>
    public void AssertTogether(string table = "issues", string column = "tenant", string parent = "tenants")
    {
        foreach (var (rows, key, parents) in new[] { (table, column, parent), ("labels", "issue", "issues"), ("log", "tenant", "tenants") })
        {
            var joined = $"{rows} r JOIN {parents} p ON p.id::text = r.{key}::text";
            var apart = Run(East, $"SELECT count(*) FROM {joined} WHERE p.region <> r.region");
            Assert.True(apart == "0", $"{apart} rows of {rows} are not with their parents");
        }
    }
}
