using OrleansGeo.Storage;
using OrleansGeo.Storage.RocksDb;
using OrleansGeo.Testing;

namespace OrleansGeo.Tests.Conformance.Storage;

/// <summary>RocksDB gives the space of single deleted keys back on request, although nothing more is written.</summary>
public sealed class SuggestedCompactionTests : IDisposable
{
    private const int Keys = 2_000;
    private readonly string _folder = Directory.CreateTempSubdirectory("geo-compaction-").FullName;

    [Fact]
    public async Task A_suggested_compaction_frees_the_space_of_deleted_keys()
    {
        using var engine = RocksDbEngine.Open(_folder, new() { WriteBufferBytes = 1 << 20, SegmentBytes = 1 << 20 });
        var (batch, value, prng) = (new WriteBatch(), new byte[4_000], new Primitives.Prng(1));
        for (var i = 0; i < Keys; i++)
        {
            prng.Fill(value);
            batch.Put(KeyOf(i), value);
            engine.Write(batch);
            batch.Clear();
        }

        Assert.InRange(SizeOfRows(), 6_000_000, long.MaxValue);
        for (var i = 0; i < Keys; i++)
        {
            batch.Delete(KeyOf(i));
        }

        engine.Write(batch);
        engine.ReclaimSpace();
        await Eventually.HoldsAsync("the space is free", () =>
        {
            engine.SuggestCompaction([1], [2]);
            return SizeOfRows() < 500_000;
        });

        long SizeOfRows() => engine.EstimateBytes([1], [2]);
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    private static byte[] KeyOf(int number) => [1, (byte)(number >> 8), (byte)number];
}
