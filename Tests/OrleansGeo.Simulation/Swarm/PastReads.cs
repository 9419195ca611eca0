using OrleansGeo.Simulation.Checkers;

namespace OrleansGeo.Simulation.Swarm;

/// <summary>
/// Reads, counts and scans at earlier timestamps, and scans whose pages are seconds apart, so that they span the changes of other features.
/// Each answer must have the rows of its timestamp, according to the versions that were checked against the history of the clients. A read
/// may be refused, but not as too old while its versions must be kept.
/// </summary>
internal sealed class PastReads : SwarmFeature
{
    private const string Checked = "reads of the past";
    private const int PagesMax = 8;
    private readonly List<HlcTimestamp> _moments = [];
    private readonly List<(TableRef Table, HlcTimestamp At, string Read, Func<List<PastRow>, bool> IsRight)> _answers = [];

    public override double Chance => 1;

    public override IEnumerable<string> Events => [Checked];

    /// <summary>The rows at a timestamp, in key order.</summary>
    public static List<PastRow> RowsAt(SortedDictionary<string, IReadOnlyList<KeyVersion>> versions, HlcTimestamp at) =>
    [
        .. versions.Select(key => key.Value.LastOrDefault(version => version.Version <= at) is { Value: { } value } newest
            ? new PastRow(key.Key, value, newest.Version) : null).OfType<PastRow>(),
    ];

    public override Task RunAsync() => Task.WhenAll(RepeatAsync(600, ScanAsync), RepeatAsync(800, ReadAsync));

    public override async Task CheckAsync()
    {
        // Now every change has ended.
        for (var i = 0; i < 4; i++)
        {
            await ReadAsync();
        }

        var versions = Run.Tables.ToDictionary(static table => table, Run.Versions.Of);
        foreach (var (table, at, read, isRight) in _answers)
        {
            if (RowsAt(versions[table], at) is var rows && !isRight(rows))
            {
                Fail($"{table.Table} had [{string.Join(", ", rows)}] at {at}, but {read}");
            }
        }

        Run.World.Count(Checked, _answers.Count);
    }

    private async Task ScanAsync()
    {
        var table = Pick(Run.Tables);
        var bound = _moments.Count > 0 && Prng.Chance(0.4) ? new ReadBound.At(Pick(_moments)) : ReadBound.Strong;
        var index = RecordOf(table).Spec.Indexes is { IsEmpty: false } indexes && Prng.Chance(0.4) ? Pick(indexes).Name : null;
        var scan =
            Scan((int)Prng.Between(1, Run.Options.Transactions is null ? 4 : 30)) with { Descending = Prng.Chance(0.3), Index = index };
        var (rows, at, isComplete) = (new List<PastRow>(), (bound as ReadBound.At)?.Timestamp, false);
        for (var pages = 0; pages < PagesMax && !isComplete; pages++)
        {
            if (await ReadAsync((store, options) => store.ScanAsync(table, scan, bound, options, default)) is not { IsOk: true } page)
            {
                break;
            }

            rows.AddRange(page.Value.Rows.Select(PastRow.Of));
            (at, scan, isComplete) = (at ?? page.Meta.ReadTimestamp, scan with { PageToken = page.Value.Next }, page.Value.Next is null);
            await DelayAsync(1, isComplete || Run.IsOver || Prng.Chance(0.6) ? 1 : 3_000);
        }

        if (at is { } moment)
        {
            _moments.Add(moment);
            Expect(table, moment, $"a scan by {index ?? "key"} found [{string.Join(", ", rows)}]", expected =>
            {
                IEnumerable<PastRow> ordered = index is null ? expected : expected.OrderBy(static row => row.Value, StringComparer.Ordinal);
                return rows.SequenceEqual((scan.Descending ? ordered.Reverse() : ordered).Take(isComplete ? int.MaxValue : rows.Count));
            });
        }
    }

    private async Task ReadAsync()
    {
        if (_moments.Count == 0)
        {
            return;
        }

        var ((table, key), bound) = (Pick(Run.Keys), new ReadBound.At(Pick(_moments)));
        if (Prng.Chance(0.4))
        {
            var count = await ReadAsync((store, options) => store.CountRowsAsync(table, Scan(), bound, options, default));
            if (count.Value is { Next: null, Rows: var rows })
            {
                Expect(table, bound.Timestamp, $"a count found {rows} rows", expected => expected.Count == rows);
            }

            return;
        }

        var read = await ReadAsync((store, options) => store.ReadRowAsync(table, [Datum.FromString(key)], bound, options, default));
        if (read.IsOk || read.Error.Code == "row-not-found")
        {
            var row = read.Value is null ? null : PastRow.Of(read.Value);
            Expect(table, bound.Timestamp, $"a read of {key} found [{row}]", expected => expected.Find(one => one.Key == key) == row);
        }
    }

    private async Task<GeoResult<T>> ReadAsync<T>(Func<IGeoStore, RequestOptions, Task<GeoResult<T>>> read)
        where T : class
    {
        var result = await AskAsync(read);
        if (result.Error is { Kind: GeoErrorKind.TooOld, Code: not "index-too-young" } && !CollectsVersions)
        {
            Fail($"a read was refused: {result.Error}");
        }

        return result;
    }

    private void Expect(TableRef table, HlcTimestamp at, string read, Func<List<PastRow>, bool> isRight) =>
        _answers.Add((table, at, $"at {Run.World.NowMicros / 1000} ms {read}", isRight));
}

/// <summary>A row at some timestamp.</summary>
internal sealed record PastRow(string Key, string Value, HlcTimestamp Version)
{
    public static PastRow Of(VersionedRow row) => new(row.Key[0].AsString(), row.Row["v"].AsString(), row.Version);

    public override string ToString() => $"{Key}='{Value}'@{Version}";
}
