using OrleansGeo.Hosting;

namespace OrleansGeo.Simulation.Scenarios;

/// <summary>
/// Clients in three regions send the same requests with the same idempotency keys. Each client names its own region. The requests write
/// rows with generated keys or generated unique codes. Other clients move and delete these rows, and random faults occur. Then 25 hours
/// pass, so that all idempotency records expire, and the clients continue. In the end each key must be in one region, and no two rows may
/// have the same code.
/// </summary>
internal sealed class RepeatedRequests : ISimulation
{
    /// <summary>Counts requests that wrote rows.</summary>
    public const string Made = "successful requests";

    /// <summary>Counts requests that were rejected after 25 hours because their row exists.</summary>
    public const string Expired = "requests repeated after their record expired";

    private const int Requests = 10;
    private const long FirstMicros = 9_000_000;
    private const long SecondMicros = 4_000_000;
    private const long DayMs = 25 * 3_600_000;
    private static readonly TableRef s_table = new("geo", "notes");
    private static readonly string[] s_regions = ["us-east1", "us-west1", "europe-west1"];

    private readonly ScenarioHost _host;
    private readonly List<Datum> _known = [];
    private readonly bool _hasCodes;
    private int _working;
    private bool _isOver;
    private bool _isLate;

    /// <summary>Starts a cluster and creates the table.</summary>
    public RepeatedRequests(SimWorld world)
    {
        _host = new(world, static options => options with { CollectMicros = 500_000 });
        _hasCodes = world.Seed % 2 == 0;
        var spec = new TableSpec(
            s_table.Table,
            [
                new("id", DatumType.Uuid, DefaultFunction: "gen_random_uuid()"),
                new("code", DatumType.Uuid, DefaultFunction: "gen_random_uuid()"),
                new("v", DatumType.Int64),
            ],
            ["id"],
            new TableLocality.RegionalByRow("home"))
        {
            Indexes = _hasCodes ? [new("by-code", ["code"], Unique: true)] : [],
        };
        Expect(_host.Ask(1, store => store.CreateTableAsync("geo", spec, new(TimeSpan.FromSeconds(30)), CancellationToken.None)));
    }

    /// <inheritdoc />
    public string? Execute()
    {
        var world = _host.World;
        var start = world.NowMicros;
        var faults = new FaultSettings { StartMicros = start + 500_000, HealMicros = start + FirstMicros - 3_000_000 };
        FaultPlan.Draw(world.Prng.Fork(5), WanTopology.Demo, faults).Schedule(world, _host.Cluster);
        Work(FirstMicros, 100);
        _host.AwaitReady();
        foreach (var node in _host.Nodes)
        {
            _host.Cluster.JumpClock(node, DayMs);
        }

        _isLate = true;
        _host.RunFor(2_000);
        Work(SecondMicros, 200);
        return Compare();
    }

    private void Work(long micros, ulong fork)
    {
        _isOver = false;
        foreach (var node in _host.Nodes)
        {
            var prng = _host.World.Prng.Fork(fork + (ulong)node.Value);
            _working++;
            _host.Begin(() => ClientAsync(node, prng));
        }

        _host.World.RunFor(micros);
        _isOver = true;
        _host.RunUntil(() => _working == 0, 90_000, "a client still waits for an answer");
    }

    private async Task ClientAsync(NodeId node, Prng prng)
    {
        while (!_isOver)
        {
            await Task.Delay(TimeSpan.FromMilliseconds(prng.Between(1, 150)), _host.Time);
            if (_host.StoreOf(node) is not { } store)
            {
                continue;
            }

            var request = prng.Below(Requests);
            var region = prng.Chance(0.6) ? ScenarioHost.RegionOf(node) : prng.Chance(0.5) ? s_regions[prng.Below(3)] : null;
            var options = new RequestOptions(TimeSpan.FromSeconds(3), $"request-{request}") { Region = region };
            if (_known.Count > 0 && prng.Chance(0.3))
            {
                await ChangeAsync(store, prng);
            }
            else if (request % 3 == 0)
            {
                var both = new TransactionRequest(TransactionIsolation.Serializable, [], [], [Insert(), Insert()]);
                Note(await store.TransactAsync("geo", both, options, CancellationToken.None), static made => made.Writes[0].Key[0]);
            }
            else
            {
                // It is a client error to use one idempotency key for two rows, but the code must still be unique.
                var write = request % 3 == 1 ? Insert().Write : Put(new Guid(request, 0, 0, new byte[8]), prng.Below(2));
                Note(await store.WriteRowAsync(s_table, write, options, CancellationToken.None), static made => made.Key[0]);
            }
        }

        _working--;
    }

    private static TransactionWrite Insert() => new(
        s_table.Table, new(WriteKind.Insert, [Datum.Null], [new("v", Datum.FromInt64(1))], Precondition.None));

    private static RowWrite Put(Guid row, int which) => new(
        WriteKind.Put, [Datum.FromUuid(new([.. row.ToByteArray()[..15], (byte)which]))], [new("v", Datum.FromInt64(1))], Precondition.None);

    private void Note<T>(GeoResult<T> result, Func<T, Datum> key)
        where T : class
    {
        if (result.Value is { } made && !_known.Contains(key(made)))
        {
            _known.Add(key(made));
        }

        _host.World.Count(Made, result.IsOk ? 1 : 0);
        _host.World.Count(Expired, _isLate && result.Error?.Code == "row-exists" ? 1 : 0);
    }

    private async Task ChangeAsync(IGeoStore store, Prng prng)
    {
        ImmutableArray<Datum> key = [_known[prng.Below(_known.Count)]];
        var write = prng.Chance(0.2)
            ? new RowWrite(WriteKind.Delete, key, [], Precondition.None)
            : new RowWrite(WriteKind.Merge, key, [new("home", Datum.FromString(s_regions[prng.Below(3)]))], Precondition.None);
        await store.WriteRowAsync(s_table, write, new(TimeSpan.FromSeconds(3)), CancellationToken.None);
    }

    private string? Compare()
    {
        var scan = new ScanRequest([], null, null, [], false, 1_000, null);
        var rows = Expect(_host.Ask(1, store => store.ScanAsync(
            s_table, scan, ReadBound.Strong, new(TimeSpan.FromSeconds(30)), CancellationToken.None))).Rows;
        foreach (var column in _hasCodes ? (string[])["id", "code"] : ["id"])
        {
            if (rows.GroupBy(row => row.Row[column]).FirstOrDefault(static group => group.Count() > 1) is { } twice)
            {
                return $"{twice.Count()} rows have the {column} {twice.Key}, in "
                    + string.Join(" and ", twice.Select(static row => row.Row["home"]));
            }
        }

        return null;
    }

    private T Expect<T>(GeoResult<T> result)
        where T : class
    {
        if (!result.IsOk)
        {
            _host.World.Fail($"a request was rejected: {result.Error}");
        }

        return result.Value!;
    }
}
