using OrleansGeo.Protocol;
using OrleansGeo.Ranges;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Sql;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Localities;

/// <summary>A database with restricted placement: patients in Europe, and totals in the primary region, which is in America.</summary>
internal sealed class ClinicStory
{
    public const string Database = "clinic";
    public const string Europe = "europe-west1";

    /// <summary>The run fails if a node outside Europe stores this text.</summary>
    public const string Secret = "#Only-In-Europe";

    public const int InEurope = 7;

    public ClinicStory(Func<NodeOptions, NodeOptions>? tune = null, string locality = $"REGIONAL IN \"{Europe}\"")
    {
        Host = new(31, tune, syncMicros: 200);
        Host.Cluster.Residency.Plant(Secret, Europe);
        DatabaseSpec spec = new(Database, ScenarioHost.Home, [ScenarioHost.Home, Europe]) { Placement = PlacementPolicy.Restricted };
        Ok(Host.Ask(1, store => store.CreateDatabaseAsync(spec, Patient, default)));
        Ok(Sql($"CREATE TABLE patients (id text PRIMARY KEY, diagnosis text, INDEX by_diagnosis (lower(diagnosis))) LOCALITY {locality}"));
        Ok(Sql("CREATE TABLE totals (id int PRIMARY KEY, n int)"));
        Ok(Sql("INSERT INTO totals VALUES (1, 0)"));
        Host.RunFor(3_000);
    }

    public static RequestOptions Patient { get; } = new(TimeSpan.FromSeconds(30));

    public static TableRef Patients { get; } = new(Database, "patients");

    public static TableRef Totals { get; } = new(Database, "totals");

    public ScenarioHost Host { get; }

    public IEnumerable<RangeDescriptor> RangesOfPatients =>
        Host.Cluster.View.RangesByStart.Values.Where(range => range.PartitionId == Host.Cluster.View.FindTable(Patients)!.Info.Id);

    /// <summary>Returns the insert of some patients with the same diagnosis.</summary>
    public static string InsertOf(int patients) =>
        $"INSERT INTO patients (id, diagnosis) SELECT 'p' || n, 'asthma{Secret}' FROM generate_series(1, {patients}) n";

    public GeoResult<SqlResults> Sql(string text, string? key = null, int node = InEurope) => Host.Ask(
        node, store => store.ExecuteSqlAsync(Database, new(text, []), ReadBound.Strong, Patient with { IdempotencyKey = key }, default));

    /// <summary>Returns the total and the number of patients.</summary>
    public (long Total, long Patients) Count(int node = InEurope)
    {
        var row = Ok(Sql("SELECT n, (SELECT count(*) FROM patients) FROM totals", node: node)).Items[0].Rows[0];
        return (row[0].AsInt64(), row[1].AsInt64());
    }
}
