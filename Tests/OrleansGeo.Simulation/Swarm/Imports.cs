namespace OrleansGeo.Simulation.Swarm;

/// <summary>
/// One client imports batches into a table of its own, repeats earlier ones with their idempotency keys, and compares the table with what
/// it has written. Meanwhile the table is split, and gets and loses an index, which moves its imports between runs and groups of
/// single writes. Some tables are regional by row.
/// </summary>
internal sealed class Imports : BulkFeature
{
    private const string Imported = "imported batches";
    private const string Repeated = "repeated batches of imports";
    private const int Keys = 30;
    private readonly SortedDictionary<string, string> _rows = new(StringComparer.Ordinal);
    private readonly List<Batch> _batches = [];
    private Batch? _unfinished;
    private bool _wantsIndex;

    public override IEnumerable<string> Events => [Imported, Repeated];

    public override Task RunAsync() => Task.WhenAll(
        RepeatAsync(400, ImportAsync), RepeatAsync(5_000, SplitAsync),
        Prng.Chance(0.5) ? RepeatAsync(8_000, IndexAsync) : Task.CompletedTask);

    public override async Task CheckAsync()
    {
        if (_unfinished is { } last && !await TrySendAsync(last))
        {
            Fail($"{last.Name} is not imported although the faults have ended");
        }

        await CompareAsync();
    }

    protected override TableLocality DrawLocality() => Prng.Chance(0.3) ? new TableLocality.RegionalByRow("region") : base.DrawLocality();

    private async Task ImportAsync()
    {
        if (_unfinished is null && _batches.Count > 0 && Prng.Chance(0.4))
        {
            Run.World.Count(Repeated, await TrySendAsync(Pick(_batches)) ? 1 : 0);
        }
        else if (!await TrySendAsync(_unfinished ??= NewBatch()))
        {
            return;
        }
        else
        {
            _unfinished = null;
            Run.World.Count(Imported);
        }

        await CompareAsync();
    }

    // The expected failures and rows follow from the batches before, because the next batch begins only when this one is complete.
    private Batch NewBatch()
    {
        var (name, kind) = ($"import-{_batches.Count}", Prng.Chance(0.7) ? WriteKind.Put : WriteKind.Insert);
        string[] keys = [.. Enumerable.Range(0, (int)Prng.Between(1, Keys / 2)).Select(_ => PickKey()).Distinct()];
        var created = keys.Count(key => !_rows.ContainsKey(key));
        int[] refused = [.. Enumerable.Range(0, keys.Length).Where(i => kind == WriteKind.Insert && _rows.ContainsKey(keys[i]))];
        foreach (var key in keys.Where((_, i) => !refused.Contains(i)))
        {
            _rows[key] = name;
        }

        var writes = keys.Select(key => new RowWrite(kind, [Datum.FromString(key)], [new("v", Datum.FromString(name))], Precondition.None));
        _batches.Add(new(name, [.. writes], created, refused));
        return _batches[^1];
    }

    // False if some rows have no final answer yet.
    private async Task<bool> TrySendAsync(Batch batch)
    {
        var result = await AskAsync((store, options) =>
            store.ImportRowsAsync(Table, batch.Writes, options with { IdempotencyKey = batch.Name }, default));
        FailedWrite[] failures = [.. result.Value?.Failures.Where(static one => one.Error.Facts?.ContainsKey("committedAt") != true) ?? []];
        if (!result.IsOk || failures.Any(static one => one.Error.Kind is >= GeoErrorKind.IdempotencyInFlight or GeoErrorKind.Conflict))
        {
            return false;
        }

        if (!failures.Select(static one => one.Position).SequenceEqual(batch.Refused)
            || (failures.Length == result.Value.Failures.Length && result.Value.Created != batch.Created))
        {
            Fail($"{batch.Name} must create {batch.Created} rows and refuse [{string.Join(", ", batch.Refused)}], "
                + $"but created {result.Value.Created}, with the failures [{string.Join(", ", failures.AsEnumerable())}]");
        }

        return true;
    }

    private async Task CompareAsync()
    {
        var page = await AskAsync((store, options) => store.ScanAsync(Table, Scan(), ReadBound.Strong, options, default));
        var found = page.Value?.Rows.Select(static row => KeyValuePair.Create(row.Key[0].AsString(), row.Row["v"].AsString()));
        if (found?.SequenceEqual(page.Value!.Next is null ? _rows : _rows.Take(page.Value.Rows.Length)) == false)
        {
            Fail($"the table must have {string.Concat(_rows)}, but has {string.Concat(found)}");
        }
    }

    private async Task SplitAsync()
    {
        if ((await AskAsync((store, options) => store.ListRangesAsync(Table, options, default))).Value is { Items.Length: < 6 } ranges)
        {
            var (range, key) = (Pick(ranges.Items).Id, Datum.FromString(PickKey()));
            await TryAsync($"split {range} at {key}", (store, options) => store.SplitRangeAsync(range, [key], options, default));
        }
    }

    private Task IndexAsync()
    {
        _wantsIndex = !_wantsIndex;
        IndexWork work = _wantsIndex ? new IndexWork.Add(new("byV", ["v"])) : new IndexWork.Drop("byV");
        return TryAsync($"{work} for imports", (store, options) => store.WorkOnIndexAsync(Table, work, options, default));
    }

    private string PickKey() => $"k{Prng.Below(Keys):D2}";

    private sealed record Batch(string Name, ImmutableArray<RowWrite> Writes, int Created, int[] Refused);
}
