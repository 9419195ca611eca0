namespace OrleansGeo.Simulation.Swarm;

/// <summary>
/// A table of another database is written, renamed, dropped, brought back or purged, and created again under its name. It must always have
/// exactly its acknowledged rows. The feed of the database must deliver each of them, or say that it is too late.
/// </summary>
internal sealed class DroppingTables : SwarmFeature
{
    private const string Compared = "dropped tables compared";
    private static readonly TableRef s_table = new("drops", "t");

    private readonly List<string> _rows = [];
    private readonly SortedSet<string> _written = new(StringComparer.Ordinal);
    private ChangeRequest _feed = new(s_table.Database, null, ChangeStart.Rows) { WithDrops = true };
    private bool _isFeedLate;

    public override double Chance => 0.2;

    public override IEnumerable<string> Events => [Compared];

    public override async Task SetUpAsync()
    {
        var database = new DatabaseSpec(s_table.Database, Run.Regions[0], Run.Regions);
        await MustAsync((store, options) => store.CreateDatabaseAsync(database, options, default));
        await CreateAsync();
        await ReadFeedAsync();
    }

    public override Task RunAsync() => Task.WhenAll(RepeatAsync(1_500, StepAsync), RepeatAsync(1_000, ReadFeedAsync));

    public override async Task CheckAsync()
    {
        await CompareAsync(s_table);
        for (var page = 0; page < 100 && _written.Count > 0 && !_isFeedLate; page++)
        {
            await ReadFeedAsync();
            await DelayAsync(100, 200);
        }

        if (_written.Count > 0 && !_isFeedLate)
        {
            Fail($"the feed has skipped {string.Join(", ", _written)}");
        }
    }

    private async Task StepAsync()
    {
        var key = $"r{Run.World.NowMicros}";
        var write = new RowWrite(WriteKind.Put, [Datum.FromString(key)], [new("v", Datum.FromString(key))], Precondition.None);
        _written.Add(key);
        if (TookEffect(await AskAsync((store, options) => store.WriteRowAsync(s_table, write, options, default))))
        {
            _rows.Add(key);
        }
        else
        {
            _written.Remove(key);
        }

        if (Prng.Chance(0.5))
        {
            await CompareAsync(s_table);
            await (Prng.Chance(0.3) ? RenameAsync() : DropAsync());
        }
    }

    private async Task RenameAsync()
    {
        var (other, rename) = (s_table with { Table = "other" }, new TableAlteration.Rename("other"));
        if (await TryAsync("rename", (store, options) => store.AlterTableAsync(s_table, rename, options, default)) is not null)
        {
            await CompareAsync(s_table);
            await MustAsync((store, options) => store.AlterTableAsync(other, new TableAlteration.Rename(s_table.Table), options, default));
        }
    }

    private async Task DropAsync()
    {
        Run.Note("drop");
        var id = (await MustAsync((store, options) => store.DropTableAsync(s_table, options, default))).Id;
        var dropped = s_table with { Table = $"{s_table.Table}@{id}" };
        await DelayAsync(1, 1_000);

        // A dropped table is removed with the old versions.
        if (!CollectsVersions)
        {
            await CompareAsync(dropped);
        }

        if (Prng.Chance(0.5)
            && await TryAsync("undrop", (store, options) => store.UndropTableAsync(dropped, null, options, default)) is not null)
        {
            return;
        }

        if (Prng.Chance(0.5))
        {
            await TryAsync("purge", (store, options) => store.PurgeTableAsync(dropped, options, default));
        }

        await CreateAsync();
    }

    private async Task CreateAsync()
    {
        var locality = Pick<TableLocality>(
            [new TableLocality.Regional(Pick(Run.Regions)), new TableLocality.Global(), new TableLocality.RegionalByRow("home")]);
        var spec = new TableSpec(s_table.Table, [new("k", DatumType.String), new("v", DatumType.String)], ["k"], locality);
        Run.Note($"create {locality}");
        await MustAsync((store, options) => store.CreateTableAsync(s_table.Database, spec, options, default));
        _rows.Clear();
    }

    private async Task CompareAsync(TableRef table)
    {
        var page = await MustAsync((store, options) => store.ScanAsync(table, Scan(), ReadBound.Strong, options, default));
        var rows = page.Rows.Select(static row => row.Key[0].AsString()).ToList();
        if (!rows.SequenceEqual(_rows.Order(StringComparer.Ordinal)))
        {
            Fail($"{table.Table} has [{string.Join(", ", rows)}], but [{string.Join(", ", _rows)}] were acknowledged");
        }

        Run.World.Count(Compared);
    }

    private async Task ReadFeedAsync()
    {
        if (_isFeedLate)
        {
            return;
        }

        var read = await AskAsync((store, options) => store.ReadChangesAsync(_feed, options, default));
        if (read.IsOk)
        {
            _written.ExceptWith(read.Value.Changes.Select(static change => change.Row?["v"].AsString()).OfType<string>());
            _feed = _feed with { Start = new ChangeStart.After(read.Value.Cursor) };
        }
        else if (read.Error.Kind == GeoErrorKind.TooOld)
        {
            _isFeedLate = true;
        }
        else
        {
            Fail($"the feed was refused: {read.Error}");
        }
    }
}
