using OrleansGeo.Consensus;
using OrleansGeo.Hosting;
using OrleansGeo.Ranges;
using OrleansGeo.Simulation.Cluster;
using OrleansGeo.Simulation.Scenarios;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Sql;

/// <summary>Connections to a cluster whose table items has the rows 1 to 4, each with n = 0 and u = id.</summary>
internal sealed class LockStory
{
    public const string Serializable = "SERIALIZABLE";
    public const string ReadCommitted = "READ COMMITTED";
    public const int Europe = 7;

    public LockStory(string locality = "regional", Func<NodeOptions, NodeOptions>? tune = null)
    {
        Host = new(880_042, tune, syncMicros: 200);
        Host.CreateItems(locality);
        Ok(Host.Query(1, "INSERT INTO items (id, u, n) SELECT i, i, 0 FROM generate_series(1, 4) i"));
    }

    public static TableRef Items { get; } = new(SqlHost.Database, "items");

    public ScenarioHost Host { get; }

    /// <summary>The nodes of the home region that do not have the lease of the table.</summary>
    public int[] Followers =>
        [.. ScenarioHost.NodesOf(ScenarioHost.Home).Where(node => node != Host.LeaseholderOf(Items)).Select(static node => node.Value)];

    public SimSqlConnection Connect(int node, int timeoutSeconds = 30, string database = SqlHost.Database) =>
        new(Host.StoreOf(new(node))!, database) { Options = new(TimeSpan.FromSeconds(timeoutSeconds)) };

    /// <summary>Begins a transaction, and executes a statement that must succeed.</summary>
    public SimSqlConnection Begin(int node, string level, string first = "")
    {
        var connection = Connect(node);
        Assert.Null(Finish(Start(connection, $"BEGIN ISOLATION LEVEL {level}; {first}")).Error);
        return connection;
    }

    /// <summary>Returns the rows of a query, or its SQLSTATE.</summary>
    public string Send(SimSqlConnection connection, string text) => Finish(Start(connection, text)).Text;

    public Task<SimSqlAnswer> Start(SimSqlConnection connection, string text) => Start(() => connection.QueryAsync(text));

    public Task<T> Start<T>(Func<Task<T>> client) => Host.Ask(Europe, _ => Task.FromResult(client()));

    /// <summary>Starts a query that must still be waiting a second later.</summary>
    public Task<SimSqlAnswer> StartWaiting(SimSqlConnection connection, string text)
    {
        var reply = Start(connection, text);
        Host.RunFor(1_000);
        Assert.False(reply.IsCompleted, $"{text} did not wait");
        return reply;
    }

    public T Finish<T>(Task<T> client) => Host.Ask(Europe, _ => client, timeoutMs: 600_000);

    /// <summary>Returns the committed values of n.</summary>
    public string Values() => Host.Query(Europe, "SELECT n FROM items ORDER BY id").Text();

    /// <summary>Begins to hand the lease of the table over.</summary>
    public void MoveLease(int heir)
    {
        var (range, name) = (Host.RangeOf(Items).Id.Value, Host.NodeOf(new(heir)).Self.Name);
        Ok(Host.Ask(heir, store => store.TransferLeaderAsync(range, name, SqlHost.Patient, default)));
    }

    /// <summary>Changes the schema while a node is cut off. That node then reaches the others before it gets the change.</summary>
    public void ChangeBehind(int node, string statement)
    {
        Host.Cluster.Net.Model.Partition(WanSide.Nodes(new NodeId(node)), CutDirection.Both);
        Host.RunFor(10_000);
        Ok(Host.Query(Europe, statement));
        Host.Cluster.Net.Delays = message =>
            message is Message { Kind: MessageKind.Append or MessageKind.SnapshotOffer } sent
            && sent.To.Value == node && sent.Range == SystemKeys.RangeId ? 3_000_000 : 0;
        Host.Cluster.Net.Model.HealAll();
        Host.RunFor(2_000);
    }

    public int CountLocks() => Host.Nodes.Where(node => Host.StoreOf(node) is not null)
        .Sum(node => Host.NodeOf(node).IncomingRequests.LockCount);
}
