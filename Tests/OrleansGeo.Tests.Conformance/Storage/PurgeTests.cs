using System.Text;
using OrleansGeo.Storage;
using OrleansGeo.Storage.RocksDb;
using OrleansGeo.Testing;
using static OrleansGeo.Tests.Conformance.Storage.EngineAssert;

namespace OrleansGeo.Tests.Conformance.Storage;

/// <summary>Tests that a purge leaves no deleted key or value in any file of a store, and loses nothing else.</summary>
public sealed class PurgeTests : IDisposable
{
    // It has no repetition that compression could use.
    private const string Secret = "Zq8xW2vK";

    private readonly Scratch _scratch = new();
    private RocksDbEngine _engine;
    private int _written;

    public PurgeTests() => _engine = Open();

    public void Dispose()
    {
        _engine.Dispose();
        _scratch.Dispose();
    }

    [Fact]
    public async Task No_file_has_a_deleted_pair_while_writes_continue()
    {
        WriteSecrets();
        Assert.Equal([".sst", ".wal", "MANIFEST"], KindsWithSecret());

        await PurgeAsync(_ => WriteOthers(50));

        Assert.Empty(KindsWithSecret());
        await ReopenAsync();
    }

    [Fact]
    public async Task It_waits_for_a_snapshot_that_can_see_the_pair()
    {
        Write(static batch => batch.Put(B("k"), B(Secret)));
        var snapshot = _engine.OpenSnapshot(B("a"), B("z"));
        Write(static batch => batch.Delete(B("k")));

        await PurgeAsync(step =>
        {
            if (step == 20)
            {
                snapshot.Dispose();
            }
        });

        Assert.Empty(KindsWithSecret());
        snapshot.Dispose();
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public async Task A_store_that_is_closed_during_a_purge_opens_whole(int steps)
    {
        WriteSecrets();
        foreach (var _ in _engine.Purge().Take(steps + 1))
        {
            WriteOthers(50);
        }

        await ReopenAsync();
        await PurgeAsync(static _ => { });
        Assert.Empty(KindsWithSecret());
    }

    private RocksDbEngine Open() => RocksDbEngine.Open(_scratch.Root, new() { SegmentBytes = 64 << 10, WriteBufferBytes = 64 << 10 });

    private void Write(Action<WriteBatch> fill)
    {
        var batch = new WriteBatch();
        fill(batch);
        _engine.Write(batch);
    }

    // The first key of a table is in the manifest too.
    private void WriteSecrets()
    {
        for (var round = 0; round < 6; round++)
        {
            Write(batch => batch.Put(B($"a{Secret}{round}"), B(Secret)));
            WriteOthers(1_000);
        }

        Write(static batch => batch.DeleteRange(B("a"), B("b")));
    }

    private void WriteOthers(int count)
    {
        for (var i = 0; i < count; i++)
        {
            Write(batch => batch.Put(B($"o{_written++:D6}"), new byte[100]));
        }
    }

    private async Task PurgeAsync(Action<int> between)
    {
        foreach (var (step, _) in _engine.Purge().Index())
        {
            between(step);
            await _engine.SyncAsync();
        }
    }

    private async Task ReopenAsync()
    {
        await _engine.SyncAsync();
        _engine.Dispose();
        _engine = Open();
        Assert.Equal(_written, _engine.Keys().Split(' ').Length);
    }

    private SortedSet<string> KindsWithSecret()
    {
        var kinds = new SortedSet<string>(StringComparer.Ordinal);
        var files = Directory.GetFiles(_scratch.Root, "*", SearchOption.AllDirectories);
        foreach (var path in files.Where(static path => Path.GetFileName(path) != "LOCK"))
        {
            try
            {
                using var file = new StreamReader(File.Open(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite), Encoding.Latin1);
                var kind = Path.HasExtension(path) ? Path.GetExtension(path) : Path.GetFileName(path).Split('-')[0];
                kinds.UnionWith(file.ReadToEnd().Contains(Secret, StringComparison.Ordinal) ? [kind] : []);
            }
            catch (FileNotFoundException)
            {
                // A compaction has removed it.
            }
        }

        return kinds;
    }
}
