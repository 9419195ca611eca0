using OrleansGeo.Storage;
using OrleansGeo.Storage.RocksDb;
using static OrleansGeo.Tests.Conformance.Storage.EngineAssert;

namespace OrleansGeo.Tests.Conformance.Storage;

/// <summary>Reads slightly modified segments of the write-ahead log. See <see cref="ParserProperty"/>.</summary>
public sealed class ChangedLogTests : IDisposable
{
    private static readonly RocksDbOptions s_small = new() { SegmentBytes = 1 << 10 };
    private readonly Scratch _scratch = new();

    private string Segment => Path.Combine(_scratch.Root, "0001.wal");

    public void Dispose() => _scratch.Dispose();

    [Fact]
    public void Mutated_log_segment_is_refused_or_read_up_to_the_damage() => ParserProperty.Holds(
        "write-ahead log",
        prng => Write([.. Enumerable.Range(0, 1 + prng.Below(5)).Select(i => Batch($"k{i}", prng.Below(99)))]),
        bytes =>
        {
            File.WriteAllBytes(Segment, bytes);
            var batches = new List<WriteBatch>();
            try
            {
                using var log = WriteAheadLog.Open(_scratch.Root, s_small);
                log.Recover(batch => batches.Add(Copy(batch)));
            }
            catch (StorageCorruptException refusal)
            {
                throw new RefusedException(refusal.Message);
            }

            return batches.Count > 0 ? Write(batches) : throw new RefusedException("the log is empty");
        });

    private byte[] Write(IReadOnlyList<WriteBatch> batches)
    {
        File.Delete(Segment);
        using (var log = WriteAheadLog.Open(_scratch.Root, s_small))
        {
            log.BeginAfterRecovery();
            foreach (var batch in batches)
            {
                log.Append(batch);
            }
        }

        return File.ReadAllBytes(Segment);
    }

    private static WriteBatch Batch(string key, int value)
    {
        var batch = new WriteBatch();
        batch.Put(B(key), B($"{value}"));
        batch.DeleteRange(B("x"), B("y"));
        return batch;
    }

    private static WriteBatch Copy(WriteBatch batch)
    {
        var copy = new WriteBatch();
        copy.Load(batch.Encoded);
        return copy;
    }
}
