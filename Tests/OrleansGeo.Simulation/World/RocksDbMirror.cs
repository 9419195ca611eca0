using OrleansGeo.Ranges;
using OrleansGeo.Storage;
using OrleansGeo.Storage.RocksDb;
using Pair = (byte[] Key, byte[] Value);

namespace OrleansGeo.Simulation;

/// <summary>
/// A real store that gets every batch of a simulated one, and must always have the same pairs. Its files of bulk puts are so small that
/// the loads of a simulation reach them. The node reads only the simulated store, so RocksDB's threads do not change the course of a seed.
/// </summary>
internal sealed class RocksDbMirror : IDisposable
{
    /// <summary>The counter of the bytes that RocksDB has ingested.</summary>
    public const string Ingested = "bytes of loads in sorted files";

    private const int BatchesPerFileMax = 4;
    private static readonly byte[] s_end = [0xff, 0xff, 0xff, 0xff];
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("geo-mirror-");
    private readonly SimWorld _world;
    private readonly IStorageEngine _simulated;
    private readonly RocksDbOptions _options;
    private RocksDbEngine _real;
    private long _comparedBytes;
    private long _batches;

    private RocksDbMirror(SimWorld world, IStorageEngine simulated, long fileBytes)
    {
        (_world, _simulated, _options) = (world, simulated, new() { BulkFileBytes = fileBytes, SegmentBytes = 1 << 20 });
        _real = NodeStorage.Open(_folder.FullName, _options);
    }

    /// <summary>Returns a mirror with the present pairs of a store; null if that is damaged.</summary>
    public static RocksDbMirror? Of(SimWorld world, IStorageEngine simulated, long fileBytes)
    {
        if (TryRead(simulated, [], s_end) is not { } pairs)
        {
            return null;
        }

        var (mirror, batch) = (new RocksDbMirror(world, simulated, fileBytes), new WriteBatch());
        pairs.ForEach(pair => batch.Put(pair.Key, pair.Value));
        mirror._real.Write(batch);
        return mirror;
    }

    /// <summary>Writes a batch that the simulated store has just written.</summary>
    public void Write(WriteBatch batch)
    {
        // A file takes no virtual time, but a few batches.
        if (++_batches % BatchesPerFileMax == 0)
        {
            _real.BulkFiles.Written.Wait();
        }

        if (batch.Runs() is null)
        {
            _real.Write(batch);
        }
        else
        {
            WriteWithRuns(batch);
        }
    }

    /// <summary>Lets idle loads become files. Compares the stores while a load is in the buffer, and after each file.</summary>
    public void StoreIdleLoads()
    {
        _real.BulkFiles.Written.Wait();
        _real.StoreIdleLoads();
        if (_real.BulkBytes > 0 || _real.BulkFiles.IngestedBytes > _comparedBytes)
        {
            Compare();
        }
    }

    /// <summary>Compares the stores, and then the real one with what it recovers from its files and its log.</summary>
    public void CheckRecovery()
    {
        Compare();
        var before = Read(_real, [], s_end);
        _real.Dispose();
        (_real, _comparedBytes) = (NodeStorage.Open(_folder.FullName, _options), 0);
        Expect(before, Read(_real, [], s_end), "after a restart");
    }

    public void Dispose()
    {
        _real.Dispose();
        _folder.Delete(recursive: true);
    }

    private static List<Pair> Read(IStorageEngine store, byte[] start, byte[] end, bool isBackward = false)
    {
        var pairs = new List<Pair>();
        using var cursor = store.OpenCursor(start, end);
        for (var has = isBackward ? cursor.SeekBefore(end) : cursor.SeekAtOrAfter(start); has;)
        {
            pairs.Add((cursor.Key.ToArray(), cursor.Value.ToArray()));
            has = isBackward ? cursor.MovePrevious() : cursor.MoveNext();
        }

        return pairs;
    }

    // On the thread of the simulation, each move of a cursor would count as work of the node. Null if the disk has a fault.
    private static List<Pair>? TryRead(IStorageEngine simulated, byte[] start, byte[] end)
    {
        try
        {
            return Task.Factory.StartNew(
                () => Read(simulated, start, end), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default)
                .GetAwaiter().GetResult();
        }
        catch (Exception fault) when (fault is StorageFailedException or StorageCorruptException or ObjectDisposedException)
        {
            return null;
        }
    }

    // A run belongs to its engine, so the real store gets runs of its own.
    private void WriteWithRuns(WriteBatch batch)
    {
        var (own, writers) = (new WriteBatch(), new List<ISortedRunWriter>());
        foreach (var operation in batch)
        {
            switch (operation.Kind)
            {
                case Storage.WriteKind.Put:
                    own.Put(operation.Key, operation.Value);
                    break;
                case Storage.WriteKind.Delete:
                    own.Delete(operation.Key);
                    break;
                case Storage.WriteKind.DeleteRange:
                    own.DeleteRange(operation.Key, operation.Value);
                    break;
                default:
                    var run = SortedRun.Of(operation);
                    writers.Add(_real.CreateRun(run.Start, run.End));
                    writers[^1].Add([.. TryRead(_simulated, run.Start, run.End) ?? []]);
                    own.Replace(writers[^1].Finish());
                    break;
            }
        }

        _real.Write(own);
        writers.ForEach(static writer => writer.Dispose());
    }

    private void Compare()
    {
        _world.Count(Ingested, _real.BulkFiles.IngestedBytes - _comparedBytes);
        _comparedBytes = _real.BulkFiles.IngestedBytes;
        if (TryRead(_simulated, [], s_end) is { } expected)
        {
            Expect(expected, Read(_real, [], s_end), "in a scan");
            Expect(expected, Read(_real, [], s_end, isBackward: true).AsEnumerable().Reverse(), "in a backward scan");
            Expect(expected, expected.Select(pair => _real.TryGet(pair.Key, out var value) ? (pair.Key, value) : ([], [])), "by key");
        }
    }

    private void Expect(List<Pair> expected, IEnumerable<Pair> found, string how)
    {
        Pair[] actual = [.. found];
        var equal = expected.Zip(actual).TakeWhile(static both =>
            both.First.Key.AsSpan().SequenceEqual(both.Second.Key) && both.First.Value.AsSpan().SequenceEqual(both.Second.Value)).Count();
        if (equal < Math.Max(expected.Count, actual.Length))
        {
            var (wanted, got) = (expected.ElementAtOrDefault(equal).Key ?? [], actual.ElementAtOrDefault(equal).Key ?? []);
            _world.Fail($"RocksDB differs {how}: expected the pair {Convert.ToHexString(wanted)}, found {Convert.ToHexString(got)}");
        }
    }
}
