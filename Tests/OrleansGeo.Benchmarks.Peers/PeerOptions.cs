using OrleansGeo.Benchmarks.Peers.Pgbench;
using OrleansGeo.Benchmarks.Peers.Servers;
using OrleansGeo.Benchmarks.Peers.Tpcc;
using OrleansGeo.Benchmarks.Peers.Tpch;

namespace OrleansGeo.Benchmarks.Peers;

/// <summary>The options of the command line.</summary>
/// <param name="Bench">The options that all benchmarks have.</param>
internal sealed record PeerOptions(BenchOptions Bench)
{
    private const string Usage = """
        usage: bench peers [options]
          puts, strong gets, a mix of both, and transfers on OrleansGeo, etcd and PostgreSQL, each with three servers on this machine;
          then the import of a CSV file, sorted, shuffled, with an index and regional by row, and by COPY, beside PostgreSQL;
          then SQL by key beside the rows interface, and aggregates and joins beside PostgreSQL
          --seconds N          length of each measurement after the warm-up (5)
          --warmup N           seconds before it (2)
          --clients A,B,...    closed-loop clients (1,64,1000; with pgbench or tpcc 8,64)
          --rows N             rows, and as many accounts for transfers (10000)
          --import-rows N      rows of the CSV file, and of the table that SQL aggregates (1000000)
          --rounds N           how often each system is measured, in turns (3)
          --only A,B,...       systems: orleansgeo, etcd, postgresql; interfaces: orleans, tls, rest, grpc, json, npgsql;
                               loads: put, get, mix, transfer, import, sql (alone, it has one round);
                               pgbench, which runs only if it is named: PostgreSQL's program with select-only and TPC-B;
                               tpcc, which runs only if it is named: five transactions that are derived from TPC-C;
                               tpch, which runs only if it is named: 22 queries that are derived from TPC-H (alone, it has one round)
          --silo DIR           a folder with a published geo-silo (the build of the benchmark, which is not precompiled)
          --pgbench-mode M     simple, extended or prepared (prepared)
          --pgbench-script S   select-only or tpcb-like (both)
          --pgbench-scale N    branches of pgbench, each with 100000 accounts (1)
          --tpcc-warehouses N  warehouses of tpcc (6)
          --tpcc-percent N     the share of TPC-C's items, customers and orders that is loaded (5)
          --tpcc-isolation L   read-committed, serializable, or optimistic, for which PostgreSQL runs serializable (read-committed)
          --tpcc-demo A,B,...  instead of all else, count the round trips of tpcc on a running demo, given a SQL port of each region;
                               each client executes 23 transactions for each of the --rounds
          --tpch-scale X       the size of the data of tpch, from 0.001 to 100; 1 has 6 million order lines (0.1)
          --tpch-runs N        how often each query of tpch is measured in a round, after one run that warms up (3)
          --tpch-files DIR     instead of all else, write the data and the queries of tpch into this folder, with load.sql for psql
          --plot FILE          also write a bar chart as SVG
          --dir DIR            where the servers keep their data; emptied folders are deleted at the end (artifacts/bench)
        """;

    /// <summary>The file of the bar chart; null for none.</summary>
    public string? Plot { get; private init; }

    public int Rounds { get; private init; } = 3;

    public ImmutableArray<PeerInterface> Interfaces { get; private init; } = PeerInterface.All;

    public ImmutableArray<string> Loads { get; private init; } = PeerLoad.Names;

    /// <summary>Whether imports are measured after the loads.</summary>
    public bool Imports { get; private init; } = true;

    /// <summary>Whether SQL is measured last.</summary>
    public bool Sql { get; private init; } = true;

    /// <summary>Whether pgbench runs after all other loads.</summary>
    public bool RunsPgbench { get; private init; }

    /// <summary>The folder with a published <c>geo-silo</c>; null for the one that was built with this program.</summary>
    public string? Silo { get; private init; }

    public PgbenchOptions Pgbench { get; private init; } = new();

    /// <summary>Whether the transactions of TPC-C run after pgbench.</summary>
    public bool RunsTpcc { get; private init; }

    public TpccOptions Tpcc { get; private init; } = new();

    /// <summary>Whether the queries of TPC-H run last.</summary>
    public bool RunsTpch { get; private init; }

    public TpchOptions Tpch { get; private init; } = new();

    public int ImportRows { get; private init; } = 1_000_000;

    /// <summary>Parses the arguments. Returns null and writes the reason to <paramref name="error"/> if they are invalid.</summary>
    public static PeerOptions? Parse(string[] args, TextWriter error)
    {
        List<string> shared = ["kv", "--rows", "10000"];
        var own = new PeerOptions(new BenchOptions { Name = "peers" });
        for (var i = 0; own is not null && i < args.Length; i += 2)
        {
            var value = i + 1 < args.Length ? args[i + 1] : "";
            if (args[i] is "--seconds" or "--warmup" or "--clients" or "--rows" or "--dir")
            {
                shared.AddRange([args[i], value]);
            }
            else
            {
                own = own.With(args[i], value);
            }
        }

        if (own is null || BenchOptions.Parse([.. shared], TextWriter.Null) is not { } bench)
        {
            error.WriteLine(Usage);
            return null;
        }

        var hasConnections = own.RunsPgbench || own.RunsTpcc;
        if (hasConnections && !args.Contains("--clients"))
        {
            bench = bench with { Clients = PgbenchOptions.DefaultClients };
        }

        if (hasConnections && bench.Clients.Max() > PgbenchOptions.ClientsMax)
        {
            error.WriteLine($"--clients must be at most {PgbenchOptions.ClientsMax} for pgbench and tpcc: each client has a connection.");
            return null;
        }

        if (bench.Rows < Math.Max(2, bench.Clients.Max()))
        {
            error.WriteLine($"--rows must be at least the number of clients, {bench.Clients.Max()}, because each writes rows of its own.");
            return null;
        }

        return own with { Bench = bench };
    }

    private PeerOptions? With(string name, string value) => name switch
    {
        "--rounds" when int.TryParse(value, out var rounds) && rounds > 0 => this with { Rounds = rounds },
        "--import-rows" when int.TryParse(value, out var rows) && rows is > 0 and <= 10_000_000 => this with { ImportRows = rows },
        "--plot" when value.Length > 0 && Directory.Exists(Path.GetDirectoryName(Path.GetFullPath(value))) => this with { Plot = value },
        "--silo" when GeoServers.IsPublishedIn(value) => this with { Silo = Path.GetFullPath(value) },
        "--pgbench-mode" when value is "simple" or "extended" or "prepared" => this with { Pgbench = Pgbench with { Mode = value } },
        "--pgbench-script" when value is PgbenchOptions.SelectOnly or PgbenchOptions.TpcB =>
            this with { Pgbench = Pgbench with { Scripts = [value] } },
        "--pgbench-scale" when int.TryParse(value, out var scale) && scale > 0 => this with { Pgbench = Pgbench with { Scale = scale } },
        "--only" => WithOnly(value.Split(',')),
        _ => Tpcc.With(name, value) is { } tpcc ? this with { Tpcc = tpcc }
            : Tpch.With(name, value) is { } tpch ? this with { Tpch = tpch }
            : null,
    };

    // Words of one kind add to each other, and each kind restricts the others.
    private PeerOptions? WithOnly(string[] words)
    {
        var systems = PeerInterface.All.Where(one => words.Contains(SystemWord(one))).ToList();
        var interfaces = PeerInterface.All.Where(one => words.Contains(one.Word)).ToList();
        var loads = PeerLoad.Names.Where(words.Contains).ToList();
        var (imports, sql, pgbench) =
            (words.Contains(ImportBench.Name), words.Contains(SqlBench.Name), words.Contains(PgbenchComparison.Name));
        var (tpcc, tpch) = (words.Contains(TpccComparison.Name), words.Contains(TpchComparison.Name));
        var namesLoads = loads.Count > 0 || imports || sql || pgbench || tpcc || tpch;
        var known = systems.Select(SystemWord).Concat(interfaces.Select(static one => one.Word)).Concat(loads)
            .Concat([ImportBench.Name, SqlBench.Name, PgbenchComparison.Name, TpccComparison.Name, TpchComparison.Name]);
        var chosen = PeerInterface.All
            .Where(one => (systems.Count == 0 || systems.Contains(one)) && (interfaces.Count == 0 || interfaces.Contains(one)))
            .Where(one => loads.Count > 0 || !namesLoads || ImportBench.RunsOn(one));
        return words.Except(known).Any() || !chosen.Any()
            ? null
            : this with
            {
                Interfaces = [.. chosen],
                Loads = namesLoads ? [.. loads] : Loads,
                Imports = imports || !namesLoads,
                Sql = sql || !namesLoads,
                RunsPgbench = pgbench,
                RunsTpcc = tpcc,
                RunsTpch = tpch,
                Rounds = (sql || tpch) && !imports && !pgbench && !tpcc && loads.Count == 0 ? 1 : Rounds,
            };
    }

    private static string SystemWord(PeerInterface one) => one.System.ToLowerInvariant();
}
