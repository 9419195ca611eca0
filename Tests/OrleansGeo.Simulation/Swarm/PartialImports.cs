using OrleansGeo.Protocol;

namespace OrleansGeo.Simulation.Swarm;

/// <summary>
/// Imports of upserts, each with its own subset of the columns. Meanwhile another client increments a column that no upsert has, and must
/// lose no increment. In some tables a new row needs the column <c>n</c>, and in some a check makes the gateway read the stored rows.
/// </summary>
internal sealed class PartialImports() : ImportFeature("imported batches of upserts", "repeated batches of upserts")
{
    private const string Incremented = "increments beside upserts";
    private const string Counter = "counter";
    private static readonly string[] s_columns = ["v", "n"];

    private readonly SortedDictionary<string, Datum[]> _rows = new(StringComparer.Ordinal);
    private readonly SortedDictionary<string, long> _increments = new(StringComparer.Ordinal);
    private bool _needsN;

    public override ulong FirstSeed => 10_000_001;

    public override IEnumerable<string> Events => base.Events.Append(Incremented);

    protected override bool CanImport => Cluster.View.Version >= ClusterVersion.Fourth;

    public override Task RunAsync() => Task.WhenAll(base.RunAsync(), RepeatAsync(150, IncrementAsync));

    public override async Task CheckAsync()
    {
        await base.CheckAsync();
        var page = await AskAsync((store, options) => store.ScanAsync(Table, Scan(), ReadBound.Strong, options, default));
        foreach (var row in page.Value?.Rows ?? [])
        {
            var (key, counted) = (row.Key[0].AsString(), row.Row[Counter].AsInt64());
            if (counted != _increments.GetValueOrDefault(key))
            {
                Fail($"{key} got {_increments.GetValueOrDefault(key)} increments, but its counter is {counted}");
            }
        }
    }

    protected override TableSpec Adapt(TableSpec table)
    {
        _needsN = Prng.Chance(0.4);
        var counter = new ColumnSpec(Counter, DatumType.Int64, Nullable: false, Default: Datum.FromInt64(0));
        var columns = table.Columns.Select(column => _needsN && column.Name == "n" ? column with { Nullable = false } : column);
        var hasCheck = Prng.Chance(0.4);
        return table with { Columns = [.. columns, counter], Checks = hasCheck ? [new("both", $"v <> '' OR {Counter} >= 0")] : [] };
    }

    protected override Batch NewBatch(string name)
    {
        var (writes, created, refused) = (ImmutableArray.CreateBuilder<RowWrite>(), 0, new List<int>());
        foreach (var key in PickKeys())
        {
            KeyValuePair<string, Datum>[] values =
            [
                .. s_columns.Where(_ => Prng.Chance(0.6)).Select(column =>
                    KeyValuePair.Create(column, column == "v" && Prng.Chance(0.2) ? Datum.Null : Datum.FromString(name))),
            ];
            writes.Add(new(WriteKind.Upsert, [Datum.FromString(key)], [.. values], Precondition.None));
            if (_needsN && !_rows.ContainsKey(key) && !Array.Exists(values, static value => value.Key == "n"))
            {
                refused.Add(writes.Count - 1);
                continue;
            }

            created += _rows.TryAdd(key, new Datum[s_columns.Length]) ? 1 : 0;
            Array.ForEach(values, value => _rows[key][Array.IndexOf(s_columns, value.Key)] = value.Value);
        }

        return new(name, writes.ToImmutable(), created, [.. refused]);
    }

    protected override async Task CompareAsync()
    {
        var page = await AskAsync((store, options) => store.ScanAsync(Table, Scan(), ReadBound.Strong, options, default));
        if (page.Value is not { Rows: var rows, Next: var next })
        {
            return;
        }

        var found = string.Concat(rows.Select(static row => Show(row.Key[0].AsString(), s_columns.Select(column => row.Row[column]))));
        var expected = string.Concat(_rows.Take(next is null ? Keys : rows.Length).Select(static row => Show(row.Key, row.Value)));
        if (found != expected)
        {
            Fail($"the table must have {expected}, but has {found}");
        }
    }

    private static string Show(string key, IEnumerable<Datum> values) => $"[{key}: {string.Join(", ", values)}]";

    private async Task IncrementAsync()
    {
        var key = PickKey();
        var write = new RowWrite(WriteKind.Increment, [Datum.FromString(key)], [new(Counter, Datum.FromInt64(1))], Precondition.None);
        if (TookEffect(await AskAsync((store, options) => store.WriteRowAsync(Table, write, options, default))))
        {
            _increments[key] = _increments.GetValueOrDefault(key) + 1;
            Run.World.Count(Incremented);
        }
    }
}
