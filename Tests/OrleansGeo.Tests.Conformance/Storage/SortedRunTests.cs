using System.Text;
using OrleansGeo.Storage;
using OrleansGeo.Storage.RocksDb;
using OrleansGeo.Testing;
using static OrleansGeo.Tests.Conformance.Storage.EngineAssert;

namespace OrleansGeo.Tests.Conformance.Storage;

/// <summary>The contract of sorted runs, tested for every engine.</summary>
public abstract class SortedRunTests<THarness> : IDisposable
    where THarness : EngineHarness, new()
{
    protected THarness Harness { get; } = new();

    /// <summary>The bytes of the runs that are on the disk and not in the store.</summary>
    protected abstract long RunBytes { get; }

    public void Dispose()
    {
        Harness.Dispose();
        GC.SuppressFinalize(this);
    }

    [Fact]
    public void Run_replaces_its_span_only_when_it_is_written()
    {
        using var engine = Harness.Open();
        engine.PutAll("a", "b", "c", "e", "f");
        using var writer = Begin(engine, "b", "f", "c", "d");
        var run = writer.Finish();
        Assert.Equal("a b c e f", engine.Keys());

        Write(engine, run);
        Assert.Equal("a c d f", engine.Keys());
        Assert.Equal("run c", engine.Get("c"));
        Assert.Equal(0, RunBytes);
    }

    [Fact]
    public void Empty_run_deletes_its_span()
    {
        using var engine = Harness.Open();
        engine.PutAll("a", "b", "c");
        Replace(engine, "b", "c");
        Assert.Equal("a c", engine.Keys());
    }

    [Fact]
    public void Operations_around_runs_keep_their_order_also_after_a_restart()
    {
        using var engine = Harness.Open();
        engine.PutAll("a", "b", "e", "h", "k");
        using var first = Begin(engine, "c", "f", "c", "d");
        using var second = Begin(engine, "g", "j", "g", "i");
        var batch = new WriteBatch();
        batch.DeleteRange(B("b"), B("l"));
        batch.Put(B("cc"), B("before"));
        batch.Delete(B("g"));
        batch.Replace(first.Finish());
        batch.Put(B("c"), B("after"));
        batch.Put(B("gg"), B("before"));
        batch.Replace(second.Finish());
        batch.Delete(B("i"));
        engine.Write(batch);

        Assert.Equal(("a c d g", "after"), (engine.Keys(), engine.Get("c")));
        engine.Dispose();
        using var again = Harness.Open();
        Assert.Equal(("a c d g", "after"), (again.Keys(), again.Get("c")));
    }

    [Fact]
    public void Restart_neither_undoes_a_run_nor_revives_what_it_replaced()
    {
        using var engine = Harness.Open();
        engine.PutAll("b", "c");
        var batch = new WriteBatch();
        batch.DeleteRange(B("d"), B("z"));
        engine.Write(batch);
        Replace(engine, "a", "m", "c", "d", "e");
        engine.Put("d", "later");
        Replace(engine, "e", "z", "x");
        engine.Dispose();

        using var again = Harness.Open();
        Assert.Equal(("c d x", "run c", "later"), (again.Keys(), again.Get("c"), again.Get("d")));
    }

    [Fact]
    public void Earlier_views_and_cursors_do_not_see_a_run()
    {
        using var engine = Harness.Open();
        engine.PutAll("b", "c");
        using var view = engine.OpenSnapshot(Lowest, Highest);
        using var detached = engine.OpenDetachedCursor(Lowest, Highest, isBulk: true);
        Replace(engine, "a", "z", "c", "d");

        Assert.Equal(("b c", "=c"), (view.Keys(), view.Get("c")));
        Assert.Equal("b c", detached.Use(static cursor => cursor.Rest()));
        using var ofView = view.OpenDetachedCursor(Lowest, Highest);
        view.Dispose();
        Assert.Equal("b c", ofView.Use(static cursor => cursor.Rest()));
    }

    [Fact]
    public void Disposed_run_frees_its_space_and_cannot_be_written()
    {
        using var engine = Harness.Open();
        engine.PutAll("b");
        using var writer = Begin(engine, "a", "z", "c");
        var run = writer.Finish();
        Assert.NotEqual(0, RunBytes);
        writer.Dispose();

        Assert.Equal(0, RunBytes);
        Assert.Throws<InvalidOperationException>(() => Write(engine, run));
        Assert.Equal("b", engine.Keys());
    }

    [Fact]
    public void Run_can_be_written_only_once()
    {
        using var engine = Harness.Open();
        using var writer = Begin(engine, "a", "z", "c");
        var run = writer.Finish();
        Write(engine, run);
        Assert.Throws<InvalidOperationException>(() => Write(engine, run));
        Assert.Equal("c", engine.Keys());
    }

    [Theory]
    [InlineData("a")]
    [InlineData("f")]
    [InlineData("c", "c")]
    [InlineData("d", "c")]
    public void Keys_out_of_order_or_outside_the_span_are_refused(params string[] keys)
    {
        using var engine = Harness.Open();
        using var writer = Begin(engine, "b", "f");
        Assert.Throws<ArgumentException>(() => writer.Add([.. keys.Select(static key => (B(key), B("")))]));
        Assert.Throws<InvalidOperationException>(writer.Finish);
    }

    protected static ISortedRunWriter Begin(IStorageEngine engine, string start, string end, params string[] keys)
    {
        var writer = engine.CreateRun(B(start), B(end));
        writer.Add([.. keys.Select(static key => (B(key), B($"run {key}")))]);
        return writer;
    }

    protected static void Replace(IStorageEngine engine, string start, string end, params string[] keys)
    {
        using var writer = Begin(engine, start, end, keys);
        Write(engine, writer.Finish());
    }

    protected static void Write(IStorageEngine engine, SortedRun run)
    {
        var batch = new WriteBatch();
        batch.Replace(run);
        engine.Write(batch);
    }
}

public sealed class MemorySortedRunTests : SortedRunTests<MemoryHarness>
{
    protected override long RunBytes => Harness.Disk.RunBytes;

    [Fact]
    public async Task Crash_keeps_a_whole_run_or_what_it_replaced()
    {
        var (prng, outcomes) = (new Prng(1), new SortedSet<string>(StringComparer.Ordinal));
        for (var i = 0; i < 20; i++)
        {
            Harness.Disk.Wipe();
            using var engine = Harness.Open();
            engine.PutAll("b", "c");
            await engine.SyncAsync();
            Replace(engine, "a", "m", "c", "d");
            using var unfinished = Begin(engine, "m", "z", "x");
            Harness.Disk.Crash(prng);
            Assert.NotEqual(0, RunBytes);

            using var again = Harness.Open();
            outcomes.Add($"{again.Keys()}, {again.Get("c")}, {RunBytes}");
        }

        Assert.Equal(["b c, =c, 0", "c d, run c, 0"], outcomes);
    }

    [Fact]
    public void Full_disk_fails_a_run_but_not_the_engine()
    {
        using var engine = Harness.Open();
        Harness.Disk.CapacityBytes = 100;
        using var writer = Begin(engine, "a", "z", "b");
        Assert.Throws<DiskFullException>(() => writer.Add([(B("c"), new byte[100])]));
        writer.Dispose();
        engine.PutAll("a");
        Assert.Equal("a", engine.Keys());
    }
}

public sealed class RocksDbSortedRunTests : SortedRunTests<RocksDbHarness>
{
    protected override long RunBytes => new DirectoryInfo(Runs).GetFiles().Sum(static file => file.Length);

    private string Runs => Path.Combine(Harness.Folder, "runs");

    [Fact]
    public void Large_run_has_several_files_and_frees_all_handles()
    {
        using var engine = RocksDbEngine.Open(Harness.Folder, new() { RunFileBytes = 512 });
        engine.PutAll("a", "b", "dd", "ff", "y", "z");
        using var writer = Begin(engine, "b", "z", "c", "d", "e", "f", "g");
        var run = writer.Finish();
        Assert.Equal(3, Directory.GetFiles(Runs).Length);
        Write(engine, run);
        Assert.Equal("a c d e f g z", engine.Keys());

        using var unfinished = Begin(engine, "b", "z", "c");
        engine.Dispose();
        Assert.Equal(0, engine.OpenHandles);
        Assert.Empty(Directory.GetFiles(Runs));
    }

    // The removal of an ingested file is not synced, so a power failure may bring it back.
    [Theory]
    [InlineData(false, "c d")]
    [InlineData(true, "d")]
    public void Files_that_return_after_their_ingestion_change_nothing(bool isReplacedAgain, string keys)
    {
        using var engine = Harness.Open();
        using var writer = Begin(engine, "a", "z", "c", "d");
        var run = writer.Finish();
        var path = Directory.GetFiles(Runs).Single();
        var bytes = File.ReadAllBytes(path);
        Write(engine, run);
        if (isReplacedAgain)
        {
            Replace(engine, "a", "d");
        }

        engine.Dispose();
        File.WriteAllBytes(path, bytes);
        using var again = Harness.Open();
        Assert.Equal((keys, 0), (again.Keys(), RunBytes));
    }

    [Fact]
    public void Full_disk_fails_a_run_but_not_the_engine()
    {
        using var engine = Harness.Open();
        File.CreateSymbolicLink(Path.Combine(Runs, "1-0.sst"), "/dev/full");
        using var writer = Begin(engine, "a", "z", "b");
        Assert.Contains("No space left", Assert.Throws<DiskFullException>(writer.Finish).Message);
        writer.Dispose();
        engine.PutAll("a");
        Assert.Equal("a", engine.Keys());
        Assert.Empty(Directory.GetFiles(Runs));
    }

    [Theory]
    [InlineData(WriteKind.Put)]
    [InlineData(WriteKind.Delete)]
    [InlineData(WriteKind.DeleteRange)]
    public async Task Engine_is_prepared_when_no_memtable_has_the_span(WriteKind kind)
    {
        using var engine = Harness.Open();
        using var large = engine.CreateRun(B("b"), B("m"));
        large.Add([.. Enumerable.Range(0, 5_000).Select(static i => (B($"c{i:D4}"), B("")))]);
        Write(engine, large.Finish());
        engine.PutAll("a", "m");
        using var writer = Begin(engine, "b", "m", "c");
        var run = writer.Finish();
        Assert.True(engine.PrepareFor(run));

        var batch = new WriteBatch();
        Action write = kind switch
        {
            WriteKind.Put => () => batch.Put(B("d"), []),
            WriteKind.Delete => () => batch.Delete(B("d")),
            _ => () => batch.DeleteRange(B("b"), B("e")),
        };
        write();
        engine.Write(batch);
        Assert.False(engine.PrepareFor(run));
        await Eventually.HoldsAsync("the engine is prepared", () => engine.PrepareFor(run));
    }

    [Fact]
    public async Task Writes_after_a_preparation_survive_the_reuse_of_segments()
    {
        using var engine = RocksDbEngine.Open(Harness.Folder, new() { SegmentBytes = 1 << 10, SegmentsMax = 100 });
        engine.PutAll("c");
        using var writer = Begin(engine, "b", "m");
        var run = writer.Finish();
        await Eventually.HoldsAsync("the engine is prepared", () => engine.PrepareFor(run));
        engine.PutAll("x");
        for (var i = 0; i < 30; i++)
        {
            engine.Put("y", new('y', 900));
        }

        engine.Dispose();
        using var again = Harness.Open();
        Assert.Equal("c x y", again.Keys());
    }

    [Fact]
    public void Deleting_few_large_pairs_does_not_read_them()
    {
        using var engine = Harness.Open();
        using var large = engine.CreateRun(B("b"), B("m"));
        var value = new byte[200_000];
        new Prng(1).Fill(value);
        large.Add([.. Enumerable.Range(0, 50).Select(i => (B($"c{i:D4}"), value))]);
        Write(engine, large.Finish());

        var batch = new WriteBatch();
        batch.DeleteRange(B("b"), B("m"));
        var before = BytesReadByThread();
        engine.Write(batch);
        Assert.InRange(BytesReadByThread() - before, 0, 100_000);
        Assert.Equal("", engine.Keys());

        static long BytesReadByThread() => long.Parse(File.ReadLines("/proc/thread-self/io", Encoding.ASCII).First()["rchar: ".Length..]);
    }

    [Fact]
    public void Span_with_keys_that_stay_in_the_log_is_refused()
    {
        using var engine = RocksDbEngine.Open(
            Harness.Folder, new() { LogKeys = new("b"u8, "c"u8, 3), ShortLivedKeys = [new("x"u8, "y"u8)] });
        Assert.Throws<ArgumentException>(() => Begin(engine, "a", "d"));
        Assert.Throws<ArgumentException>(() => Begin(engine, "d", "z"));
        Assert.Throws<ArgumentException>(() => Begin(engine, "d", "d"));
    }
}
