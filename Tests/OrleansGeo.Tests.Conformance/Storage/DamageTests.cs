using OrleansGeo.Storage;
using OrleansGeo.Storage.RocksDb;
using static OrleansGeo.Tests.Conformance.Storage.EngineAssert;

namespace OrleansGeo.Tests.Conformance.Storage;

/// <summary>A store on files finds damage wherever it is, remembers it, and can be set aside.</summary>
public sealed class DamageTests : IDisposable
{
    private static readonly RocksDbOptions s_small = new() { SegmentBytes = 64 << 10 };
    private readonly Scratch _scratch = new();

    // Opening the store moves the content of the log into a table.
    public DamageTests()
    {
        Fill();
        Open().Dispose();
        Table = Directory.GetFiles(Folder, "*.sst").Single();
    }

    private string Folder => Path.Combine(_scratch.Root, "db");

    private string Table { get; }

    public void Dispose() => _scratch.Dispose();

    [Fact]
    public void Damage_that_a_read_finds_fails_the_store_and_is_remembered()
    {
        Flip(Table, 100);
        using (var engine = Open())
        {
            Assert.Throws<StorageCorruptException>(() => engine.Get("k0"));
            Assert.Throws<StorageCorruptException>(() => engine.MeasureSpace());
            Assert.Throws<StorageCorruptException>(() => engine.Put("other", "1"));
        }

        AssertRemembered("checksum mismatch");
        File.Delete(Path.Combine(Folder, DamagedStore.MarkFile));
        using var salvaged = Open();
        Assert.NotNull(salvaged.Get("k99"));
    }

    [Fact]
    public async Task Damage_that_a_compaction_finds_is_remembered()
    {
        // The fourth table begins a compaction.
        Fill();
        Fill();
        Fill();
        Flip(Table, 100);

        // The compaction may fail before the store is open.
        await Assert.ThrowsAsync<StorageCorruptException>(async () =>
        {
            using var engine = Open();
            await Eventually.HoldsAsync("the store fails", () => Record.Exception(() => engine.MeasureSpace()) is not null);
            engine.MeasureSpace();
        });

        AssertRemembered("checksum mismatch");
    }

    [Theory]
    [InlineData("CURRENT")]
    [InlineData("MANIFEST-*")]
    [InlineData("*.sst")]
    public void Missing_file_is_damage(string pattern)
    {
        Array.ForEach(Directory.GetFiles(Folder, pattern), File.Delete);
        Assert.Throws<StorageCorruptException>(Open);
        AssertRemembered("is damaged");
    }

    [Fact]
    public async Task Verification_accepts_tables_runs_range_deletions_and_the_log()
    {
        using (var written = Open())
        {
            using var run = written.CreateRun(B("r"), B("s"));
            run.Add([(B("r1"), B("1"))]);
            var batch = new WriteBatch();
            batch.Replace(run.Finish());
            batch.DeleteRange(B("k1"), B("k2"));
            written.Write(batch);
        }

        using var engine = Open();
        engine.Put("young", "1");
        Assert.InRange(engine.ListParts().Count, 3, 9);
        foreach (var part in engine.ListParts())
        {
            Assert.True(await engine.VerifyAsync(part), part.Name);
        }

        Assert.False(await engine.VerifyAsync(new("000001.sst", 1)));
        Assert.Equal("1", engine.Get("r1"));
    }

    [Theory]
    [InlineData(".sst", "checksum mismatch")]
    [InlineData(".wal", "does not match its checksums")]
    public async Task Verification_finds_damage_behind_the_cache(string extension, string reason)
    {
        using (var engine = Open())
        {
            engine.Put("young", new string('y', 200));
            var before = engine.Keys();
            var part = engine.ListParts().Single(part => part.Name.EndsWith(extension, StringComparison.Ordinal));
            Flip(Path.Combine(Folder, part.Name), part.Bytes / 2);
            Assert.Equal(before, engine.Keys());

            await Assert.ThrowsAsync<StorageCorruptException>(() => engine.VerifyAsync(part));
        }

        AssertRemembered(reason);
    }

    [Fact]
    public void Unreadable_sector_of_the_log_is_damage()
    {
        // Linux answers a read at the start of this file with EIO.
        var damage = Assert.Throws<StorageCorruptException>(static () => WalSegment.IsReadable("/proc/self/mem", 1, 100));
        Assert.Contains("cannot be read", damage.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Setting_aside_moves_only_the_store_and_can_be_repeated_after_a_crash()
    {
        var (mark, foreign) = (Path.Combine(Folder, DamagedStore.MarkFile), Path.Combine(Folder, "cluster.json"));
        File.WriteAllText(foreign, "{}");
        DamagedStore.Mark(Folder, "a reason");
        var aside = DamagedStore.SetAside(Folder);

        // A crash has left a table and the mark.
        File.Move(Path.Combine(aside, Path.GetFileName(Table)), Table);
        File.Move(Path.Combine(aside, DamagedStore.MarkFile), mark);
        AssertRemembered("a reason");
        Assert.Equal(aside, DamagedStore.SetAside(Folder));

        Assert.Equal(aside, Assert.Single(DamagedStore.ListSetAside(Folder)));
        Assert.True(File.Exists(foreign));
        using var empty = Open();
        Assert.Equal("", empty.Keys());
        File.Delete(Path.Combine(aside, DamagedStore.MarkFile));
        using var kept = RocksDbEngine.Open(aside, s_small);
        Assert.NotNull(kept.Get("k0"));
    }

    private static void Flip(string path, long offset)
    {
        using var file = File.OpenHandle(path, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite);
        var one = new byte[1];
        Assert.Equal(1, RandomAccess.Read(file, one, offset));
        one[0] ^= 0x10;
        RandomAccess.Write(file, one, offset);
    }

    private RocksDbEngine Open() => RocksDbEngine.Open(Folder, s_small);

    // Several blocks, because the values cannot be compressed.
    private void Fill()
    {
        var (prng, batch, value) = (new Prng(1), new WriteBatch(), new byte[500]);
        for (var i = 0; i < 100; i++)
        {
            prng.Fill(value);
            batch.Put(B($"k{i}"), value);
        }

        using var engine = Open();
        engine.Write(batch);
    }

    private void AssertRemembered(string reason)
    {
        Assert.True(File.Exists(Path.Combine(Folder, DamagedStore.MarkFile)));
        Assert.Contains(reason, Assert.Throws<StorageCorruptException>(Open).Message, StringComparison.Ordinal);
    }
}
