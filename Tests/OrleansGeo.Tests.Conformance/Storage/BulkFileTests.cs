using OrleansGeo.Storage;
using OrleansGeo.Storage.RocksDb;
using OrleansGeo.Testing;
using static OrleansGeo.Tests.Conformance.Storage.EngineAssert;

namespace OrleansGeo.Tests.Conformance.Storage;

/// <summary>Shows on which way bulk puts reach RocksDB. The model and the power cuts show that the way changes no result.</summary>
public sealed class BulkFileTests : IDisposable
{
    private const int FileBytes = 64 << 10;
    private const int SegmentBytes = 1 << 20;
    private const int PairBytes = 128;
    private const int PairsInPiece = 16;
    private const int PiecesInFile = FileBytes / PairBytes / PairsInPiece;

    private readonly Scratch _scratch = new();
    private RocksDbEngine _engine;
    private int _next;

    public BulkFileTests() => _engine = Open();

    private string Runs => Path.Combine(_scratch.Root, "runs");

    private int Count => _engine.Keys().Split(' ').Count(static key => key.StartsWith('k'));

    public void Dispose()
    {
        _engine.Dispose();
        _scratch.Dispose();
    }

    [Fact]
    public async Task A_load_reaches_RocksDB_only_as_files()
    {
        await LoadAsync(5 * PiecesInFile);
        Assert.InRange(_engine.BulkBytes, 1, FileBytes + (FileBytes / 8));
        Assert.InRange(_engine.EstimateBytes(B("k"), B("l")), _engine.BulkBytes, 6 * FileBytes);

        await SettleAsync();

        Assert.Equal((5 * FileBytes, _next), (_engine.BulkFiles.IngestedBytes, Count));
        Assert.Empty(Directory.GetFiles(Runs));
    }

    // As in a restore.
    [Fact]
    public async Task The_files_of_a_load_that_arrives_from_its_last_part_to_its_first_do_not_overlap()
    {
        const int PiecesInPart = PiecesInFile / 4;
        for (var part = 19; part >= 0; part--)
        {
            _next = part * PiecesInPart * PairsInPiece;
            await LoadAsync(PiecesInPart);
        }

        await SettleAsync();

        Assert.Equal((5 * FileBytes, 0), (_engine.BulkFiles.IngestedBytes, _engine.FirstLevelTables));
    }

    [Fact]
    public async Task A_file_fits_between_the_compacted_keys_of_other_spaces()
    {
        // RocksDB compacts four tables.
        for (var tables = 1; tables <= 4; tables++)
        {
            _engine.Put("a", "below");
            _engine.Put("z", "above");
            _engine.ReclaimSpace();
            await Eventually.HoldsAsync("the memtable is stored or compacted", () => _engine.FirstLevelTables == tables % 4);
        }

        await LoadAsync(PiecesInFile);
        await SettleAsync();

        Assert.Equal((FileBytes, 0), (_engine.BulkFiles.IngestedBytes, _engine.FirstLevelTables));
    }

    [Fact]
    public async Task A_small_load_goes_to_the_memtable()
    {
        await LoadAsync(1);
        await SettleAsync();
        Assert.Equal((0, PairsInPiece), (_engine.BulkFiles.IngestedBytes, Count));
    }

    [Theory]
    [InlineData(WriteKind.Put)]
    [InlineData(WriteKind.Delete)]
    [InlineData(WriteKind.DeleteRange)]
    [InlineData(WriteKind.AddRun)]
    public async Task A_file_does_not_undo_a_write_that_came_while_it_was_written(WriteKind kind)
    {
        await LoadAsync(PiecesInFile);
        var (batch, key) = (new WriteBatch(), B(KeyOf(3)));
        using var empty = _engine.CreateRun(key, B(KeyOf(4)));
        Action add = kind switch
        {
            WriteKind.Put => () => batch.Put(key, B("new")),
            WriteKind.Delete => () => batch.Delete(key),
            WriteKind.DeleteRange => () => batch.DeleteRange(key, B(KeyOf(4))),
            _ => () => batch.Replace(empty.Finish()),
        };
        add();
        _engine.Write(batch);

        await SettleAsync();

        Assert.Equal(kind == WriteKind.Put ? "new" : null, _engine.Get(KeyOf(3)));
        Assert.Equal(FileBytes - PairBytes, _engine.BulkFiles.IngestedBytes);
    }

    [Fact]
    public async Task Views_keep_the_pairs_that_were_in_memory_when_they_were_opened()
    {
        await LoadAsync(2);
        var keys = _engine.Keys();
        using var snapshot = _engine.OpenSnapshot(Lowest, Highest);
        using var cursor = _engine.OpenDetachedCursor(Lowest, Highest, isBulk: true);

        await LoadAsync(PiecesInFile);
        await SettleAsync();

        Assert.Equal((keys, keys, null), (snapshot.Keys(), cursor.Use(EngineAssert.Rest), snapshot.Get(KeyOf(_next - 1))));
    }

    [Fact]
    public async Task A_restart_keeps_the_pairs_of_a_file_that_was_not_ingested()
    {
        await LoadAsync(PiecesInFile);
        Assert.Single(Directory.GetFiles(Runs));

        _engine.Dispose();
        Assert.Equal(0, _engine.OpenHandles);
        _engine = Open();

        Assert.Equal((_next, 0), (Count, _engine.BulkBytes));
    }

    [Fact]
    public async Task The_log_keeps_a_piece_until_the_memtable_that_got_it_is_stored()
    {
        await LoadAsync(1);
        _engine.ReclaimSpace();
        await Eventually.HoldsAsync("the first memtable is stored", () => _engine.ListParts().Count > _engine.LogSegments);
        await SettleAsync();
        _engine.Put("a", new('a', SegmentBytes / 2));
        _engine.Put("a", new('b', SegmentBytes / 2));

        _engine.Dispose();
        _engine = Open();

        Assert.Equal(PairsInPiece, Count);
    }

    [Fact]
    public async Task A_load_whose_file_fills_the_disk_goes_to_the_memtable()
    {
        Array.ForEach([1, 2, 3], file => File.CreateSymbolicLink(Path.Combine(Runs, $"bulk-{file}.sst"), "/dev/full"));
        await LoadAsync(2 * PiecesInFile);
        await SettleAsync();
        Assert.Equal((0, _next), (_engine.BulkFiles.IngestedBytes, Count));
    }

    [Fact]
    public async Task A_load_gives_up_its_file_if_others_keep_writing_between_its_keys()
    {
        await LoadAsync(PiecesInFile);

        await Eventually.HoldsAsync("the file is given up", () =>
        {
            _engine.Put(KeyOf(3) + "x", "between");
            return Directory.GetFiles(Runs).Length == 0;
        });

        await SettleAsync();
        Assert.Equal((0, _next + 1), (_engine.BulkFiles.IngestedBytes, Count));
    }

    [Fact]
    public async Task A_load_whose_keys_do_not_ascend_makes_no_files()
    {
        for (var round = 0; round < 4; round++)
        {
            _next = 0;
            await LoadAsync(PiecesInFile / 2);
        }

        await SettleAsync();
        await LoadAsync(2 * PiecesInFile);

        Assert.Equal((0, 0, _next), (_engine.BulkFiles.IngestedBytes, _engine.BulkBytes, Count));
    }

    [Fact]
    public async Task A_view_keeps_the_pairs_beside_a_span_that_it_releases()
    {
        await LoadAsync(2);
        using var snapshot = _engine.OpenSnapshot(Lowest, Highest);

        snapshot.Release(B(KeyOf(1)), B(KeyOf(_next - 1)));

        Assert.Equal($"a {KeyOf(0)} {KeyOf(_next - 1)}", snapshot.Keys());
    }

    [Fact]
    public void Memory_is_bounded_when_no_load_fills_a_file()
    {
        for (var load = 0; load < 10 * PiecesInFile; load++)
        {
            WritePiece(load);
        }

        Assert.Equal((4 * FileBytes, _next), (_engine.BulkBytes, Count));
    }

    private static string KeyOf(int number) => $"k{number:D6}";

    private RocksDbEngine Open() => RocksDbEngine.Open(_scratch.Root, new() { BulkFileBytes = FileBytes, SegmentBytes = SegmentBytes });

    private void WritePiece(long load)
    {
        // A pair has a header of 9 bytes.
        var batch = new WriteBatch();
        for (var i = 0; i < PairsInPiece; i++)
        {
            batch.PutInBulk(B(KeyOf(_next++)), new byte[PairBytes - KeyOf(0).Length - 9], load);
        }

        batch.Put(B("a"), B("state"));
        _engine.Write(batch);
    }

    private async Task LoadAsync(int pieces)
    {
        for (var i = 0; i < pieces; i++)
        {
            WritePiece(load: 1);
            await _engine.BulkFiles.Written;
        }
    }

    private Task SettleAsync() => Eventually.HoldsAsync("RocksDB has all pairs", () =>
    {
        for (var pass = 0; pass < 8; pass++)
        {
            _engine.StoreIdleLoads();
        }

        return _engine.BulkBytes == 0;
    });
}
