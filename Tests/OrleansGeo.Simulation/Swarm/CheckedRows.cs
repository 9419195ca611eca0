namespace OrleansGeo.Simulation.Swarm;

/// <summary>
/// Clients insert rows whose keys come from a sequence, and move a number of one row around the limit of a check, which is added and
/// dropped meanwhile. Each insert must make exactly one row, and no row may violate the check while the table has it.
/// </summary>
internal sealed class CheckedRows : SwarmFeature
{
    private const string Added = "checks added";
    private const string Refused = "writes refused by a check";

    private static readonly TableRef s_table = new("checked", "Rows");
    private static readonly ImmutableArray<Datum> s_counter = [Datum.FromInt64(0)];

    private readonly List<long> _inserted = [];
    private long _sum;

    public override IEnumerable<string> Events => [Added, Refused];

    public override async Task SetUpAsync()
    {
        var locality = Pick<TableLocality>(
            [new TableLocality.Regional(Pick(Run.Regions)), new TableLocality.Global(), new TableLocality.RegionalByRow("home")]);
        ImmutableArray<ColumnSpec> columns =
        [
            new("id", DatumType.Int64) { Sequence = new() }, new("token", DatumType.Int64),
            new("n", DatumType.Int64) { SqlType = "integer" }, new("at", DatumType.Timestamp, DefaultFunction: "now()"),
        ];
        var spec = new TableSpec(s_table.Table, columns, ["id"], locality);
        await MustAsync((store, options) =>
            store.CreateDatabaseAsync(new(s_table.Database, Run.Regions[0], Run.Regions), options, default));
        await MustAsync((store, options) => store.CreateTableAsync(s_table.Database, spec, options, default));
        await MustAsync((store, options) => store.WriteRowAsync(s_table, Write(WriteKind.Put, s_counter, "n", 0), options, default));
    }

    public override Task RunAsync() => Task.WhenAll(
        RepeatAsync(800, InsertAsync), RepeatAsync(300, AddAsync), RepeatAsync(300, AddAsync), RepeatAsync(1_500, ToggleCheckAsync));

    public override async Task CheckAsync()
    {
        var rows = (await MustAsync((store, options) => store.ScanAsync(s_table, Scan(), ReadBound.Strong, options, default))).Rows;
        var tokens = rows.Skip(1).Select(static row => row.Row["token"].AsInt64()).Order();
        if (!tokens.SequenceEqual(_inserted) || rows[0].Row["n"].AsInt64() != _sum)
        {
            Fail($"the table must have the sum {_sum} and the rows [{string.Join(", ", _inserted)}], "
                + $"but has {rows[0].Row["n"]} and [{string.Join(", ", tokens)}]");
        }
    }

    private static RowWrite Write(WriteKind kind, ImmutableArray<Datum> key, string column, long value) =>
        new(kind, key, [new(column, Datum.FromInt64(value))], Precondition.None);

    private async Task InsertAsync()
    {
        var token = Run.World.NowMicros;
        var insert = Write(WriteKind.Insert, [Datum.Null], "token", token);
        var result = await AskAsync((store, options) => store.WriteRowAsync(s_table, insert, options, default));
        if (TookEffect(result))
        {
            _inserted.Add(token);
        }
        else if (result.Error!.Kind != GeoErrorKind.StorageFull)
        {
            Fail($"an insert was refused: {result.Error}");
        }
    }

    // The number tends to zero, so that it often crosses the limit.
    private async Task AddAsync()
    {
        var step = Prng.Chance(_sum < 0 ? 0.8 : 0.3) ? 1 : -1;
        var increment = Write(WriteKind.Increment, s_counter, "n", step);
        var result = await AskAsync((store, options) => store.WriteRowAsync(s_table, increment, options, default));
        _sum += TookEffect(result) ? step : 0;
        Run.World.Count(Refused, result.Error?.Code == "check-violation" ? 1 : 0);
    }

    private async Task ToggleCheckAsync()
    {
        var begun = await TryAsync("add a check", (store, options) => store.AddCheckAsync(s_table, new("c", "n >= 0"), options, default));
        if (begun is null || (await EndOfAsync(begun)).State != OperationState.Done)
        {
            return;
        }

        Run.World.Count(Added);
        for (var i = 0; i < 4; i++, await DelayAsync(1, 500))
        {
            var read = await AskAsync((store, options) => store.ReadRowAsync(s_table, s_counter, ReadBound.Strong, options, default));
            if (read.Value?.Row["n"].AsInt64() < 0)
            {
                Fail($"a row has {read.Value.Row["n"]}, although the table has a check that forbids it");
            }
        }

        await TryAsync(
            "drop the check", (store, options) => store.AlterTableAsync(s_table, new TableAlteration.DropCheck("c"), options, default));
    }
}
