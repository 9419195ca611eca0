using System.Collections.Concurrent;
using OrleansGeo.Storage;
using OrleansGeo.Storage.RocksDb;

namespace OrleansGeo.Tests.Conformance.Storage;

/// <summary>
/// Simulates power failures at random times. Tables count as durable immediately, which is the worst case: they must not contain data that
/// the log can lose. Each sector of the log's files has either its current content or the content of the file's last sync. The recovered
/// data must be all batches up to some batch at or after the last sync, and nothing else.
/// </summary>
public sealed class PowerCutTests : IDisposable
{
    private const int SectorBytes = 512;
    private const int FirstSeedWithRuns = 13;
    private const int FirstSeedWithLoads = 18;

    private readonly Scratch _scratch = new();
    private readonly SortedDictionary<string, byte[]> _model = new(StringComparer.Ordinal);
    private readonly List<string> _states = [];
    private readonly WriteBatch _batch = new();
    private readonly ConcurrentDictionary<string, byte[]> _durable = new(StringComparer.Ordinal);
    private int _keys = 30;
    private double _runChance;
    private Action? _afterSync;
    private long _appended;
    private long _trimmed;
    private double _loadChance;
    private int _loaded;
    private bool _hasIngested;

    public static TheoryData<int> Seeds => [1, 9, FirstSeedWithLoads + 1];

    public static TheoryData<int> FurtherSeeds =>
        [2, 3, 4, 5, 6, 7, 8, 10, 11, 12, FirstSeedWithRuns, 14, 15, 16, 17, FirstSeedWithLoads, 20];

    private string Folder => Path.Combine(_scratch.Root, "db");

    private RocksDbOptions Options => new()
    {
        LogKeys = new([0x02], [0x03], 10),
        ShortLivedKeys = [new([0x04], [0x04, 0x0F])],
        SegmentBytes = 8 << 10,
        SegmentsMax = 4,
        WriteBufferBytes = 24 << 10,
        RunFileBytes = 1 << 10,
        BulkFileBytes = 2 << 10,
        Synced = path =>
        {
            _durable[Path.GetFileName(path)] = ReadShared(path);
            _afterSync?.Invoke();
        },
    };

    public void Dispose() => _scratch.Dispose();

    [Theory]
    [MemberData(nameof(Seeds))]
    public async Task Power_loss_keeps_all_synced_batches_and_possibly_some_later_ones(int seed)
    {
        var prng = new Prng((ulong)seed);

        // If all values are short-lived, memtables contain only values that outlive their segment.
        _keys = seed is > 8 and < FirstSeedWithRuns ? 15 : _keys;
        _runChance = seed is >= FirstSeedWithRuns and not FirstSeedWithLoads ? 0.04 : 0;
        _loadChance = seed >= FirstSeedWithLoads ? 0.5 : 0;
        var engine = RocksDbEngine.Open(Folder, Options);
        _states.Add(StateOf(engine));
        var synced = 0;
        for (var step = 0; step < 800; step++)
        {
            Write(engine, synced, prng);
            await engine.BulkFiles.Written;
            if (prng.Chance(0.05))
            {
                await engine.SyncAsync();
                synced = _states.Count - 1;
            }

            if (prng.Chance(0.03))
            {
                CheckCut(synced, prng);
            }

            if (prng.Chance(0.02))
            {
                Assert.Equal(_states[^1], StateOf(engine));
            }

            if (prng.Chance(0.01))
            {
                // This neither syncs nor stores data, like a killed process.
                engine.Dispose();
                engine = RocksDbEngine.Open(Folder, Options);
            }
        }

        engine.Dispose();
        Assert.Equal(_loadChance > 0, _hasIngested);
    }

    [Theory]
    [Long]
    [MemberData(nameof(FurtherSeeds))]
    public Task Further_seeds_keep_all_synced_batches_too(int seed) =>
        Power_loss_keeps_all_synced_batches_and_possibly_some_later_ones(seed);

    private void CheckCut(int synced, Prng prng)
    {
        var image = Path.Combine(_scratch.Root, "cut");
        CopyTables(image);
        Directory.CreateDirectory(Path.Combine(image, "runs"));
        foreach (var path in Directory.GetFiles(Path.Combine(Folder, "runs")))
        {
            File.Copy(path, Path.Combine(image, "runs", Path.GetFileName(path)));
        }

        foreach (var path in Directory.GetFiles(Path.Combine(Folder, "wal")))
        {
            var name = Path.GetFileName(path);
            var now = ReadShared(path);
            var durable = _durable.GetValueOrDefault(name) ?? new byte[now.Length];
            File.WriteAllBytes(Path.Combine(image, "wal", name), Mix(now, durable, prng));
        }

        using (var recovered = RocksDbEngine.Open(image, Options with { Synced = null }))
        {
            var state = StateOf(recovered);
            var at = _states.LastIndexOf(state);
            Assert.True(at >= synced, $"recovered the state after batch {at} of {_states.Count - 1}; {synced} were durable");
            Assert.Empty(Directory.GetFiles(Path.Combine(image, "runs")));
        }

        Directory.Delete(image, recursive: true);
    }

    private static byte[] Mix(byte[] now, byte[] old, Prng prng)
    {
        var mixed = now.ToArray();
        Array.Resize(ref old, now.Length);
        var loses = prng.Below(100) / 100.0;
        for (var at = 0; at < now.Length; at += SectorBytes)
        {
            if (prng.Chance(loses))
            {
                old.AsSpan(at, Math.Min(SectorBytes, now.Length - at)).CopyTo(mixed.AsSpan(at));
            }
        }

        return mixed;
    }

    // RocksDB continues to flush and compact during the copy. The image is whole if the manifest has not changed meanwhile.
    private void CopyTables(string image)
    {
        Directory.CreateDirectory(Path.Combine(image, "wal"));
        while (true)
        {
            foreach (var file in Directory.GetFiles(image))
            {
                File.Delete(file);
            }

            try
            {
                var manifest = ManifestOf(Folder);
                foreach (var file in Directory.GetFiles(Folder))
                {
                    File.Copy(file, Path.Combine(image, Path.GetFileName(file)));
                }

                if (manifest.AsSpan().SequenceEqual(ManifestOf(Folder)))
                {
                    return;
                }
            }
            catch (FileNotFoundException)
            {
                // A compaction has removed this table. The next attempt finds its replacement.
            }
        }
    }

    private static byte[] ManifestOf(string folder) =>
        ReadShared(Path.Combine(folder, File.ReadAllText(Path.Combine(folder, "CURRENT")).Trim()));

    private static byte[] ReadShared(string path)
    {
        using var file = File.Open(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite);
        var bytes = new byte[file.Length];
        file.ReadExactly(bytes);
        return bytes;
    }

    // Writes rows with few keys, half of them short-lived, and appends entries to a log. The log is trimmed at its start and sometimes
    // truncated at its end.
    private void Write(RocksDbEngine engine, int synced, Prng prng)
    {
        _batch.Clear();
        for (var i = prng.Below(4); i >= 0; i--)
        {
            byte[] key = [0x04, (byte)prng.Below(_keys)];
            if (prng.Chance(0.2))
            {
                Delete(key);
            }
            else
            {
                Put(key, prng);
            }
        }

        using var run = _runChance > 0 && prng.Chance(_runChance) ? Replace(engine, prng) : null;
        if (_loadChance > 0 && prng.Chance(_loadChance))
        {
            Load(prng);
        }

        for (var i = prng.Below(4); i > 0; i--)
        {
            Put(Entry(++_appended), prng);
        }

        if (prng.Chance(0.05))
        {
            for (var cut = Math.Max(_trimmed, _appended - prng.Below(5)); _appended > cut; _appended--)
            {
                Delete(Entry(_appended));
            }
        }

        if (_appended - _trimmed > 40 && prng.Chance(0.3))
        {
            for (var upTo = _appended - 20; _trimmed < upTo;)
            {
                Delete(Entry(++_trimmed));
            }
        }

        _states.Add(Digest(_model));

        // The power also fails between the record of a run and its ingestion, and right after that.
        _afterSync = run is null ? null : () => CheckCut(synced, prng);
        var ingested = engine.BulkFiles.IngestedBytes;
        engine.Write(_batch);
        _afterSync?.Invoke();
        _afterSync = null;
        _hasIngested |= engine.BulkFiles.IngestedBytes > 0;
        if (engine.BulkFiles.IngestedBytes > ingested && prng.Chance(0.3))
        {
            engine.BulkFiles.Written.Wait();
            CheckCut(synced, prng);
        }
    }

    // Adds rows with ascending keys in bulk, and sometimes deletes a recent one. The keys are used again after a while.
    private void Load(Prng prng)
    {
        for (var i = prng.Below(4); i >= 0; i--)
        {
            Put([0x05, (byte)++_loaded], prng, isBulk: true);
        }

        if (prng.Chance(0.05))
        {
            Delete([0x05, (byte)(_loaded - prng.Below(20))]);
        }
    }

    // Replaces some of the rows that are not short-lived. The batch may have written one of them before, and may write one afterwards.
    private ISortedRunWriter Replace(RocksDbEngine engine, Prng prng)
    {
        var first = 15 + prng.Below(15);
        var end = first + 1 + prng.Below(30 - first);
        var writer = engine.CreateRun([0x04, (byte)first], [0x04, (byte)end]);
        for (var row = first; row < end; row++)
        {
            byte[] key = [0x04, (byte)row];
            _model.Remove(Convert.ToHexString(key));
            if (prng.Chance(0.7))
            {
                writer.Add([(key, _model[Convert.ToHexString(key)] = BitConverter.GetBytes(prng.NextUInt64()))]);
            }
        }

        var run = writer.Finish();
        _ = prng.Chance(0.5) && engine.PrepareFor(run);
        _batch.Replace(run);
        Put([0x04, (byte)prng.Below(_keys)], prng);
        return writer;
    }

    private void Put(byte[] key, Prng prng, bool isBulk = false)
    {
        var value = new byte[20 + prng.Below(200)];
        prng.Fill(value);
        if (isBulk)
        {
            _batch.PutInBulk(key, value, load: 1);
        }
        else
        {
            _batch.Put(key, value);
        }

        _model[Convert.ToHexString(key)] = value;
    }

    private void Delete(byte[] key)
    {
        _batch.Delete(key);
        _model.Remove(Convert.ToHexString(key));
    }

    private static byte[] Entry(long index)
    {
        byte[] key = [0x02, 0x07, .. new byte[8]];
        System.Buffers.Binary.BinaryPrimitives.WriteInt64BigEndian(key.AsSpan(2), index);
        return key;
    }

    private static string StateOf(RocksDbEngine engine)
    {
        var pairs = new SortedDictionary<string, byte[]>(StringComparer.Ordinal);
        using var cursor = engine.OpenCursor(EngineAssert.Lowest, EngineAssert.Highest);
        for (var more = cursor.SeekAtOrAfter(EngineAssert.Lowest); more; more = cursor.MoveNext())
        {
            pairs.Add(Convert.ToHexString(cursor.Key), cursor.Value.ToArray());
        }

        return Digest(pairs);
    }

    private static string Digest(SortedDictionary<string, byte[]> pairs)
    {
        using var hash = System.Security.Cryptography.IncrementalHash.CreateHash(System.Security.Cryptography.HashAlgorithmName.SHA256);
        foreach (var (key, value) in pairs)
        {
            hash.AppendData(Convert.FromHexString(key));
            hash.AppendData(BitConverter.GetBytes(value.Length));
            hash.AppendData(value);
        }

        return Convert.ToHexString(hash.GetHashAndReset());
    }
}
