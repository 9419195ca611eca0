using OrleansGeo.Ranges;

namespace OrleansGeo.Simulation.Swarm;

/// <summary>
/// Every scan counts as long: it continues beside the node's thread after a row or two, slowly, and every deleted row is remembered. One
/// client writes and deletes the rows of a table of its own, and compares scans and counts with conditions with what it has written.
/// </summary>
internal sealed class LongScansAndCounts : BulkFeature
{
    private const string Checked = "scans and counts with conditions";
    private const int Keys = 12;
    private readonly List<(HlcTimestamp At, ImmutableSortedSet<string> Keys)> _states = [];
    private readonly List<(HlcTimestamp At, string Below, bool IsDescending, string[]? Found, long Count)> _answers = [];
    private WorkLimits _limits = new();

    public override IEnumerable<string> Events => [Checked];

    public override SimRunOptions? Configure(SimRunOptions options)
    {
        _limits = new((int)Prng.Between(1, 3), (int)Prng.Between(1, 6), (int)Prng.Between(1, 2));
        return options;
    }

    public override NodeOptions Tune(NodeOptions options) => options with { WorkLimits = _limits };

    public override Task RunAsync()
    {
        Run.World.BesideMicrosMax = Prng.Between(1_000, 30_000);
        return Task.WhenAll(RepeatAsync(80, WriteAsync), RepeatAsync(200, ReadAsync));
    }

    public override Task CheckAsync()
    {
        foreach (var (at, below, isDescending, found, count) in _answers)
        {
            var rows = (_states.FindLast(state => state.At <= at).Keys ?? []).Where(key => string.CompareOrdinal(key, below) < 0).ToList();
            if (rows.Count != count || found?.SequenceEqual(isDescending ? rows.AsEnumerable().Reverse() : rows) == false)
            {
                Fail($"the keys below {below} were [{string.Join(", ", rows)}] at {at}, but {count} were found: "
                    + $"[{string.Join(", ", found ?? [])}]");
            }
        }

        Run.World.Count(Checked, _answers.Count);
        return Task.CompletedTask;
    }

    private async Task WriteAsync()
    {
        var (keys, key) = (_states.Count > 0 ? _states[^1].Keys : ImmutableSortedSet.Create<string>(StringComparer.Ordinal), PickKey());
        key = keys.Count > Keys / 3 ? Pick(keys) : key;
        var delete = new RowWrite(WriteKind.Delete, [Datum.FromString(key)], [], Precondition.None);
        var written = keys.Contains(key)
            ? await AskAsync((store, options) => store.WriteRowAsync(Table, delete, options, default))
            : await PutAsync(key, 1);
        var at = written.Value?.Version ?? HlcTimestamp.Zero;
        if (written.IsOk || (TookEffect(written) && HlcTimestamp.TryParse(written.Error.Facts!["committedAt"], out at)))
        {
            _states.Add((at, keys.SymmetricExcept([key])));
        }
    }

    private async Task ReadAsync()
    {
        var (below, isDescending) = (Prng.Chance(0.5) ? "z" : PickKey(), Prng.Chance(0.5));
        var scan = Scan() with { Where = [new("k", ScanOperator.Less, Datum.FromString(below))], Descending = isDescending };
        var bound = _states.Count > 0 && Prng.Chance(0.3) ? new ReadBound.At(Pick(_states).At) : ReadBound.Strong;
        if (Prng.Chance(0.5))
        {
            var count = await AskAsync((store, options) => store.CountRowsAsync(Table, scan, bound, options, default));
            if (count.Value is { Next: null })
            {
                _answers.Add((count.Meta.ReadTimestamp!.Value, below, isDescending, null, count.Value.Rows));
            }
        }
        else if (await AskAsync((store, options) => store.ScanAsync(Table, scan, bound, options, default)) is { IsOk: true } page)
        {
            string[] found = [.. page.Value.Rows.Select(static row => row.Key[0].AsString())];
            _answers.Add((page.Meta.ReadTimestamp!.Value, below, isDescending, found, found.Length));
        }
    }

    private string PickKey() => $"{(char)('a' + Prng.Below(Keys))}";
}
