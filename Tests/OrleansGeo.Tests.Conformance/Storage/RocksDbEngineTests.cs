using OrleansGeo.Storage;
using OrleansGeo.Storage.RocksDb;
using static OrleansGeo.Tests.Conformance.Storage.EngineAssert;

namespace OrleansGeo.Tests.Conformance.Storage;

/// <summary>Tests that apply only to an engine with files and native memory.</summary>
public sealed class RocksDbEngineTests : IDisposable
{
    private readonly Scratch _scratch = new();

    private string Folder => Path.Combine(_scratch.Root, "db");

    public void Dispose() => _scratch.Dispose();

    [Fact]
    public void Missing_native_library_is_reported_with_the_solution()
    {
        var options = new RocksDbOptions { LibraryNames = ["librocksdb-that-is-not-there.so.1", "nor-is-this"] };
        var refusal = Assert.Throws<StorageUnavailableException>(() => RocksDbEngine.Open(Folder, options));

        Assert.Contains("Copy the folder runtimes beside the program", refusal.Message, StringComparison.Ordinal);
        Assert.DoesNotContain('\n', refusal.Message);
        Assert.False(Directory.Exists(Folder));
    }

    [Fact]
    public void Invalid_data_folder_is_refused()
    {
        File.WriteAllText(Folder, "a file");
        Assert.Throws<StorageUnavailableException>(() => RocksDbEngine.Open(Folder));
    }

    [Fact]
    public async Task Torn_end_of_the_log_loses_only_the_torn_batch()
    {
        await WriteBatchesAsync(unsyncedFrom: 10);
        CutLog();

        using var engine = RocksDbEngine.Open(Folder);
        Assert.Equal("k0 k1 k2 k3 k4 k5 k6 k7 k8 k9", engine.Keys());
    }

    [Fact]
    public async Task Loss_of_durable_batches_is_reported()
    {
        await WriteBatchesAsync(unsyncedFrom: 11);
        CutLog();

        AssertRefusedTwice();
    }

    [Fact]
    public async Task Flipped_bit_in_the_middle_of_the_log_is_reported()
    {
        await WriteBatchesAsync(unsyncedFrom: 11);
        using (var log = OpenLog())
        {
            Flip(log, EndOfData(log) / 2);
        }

        AssertRefusedTwice();
    }

    [Fact]
    public async Task Flipped_bit_in_a_table_is_detected_when_it_is_read()
    {
        await WriteBatchesAsync(unsyncedFrom: 11);
        // Opening the store moves the content of the log into a table.
        RocksDbEngine.Open(Folder).Dispose();
        using (var table = File.Open(Directory.GetFiles(Folder, "*.sst").Single(), FileMode.Open, FileAccess.ReadWrite))
        {
            Flip(table, 100);
        }

        using var engine = RocksDbEngine.Open(Folder);
        using var cursor = engine.OpenCursor("", "z");
        Assert.Throws<StorageCorruptException>(() => engine.Get("k1"));
        Assert.Throws<StorageCorruptException>(() => cursor.SeekAtOrAfter(B("k")));
        Assert.Throws<StorageCorruptException>(() => cursor.SeekBefore(B("l")));
        Assert.False(cursor.IsValid);
    }

    [Fact]
    public async Task Every_native_object_is_freed()
    {
        var engine = RocksDbEngine.Open(Folder);
        var idle = engine.OpenHandles;
        Assert.True(idle > 0);
        for (var i = 0; i < 200; i++)
        {
            engine.PutAll("a" + i, "b");
            await engine.SyncAsync();
            Assert.NotNull(engine.Get("b"));
            using var snapshot = engine.OpenSnapshot(Lowest, Highest);
            using var cursor = engine.OpenCursor("", "z");
            using var older = snapshot.OpenCursor("", "z");
            using var bulk = engine.OpenDetachedCursor(Lowest, Highest, isBulk: true);
            Assert.True(cursor.SeekAtOrAfter(B("a")));
            Assert.True(older.SeekBefore(B("z")));
            Assert.True(engine.OpenHandles > idle);
        }

        Assert.Equal(idle, engine.OpenHandles);

        var left = (engine.OpenCursor("", "z"), engine.OpenSnapshot(Lowest, Highest).OpenCursor("", "z"));
        using var leftBulk = engine.OpenDetachedCursor(Lowest, Highest, isBulk: true);
        Assert.True(engine.OpenHandles > idle);
        engine.Dispose();
        Assert.Equal(0, engine.OpenHandles);
        left.Item1.Dispose();
        left.Item2.Dispose();
        Assert.Equal(0, engine.OpenHandles);
    }

    [Fact]
    public void Reads_and_writes_do_not_increase_the_memory_of_the_process()
    {
        using var engine = RocksDbEngine.Open(Folder, new() { WriteBufferBytes = 1 << 20, BlockCacheBytes = 1 << 20 });
        engine.Put("a", new string('x', 16 << 10));
        var before = 0L;
        for (var i = 0; i < 60_000; i++)
        {
            engine.Get("a");
            using var cursor = engine.OpenCursor("", "z");
            cursor.SeekAtOrAfter(B("a"));
            if (i == 10_000)
            {
                before = Environment.WorkingSet;
            }
        }

        // A leak in each of the 50,000 rounds would lose 800 MB of values or 150 MB of iterators.
        Assert.InRange(Environment.WorkingSet - before, long.MinValue, 100L << 20);
    }

    [Fact]
    public async Task Syncs_are_measured_and_shared()
    {
        using var engine = RocksDbEngine.Open(Folder);
        var (waits, syncs) = (new List<Task>(), 0);
        engine.SyncEnded = _ => syncs++;
        for (var i = 0; i < 1000; i++)
        {
            engine.PutAll("a");
            waits.Add(engine.SyncAsync().AsTask());
        }

        await Task.WhenAll(waits);
        Assert.InRange(syncs, 1, 1000);
        Assert.True(waits.Distinct().Count() < 1000, "no sync was shared");
    }

    [Fact]
    public async Task Dispose_completes_the_requested_syncs()
    {
        var engine = RocksDbEngine.Open(Folder);
        engine.PutAll("a");
        var first = engine.SyncAsync().AsTask();
        var second = engine.SyncAsync().AsTask();
        engine.Dispose();

        await Task.WhenAll(first, second);
        await Assert.ThrowsAsync<ObjectDisposedException>(async () => await engine.SyncAsync());
    }

    // Writes eleven batches, k0 to k9 and then k10. This key sorts after k1, but its batch is at the end of the log.
    private async Task WriteBatchesAsync(int unsyncedFrom)
    {
        using var engine = RocksDbEngine.Open(Folder);
        for (var i = 0; i < 11; i++)
        {
            if (i == unsyncedFrom)
            {
                await engine.SyncAsync();
            }

            engine.Put("k" + i, new string((char)('a' + i), 200));
        }

        if (unsyncedFrom > 10)
        {
            await engine.SyncAsync();
        }
    }

    private void AssertRefusedTwice()
    {
        var refusal = Assert.Throws<StorageCorruptException>(() => RocksDbEngine.Open(Folder));
        Assert.Contains("lost writes that were durable", refusal.Message, StringComparison.Ordinal);
        Assert.Throws<StorageCorruptException>(() => RocksDbEngine.Open(Folder));
    }

    // After a power failure during a write, the rest of the write has the previous content of the file.
    private void CutLog()
    {
        using var log = OpenLog();
        log.Position = EndOfData(log) - 3;
        log.Write([0, 0, 0]);
    }

    private FileStream OpenLog() =>
        File.Open(Directory.GetFiles(Path.Combine(Folder, "wal"), "*.wal").Single(), FileMode.Open, FileAccess.ReadWrite);

    private static long EndOfData(FileStream log)
    {
        var bytes = new byte[log.Length];
        log.Position = 0;
        log.ReadExactly(bytes);
        return bytes.AsSpan().LastIndexOfAnyExcept((byte)0) + 1;
    }

    private static void Flip(FileStream file, long offset)
    {
        file.Position = offset;
        var value = file.ReadByte();
        file.Position = offset;
        file.WriteByte((byte)(value ^ 0x10));
    }
}
