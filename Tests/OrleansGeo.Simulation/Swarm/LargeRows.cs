using OrleansGeo.Protocol;
using OrleansGeo.Ranges;

namespace OrleansGeo.Simulation.Swarm;

/// <summary>
/// A client puts rows of 1 to 4 MiB, patches another column of them, and reads them back by key and by a scan. They are refused until the
/// cluster has the third version, and a row above the limit always is.
/// </summary>
internal sealed class LargeRows : BulkFeature
{
    private const string Written = "rows above 1 MiB written";
    private const string Patched = "rows above 1 MiB patched";
    private const int WritesMax = 4;
    private static readonly string[] s_keys = ["a", "b"];

    private readonly SortedDictionary<string, (string Large, string? Note)> _rows = new(StringComparer.Ordinal);

    public override double Chance => 0.06;

    public override IEnumerable<string> Events => [Written, Patched];

    protected override ImmutableArray<IndexSpec> Indexes => Prng.Chance(0.3) ? [new("byNote", ["n"]) { Storing = ["v"] }] : [];

    // The rows would use up the space that a full disk has left. One of them has a thousand times the size of a range that is slowed.
    public override SimRunOptions? Configure(SimRunOptions options) =>
        options.Features.Any(static one => one is DiskFullOfRows or DiskFullOfOtherFiles or SlowedWriters)
            ? null
            : options.Without(FaultKind.FillDisk);

    public override NodeOptions Tune(NodeOptions options) => options with { SplitBytes = 64 << 20 };

    public override async Task RunAsync()
    {
        for (var write = 0; write < WritesMax && !Run.IsOver; write++)
        {
            await DelayAsync(1, 8_000);
            await (_rows.Count > 0 && Prng.Chance(0.4) ? PatchAsync(Pick([.. _rows.Keys]), $"{write}") : PutAsync((char)('a' + write)));
            await ReadAsync(Pick(s_keys));
        }
    }

    public override async Task CheckAsync()
    {
        var (keys, token) = (new List<string>(), default(string));
        do
        {
            var scan = Scan() with { PageToken = token };
            var page = await MustAsync((store, options) => store.ScanAsync(Table, scan, ReadBound.Strong, options, default));
            foreach (var row in page.Rows)
            {
                keys.Add(row.Key[0].AsString());
                Compare(keys[^1], row);
            }

            token = page.Next;
        }
        while (token is not null);

        if (!keys.SequenceEqual(_rows.Keys))
        {
            Fail($"a scan finds the rows [{string.Join(", ", keys)}] instead of [{string.Join(", ", _rows.Keys)}]");
        }
    }

    private async Task PutAsync(char letter)
    {
        const int Limit = GeoLimits.LargeRowBytesMax;
        var (key, bytes) = (Pick(s_keys), Pick([GeoLimits.RowBytesMax + 1, GeoLimits.RowBytesMax + 50_000, Limit - 1_000, Limit + 1]));
        var value = new string(letter, bytes);
        var answer = await WriteAsync(WriteKind.Put, key, "v", value);
        Run.Note($"a row of {bytes} bytes is written: {answer.Error?.Code ?? "accepted"}");
        var isExpected = TookEffect(answer) ? bytes <= Limit : answer.Error!.Code == "row-too-large" && bytes > Limit;
        if (!isExpected)
        {
            Fail($"a row of {bytes} bytes gave {answer.Error?.ToString() ?? "no error"}");
        }

        if (TookEffect(answer))
        {
            _rows[key] = (value, null);
            Run.World.Count(Written);
        }
    }

    private async Task PatchAsync(string key, string note)
    {
        if (await WriteAsync(WriteKind.Merge, key, "n", note) is var answer && !TookEffect(answer))
        {
            Fail($"the patch of a large row was refused: {answer.Error}");
        }

        _rows[key] = _rows[key] with { Note = note };
        Run.World.Count(Patched);
    }

    private Task<GeoResult<WriteResult>> WriteAsync(WriteKind kind, string key, string column, string value)
    {
        var write = new RowWrite(kind, [Datum.FromString(key)], [new(column, Datum.FromString(value))], Precondition.None);
        return AskAsync((store, options) => store.WriteRowAsync(Table, write, options, default));
    }

    private async Task ReadAsync(string key)
    {
        var read = await AskAsync((store, options) =>
            store.ReadRowAsync(Table, [Datum.FromString(key)], ReadBound.Strong, options, default));
        if (read.Error?.Kind != GeoErrorKind.TooOld)
        {
            Compare(key, read.Value);
        }
    }

    private void Compare(string key, VersionedRow? row)
    {
        var found = row is null ? default : (row.Row["v"].AsString(), row.Row["n"].IsNull ? null : row.Row["n"].AsString());
        if (found != _rows.GetValueOrDefault(key))
        {
            Fail($"the row {key} is not the one that was written last");
        }
    }
}
