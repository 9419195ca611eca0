using OrleansGeo.Protocol;
using OrleansGeo.Simulation.Cluster;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Sql;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Undo;

/// <summary>Drops databases in a scenario, and brings them back.</summary>
internal static class UndoHost
{
    public static SystemView View(this ScenarioHost host) => host.NodeOf(new(1)).System;

    /// <summary>Executes statements, and returns their rows or the SQLSTATE of their error.</summary>
    public static string Run(this ScenarioHost host, string database, string sql, int node = 1) =>
        host.Define(sql, database, node: node) is var answer && answer.IsOk ? answer.Text() : answer.State()!;

    /// <summary>Returns a function that sends a simple query over one connection, which has a cancel key like those of the port.</summary>
    public static Func<string, string> Connect(this ScenarioHost host, int node, string database)
    {
        var connection = new SimSqlConnection(host.StoreOf(new(node))!, database)
        {
            Options = SqlHost.Patient with { Link = new(0, static () => { }, static () => { }) },
        };
        return sql => host.Ask(node, _ => connection.QueryAsync(sql)).ToString();
    }

    public static ImmutableArray<DroppedDatabase> DroppedDatabases(this ScenarioHost host) =>
        Ok(host.Ask(1, static store => store.ListDroppedDatabasesAsync(SqlHost.Patient, default))).Items;

    public static GeoResult<DatabaseInfo> Undrop(this ScenarioHost host, string database, string? name = null) =>
        host.Ask(1, store => store.UndropDatabaseAsync(database, name, SqlHost.Patient, default));
}
