namespace OrleansGeo.Simulation.Swarm;

/// <summary>Indexes are added, compared with their rows, and dropped. <see cref="PastReads"/> scans by them.</summary>
internal sealed class IndexChanges : SwarmFeature
{
    private const string Verified = "indexes verified";
    private int _indexes;

    public override IEnumerable<string> Events => [Verified];

    public override Task RunAsync()
    {
        Cluster.Residency.AllowsMarksInSystemData = true;
        return RepeatAsync(3_000, async () =>
        {
            // Clients of single rows write no value twice.
            var (table, isUnique) = (Pick(Run.Tables), Run.Options.Transactions is null && Prng.Chance(0.5));
            await WorkAsync(table, RecordOf(table).Spec.Indexes is [var index, ..] && Prng.Chance(0.7)
                ? Prng.Chance(0.5) ? new IndexWork.Drop(index.Name) : new IndexWork.Verify(index.Name)
                : new IndexWork.Add(new($"index{++_indexes}", ["v"], isUnique)));
        });
    }

    public override async Task CheckAsync()
    {
        foreach (var table in Run.Tables)
        {
            foreach (var index in RecordOf(table).Spec.Indexes)
            {
                await WorkAsync(table, new IndexWork.Verify(index.Name));
            }
        }
    }

    private async Task WorkAsync(TableRef table, IndexWork work)
    {
        var text = $"{work.GetType().Name} {work.Name} of {table.Table}";
        if (await TryAsync(text, (store, options) => store.WorkOnIndexAsync(table, work, options, default)) is not { } begun)
        {
            return;
        }

        // A verification reads at one timestamp, whose versions may be collected meanwhile.
        var ended = await EndOfAsync(begun);
        if (ended.Faults > 0 || (ended.State != OperationState.Done && !(work is IndexWork.Verify && CollectsVersions)))
        {
            Fail($"{ended}: {string.Join(", ", ended.Findings.Select(static finding => $"{finding.Fault} {finding.Key[0]}"))}");
        }

        Run.World.Count(Verified, work is IndexWork.Verify ? 1 : 0);
    }
}

/// <summary>
/// Columns are added, widened, made not nullable and dropped, and the column that clients use is renamed. No client writes the new columns,
/// so every row must have their defaults.
/// </summary>
internal sealed class ColumnChanges : SwarmFeature
{
    private const string Changed = "columns changed";
    private int _names;

    public override IEnumerable<string> Events => [Changed];

    public override Task RunAsync() => RepeatAsync(3_000, async () =>
    {
        var table = Pick(Run.Tables);
        var (name, number) = ($"c{++_names}", Datum.FromInt64(_names));
        var added = new TableChange([new(name, DatumType.Int64, Default: number)]);
        await MustAsync((store, options) => store.ChangeTableAsync(table, added, options, default));
        await DelayAsync(1, 1_500);
        var rows = (await AskAsync((store, options) => store.ScanAsync(table, Scan(), ReadBound.Strong, options, default))).Value?.Rows;
        if (rows?.FirstOrDefault(row => row.Row[name] != number) is { } wrong)
        {
            Fail($"{wrong.Key[0]} of {table.Table} lacks the default of {name}: {string.Join(", ", wrong.Row.Values)}");
        }

        await AlterAsync(table, name);
        Run.World.Count(Changed);
    });

    private async Task AlterAsync(TableRef table, string column)
    {
        if (Prng.Chance(0.2))
        {
            await TryAsync($"{column} forbids null", (store, options) => store.ForbidNullAsync(table, column, options, default));
            return;
        }

        var change = Pick<TableAlteration>(
        [
            new TableAlteration.DropColumn(column), new TableAlteration.WidenColumn(column, DatumType.Decimal),
            new TableAlteration.RenameColumn(RecordOf(table).Spec.Columns[1].Name, $"v{_names}"),
        ]);
        await TryAsync($"{change} in {table.Table}", (store, options) => store.AlterTableAsync(table, change, options, default));
    }
}

/// <summary>
/// The rows of another table expire after seconds: a read must miss a row exactly if its timestamp is at or after the expiry, and at the
/// end the rows must be removed. The rows of the clients expire long after the run, so their checkers find any that expires early.
/// </summary>
internal sealed class ExpiringRows : SwarmFeature
{
    private const string Expired = "reads of expired rows";
    private const int RowsMax = 12;
    private static readonly TableRef s_table = new(SimRun.Database, "sessions");
    private readonly List<(string Key, long UntilMs)> _rows = [];

    public override IEnumerable<string> Events => [Expired];

    public override async Task SetUpAsync()
    {
        ImmutableArray<ColumnSpec> columns = [new("k", DatumType.String), new("v", DatumType.String), new("until", DatumType.Timestamp)];
        var spec = new TableSpec(s_table.Table, columns, ["k"], Run.Options.Locality, SurvivalGoal.Zone)
        {
            Expiry = TableExpiry.At("until"),
            Indexes = Prng.Chance(0.5) ? [new("by-until", ["until"])] : [],
        };
        await MustAsync((store, options) => store.CreateTableAsync(s_table.Database, spec, options, default));
        foreach (var table in Run.Tables)
        {
            await MustAsync(
                (store, options) => store.SetExpiryAsync(table, TableExpiry.AfterLastWrite(TimeSpan.FromHours(2)), options, default));
        }
    }

    public override Task RunAsync() =>
        RepeatAsync(500, () => _rows.Count == 0 || (_rows.Count < RowsMax && Prng.Chance(0.5)) ? WriteAsync() : ReadAsync());

    // Clocks that jumped back may not have reached the expiry yet.
    public override string? FirstUnsettled() => _rows
        .Where(row => Run.Versions.Of(s_table, row.Key) is [.., { Value: not null }]
            && Running.All(node => node.Clock.Peek().WallMillis >= row.UntilMs))
        .Select(static row => $"the expired row {row.Key} is not removed").FirstOrDefault();

    private async Task WriteAsync()
    {
        var (key, until) = ($"s{_rows.Count}", Run.Time.GetUtcNow().ToUnixTimeSeconds() + Prng.Between(1, 5));
        var write = new RowWrite(
            WriteKind.Put, [Datum.FromString(key)], [new("v", Datum.FromString(key)), new("until", Datum.FromTimestamp(until, 0))],
            Precondition.None);
        if (TookEffect(await AskAsync((store, options) => store.WriteRowAsync(s_table, write, options, default))))
        {
            _rows.Add((key, until * 1000));
        }
    }

    private async Task ReadAsync()
    {
        var (key, untilMs) = Pick(_rows);
        var read = await AskAsync(
            (store, options) => store.ReadRowsAsync(s_table, [[Datum.FromString(key)]], ReadBound.Strong, options, default));
        if (read is { Value.Items: [var row], Meta.ReadTimestamp: { } at })
        {
            Run.World.Count(Expired, row is null ? 1 : 0);
            if (row is null != at.WallMillis >= untilMs)
            {
                Fail($"{key} expires at {HlcTimestamp.FromMillis(untilMs)}, and a read at {at} {(row is null ? "missed" : "found")} it");
            }
        }
    }
}
