using System.Text;
using OrleansGeo.Storage;
using static OrleansGeo.Tests.Conformance.Storage.EngineAssert;

namespace OrleansGeo.Tests.Conformance.Storage;

/// <summary>The contract of <see cref="IStorageEngine"/>, tested for every engine.</summary>
public abstract class EngineConformance<THarness> : IDisposable
    where THarness : EngineHarness, new()
{
    protected THarness Harness { get; } = new();

    public void Dispose()
    {
        Harness.Dispose();
        GC.SuppressFinalize(this);
    }

    [Fact]
    public void Written_value_is_read_and_an_unwritten_one_is_absent()
    {
        using var engine = Harness.Open();
        engine.Put("a", "1");
        engine.Put("empty", "");
        engine.Put("a", "2");

        Assert.Equal("2", engine.Get("a"));
        Assert.Equal("", engine.Get("empty"));
        Assert.Null(engine.Get("b"));
        Assert.False(engine.TryGet(B("b"), out var value));
        Assert.Empty(value);
    }

    [Fact]
    public void Empty_key_is_a_valid_key()
    {
        using var engine = Harness.Open();
        engine.PutAll("", "a");

        Assert.Equal("=", engine.Get(""));
        Assert.Equal(" a", engine.Keys());
    }

    [Fact]
    public void Reader_may_change_a_value_that_it_has_read()
    {
        using var engine = Harness.Open();
        engine.Put("a", "1");
        Assert.True(engine.TryGet(B("a"), out var value));
        value[0] = (byte)'9';

        Assert.Equal("1", engine.Get("a"));
    }

    [Fact]
    public void Batch_can_be_reused_after_the_write()
    {
        using var engine = Harness.Open();
        var batch = new WriteBatch();
        batch.Put(B("a"), B("1"));
        engine.Write(batch);
        batch.Clear();
        batch.Put(B("b"), B("2"));
        engine.Write(batch);

        Assert.Equal("1", engine.Get("a"));
        Assert.Equal("2", engine.Get("b"));
    }

    [Fact]
    public void Operations_of_a_batch_are_applied_in_order()
    {
        using var engine = Harness.Open();
        engine.PutAll("a", "c", "x");
        var batch = new WriteBatch();
        batch.Put(B("b"), B("early"));
        batch.DeleteRange(B("a"), B("d"));
        batch.Put(B("c"), B("late"));
        batch.Delete(B("x"));
        batch.Put(B("x"), B("again"));
        batch.Put(B("y"), B("gone"));
        batch.Delete(B("y"));
        engine.Write(batch);

        Assert.Equal("c x", engine.Keys());
        Assert.Equal("late", engine.Get("c"));
        Assert.Equal("again", engine.Get("x"));
    }

    [Fact]
    public void Keys_are_ordered_as_unsigned_bytes()
    {
        using var engine = Harness.Open();
        var batch = new WriteBatch();
        byte[][] keys = [[0x80], [0x7F], [0xFF, 0x00], [0x00], [0x00, 0x00], [0x7F, 0xFF], []];
        foreach (var key in keys)
        {
            batch.Put(key, key);
        }

        engine.Write(batch);
        using var cursor = engine.OpenCursor(Lowest, Highest);
        var seen = new List<string>();
        for (var more = cursor.SeekAtOrAfter(Lowest); more; more = cursor.MoveNext())
        {
            seen.Add(Convert.ToHexString(cursor.Key));
            Assert.True(cursor.Key.SequenceEqual(cursor.Value));
        }

        Assert.Equal(["", "00", "0000", "7F", "7FFF", "80", "FF00"], seen);
    }

    [Fact]
    public void Cursor_stays_within_its_bounds_in_both_directions()
    {
        using var engine = Harness.Open();
        engine.PutAll("a", "b", "d", "f", "g");
        using var cursor = engine.OpenCursor("b", "f");

        Assert.False(cursor.IsValid);
        Assert.True(cursor.SeekAtOrAfter(B("a")));
        Assert.Equal("b", cursor.KeyText());
        Assert.False(cursor.MovePrevious());
        Assert.False(cursor.IsValid);
        Assert.True(cursor.SeekBefore(B("z")));
        Assert.Equal("d", cursor.KeyText());
        Assert.False(cursor.MoveNext());
        Assert.False(cursor.SeekAtOrAfter(B("e")));
        Assert.False(cursor.SeekBefore(B("b")));
        Assert.False(cursor.SeekBefore(B("a")));
        Assert.True(cursor.SeekBefore(B("f")));
        Assert.Equal("d", cursor.KeyText());
    }

    [Fact]
    public void Cursor_can_change_its_direction_anywhere()
    {
        using var engine = Harness.Open();
        engine.PutAll("a", "b", "c", "d");
        using var cursor = engine.OpenCursor("", "z");

        Assert.True(cursor.SeekBefore(B("c")));
        Assert.Equal("b", cursor.KeyText());
        Assert.True(cursor.MoveNext());
        Assert.Equal("c", cursor.KeyText());
        Assert.True(cursor.MoveNext());
        Assert.True(cursor.MovePrevious());
        Assert.True(cursor.MovePrevious());
        Assert.Equal("b", cursor.KeyText());
        Assert.Equal("=b", Encoding.UTF8.GetString(cursor.Value));
        Assert.True(cursor.SeekAtOrAfter(B("bb")));
        Assert.Equal("c", cursor.KeyText());
    }

    [Fact]
    public void Cursor_without_a_position_neither_moves_nor_returns_a_pair()
    {
        using var engine = Harness.Open();
        engine.PutAll("a");
        using var cursor = engine.OpenCursor("", "z");

        Assert.False(cursor.MoveNext());
        Assert.False(cursor.MovePrevious());
        Assert.Throws<InvalidOperationException>(() => cursor.Key.Length);
        Assert.Throws<InvalidOperationException>(() => cursor.Value.Length);
    }

    [Theory]
    [InlineData("c", "c")]
    [InlineData("d", "b")]
    public void Empty_span_contains_nothing(string start, string end)
    {
        using var engine = Harness.Open();
        engine.PutAll("a", "b", "c", "d");
        using var cursor = engine.OpenCursor(start, end);
        Assert.False(cursor.SeekAtOrAfter(B("a")));
        Assert.False(cursor.SeekBefore(B("z")));
        Assert.Equal(0, engine.EstimateBytes(B(start), B(end)));

        var batch = new WriteBatch();
        batch.DeleteRange(B(start), B(end));
        batch.Put(B("e"), B("1"));
        engine.Write(batch);
        Assert.Equal("a b c d e", engine.Keys());
    }

    [Fact]
    public void Cursor_sees_the_state_at_the_time_it_was_opened()
    {
        using var engine = Harness.Open();
        engine.PutAll("a", "b", "c");
        using var cursor = engine.OpenCursor("", "z");
        engine.Put("b", "new");
        engine.PutAll("bb", "d");
        var batch = new WriteBatch();
        batch.Delete(B("a"));
        engine.Write(batch);

        Assert.True(cursor.SeekAtOrAfter(B("b")));
        Assert.Equal("=b", Encoding.UTF8.GetString(cursor.Value));
        Assert.Equal("a b c", cursor.Rest());
        Assert.Equal("b bb c d", engine.Keys());
    }

    [Fact]
    public void Snapshot_does_not_change_and_its_cursors_outlive_it()
    {
        using var engine = Harness.Open();
        engine.PutAll("a", "b", "c");
        var snapshot = engine.OpenSnapshot(Lowest, Highest);
        var batch = new WriteBatch();
        batch.DeleteRange(B("a"), B("z"));
        batch.Put(B("n"), B("1"));
        engine.Write(batch);

        Assert.Equal("=b", snapshot.Get("b"));
        Assert.Null(snapshot.Get("n"));
        Assert.Equal("a b c", snapshot.Keys());
        Assert.Equal("n", engine.Keys());

        using var cursor = snapshot.OpenCursor("", "z");
        snapshot.Dispose();
        engine.PutAll("a", "bb");
        Assert.Equal("a b c", cursor.Rest());
        Assert.Throws<ObjectDisposedException>(() => snapshot.Get("a"));
    }

    [Fact]
    public void Range_delete_includes_its_start_and_excludes_its_end()
    {
        using var engine = Harness.Open();
        engine.PutAll("a", "b", "bb", "c", "d");
        var batch = new WriteBatch();
        batch.DeleteRange(B("b"), B("c"));
        engine.Write(batch);

        Assert.Equal("a c d", engine.Keys());
        Assert.Null(engine.Get("bb"));
        engine.PutAll("bb");
        Assert.Equal("a bb c d", engine.Keys());
    }

    [Theory]
    [InlineData(3_000)]
    [InlineData(10_000)]
    public void Range_delete_of_many_keys_deletes_all_of_them(int count)
    {
        using var engine = Harness.Open();
        var batch = new WriteBatch();
        for (var i = 0; i < count; i++)
        {
            batch.Put(B($"k{i:D6}"), B("1"));
        }

        engine.Write(batch);
        batch.Clear();
        batch.Put(B("k000001x"), B("put first"));
        batch.DeleteRange(B("k000001"), B($"k{count - 1:D6}"));
        batch.Put(B("k000002"), B("put last"));
        batch.DeleteRange(B("k000001"), B("k000001y"));
        engine.Write(batch);
        Assert.Equal($"k000000 k000002 k{count - 1:D6}", engine.Keys());
    }

    [Fact]
    public async Task Written_data_is_available_after_a_clean_restart()
    {
        using (var engine = Harness.Open())
        {
            engine.PutAll("a", "b");
            await engine.SyncAsync();
            engine.PutAll("c");
        }

        using var again = Harness.Open();
        Assert.Equal("a b c", again.Keys());
    }

    [Fact]
    public void Store_can_be_opened_only_once_at_a_time()
    {
        using (Harness.Open())
        {
            var refusal = Assert.Throws<StorageUnavailableException>(Harness.Open);
            Assert.Contains("in use", refusal.Message, StringComparison.Ordinal);
        }

        Harness.Open().Dispose();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Detached_cursor_shows_one_moment_to_another_thread(bool isBulk)
    {
        using var engine = Harness.Open();
        engine.PutAll("a", "b", "c");
        using var cursor = engine.OpenDetachedCursor(B("b"), B("z"), isBulk);
        var read = Task.Run(() => cursor.Use(static keys => keys.SeekAtOrAfter([])));
        var batch = new WriteBatch();
        batch.DeleteRange(B("a"), B("z"));
        engine.Write(batch);
        Assert.True(await read);
        engine.PutAll("bb");
        Assert.Equal("c", await Task.Run(() => cursor.Use(static keys => keys.MoveNext() ? Encoding.UTF8.GetString(keys.Key) : null)));

        // Its reader must not take a disposal for the end of the data.
        engine.Dispose();
        Assert.Throws<ObjectDisposedException>(() => cursor.Use(static keys => keys.IsValid && keys.MoveNext()));
    }

    [Fact]
    public void Disposed_engine_rejects_calls_and_disposes_its_cursors_and_snapshots()
    {
        var engine = Harness.Open();
        engine.PutAll("a");
        var cursor = engine.OpenCursor("", "z");
        var snapshot = engine.OpenSnapshot(Lowest, Highest);
        engine.Dispose();
        engine.Dispose();

        Assert.Throws<ObjectDisposedException>(() => engine.Get("a"));
        Assert.Throws<ObjectDisposedException>(() => engine.PutAll("b"));
        Assert.Throws<ObjectDisposedException>(() => cursor.SeekAtOrAfter(B("a")));
        Assert.Throws<ObjectDisposedException>(() => snapshot.Get("a"));
        cursor.Dispose();
        snapshot.Dispose();
    }

    [Fact]
    public async Task Sync_continues_on_the_scheduler_that_awaits_it()
    {
        using var engine = Harness.Open();
        var scheduler = new ConcurrentExclusiveSchedulerPair().ExclusiveScheduler;
        var work = Task.Factory.StartNew(
            async () =>
            {
                for (var i = 0; i < 20; i++)
                {
                    engine.PutAll("a");
                    await engine.SyncAsync();
                    Assert.Same(scheduler, TaskScheduler.Current);
                }
            },
            TestContext.Current.CancellationToken, TaskCreationOptions.None, scheduler);

        await await work;
    }

    [Fact]
    public void Size_estimate_follows_the_bytes_of_a_span() => AssertEstimates(putsPerBatch: 100);

    [Fact]
    [Long]
    public void Size_estimate_follows_the_bytes_of_many_small_batches() => AssertEstimates(putsPerBatch: 1);

    [Fact]
    public async Task Full_disk_stops_the_engine_permanently_without_losing_durable_data()
    {
        using (var engine = Harness.Open())
        {
            engine.PutAll("a", "b");
            await engine.SyncAsync();
            Harness.FillDisk();

            Assert.Throws<StorageFailedException>(() => engine.PutAll("c", "d"));
            await AssertFailedAsync(engine);
        }

        using var again = Harness.Open();
        Assert.Equal("a b", again.Keys());
    }

    [Fact]
    public async Task Failed_sync_stops_the_engine_permanently()
    {
        using (var engine = Harness.Open())
        {
            engine.PutAll("a");
            await engine.SyncAsync();
            engine.PutAll("b");
            Harness.BreakSync();

            await Assert.ThrowsAsync<StorageFailedException>(async () => await engine.SyncAsync());
            await AssertFailedAsync(engine);
        }

        using var again = Harness.Open();
        Assert.Equal("=a", again.Get("a"));
    }

    private static async Task AssertFailedAsync(IStorageEngine engine)
    {
        Assert.IsType<StorageFailedException>(engine.Failure);
        Assert.Throws<StorageFailedException>(() => engine.PutAll("x"));
        Assert.Throws<StorageFailedException>(() => engine.Get("a"));
        Assert.Throws<StorageFailedException>(() => engine.OpenCursor("", "z"));
        Assert.Throws<StorageFailedException>(() => engine.OpenSnapshot(Lowest, Highest));
        Assert.Throws<StorageFailedException>(() => engine.EstimateBytes(B("a"), B("z")));
        await Assert.ThrowsAsync<StorageFailedException>(async () => await engine.SyncAsync());
    }

    private void AssertEstimates(int putsPerBatch)
    {
        using var engine = Harness.Open();
        var value = new byte[1000];
        var prng = new Prng(1);
        foreach (var numbers in Enumerable.Range(0, 8000).Chunk(putsPerBatch))
        {
            var batch = new WriteBatch();
            foreach (var i in numbers)
            {
                prng.Fill(value);
                batch.Put(B($"{i % 4}/{i:D6}"), value);
            }

            engine.Write(batch);
        }

        AssertQuarters(engine);
        engine.Dispose();
        using var again = Harness.Open();
        AssertQuarters(again);
    }

    private static void AssertQuarters(IStorageEngine engine)
    {
        for (var i = 0; i < 4; i++)
        {
            Assert.InRange(engine.EstimateBytes(B($"{i}/"), B($"{i + 1}/")), 1_200_000, 3_000_000);
        }

        Assert.InRange(engine.EstimateBytes(B("0"), B("9")), 6_000_000, 11_000_000);
        Assert.InRange(engine.EstimateBytes(B("x"), B("z")), 0, 100_000);
    }
}

public sealed class MemoryEngineConformance : EngineConformance<MemoryHarness>;

public sealed class RocksDbEngineConformance : EngineConformance<RocksDbHarness>;

public sealed class RocksDbLogsEngineConformance : EngineConformance<RocksDbLogsHarness>;

public sealed class RocksDbShortLogsEngineConformance : EngineConformance<RocksDbShortLogsHarness>;

public sealed class RocksDbShortLivedEngineConformance : EngineConformance<RocksDbShortLivedHarness>;

public sealed class RocksDbMixedEngineConformance : EngineConformance<RocksDbMixedHarness>;
