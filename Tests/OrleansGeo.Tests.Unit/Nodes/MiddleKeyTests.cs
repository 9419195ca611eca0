using OrleansGeo.Hosting;
using OrleansGeo.Ranges;
using OrleansGeo.Storage;
using OrleansGeo.Storage.Memory;
using OrleansGeo.Storage.RocksDb;
using OrleansGeo.Transactions;

namespace OrleansGeo.Tests.Unit.Nodes;

public sealed class MiddleKeyTests : IDisposable
{
    private const long Table = 7;
    private const int Rows = 50_000;

    private static readonly RocksDbOptions s_mostlyInFiles = new() { WriteBufferBytes = 1 << 20, SegmentBytes = 1 << 20, SegmentsMax = 2 };

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("geo-middle");

    public static TheoryData<string> Shapes => [.. KeyShapes.Keys];

    private static Dictionary<string, Func<int, Datum>> KeyShapes => new()
    {
        ["consecutive numbers"] = static i => Datum.FromInt64(i),
        ["numbers with outliers"] = static i => Datum.FromInt64(i == 0 ? long.MinValue : i == Rows - 1 ? long.MaxValue : i),
        ["squares"] = static i => Datum.FromInt64((long)i * i),
        ["long common prefix"] = static i => Datum.FromString(i == 0 ? "a" : $"{new string('p', 200)}/{i:D6}"),
    };

    public void Dispose() => _folder.Delete(recursive: true);

    [Theory]
    [MemberData(nameof(Shapes))]
    public async Task A_large_range_is_halved_without_reading_it(string shape)
    {
        using var storage = new CountingEngine(new MemoryDisk().Open(TimeProvider.System));
        var keys = Fill(storage, KeyShapes[shape]);
        var middle = (await FindAsync(storage))!.Value;
        Assert.InRange(keys.Count(key => key < middle), Rows * 49 / 100, Rows * 51 / 100);
        Assert.InRange(storage.Moves, 1, Rows / 10);
    }

    [Theory]
    [MemberData(nameof(Shapes))]
    public async Task The_estimates_of_RocksDB_find_about_the_middle(string shape)
    {
        using var storage = RocksDbEngine.Open(_folder.FullName, s_mostlyInFiles);
        var keys = Fill(storage, KeyShapes[shape]);
        var middle = (await FindAsync(storage))!.Value;
        Assert.InRange(keys.Count(key => key < middle), Rows / 5, Rows * 4 / 5);
    }

    [Fact]
    public async Task Deleted_rows_before_the_first_one_do_not_count()
    {
        using var storage = RocksDbEngine.Open(_folder.FullName, s_mostlyInFiles);
        var keys = Fill(storage, static i => Datum.FromInt64(i));
        var (deleted, batch) = (Rows * 3 / 5, new WriteBatch());
        batch.DeleteRange(MvccKey.VersionsOf(keys[0]).Start, MvccKey.VersionsOf(keys[deleted]).Start);
        storage.Write(batch);
        var middle = (await FindAsync(storage))!.Value;
        Assert.InRange(keys.Count(key => key < middle), deleted + (Rows / 20), Rows - (Rows / 20));
    }

    [Theory]
    [InlineData("a hot z", "h")]
    [InlineData("hot z", "z")]
    [InlineData("a hot", "h")]
    [InlineData("hot", null)]
    public async Task A_row_with_most_versions_is_separated_from_the_others(string rows, string? expected)
    {
        using var storage = new CountingEngine(new MemoryDisk().Open(TimeProvider.System));
        var batch = new WriteBatch();
        foreach (var row in rows.Split(' '))
        {
            for (var version = row == "hot" ? Rows : 1; version > 0; version--)
            {
                Put(batch, KeyOf(Datum.FromString(row)), version, [1]);
            }
        }

        storage.Write(batch);
        Assert.Equal(expected is null ? null : (Key?)KeyOf(Datum.FromString(expected)), await FindAsync(storage));
        Assert.InRange(storage.Moves, 1, Rows / 10);
    }

    [Fact]
    public async Task The_search_in_a_large_range_lets_other_work_run()
    {
        using var storage = new MemoryDisk().Open(TimeProvider.System);
        Fill(storage, KeyShapes["squares"]);
        var scheduler = new SerialTaskScheduler(static failure => Assert.Fail(failure.ToString()));
        var wasWhole = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        scheduler.Post(_ => wasWhole.SetResult(FindAsync(storage).IsCompleted), null);
        Assert.False(await wasWhole.Task);
        await scheduler.HaltAsync();
    }

    private static Task<Key?> FindAsync(IStorageEngine storage) => MiddleKey.FindAsync(storage, TableKeys.Span(Table));

    private static Key KeyOf(Datum id) => TableKeys.Row(Table, TableKeys.PrimaryIndex, id);

    private static Key[] Fill(IStorageEngine storage, Func<int, Datum> shape)
    {
        Key[] keys = [.. Enumerable.Range(0, Rows).Select(i => KeyOf(shape(i)))];
        var (prng, value) = (new Prng(1), new byte[300]);
        foreach (var chunk in keys.Chunk(100))
        {
            var batch = new WriteBatch();
            foreach (var key in chunk)
            {
                prng.Fill(value);
                Put(batch, key, 1, value);
            }

            storage.Write(batch);
        }

        return keys;
    }

    private static void Put(WriteBatch batch, Key key, long version, ReadOnlySpan<byte> value)
    {
        var stored = new CodecWriter();
        MvccKey.Encode(stored, key, HlcTimestamp.FromMillis(version));
        batch.Put(stored.Written, value);
    }

    // Counts how often its cursors are moved.
    private sealed class CountingEngine(IStorageEngine inner) : IStorageEngine
    {
        public int Moves { get; private set; }

        public Exception? Failure => inner.Failure;

        public bool IsBehind => inner.IsBehind;

        public IOrderedCursor OpenCursor(ReadOnlySpan<byte> start, ReadOnlySpan<byte> end) =>
            new Cursor(this, inner.OpenCursor(start, end));

        public bool TryGet(ReadOnlySpan<byte> key, out byte[] value) => inner.TryGet(key, out value);

        public void Write(WriteBatch batch) => inner.Write(batch);

        public ValueTask SyncAsync() => inner.SyncAsync();

        public IStorageSnapshot OpenSnapshot(ReadOnlySpan<byte> start, ReadOnlySpan<byte> end) => inner.OpenSnapshot(start, end);

        public ISortedRunWriter CreateRun(ReadOnlySpan<byte> start, ReadOnlySpan<byte> end) => inner.CreateRun(start, end);

        public bool PrepareFor(SortedRun run) => inner.PrepareFor(run);

        public long EstimateBytes(ReadOnlySpan<byte> start, ReadOnlySpan<byte> end) => inner.EstimateBytes(start, end);

        public StorageSpace? MeasureSpace() => inner.MeasureSpace();

        public void ReclaimSpace() => inner.ReclaimSpace();

        public void Dispose() => inner.Dispose();

        private sealed class Cursor(CountingEngine engine, IOrderedCursor inner) : IOrderedCursor
        {
            public bool IsValid => inner.IsValid;

            public ReadOnlySpan<byte> Key => inner.Key;

            public ReadOnlySpan<byte> Value => inner.Value;

            public bool SeekAtOrAfter(ReadOnlySpan<byte> key) => Count(inner.SeekAtOrAfter(key));

            public bool SeekBefore(ReadOnlySpan<byte> key) => Count(inner.SeekBefore(key));

            public bool MoveNext() => Count(inner.MoveNext());

            public bool MovePrevious() => Count(inner.MovePrevious());

            public void Dispose() => inner.Dispose();

            private bool Count(bool isValid)
            {
                engine.Moves++;
                return isValid;
            }
        }
    }
}
