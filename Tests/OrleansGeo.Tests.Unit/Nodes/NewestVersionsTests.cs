using OrleansGeo.Ranges;
using OrleansGeo.Storage;
using OrleansGeo.Storage.Memory;
using OrleansGeo.Transactions;

namespace OrleansGeo.Tests.Unit.Nodes;

public sealed class NewestVersionsTests
{
    private const int Keys = 12;

    // One has room for nearly all rows, one for a few, and one for none.
    [Theory]
    [InlineData(5_000)]
    [InlineData(600)]
    [InlineData(1)]
    public void Reads_are_the_same_as_from_storage(long bytesMax)
    {
        var prng = new Prng((ulong)bytesMax);
        for (var round = 0; round < 100; round++)
        {
            using var storage = new MemoryDisk().Open(TimeProvider.System);
            var reader = new MvccReader();
            var options = new NodeOptions { Name = "n1", Region = "r", Zone = "z", NewestVersionsBytes = bytesMax };
            var rows = new RowStorage(storage, options, static () => default);
            for (var step = 0; step < 200; step++)
            {
                if (prng.Chance(0.3))
                {
                    var batch = DrawBatch(prng);
                    storage.Write(batch);
                    rows.NoteWritten(batch);
                }

                var key = DrawKey(prng);
                var at = prng.Chance(0.5) ? HlcTimestamp.Max : DrawTimestamp(prng);
                var isStored = reader.TryGet(storage, key, at, out var stored);
                Assert.Equal(isStored, rows.Newest.TryGet(key, at, out var found));
                if (isStored)
                {
                    Assert.Equal((stored.Timestamp, stored.IsTombstone), (found.Timestamp, found.IsTombstone));
                    Assert.Equal(stored.Bytes, found.Bytes);
                }
            }
        }
    }

    [Theory]
    [InlineData(0, 1, true)]
    [InlineData(10, 1, false)]
    [InlineData(10, 2, true)]
    public void A_row_needs_a_second_read_to_enter_a_full_memory(byte otherRows, int reads, bool isKept)
    {
        using var storage = new MemoryDisk().Open(TimeProvider.System);
        var newest = new NewestVersions(storage, new(), 1_000);
        var batch = new WriteBatch();
        Key[] keys = [.. Enumerable.Range(0, otherRows + 1).Select(static key => new Key([(byte)key]))];
        Array.ForEach(keys, key => Put(batch, key, new(5), [7]));
        storage.Write(batch);
        Assert.All([.. keys[1..], .. Enumerable.Repeat(keys[0], reads)], key => Assert.True(newest.TryGet(key, HlcTimestamp.Max, out _)));

        // Storage changes without a notice, so the answer shows where it comes from.
        batch.Clear();
        Put(batch, keys[0], new(6), [8]);
        storage.Write(batch);
        Assert.True(newest.TryGet(keys[0], HlcTimestamp.Max, out var found));
        Assert.Equal(isKept ? 7 : 8, found.Bytes[0]);
    }

    private static WriteBatch DrawBatch(Prng prng)
    {
        var batch = new WriteBatch();
        for (var left = 1 + prng.Below(4); left > 0; left--)
        {
            switch (prng.Below(10))
            {
                case 0:
                    var bounds = MvccKey.SpanBounds(new(DrawKey(prng), Key.Max));
                    batch.DeleteRange(bounds.Start, bounds.End);
                    break;
                case 1:
                    // Keys of other spaces do not matter.
                    batch.Put([MvccKey.Prefix - 1, (byte)prng.Below(9)], [1]);
                    batch.DeleteRange([MvccKey.Prefix + 1], [MvccKey.Prefix + 2]);
                    break;
                case < 4:
                    var removed = new CodecWriter();
                    MvccKey.Encode(removed, DrawKey(prng), DrawTimestamp(prng));
                    batch.Delete(removed.Written);
                    break;
                default:
                    Put(batch, DrawKey(prng), DrawTimestamp(prng), prng.Chance(0.2) ? null : [(byte)prng.Below(200)]);
                    break;
            }
        }

        return batch;
    }

    private static void Put(WriteBatch batch, Key key, HlcTimestamp timestamp, byte[]? value)
    {
        var (stored, content) = (new CodecWriter(), new CodecWriter());
        MvccKey.Encode(stored, key, timestamp);
        if (value is null)
        {
            batch.Put(stored.Written, MvccValue.EncodedTombstone);
            return;
        }

        MvccValue.Encode(content, value);
        batch.Put(stored.Written, content.Written);
    }

    private static Key DrawKey(Prng prng) => new([(byte)prng.Below(Keys)]);

    private static HlcTimestamp DrawTimestamp(Prng prng) => new((ulong)(1 + prng.Below(20)));
}
