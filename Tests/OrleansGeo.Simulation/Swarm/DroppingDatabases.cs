namespace OrleansGeo.Simulation.Swarm;

/// <summary>
/// A database is written, dropped, replaced by another of its name, and brought back or purged. Its table must always have exactly its
/// acknowledged rows. A read at an earlier time must have the rows that the name had then, or fail.
/// </summary>
internal sealed class DroppingDatabases : SwarmFeature
{
    private const string Undropped = "dropped databases brought back";
    private const string Refused = "reads of a replaced database refused";
    private static readonly TableRef s_table = new("undo", "t");

    private List<string> _rows = [];

    public override double Chance => 0.15;

    public override IEnumerable<string> Events => [Undropped, Refused];

    public override Task SetUpAsync() => CreateAsync();

    public override Task RunAsync() => RepeatAsync(1_500, StepAsync);

    public override Task CheckAsync() => CompareAsync();

    private async Task StepAsync()
    {
        await WriteAsync();
        var (rows, at) = (_rows, await CompareAsync());
        var kept = await DropAsync();
        if (Prng.Chance(0.5))
        {
            await CreateAsync();
            await WriteAsync();
            await ReadReplacedAsync(at);
            if (Prng.Chance(0.3))
            {
                await TryAsync("purge", (store, options) => store.PurgeDatabaseAsync(kept, options, default));
                return;
            }

            await DropAsync();
        }

        await DelayAsync(1, 1_000);
        await UndropAsync(kept, rows);
    }

    private async Task<string> DropAsync()
    {
        Run.Note("drop database");
        var force = Prng.Chance(0.5);
        var dropped = await MustAsync((store, options) => store.DropDatabaseWithTablesAsync(s_table.Database, force, options, default));
        return $"{s_table.Database}@{dropped.Id}";
    }

    private async Task UndropAsync(string kept, List<string> rows)
    {
        if (await TryAsync("undrop database", (store, options) => store.UndropDatabaseAsync(kept, null, options, default)) is not null)
        {
            _rows = rows;
            Run.World.Count(Undropped);
            return;
        }

        // A dropped database is removed with the old versions.
        if (!CollectsVersions)
        {
            Fail($"{kept} cannot be brought back");
        }

        await CreateAsync();
    }

    private async Task CreateAsync()
    {
        var database = new DatabaseSpec(s_table.Database, Pick(Run.Regions), Run.Regions);
        var locality = Pick<TableLocality>(
            [new TableLocality.Regional(), new TableLocality.Global(), new TableLocality.RegionalByRow("home")]);
        var spec = new TableSpec(s_table.Table, [new("k", DatumType.String)], ["k"], locality);
        await MustAsync((store, options) => store.CreateDatabaseAsync(database, options, default));
        await MustAsync((store, options) => store.CreateTableAsync(s_table.Database, spec, options, default));
        _rows = [];
    }

    private async Task WriteAsync()
    {
        var key = $"r{Run.World.NowMicros}";
        var write = new RowWrite(WriteKind.Put, [Datum.FromString(key)], [], Precondition.None);
        if (TookEffect(await AskAsync((store, options) => store.WriteRowAsync(s_table, write, options, default))))
        {
            _rows.Add(key);
        }
    }

    // Returns the version of a row, at which the table had its name.
    private async Task<HlcTimestamp?> CompareAsync()
    {
        var page = await MustAsync((store, options) => store.ScanAsync(s_table, Scan(), ReadBound.Strong, options, default));
        var rows = page.Rows.Select(static row => row.Key[0].AsString()).ToList();
        if (!rows.SequenceEqual(_rows.Order(StringComparer.Ordinal)))
        {
            Fail($"the table has [{string.Join(", ", rows)}], but [{string.Join(", ", _rows)}] were acknowledged");
        }

        return page.Rows.IsEmpty ? null : page.Rows[0].Version;
    }

    private async Task ReadReplacedAsync(HlcTimestamp? then)
    {
        if (then is not { } at)
        {
            return;
        }

        var read = await AskAsync((store, options) => store.ScanAsync(s_table, Scan(), new ReadBound.At(at), options, default));
        if (read.Value is { Rows.IsEmpty: true })
        {
            Fail($"a read at {at} has no rows, although the database of that time had some");
        }

        Run.World.Count(Refused);
    }
}
