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

    /// <summary>Creates the table items, with the key id, the unique column u, and the columns n and region.</summary>
    public static void CreateItems(this ScenarioHost host, string locality) => host.Create(new(
        "items", [new("id", DatumType.Int64), new("u", DatumType.Int64), new("n", DatumType.Int64), new("region", DatumType.String)],
        ["id"], LocalityOf(locality))
    {
        Indexes = [new("byU", ["u"], Unique: true)],
    });

    public static void Fill(this ScenarioHost host, int node, string table, IEnumerable<RowWrite> rows) => Assert.All(
        Ok(host.Ask(node, store => store.WriteRowsAsync(new(Database, table), [.. rows], Patient, default))).Items, static one => Ok(one));

    public static GeoResult<SqlResults> Query(
        this ScenarioHost host, int node, string sql, ReadBound? bound = null, params Datum[] values) =>
        host.Ask(node, store => store.ExecuteSqlAsync(Database, new(sql, [.. values]), bound ?? ReadBound.Strong, Patient, default));

    /// <summary>Returns the SQLSTATE of an error; null after success.</summary>
    public static string? State(this GeoResult<SqlResults> answer) => answer.Error?.Facts?[SqlFacts.State];

    /// <summary>Returns the rows of all statements, as in "1 a; 2 b".</summary>
    public static string Text(this GeoResult<SqlResults> answer) =>
        string.Join("; ", Ok(answer).Items.SelectMany(static result => result.Rows).Select(static row => string.Join(' ', row)));
}
