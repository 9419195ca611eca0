using OrleansGeo.Hosting;

namespace OrleansGeo.Simulation.Scenarios;

/// <summary>
/// An operator changes the columns and the name of a table during random faults, drops the table and brings it back. Clients on all nodes
/// keep using the first names and types, and repeat each request until it has an answer. No such request may be refused, every increment
/// must count once, and existing rows must keep their default. A new column must not have the values of a dropped one, and a column that
/// was made not nullable must have no null. The seed selects the locality of the table.
/// </summary>
internal sealed class ColumnChurn : ISimulation
{
    /// <summary>Counts increments under the first names.</summary>
    public const string Added = "increments by old clients";

    /// <summary>Counts columns that were dropped.</summary>
    public const string Replaced = "columns dropped and added";

    /// <summary>Counts checks that found no null.</summary>
    public const string Required = "columns made not nullable";

    /// <summary>Counts checks that found a null.</summary>
    public const string FoundNull = "checks that found a null";

    /// <summary>Counts tables that were brought back.</summary>
    public const string Undropped = "tables brought back";

    private const int Rows = 6;
    private const int Changes = 7;
    private const long EndMicros = 16_000_000;
    private static readonly TableRef s_first = new("geo", "stock");
    private static readonly string[] s_homes = ["us-east1", "us-west1", "europe-west1"];

    private readonly ScenarioHost _host;
    private readonly Prng _operator;
    private readonly bool _byRow;
    private TableRef _table = s_first;
    private string _counter = "n";
    private long _generation;
    private long _sum;
    private long _requests;
    private int _working;
    private bool _isOver;

    /// <summary>Starts a cluster and creates the table with its rows.</summary>
    public ColumnChurn(SimWorld world)
    {
        (_host, _operator, _byRow) = (new(world), world.Prng.Fork(99), world.Seed % 3 == 0);
        TableSpec spec = new(
            s_first.Table,
            [new("id", DatumType.String), new("n", DatumType.Int64), new("must", DatumType.Int64)],
            ["id"],
            _byRow ? new TableLocality.RegionalByRow("home")
                : world.Seed % 3 == 1 ? new TableLocality.Global() : new TableLocality.Regional())
        {
            Indexes = world.Seed % 2 == 0 ? [new("by-must", ["must"])] : [],
        };
        Run(async () =>
        {
            await MustAsync((store, options) => store.CreateTableAsync(s_first.Database, spec, options, default));
            for (var row = 0; row < Rows; row++)
            {
                var put = Write(WriteKind.Put, row, "must", Datum.FromInt64(1));
                await MustAsync((store, options) => store.WriteRowAsync(s_first, put, options, default));
            }

            await AddAsync(new("tier", DatumType.Int64, Default: Datum.FromInt64(-1)));
            await AddAsync(new("x0", DatumType.Int64));
            var range = (await MustAsync((store, options) => store.ListRangesAsync(s_first, options, default))).Items[0].Id;
            await AskAsync(_operator, (store, options) => store.SplitRangeAsync(range, Key(Rows / 2), options, default));
        });
    }

    /// <inheritdoc />
    public string? Execute()
    {
        var (world, start) = (_host.World, _host.World.NowMicros);
        var faults = new FaultSettings { StartMicros = start + 500_000, HealMicros = start + EndMicros - 4_000_000 };
        FaultPlan.Draw(world.Prng.Fork(5), WanTopology.Demo, faults).Schedule(world, _host.Cluster);
        foreach (var node in _host.Nodes)
        {
            var prng = world.Prng.Fork((ulong)(100 + node.Value));
            Repeat(() => UseAsync(prng));
        }

        var change = _operator.Below(Changes);
        Repeat(() => ChangeAsync(change++ % Changes));
        world.RunFor(EndMicros);
        _isOver = true;
        _host.RunUntil(() => _working == 0, 180_000, "a client or the operator still waits for an answer");
        var rows = ImmutableArray<VersionedRow>.Empty;
        Run(async () => rows = await CheckRowsAsync());
        var sum = rows.Sum(static row => row.Row["n"].IsNull ? 0 : DatumWidening.To(DatumType.Decimal, row.Row["n"]).AsDecimal());
        return sum == _sum ? null : $"{_sum} increments were acknowledged, but the rows have {sum}";
    }

    private async Task UseAsync(Prng prng)
    {
        await Task.Delay(TimeSpan.FromMilliseconds(prng.Between(1, 300)), _host.Time);
        var row = prng.Below(Rows);
        var write = prng.Below(5) switch
        {
            0 => Write(WriteKind.Merge, row, "must", prng.Chance(0.15) ? Datum.Null : Datum.FromInt64(1)),
            1 => Write(WriteKind.Merge, row, $"x{_generation}", Datum.FromInt64(_generation)),
            2 when _byRow => Write(WriteKind.Merge, row, "home", Datum.FromString(s_homes[prng.Below(s_homes.Length)])),
            _ => Write(WriteKind.Increment, row, "n", Datum.FromInt64(1)),
        };
        var other = new TransactionWrite(s_first.Table, Write(WriteKind.Increment, (row + (Rows / 2)) % Rows, "n", Datum.FromInt64(1)));
        var both = new TransactionRequest(TransactionIsolation.Serializable, [], [], [new(s_first.Table, write), other]);
        var isTransaction = prng.Chance(0.3);
        var error = isTransaction
            ? (await AskAsync(prng, (store, options) => store.TransactAsync(s_first.Database, both, options, default))).Error
            : (await AskAsync(prng, (store, options) => store.WriteRowAsync(s_first, write, options, default))).Error;
        if (error is null)
        {
            var added = (write.Kind == WriteKind.Increment ? 1 : 0) + (isTransaction ? 1 : 0);
            _sum += added;
            _host.World.Count(Added, added);
        }
        else if (write.Kind == WriteKind.Increment || error.Code is not ("null-not-allowed" or "unknown-column"))
        {
            _host.World.Fail($"a request of an old client was refused: {error}");
        }
    }

    private async Task ChangeAsync(int change)
    {
        await Task.Delay(TimeSpan.FromMilliseconds(_operator.Between(1, 300)), _host.Time);
        switch (change)
        {
            case 0:
                var name = _counter == "n" ? "count" : "n";
                await AlterAsync(new TableAlteration.RenameColumn(_counter, name));
                await AlterAsync(new TableAlteration.WidenColumn(_counter = name, DatumType.Decimal));
                break;
            case 1:
                await AlterAsync(new TableAlteration.DropColumn($"x{_generation}"));
                await AddAsync(new($"x{++_generation}", DatumType.Int64));
                _host.World.Count(Replaced);
                break;
            case 2:
                await AlterAsync(new TableAlteration.SetDefault("tier", Datum.FromInt64(_requests)));
                break;
            case 3:
                var renamed = _table with { Table = _table == s_first ? "goods" : s_first.Table };
                await AlterAsync(new TableAlteration.Rename(renamed.Table));
                _table = renamed;
                break;
            case 4:
                await MustAsync((store, options) => store.DropTableAsync(_table, options, default));
                await MustAsync((store, options) => store.UndropTableAsync(_table, s_first.Table, options, default));
                _table = s_first;
                _host.World.Count(Undropped);
                break;
            default:
                await ForbidNullAsync();
                break;
        }

        await CheckRowsAsync();
    }

    private async Task ForbidNullAsync()
    {
        var operation = await MustAsync((store, options) => store.ForbidNullAsync(_table, "must", options, default));
        while (operation.Ended is null)
        {
            await Task.Delay(TimeSpan.FromMilliseconds(100), _host.Time);
            operation = await MustAsync((store, options) => store.GetOperationAsync(operation.Id, options, default));
        }

        _host.World.Count(operation.State == OperationState.Done ? Required : FoundNull);
        if (operation.State == OperationState.Done && (await CheckRowsAsync()).FirstOrDefault(row => row.Row["must"].IsNull) is { } wrong)
        {
            _host.World.Fail($"the column is not nullable, but {wrong.Key[0]} has a null");
        }

        await AlterAsync(new TableAlteration.AllowNull("must"));
    }

    private async Task<ImmutableArray<VersionedRow>> CheckRowsAsync()
    {
        var scan = new ScanRequest([], null, null, [], false, 100, null);
        var rows = (await MustAsync((store, options) => store.ScanAsync(s_first, scan, ReadBound.Strong, options, default))).Rows;
        foreach (var (key, _, row) in rows)
        {
            if (rows.Length != Rows || row["tier"] != Datum.FromInt64(-1)
                || row.Values.Any(static value => value.Key[0] == 'x' && value.Key != $"x{value.Value}"))
            {
                _host.World.Fail($"{key[0]}, one of {rows.Length} rows, has {string.Join(", ", row.Values)}");
            }
        }

        return rows;
    }

    private Task<TableInfo> AlterAsync(TableAlteration alteration) =>
        MustAsync((store, options) => store.AlterTableAsync(_table, alteration, options, default));

    private Task<TableInfo> AddAsync(ColumnSpec column) =>
        MustAsync((store, options) => store.ChangeTableAsync(_table, new([column]), options, default));

    private async Task<T> MustAsync<T>(Func<IGeoStore, RequestOptions, Task<GeoResult<T>>> ask)
        where T : class
    {
        var result = await AskAsync(_operator, ask);
        return result.Value ?? throw new SimFailureException($"a request of the operator was refused: {result.Error}");
    }

    // Repeats a request on any node until it is executed or invalid. A table that is missing was dropped, and will come back.
    private async Task<GeoResult<T>> AskAsync<T>(Prng prng, Func<IGeoStore, RequestOptions, Task<GeoResult<T>>> ask)
        where T : class
    {
        var options = new RequestOptions(TimeSpan.FromSeconds(2), $"k{_requests++}");
        while (true)
        {
            if (_host.StoreOf(new(1 + prng.Below(_host.Nodes.Count))) is { } store && await ask(store, options) is var result
                && (result.IsOk || (result.Error.Code != "table-not-found" && result.Error.Kind is GeoErrorKind.Invalid
                    or GeoErrorKind.Unprocessable or GeoErrorKind.NotFound or GeoErrorKind.AlreadyExists
                    or GeoErrorKind.IdempotencyMismatch)))
            {
                return result;
            }

            await Task.Delay(TimeSpan.FromMilliseconds(50), _host.Time);
        }
    }

    private void Repeat(Func<Task> step)
    {
        _working++;
        _host.Begin(async () =>
        {
            while (!_isOver)
            {
                await step();
            }

            _working--;
        });
    }

    private void Run(Func<Task> work) => _host.World.RunTask(
        _host.Cluster.Driver,
        async () =>
        {
            await work();
            return true;
        },
        120_000_000);

    private static RowWrite Write(WriteKind kind, int row, string column, Datum value) =>
        new(kind, Key(row), [new(column, value)], Precondition.None);

    private static ImmutableArray<Datum> Key(int row) => [Datum.FromString($"r{row}")];
}
