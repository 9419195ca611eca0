using OrleansGeo.Hosting;
using OrleansGeo.Requests;
using OrleansGeo.Rights;
using OrleansGeo.Simulation.Cluster;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Sql;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Sql;

/// <summary>The entries that DDL makes in the audit log.</summary>
public sealed class DefinitionLogTests : IRequestLog
{
    private readonly List<ChangeEntry> _changes = [];

    double IRequestLog.SlowMs => double.MaxValue;

    void IRequestLog.Changed(ChangeEntry entry) => _changes.Add(entry);

    void IRequestLog.Slow(SlowRequest request) => Assert.Fail("no request is that slow");

    [Fact]
    public void Changes_by_SQL_are_logged_like_those_of_REST()
    {
        var host = new ScenarioHost(880_013, syncMicros: 200);
        Ok(host.Define("CREATE TABLE items (a int PRIMARY KEY)"));
        host.GatewayOf(new(1)).Log = this;
        var source = new RequestSource("admin", null, null, "request-1");
        Ok(host.Define("DROP TABLE items", options: SqlHost.Patient with { Source = source }));
        Assert.Equal([new("dropTable", $"{SqlHost.Database}/items", "ok", source)], _changes);
    }

    [Fact]
    public void The_changes_that_a_DO_has_reached_are_logged()
    {
        const string Code = "IF false THEN DROP TABLE regional; ELSE TRUNCATE regional; DROP TABLE zonal; END IF;";
        var host = new ScenarioHost(880_013, syncMicros: 200);
        host.GatewayOf(new(1)).Log = this;

        Ok(host.Define($"DO $$ BEGIN {Code} END $$"));

        Assert.Equal(["truncateTable geo/regional", "dropTable geo/zonal"], _changes.Select(static one => $"{one.Operation} {one.Target}"));
    }

    [Fact]
    [Long]
    public void The_rollback_of_a_change_is_logged_after_it()
    {
        var host = new ScenarioHost(880_013, syncMicros: 200);
        host.GatewayOf(new(7)).Log = this;
        new SqlClientSession(host, 7).Run("BEGIN; TABLE regional; DROP TABLE zonal; ROLLBACK");
        Assert.Equal(["dropTable geo/zonal", "rollbackTransaction geo"], _changes.Select(static one => $"{one.Operation} {one.Target}"));
    }

    [Fact]
    [Long]
    public void A_TRUNCATE_that_outlasts_its_request_is_logged_again_with_its_outcome()
    {
        var host = new ScenarioHost(880_013, syncMicros: 200);
        Ok(host.Define("CREATE TABLE big AS SELECT generate_series(1, 6000) AS c"));
        host.GatewayOf(new(1)).Log = this;

        host.Define("TRUNCATE big; SELECT pg_sleep(1.5); SELECT pg_sleep(1.5)", options: new(TimeSpan.FromSeconds(2)));
        host.RunFor(10_000);

        var truncations = _changes.Where(static one => one.Operation == "truncateTable");
        Assert.Equal(["outcome-unknown", "ok"], truncations.Select(static one => one.Outcome));
    }

    [Fact]
    public void TRUNCATE_is_logged_for_each_table_by_the_called_node()
    {
        var host = new ScenarioHost(880_013, syncMicros: 200);
        Ok(host.Define("CREATE TABLE a (k int PRIMARY KEY); CREATE TABLE b (k int REFERENCES a)"));
        host.GatewayOf(new(7)).Log = this;
        var options = SqlHost.Patient with { Source = new("writer", null, null, "request-1") };
        var connection = new SimSqlConnection(host.StoreOf(new(7))!, SqlHost.Database) { Options = options };
        var reader = new SqlRights(RightLevel.Read, null);

        Ok(host.Define("DELETE FROM b; TRUNCATE a CASCADE", options: options, node: 7));
        host.Ask(7, store => store.ExecuteSqlAsync(
            SqlHost.Database, new("TRUNCATE b", []) { Rights = reader }, ReadBound.Strong, options, default));
        host.Ask(7, _ => connection.QueryAsync("BEGIN; TRUNCATE b; COMMIT; TRUNCATE a"));
        host.Ask(7, _ => connection.SendAsync(new(connection.Session, [SimSqlConnection.Command("TRUNCATE b")]) { Rights = reader }));

        Assert.Equal(
            ["geo/a ok", "geo/b ok", "geo/b not-allowed", "geo/b ok", "geo/a sql-error", "geo/b not-allowed"],
            _changes.Select(static entry => $"{entry.Target} {entry.Outcome}"));
        Assert.All(_changes, entry => Assert.Equal(("truncateTable", options.Source), (entry.Operation, entry.Source)));
    }
}
