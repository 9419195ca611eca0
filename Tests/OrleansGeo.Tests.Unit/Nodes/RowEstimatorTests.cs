using OrleansGeo.Ranges;
using OrleansGeo.Storage;
using OrleansGeo.Storage.Memory;
using OrleansGeo.Storage.RocksDb;
using OrleansGeo.Transactions;

namespace OrleansGeo.Tests.Unit.Nodes;

public sealed class RowEstimatorTests : IDisposable
{
    private const long Table = 7;

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("geo-estimate");

    public void Dispose() => _folder.Delete(recursive: true);

    [Theory]
    [InlineData(0, 1, 0, 0)]
    [InlineData(1_000, 3, 300, 0)]
    [InlineData(60_000, 1, 0, 5)]
    [InlineData(20_000, 4, 0, 5)]
    [InlineData(60_000, 1, 30_000, 50)]
    public async Task Old_versions_and_deleted_rows_do_not_count(int rows, int versions, int deleted, int errorPercent)
    {
        using var storage = new MemoryDisk().Open(TimeProvider.System);
        Fill(storage, rows, versions, deleted);
        var (live, error) = (rows - deleted, (rows - deleted) * errorPercent / 100);
        Assert.InRange(await EstimateAsync(storage), live - error, live + error);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Estimates_of_RocksDB_are_close_in_memory_and_in_compressed_files(bool isFlushed)
    {
        var folder = Path.Combine(_folder.FullName, "data");
        using var storage = RocksDbEngine.Open(folder);
        Fill(storage, 60_000, 1, 0);
        if (!isFlushed)
        {
            Assert.InRange(await EstimateAsync(storage), 45_000, 75_000);
            return;
        }

        // An engine that opens stores the writes of its log in files.
        await storage.SyncAsync();
        storage.Dispose();
        using var reopened = RocksDbEngine.Open(folder);
        Assert.NotEmpty(Directory.GetFiles(folder, "*.sst", SearchOption.AllDirectories));
        Assert.InRange(await EstimateAsync(reopened), 45_000, 75_000);
    }

    private static Task<long> EstimateAsync(IStorageEngine storage) =>
        new RowEstimator(storage, static work => Task.FromResult(work())).EstimateAsync(TableKeys.Span(Table), RowEstimator.CountingWork);

    private static void Fill(IStorageEngine storage, int rows, int versions, int deleted)
    {
        var (batch, key, value) = (new WriteBatch(), new CodecWriter(), new CodecWriter());
        MvccValue.Encode(value, new byte[100]);
        for (var row = 0; row < rows; row++)
        {
            for (var version = row < deleted ? versions + 1 : versions; version > 0; version--)
            {
                MvccKey.Encode(key, TableKeys.Row(Table, TableKeys.PrimaryIndex, [Datum.FromInt64(row)]), HlcTimestamp.FromMillis(version));
                batch.Put(key.Written, version > versions ? MvccValue.EncodedTombstone : value.Written);
            }
        }

        storage.Write(batch);
    }
}
