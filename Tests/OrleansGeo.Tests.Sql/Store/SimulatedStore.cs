using OrleansGeo.Hosting;
using OrleansGeo.Simulation;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Sql;
using OrleansGeo.Sql.Running;

namespace OrleansGeo.Tests.Sql.Store;

/// <summary>The way in which a request is made. None of it may change a result.</summary>
/// <param name="Node">The called node. The first three are in the primary region.</param>
internal sealed record SqlCall(int Node, bool PushesDown, bool HasParameters, ReadBound Bound)
{
    public static SqlCall Plain { get; } = new(1, PushesDown: true, HasParameters: false, ReadBound.Strong);

    public static SqlCall Draw(Prng random) => new(1 + random.Below(9), random.Chance(0.7), random.Chance(0.4), ReadBound.Strong);
}

/// <summary>Executes SQL through <see cref="IGeoStore"/> on nine simulated nodes. Use it on one thread only.</summary>
internal sealed class SimulatedStore
{
    /// <summary>After <see cref="Settle"/>, a read that is this stale sees every write.</summary>
    public static readonly TimeSpan Staleness = TimeSpan.FromSeconds(1);

    private const string Database = "geo";

    // Virtual time costs heartbeats, so the regions are close to each other.
    private static readonly WanTopology s_topology = WanTopology.Demo with { Links = [], RegionRttMs = 4, ZoneRttMs = 0.4 };
    private static readonly RequestOptions s_patient = new(TimeSpan.FromSeconds(60));

    private readonly ScenarioHost _host;

    /// <summary>Starts the nodes.</summary>
    /// <param name="seed">The seed of the simulation.</param>
    /// <param name="scansInPieces">Whether even a scan of a few rows continues beside the node's thread, in several pieces. Repeated
    /// scans then read batches of columns.</param>
    public SimulatedStore(ulong seed, bool scansInPieces = false) => _host = new(
        new SimWorld(seed),
        options => scansInPieces ? options with { WorkLimits = new(2, 8) { QuietMs = 0 }, ColumnBatchBytes = 1 << 20 } : options,
        syncMicros: 100, s_topology);

    /// <summary>The statements that have prepared the tables, and the number of ranges after each round of splits.</summary>
    public List<string> Setup { get; } = [];

    /// <summary>Executes statements that must succeed.</summary>
    public void Prepare(string sql, int node = 1)
    {
        Setup.Add($"{sql}; -- on n{node}");
        var answer = Execute(sql, SqlCall.Plain with { Node = node });
        Assert.True(answer.IsOk, $"seed {_host.World.Seed}: {sql}: {answer.Error}");
    }

    /// <summary>Creates a table as REST does, without declared types.</summary>
    public void Create(TableSpec table) =>
        Assert.True(_host.Ask(1, store => store.CreateTableAsync(Database, table, s_patient, default)).IsOk);

    /// <summary>Splits each range of a table near its middle, unless it has too few keys.</summary>
    public void Split(string table)
    {
        foreach (var range in RangesOf(table))
        {
            _host.Ask(1, store => store.SplitRangeAsync(range.Id, null, s_patient, default));
        }

        Setup.Add($"-- {table} has {RangesOf(table).Length} ranges");
    }

    // The versions of a global table are a little ahead of the clock.
    public void Settle() => _host.RunFor((long)Staleness.TotalMilliseconds + 750);

    public List<string> Run(string sql) => Run(SqlCall.Plain, sql)[0];

    /// <summary>Executes statements in one request. Returns the lines of each result; after an error, that error for each.</summary>
    public List<string>[] Run(SqlCall call, params string[] statements)
    {
        var answer = Execute(string.Join("; ", statements), call);
        return answer.IsOk ? [.. statements.Zip(answer.Value.Items, StoreValues.Lines)]
            : [.. statements.Select(_ => ResultText.Error(answer.Error.Facts![SqlFacts.State], answer.Error.Detail))];
    }

    private ImmutableArray<RangeInfo> RangesOf(string table) =>
        _host.Ask(1, store => store.ListRangesAsync(new(Database, table), s_patient, default)).Value!.Items;

    private GeoResult<SqlResults> Execute(string sql, SqlCall call)
    {
        var text = call.HasParameters ? StoreValues.WithParameters(sql) : new(sql, []);
        PlantedBug.Active = call.PushesDown ? null : RequestRun.WithoutPushdown;
        try
        {
            return _host.Ask(call.Node, store => store.ExecuteSqlAsync(Database, text, call.Bound, s_patient, default));
        }
        catch (Exception bug)
        {
            throw new InvalidOperationException($"GEO_SEED={_host.World.Seed}, {call}: {sql}\n{string.Join('\n', Setup)}", bug);
        }
        finally
        {
            PlantedBug.Active = null;
        }
    }
}
