using OrleansGeo.Consensus;
using OrleansGeo.Hosting;
using OrleansGeo.Protocol;
using OrleansGeo.Ranges;

namespace OrleansGeo.Simulation.Scenarios;

/// <summary>
/// A cluster that a test controls step by step. It has the nine nodes of the demo and a database in its three regions. The home region
/// us-east1 has a table with the zone goal and one with the region goal. Use it on one thread only.
/// </summary>
internal sealed class ScenarioHost
{
    /// <summary>The home region of both tables.</summary>
    public const string Home = "us-east1";

    /// <summary>A table that survives a zone failure. It has three voters in the home region.</summary>
    public static readonly TableRef Zonal = new("geo", "zonal");

    /// <summary>
    /// A table that survives a region failure. It has two voters in the home region, two in europe-west1, and one in us-west1.
    /// </summary>
    public static readonly TableRef Regional = new("geo", "regional");

    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(30);

    /// <summary>Starts a cluster and creates the tables.</summary>
    /// <param name="seed">The seed of all random values.</param>
    /// <param name="tune">Changes to the nodes' settings.</param>
    /// <param name="syncMicros">How long a disk sync takes; null for random times up to 3 ms.</param>
    public ScenarioHost(ulong seed, Func<NodeOptions, NodeOptions>? tune = null, long? syncMicros = null)
        : this(new SimWorld(seed), tune, syncMicros)
    {
    }

    /// <summary>Creates the cluster in an existing world, optionally with a different network between the nodes.</summary>
    public ScenarioHost(
        SimWorld world, Func<NodeOptions, NodeOptions>? tune = null, long? syncMicros = null, WanTopology? topology = null)
    {
        World = world;
        Cluster = new(World, topology ?? WanTopology.Demo, tune);
        Time = new SimTimeProvider(World, new(World, 0), Cluster.Driver);
        if (syncMicros is { } sync)
        {
            foreach (var node in Nodes)
            {
                Cluster.DiskOf(node).SyncLatency = () => TimeSpan.FromMicroseconds(sync);
            }
        }

        Cluster.Start();
        AwaitReady();
        var options = new RequestOptions(s_timeout);
        ImmutableArray<string> regions = [.. WanTopology.Demo.Nodes.Select(node => node.Region).Distinct()];
        Expect(Ask(1, store => store.CreateDatabaseAsync(new("geo", Home, regions), options, CancellationToken.None)));
        CreateTable(Zonal, SurvivalGoal.Zone);
        CreateTable(Regional, SurvivalGoal.Region);

        // Wait until the measured round trips and the leases are stable.
        RunFor(3_000);
    }

    /// <summary>The world.</summary>
    public SimWorld World { get; }

    /// <summary>The cluster.</summary>
    public SimCluster Cluster { get; }

    /// <summary>The clock of clients.</summary>
    public TimeProvider Time { get; }

    /// <summary>All nodes.</summary>
    public IReadOnlyList<NodeId> Nodes => [.. WanTopology.Demo.Nodes.Select(node => node.Id)];

    /// <summary>The nodes of a region.</summary>
    public static IReadOnlyList<NodeId> NodesOf(string region) =>
        [.. WanTopology.Demo.Nodes.Where(node => node.Region == region).Select(node => node.Id)];

    /// <summary>The region of a node.</summary>
    public static string RegionOf(NodeId node) => WanTopology.Demo.Nodes.First(known => known.Id == node).Region;

    /// <summary>The key of a row.</summary>
    public static ImmutableArray<Datum> Key(string key) => [Datum.FromString(key)];

    /// <summary>A put of a row.</summary>
    public static RowWrite Put(string key, string value) =>
        new(WriteKind.Put, Key(key), [new("v", Datum.FromString(value))], Precondition.None);

    /// <summary>Creates a table in <see cref="Home"/>, or a global one. Its values are strings, unless another column is given.</summary>
    public void CreateTable(TableRef table, SurvivalGoal goal, TableLocality? locality = null, ColumnSpec? value = null)
    {
        TableSpec spec = new(
            table.Table,
            [new("k", DatumType.String, Nullable: false), value ?? new("v", DatumType.String)],
            ["k"],
            locality ?? new TableLocality.Regional(),
            goal);
        Expect(Ask(1, store => store.CreateTableAsync(table.Database, spec, new(s_timeout), CancellationToken.None)));
    }

    /// <summary>Creates a table in its own database, which has <see cref="Home"/>, another region, and a witness in a third.</summary>
    public void CreatePair(TableRef table, string other, string witness)
    {
        DatabaseSpec spec = new(table.Database, Home, [Home, other], SurvivalGoal.Region, WitnessRegion: witness);
        Expect(Ask(1, store => store.CreateDatabaseAsync(spec, new(s_timeout), CancellationToken.None)));
        CreateTable(table, SurvivalGoal.Region);
        RunFor(2_000);
    }

    /// <summary>The store of a node; null when the node is down.</summary>
    public IGeoStore? StoreOf(NodeId node) => Cluster.Cluster.Nodes[node].Store;

    /// <summary>The engine of a node that runs.</summary>
    public Node NodeOf(NodeId node) => Cluster.Cluster.Nodes[node].Node ?? throw new InvalidOperationException($"{node} is down");

    /// <summary>Its gateway.</summary>
    public Gateway GatewayOf(NodeId node) => Cluster.Cluster.Nodes[node].Gateway ?? throw new InvalidOperationException($"{node} is down");

    /// <summary>Sends a request to a node and runs the world until it answers.</summary>
    public T Ask<T>(int node, Func<IGeoStore, Task<T>> ask, long timeoutMs = 70_000) =>
        World.RunTask(
            Cluster.Driver, () => ask(StoreOf(new(node)) ?? throw new InvalidOperationException($"n{node} is down")), timeoutMs * 1000);

    /// <summary>Writes a row through a node.</summary>
    public GeoResult<WriteResult> Write(int node, TableRef table, string key, string value, RequestOptions? options = null) =>
        Ask(node, store => store.WriteRowAsync(table, Put(key, value), options ?? RequestOptions.Default, CancellationToken.None));

    /// <summary>Reads a row through a node.</summary>
    public GeoResult<VersionedRow> Read(int node, TableRef table, string key, ReadBound? bound = null, RequestOptions? options = null) =>
        Ask(
            node,
            store => store.ReadRowAsync(
                table, Key(key), bound ?? ReadBound.Strong, options ?? RequestOptions.Default, CancellationToken.None));

    /// <summary>Runs the world for some virtual time.</summary>
    public void RunFor(long ms) => World.RunFor(ms * 1000);

    /// <summary>Measures the duration of an action in virtual milliseconds.</summary>
    public (T Value, double Ms) Measure<T>(Func<T> action)
    {
        var start = World.NowMicros;
        var value = action();
        return (value, (World.NowMicros - start) / 1000.0);
    }

    /// <summary>The only range of a table that was not split, according to a running node.</summary>
    public RangeDescriptor RangeOf(TableRef table)
    {
        var view = Cluster.Cluster.Nodes.Values.First(node => node.Node is not null).Node!.System;
        var id = view.Tables[(table.Database, table.Table)].Info.Id;
        return view.RangesByStart.Values.First(range => range.PartitionId == id);
    }

    /// <summary>The current leaseholder of a table's range; <see cref="NodeId.None"/> if there is none.</summary>
    public NodeId LeaseholderOf(TableRef table)
    {
        var range = RangeOf(table).Id;
        foreach (var node in Cluster.Cluster.Nodes.Values)
        {
            if (node.Node?.LocalReplica(range) is { HasLease: true })
            {
                return node.Record.Id;
            }
        }

        return NodeId.None;
    }

    /// <summary>True if a running replica has a switch.</summary>
    public bool HasSwitch() => SimWatch.HasSwitch(Cluster);

    /// <summary>
    /// The first range whose replicas are not placed correctly, and why, according to a running node; null if there is none.
    /// </summary>
    public string? FirstMisplaced() => SimWatch.FirstMisplaced(Cluster);

    /// <summary>The last entry in the log of a table's leaseholder.</summary>
    public LogIndex LogEndOf(TableRef table) => NodeOf(LeaseholderOf(table)).Replicas[RangeOf(table).Id].Core.LastIndex;

    /// <summary>The last committed entry of a table's range, and the last entry that all its running replicas have.</summary>
    public (LogIndex Committed, LogIndex Everywhere) ReplicationOf(TableRef table)
    {
        var range = RangeOf(table).Id;
        var replicas = Cluster.Cluster.Nodes.Values.Select(node => node.Node?.Replicas.GetValueOrDefault(range)?.Core)
            .OfType<Replica>().ToList();
        return (replicas.Max(static replica => replica.CommitIndex), replicas.Min(static replica => replica.LastIndex));
    }

    /// <summary>The size of the log that a node keeps for a table's range.</summary>
    public long LogBytesOf(TableRef table, NodeId node) => NodeOf(node).Replicas[RangeOf(table).Id].Core.LogBytes;

    /// <summary>Crashes several nodes at the same time.</summary>
    public void Crash(IEnumerable<NodeId> nodes)
    {
        foreach (var node in nodes)
        {
            Cluster.Crash(node);
        }
    }

    /// <summary>Starts nodes that are down.</summary>
    public void Restart(IEnumerable<NodeId> nodes)
    {
        foreach (var node in nodes)
        {
            Cluster.Restart(node);
        }
    }

    /// <summary>Runs until every running node is ready and sees all nodes alive. Throws after a minute.</summary>
    public void AwaitReady() => RunUntil(
        () => Nodes.All(node => StoreOf(node) is not null) && Nodes.All(IsReady), 60_000, "the cluster is not ready");

    /// <summary>Runs until a condition holds, which is checked every 50 ms. Throws after the timeout.</summary>
    public void RunUntil(Func<bool> condition, long timeoutMs, string otherwise, Func<string>? details = null)
    {
        var until = World.NowMicros + (timeoutMs * 1000);
        while (!condition())
        {
            if (World.NowMicros >= until)
            {
                throw new SimFailureException($"seed {World.Seed}, {World.NowMicros} us: {otherwise}{details?.Invoke()}");
            }

            RunFor(50);
        }
    }

    /// <summary>Starts a client on the driver. An exception of the client fails the run.</summary>
    public void Begin(Func<Task> client) => Cluster.Driver.Post(_ => _ = GuardAsync(client()), null);

    private async Task GuardAsync(Task client)
    {
        try
        {
            await client;
        }
        catch (Exception exception)
        {
            World.Fail("a client threw an exception", exception);
        }
    }

    private bool IsReady(NodeId node)
    {
        var options = new RequestOptions(TimeSpan.FromSeconds(2));
        var nodes = Ask(node.Value, store => store.ListNodesAsync(options, CancellationToken.None));
        var ready = Ask(node.Value, store => store.GetReadinessAsync(options, CancellationToken.None));
        return ready.Value is { Ready: true } && nodes.Value is { } listing && listing.Items.All(known => known.Live);
    }

    private void Expect<T>(GeoResult<T> result)
        where T : class
    {
        if (!result.IsOk)
        {
            throw new SimFailureException($"seed {World.Seed}: the setup failed: {result.Error}");
        }
    }
}
