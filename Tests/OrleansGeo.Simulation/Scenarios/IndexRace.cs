using OrleansGeo.Hosting;

namespace OrleansGeo.Simulation.Scenarios;

/// <summary>
/// Clients in three regions write the same few values of a unique index during random faults. They insert, change, swap, move and delete
/// the same rows. In the end no two rows may have the same value, and the entries of every index must match the rows. The seed selects the
/// locality of the table. In the variant with changing indexes, indexes are added, dropped and cancelled during the run, and the remaining
/// ones are compared.
/// </summary>
internal sealed class IndexRace : ISimulation
{
    /// <summary>Counts successful writes.</summary>
    public const string Made = "writes made";

    /// <summary>Counts writes that were rejected because another row has the value.</summary>
    public const string Taken = "rejected by a unique index";

    /// <summary>Counts indexes that were added or removed.</summary>
    public const string Changed = "indexes added or removed";

    /// <summary>Counts unique indexes that could not be added because rows had the same values.</summary>
    public const string Twice = "indexes that found rows with the same values";

    private const int RowsMax = 8;
    private const int Values = 5;
    private const long EndMicros = 16_000_000;
    private static readonly TableRef s_table = new("geo", "racers");
    private static readonly string[] s_homes = ["us-east1", "us-west1", "europe-west1"];
    private static readonly ImmutableArray<IndexSpec> s_indexes =
        [new("by-email", ["email"], Unique: true), new("by-n", ["n"]) { Storing = ["note"] }];

    private readonly ScenarioHost _host;
    private readonly bool _byRow;
    private readonly bool _changesIndexes;
    private long _lateMicros;
    private int _working;
    private bool _isOver;

    /// <summary>Starts a cluster and creates the table.</summary>
    /// <param name="world">The world.</param>
    /// <param name="changesIndexes">Whether indexes are added and dropped during the run. Otherwise they exist from the beginning.</param>
    public IndexRace(SimWorld world, bool changesIndexes = false)
    {
        var seed = world.Seed;
        _changesIndexes = changesIndexes;
        _host = new(world);
        _byRow = seed % 3 != 0;
        TableLocality locality = _byRow ? new TableLocality.RegionalByRow("home")
            : seed % 2 == 0 ? new TableLocality.Global() : new TableLocality.Regional();
        var spec = new TableSpec(
            s_table.Table,
            [
                new("id", DatumType.String), new("email", DatumType.String), new("n", DatumType.Int64), new("note", DatumType.Int64),
            ],
            ["id"],
            locality)
        {
            Indexes = changesIndexes ? [] : s_indexes,
        };
        Expect(_host.Ask(1, store => store.CreateTableAsync("geo", spec, new(TimeSpan.FromSeconds(30)), CancellationToken.None)));
    }

    /// <inheritdoc />
    public string? Execute()
    {
        var world = _host.World;

        // The rows are in two ranges and all index entries are in the second one, so most writes need both ranges.
        var first = Expect(_host.Ask(1, store => store.ListRangesAsync(s_table, RequestOptions.Default, CancellationToken.None))).Items[0];
        _host.Ask(1, store => store.SplitRangeAsync(first.Id, [Datum.FromString("r4")], RequestOptions.Default, CancellationToken.None));
        var start = world.NowMicros;
        _lateMicros = start + EndMicros - 5_000_000;
        var faults = new FaultSettings { StartMicros = start + 500_000, HealMicros = start + EndMicros - 4_000_000 };
        FaultPlan.Draw(world.Prng.Fork(5), WanTopology.Demo, faults).Schedule(world, _host.Cluster);
        foreach (var node in _host.Nodes)
        {
            var prng = world.Prng.Fork((ulong)(100 + node.Value));
            _working++;
            _host.Begin(() => ClientAsync(node, prng));
        }

        if (_changesIndexes)
        {
            var prng = world.Prng.Fork(99);
            _working++;
            _host.Begin(() => ChangeAsync(prng));
        }

        world.RunFor(EndMicros);
        _isOver = true;
        _host.RunUntil(() => _working == 0, 90_000, "a client still waits for an answer");
        _host.AwaitReady();
        _host.RunFor(5_000);
        if (_changesIndexes)
        {
            Settle();
        }

        return Compare();
    }

    private async Task ChangeAsync(Prng prng)
    {
        while (!_isOver)
        {
            await Task.Delay(TimeSpan.FromMilliseconds(prng.Between(50, 2_500)), _host.Time);
            if (_host.StoreOf(new(1 + (int)prng.Below(9))) is not { } store)
            {
                continue;
            }

            var (index, options) = (s_indexes[(int)prng.Below(2)], new RequestOptions(TimeSpan.FromSeconds(5)));

            // The indexes that exist at the end must have been filled while rows were written.
            var isLate = _host.World.NowMicros > _lateMicros;
            IndexWork work = isLate || prng.Chance(0.6) ? new IndexWork.Add(index) : new IndexWork.Drop(index.Name);
            var begun = await store.WorkOnIndexAsync(s_table, work, options, CancellationToken.None);
            if (begun.IsOk && !isLate && prng.Chance(0.2))
            {
                await store.SteerOperationAsync(begun.Value.Id, OperationCommand.Cancel, options, CancellationToken.None);
            }
            else if (begun.Error is { Kind: GeoErrorKind.Invalid or GeoErrorKind.Unprocessable } wrong)
            {
                _host.World.Fail($"{work} was rejected: {wrong}");
            }
        }

        _working--;
    }

    // Waits for running operations, then adds both indexes. The unique one may fail only if rows have the same values.
    private void Settle()
    {
        AwaitOperations();
        foreach (var index in s_indexes)
        {
            var added = _host.Ask(1, store => store.WorkOnIndexAsync(
                s_table, new IndexWork.Add(index), new(TimeSpan.FromSeconds(30)), CancellationToken.None));
            if (added.Error is not (null or { Code: "index-exists" }))
            {
                _host.World.Fail($"{index.Name} was rejected: {added.Error}");
            }
        }

        AwaitOperations();
        foreach (var operation in Operations())
        {
            _host.World.Count(operation.State == OperationState.Failed ? Twice : Changed);
        }
    }

    private void AwaitOperations()
    {
        var all = Operations();
        _host.RunUntil(
            () => (all = Operations()).All(operation => operation.Ended is not null), 120_000, "an operation on an index does not end");
        if (all.FirstOrDefault(operation => operation.State == OperationState.Failed && operation.Findings.IsEmpty) is { } strange)
        {
            _host.World.Fail($"{strange.What} failed: {strange.Failure}");
        }
    }

    private ImmutableArray<OperationInfo> Operations() => Expect(_host.Ask(
        1, store => store.ListOperationsAsync(new(TimeSpan.FromSeconds(30)), CancellationToken.None))).Items;

    private async Task ClientAsync(NodeId node, Prng prng)
    {
        while (!_isOver)
        {
            await Task.Delay(TimeSpan.FromMilliseconds(prng.Between(1, 120)), _host.Time);
            if (_host.StoreOf(node) is not { } store)
            {
                continue;
            }

            var options = new RequestOptions(TimeSpan.FromSeconds(3), prng.Chance(0.3) ? $"k{node}/{prng.NextUInt64()}" : null);
            var error = prng.Chance(0.2)
                ? (await store.TransactAsync("geo", Swap(prng), options, CancellationToken.None)).Error
                : (await store.WriteRowAsync(s_table, Draw(prng), options, CancellationToken.None)).Error;
            _host.World.Count(Made, error is null ? 1 : 0);
            _host.World.Count(Taken, error?.Code == "unique-violation" ? 1 : 0);
        }

        _working--;
    }

    private RowWrite Draw(Prng prng)
    {
        var kind = (WriteKind)prng.Between(1, 5);
        var values = ImmutableArray.CreateBuilder<KeyValuePair<string, Datum>>();
        if (kind == WriteKind.Increment)
        {
            values.Add(new(prng.Chance(0.5) ? "n" : "note", Datum.FromInt64(1)));
        }
        else if (kind != WriteKind.Delete)
        {
            values.Add(new("email", prng.Chance(0.2) ? Datum.Null : Value(prng)));
            values.Add(new("note", Datum.FromInt64(prng.Below(3))));
            if (_changesIndexes)
            {
                // With changing numbers, a later entry does not hide an entry that was not removed.
                values.Add(new("n", Datum.FromInt64(prng.Below(1_000))));
            }

            if (_byRow && prng.Chance(0.4))
            {
                values.Add(new("home", Datum.FromString(s_homes[prng.Below(3)])));
            }
        }

        return new(kind, Row(prng), values.ToImmutable(), Precondition.None);
    }

    // A transaction that changes the values of two rows, possibly to each other's value.
    private static TransactionRequest Swap(Prng prng)
    {
        var (one, other) = (prng.Below(RowsMax), 1 + prng.Below(RowsMax - 1));
        var writes = new[] { one, (one + other) % RowsMax }.Select(row => new TransactionWrite(s_table.Table, new(
            prng.Chance(0.7) ? WriteKind.Merge : WriteKind.Put, Row(row), [new("email", Value(prng))], Precondition.None)));
        return new(TransactionIsolation.Serializable, [], [], [.. writes]);
    }

    private string? Compare()
    {
        var rows = Scan(null);
        var indexes = Expect(_host.Ask(
            1, store => store.GetTableAsync(s_table, ReadBound.Strong, RequestOptions.Default, CancellationToken.None))).Spec.Indexes;
        var twice = rows.Where(row => !row["email"].IsNull).GroupBy(row => row["email"]).FirstOrDefault(group => group.Count() > 1);
        if (twice is null != indexes.Any(static index => index.Unique))
        {
            return twice is null ? "no two rows have the same email, and there is no unique index on it"
                : $"{twice.Key} must be unique, but {string.Join(" and ", twice.Select(row => row["id"]))} have it";
        }

        foreach (var (index, columns) in indexes.Select(static one => (one.Name, (string[])["id", .. one.Columns, .. one.Storing])))
        {
            // A scan of columns that the index contains reads the index only.
            var (entries, expected) = (Scan(index, columns).Select(Show).Order(), rows.Select(Show).Order());
            if (!entries.SequenceEqual(expected))
            {
                return $"{index} holds {string.Join(", ", entries)}; the rows are {string.Join(", ", expected)}";
            }

            string Show(Row row) => string.Join('/', columns.Select(column => row[column]));
        }

        return null;
    }

    private List<Row> Scan(string? index, params string[] columns)
    {
        var scan = new ScanRequest([], null, null, [], false, 1_000, null) { Index = index, Columns = [.. columns] };
        return [.. Expect(_host.Ask(1, store => store.ScanAsync(
            s_table, scan, ReadBound.Strong, new(TimeSpan.FromSeconds(30)), CancellationToken.None))).Rows.Select(row => row.Row)];
    }

    private static ImmutableArray<Datum> Row(Prng prng) => Row(prng.Below(RowsMax));

    private static ImmutableArray<Datum> Row(int row) => [Datum.FromString($"r{row}")];

    private static Datum Value(Prng prng) => Datum.FromString($"e{prng.Below(Values)}");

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
