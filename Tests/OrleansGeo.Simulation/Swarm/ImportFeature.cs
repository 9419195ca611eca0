namespace OrleansGeo.Simulation.Swarm;

/// <summary>
/// One client imports batches into a table of its own, repeats earlier ones with their idempotency keys, and compares the table with what
/// it has written. Meanwhile the table is split, and gets and loses an index, which moves its imports between runs and groups of
/// single writes. Some tables are regional by row.
/// </summary>
internal abstract class ImportFeature(string imported, string repeated) : BulkFeature
{
    /// <summary>The number of different keys.</summary>
    protected const int Keys = 30;

    private readonly List<Batch> _batches = [];
    private Batch? _unfinished;
    private bool _wantsIndex;

    public override IEnumerable<string> Events => [imported, repeated];

    /// <summary>False while the cluster would refuse the batches.</summary>
    protected virtual bool CanImport => true;

    public override Task RunAsync() => Task.WhenAll(
        RepeatAsync(400, ImportAsync), RepeatAsync(5_000, SplitAsync),
        Prng.Chance(0.5) ? RepeatAsync(8_000, IndexAsync) : Task.CompletedTask);

    public override async Task CheckAsync()
    {
        // A range that slows its writers is no fault, and refuses single rows of a batch until they are due.
        for (var until = Run.World.NowMicros + PatienceMicros; _unfinished is { } last && await SendAsync(last) is { } error;)
        {
            if (error.Code != "range-too-large" || Run.World.NowMicros > until)
            {
                Fail($"{last.Name} is not imported although the faults have ended: {error}");
                break;
            }

            await DelayAsync(500, 1_500);
        }

        await CompareAsync();
    }

    protected override TableLocality DrawLocality() => Prng.Chance(0.3) ? new TableLocality.RegionalByRow("region") : base.DrawLocality();

    /// <summary>Draws the next batch, and adds it to the expected rows. All earlier batches are complete.</summary>
    protected abstract Batch NewBatch(string name);

    /// <summary>Fails the run unless the table has the expected rows.</summary>
    protected abstract Task CompareAsync();

    /// <summary>Draws the keys of a batch.</summary>
    protected string[] PickKeys() => [.. Enumerable.Range(0, (int)Prng.Between(1, Keys / 2)).Select(_ => PickKey()).Distinct()];

    /// <summary>Draws a key.</summary>
    protected string PickKey() => $"k{Prng.Below(Keys):D2}";

    private async Task ImportAsync()
    {
        if (!CanImport)
        {
            return;
        }

        if (_unfinished is null && _batches.Count > 0 && Prng.Chance(0.4))
        {
            Run.World.Count(repeated, await SendAsync(Pick(_batches)) is null ? 1 : 0);
        }
        else if (await SendAsync(_unfinished ??= AddBatch()) is not null)
        {
            return;
        }
        else
        {
            _unfinished = null;
            Run.World.Count(imported);
        }

        await CompareAsync();
    }

    private Batch AddBatch()
    {
        _batches.Add(NewBatch($"import-{_batches.Count}"));
        return _batches[^1];
    }

    // Returns null if all rows have their final answer, and otherwise the error of one that has not.
    private async Task<GeoError?> SendAsync(Batch batch)
    {
        var result = await AskAsync((store, options) =>
            store.ImportRowsAsync(Table, batch.Writes, options with { IdempotencyKey = batch.Name }, default));
        FailedWrite[] failures = [.. result.Value?.Failures.Where(static one => one.Error.Facts?.ContainsKey("committedAt") != true) ?? []];
        var open = Array.Find(failures, static one => one.Error.Kind is >= GeoErrorKind.IdempotencyInFlight or GeoErrorKind.Conflict);
        if (!result.IsOk || open is not null)
        {
            return result.Error ?? open!.Error;
        }

        if (!failures.Select(static one => one.Position).SequenceEqual(batch.Refused)
            || (failures.Length == result.Value.Failures.Length && result.Value.Created != batch.Created))
        {
            Fail($"{batch.Name} must create {batch.Created} rows and refuse [{string.Join(", ", batch.Refused)}], "
                + $"but created {result.Value.Created}, with the failures [{string.Join(", ", failures.AsEnumerable())}]");
        }

        return null;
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

    /// <summary>The writes of a batch, the number of rows that they must create, and the positions of those that must fail.</summary>
    protected sealed record Batch(string Name, ImmutableArray<RowWrite> Writes, int Created, int[] Refused);
}
