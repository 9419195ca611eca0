using OrleansGeo.Hosting;
using OrleansGeo.Requests;
using OrleansGeo.Simulation.Cluster;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Sql;

namespace OrleansGeo.Tests.Simulation.Sql.Activity;

/// <summary>A connection that its node knows, like one of the SQL port.</summary>
internal sealed record PortConnection(SimSqlConnection Sql, SqlSessionLink Port)
{
    public int Pid => Port.Pid;
}

/// <summary>A <see cref="LockStory"/> with connections that can be listed and ended, and with the audit log of all nodes.</summary>
internal sealed class ActivityStory : IRequestLog
{
    public const int West = 4;

    public ActivityStory()
    {
        foreach (var node in Host.Nodes)
        {
            Host.GatewayOf(node).Log = this;
        }
    }

    public LockStory Locks { get; } = new();

    public ScenarioHost Host => Locks.Host;

    public List<string> Audited { get; } = [];

    public double SlowMs => double.PositiveInfinity;

    /// <summary>Opens a connection, and executes statements that must succeed. A terminated one rolls back when it is idle.</summary>
    public PortConnection Connect(int node, string name, string first = "", string? key = null)
    {
        PortConnection? connection = null;
        var port = new SqlSessionLink(0, static () => { }, () => Host.Begin(async () =>
        {
            await Task.Yield();
            await connection!.Sql.Sent;
            await connection.Sql.CloseAsync();
        }));
        var options = SqlHost.Patient with { Link = port, Source = new(key, null, null, null) };
        connection = new(new(Host.StoreOf(new(node))!, SqlHost.Database) { Options = options }, port);
        Assert.Null(Locks.Finish(Locks.Start(connection.Sql, $"SET application_name = '{name}'")).Error);
        Assert.Null(Locks.Finish(Locks.Start(connection.Sql, first)).Error);
        return connection;
    }

    public string Send(PortConnection connection, string text) => Locks.Send(connection.Sql, text);

    /// <summary>Sends a query of a caller with some rights.</summary>
    public SimSqlAnswer Send(PortConnection connection, string text, SqlRights rights) => Locks.Finish(Locks.Start(() =>
        connection.Sql.SendAsync(new(connection.Sql.Session, [SimSqlConnection.Command(text)]) { Rights = rights })));

    /// <summary>Runs a query over REST on a node that has none of the sessions.</summary>
    public string Ask(string query) => Host.Query(West + 1, query).Text();

    /// <summary>Returns each waiter with its holder and the kind of the lock. A session without a name has its type instead.</summary>
    public string Waits() => Ask("""
        SELECT coalesce(nullif(w.application_name, ''), w.backend_type), w.wait_event, h.application_name
        FROM pg_stat_activity w JOIN pg_stat_activity h ON h.pid = ANY (pg_blocking_pids(w.pid)) ORDER BY 1, 3
        """);

    public void Changed(ChangeEntry entry) =>
        Audited.Add($"{entry.Operation} {entry.Target} {entry.Outcome} {entry.Source?.Key}".TrimEnd());

    public void Slow(SlowRequest request)
    {
        // No request counts as slow.
    }
}
