using System.Globalization;
using OrleansGeo.Hosting;
using OrleansGeo.Protocol;
using OrleansGeo.Ranges;
using OrleansGeo.Simulation.Cluster;
using OrleansGeo.Sql;

namespace OrleansGeo.Simulation.Scenarios;

/// <summary>The statements of the clients of a <see cref="HotTable"/>.</summary>
public enum HotLoad
{
    /// <summary>Selects by key.</summary>
    Selects,

    /// <summary>Updates by key, each of which locks its row first.</summary>
    Updates,

    /// <summary>Sums over a tenth of the rows, which replicas compute.</summary>
    Sums,

    /// <summary>Transactions that update two rows.</summary>
    Transfers,

    /// <summary>Joins, which scan a twentieth of the rows and look up another row for each.</summary>
    Joins,

    /// <summary>Selects of a seventh of the rows, which are too many for the node's thread.</summary>
    Lists,
}

/// <summary>
/// One region with three zones, whose nodes have <see cref="WorkCosts"/>, and one table of SQL that begins as one range. Each client sends
/// its next statement as soon as it has an answer, so the clients show the throughput of the cluster.
/// </summary>
internal sealed class HotTable
{
    private const string Region = "home";
    private const int Rows = 2_000;
    private const int Slowdown = 500;
    private const int ClientsOfNode = 3;

    private readonly SimWorld _world;
    private long _answered;
    private bool _hasEnded;

    /// <summary>Starts the nodes, and fills the table.</summary>
    public HotTable(SimWorld world, int nodes, Func<NodeOptions, NodeOptions>? tune = null)
    {
        _world = world;
        WanNode[] all = [.. Enumerable.Range(0, nodes).Select(static i => new WanNode(new(i + 1), Region, $"zone-{i % 3}"))];
        Cluster = new(world, new([.. all], []), options => tune?.Invoke(Slowed(options)) ?? Slowed(options));
        Cluster.Start();
        world.RunFor(5_000_000);
        var created = world.RunTask(
            Cluster.Driver,
            () => StoreOf(new(1)).CreateDatabaseAsync(new("geo", Region, [Region]), RequestOptions.Default, CancellationToken.None),
            60_000_000);
        Require(created.Error);
        Execute("CREATE TABLE hot (id int PRIMARY KEY, balance int NOT NULL)");
        Execute($"INSERT INTO hot SELECT i, 0 FROM generate_series(1, {Rows}) i");

        // The intents of the insert are resolved while that is still free.
        world.RunFor(5_000_000);
    }

    public SimCluster Cluster { get; }

    /// <summary>The ranges of the table.</summary>
    public IReadOnlyList<RangeDescriptor> Ranges =>
        [.. Cluster.View.RangesByStart.Values.Where(range => range.PartitionId == Cluster.View.Tables[("geo", "hot")].Info.Id)];

    /// <summary>The nodes that lead a range of the table.</summary>
    public IReadOnlyList<NodeId> Leaders =>
    [
        .. Cluster.Cluster.Nodes.Values.Select(static one => one.Node!)
            .Where(node => Ranges.Any(range => node.LeaderHint(range.Id) == node.Id)).Select(static node => node.Id),
    ];

    /// <summary>Executes a statement on the first node.</summary>
    public void Execute(string text) => Require(
        _world.RunTask(Cluster.Driver, () => new SimSqlConnection(StoreOf(new(1)), "geo").QueryAsync(text), 120_000_000).Error);

    /// <summary>Gives work its cost, and starts clients on some nodes; on all for null.</summary>
    public void Begin(HotLoad load, IEnumerable<NodeId>? gateways = null)
    {
        _world.Costs = new(Slowdown);
        foreach (var node in (gateways ?? Cluster.Cluster.Nodes.Keys).SelectMany(static node => Enumerable.Repeat(node, ClientsOfNode)))
        {
            var (connection, prng) = (new SimSqlConnection(StoreOf(node), "geo"), _world.Prng.Fork((ulong)node.Value));
            Cluster.Driver.Post(_ => _ = SendAsync(connection, load, prng), null);
        }
    }

    /// <summary>Lets the clients send no further statement.</summary>
    public void End() => _hasEnded = true;

    /// <summary>Runs for some time. Returns the answers of a second, as nodes of real speed would give them.</summary>
    public long Measure(int seconds)
    {
        var before = _answered;
        _world.RunFor(seconds * 1_000_000L);
        return (_answered - before) * Slowdown / seconds;
    }

    // Longer periods of the timers save most of the events of a large cluster.
    private static NodeOptions Slowed(NodeOptions options) => options with
    {
        SplitReadsPerSecond = options.SplitReadsPerSecond / Slowdown,
        SupportMicros = 3 * options.SupportMicros,
        HeartbeatMicros = 3 * options.HeartbeatMicros,
        ClosedPublishMicros = 10 * options.ClosedPublishMicros,
        VerifiesRecords = false,
    };

    private static SqlCommand CommandOf(HotLoad load, Prng prng)
    {
        var (one, other) = (prng.Between(1, Rows), prng.Between(1, Rows));
        return load switch
        {
            HotLoad.Selects => Command("SELECT balance FROM hot WHERE id = $1", one),
            HotLoad.Updates => Command("UPDATE hot SET balance = balance + 1 WHERE id = $1", one),
            HotLoad.Sums => Command("SELECT sum(balance) FROM hot WHERE id >= $1 AND id < $2", one, one + (Rows / 10)),
            HotLoad.Joins => Command(
                "SELECT count(*) FROM hot a JOIN hot b ON b.id = a.id + a.balance + 1 WHERE a.id >= $1 AND a.id < $2",
                one, one + (Rows / 20)),
            HotLoad.Lists => Command("SELECT balance FROM hot WHERE id >= $1 AND id < $2", one, one + (Rows / 7)),
            _ => Command("UPDATE hot SET balance = balance + 1 WHERE id IN ($1, $2)", one, other),
        };

        static SqlCommand Command(string text, params long[] values) =>
            SimSqlConnection.Command(text, [.. values.Select(static value => value.ToString(CultureInfo.InvariantCulture))]);
    }

    private static void Require(GeoError? error)
    {
        if (error is not null)
        {
            throw new SimFailureException($"the setup failed: {error}");
        }
    }

    private IGeoStore StoreOf(NodeId node) => Cluster.Cluster.Nodes[node].Store!;

    private async Task SendAsync(SimSqlConnection connection, HotLoad load, Prng prng)
    {
        while (!_hasEnded)
        {
            var answer = await connection.SendAsync(new(connection.Session, [CommandOf(load, prng)]));
            _answered += answer.Error is null ? 1 : 0;
            if (!answer.IsDoneOrDisturbed)
            {
                _world.Fail($"a statement has failed: {answer.Error}");
                End();
            }
        }
    }
}
