using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Sql;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Sql;

/// <summary>Tables and queries in the database of a scenario.</summary>
internal static class SqlHost
{
    public const string Database = "geo";

    public static RequestOptions Patient { get; } = new(TimeSpan.FromSeconds(30));

    public static TableLocality LocalityOf(string name) => name switch
    {
        "regional" => new TableLocality.Regional(),
        "europe" => new TableLocality.Regional("europe-west1"),
        "global" => new TableLocality.Global(),
        _ => new TableLocality.RegionalByRow("region"),
    };

    public static void Create(this ScenarioHost host, TableSpec spec)
    {
        Ok(host.Ask(1, store => store.CreateTableAsync(Database, spec, Patient, default)));
        host.RunFor(3_000);
    }

    public static void Fill(this ScenarioHost host, int node, string table, IEnumerable<RowWrite> rows) => Assert.All(
        Ok(host.Ask(node, store => store.WriteRowsAsync(new(Database, table), [.. rows], Patient, default))).Items, static one => Ok(one));

    public static GeoResult<SqlResults> Query(
        this ScenarioHost host, int node, string sql, ReadBound? bound = null, params Datum[] values) =>
        host.Ask(node, store => store.ExecuteSqlAsync(Database, new(sql, [.. values]), bound ?? ReadBound.Strong, Patient, default));

    /// <summary>Returns the rows of all statements, as in "1 a; 2 b".</summary>
    public static string Text(this GeoResult<SqlResults> answer) =>
        string.Join("; ", Ok(answer).Items.SelectMany(static result => result.Rows).Select(static row => string.Join(' ', row)));
}
