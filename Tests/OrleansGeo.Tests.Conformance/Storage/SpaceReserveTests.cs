using OrleansGeo.Storage;
using OrleansGeo.Storage.RocksDb;

namespace OrleansGeo.Tests.Conformance.Storage;

/// <summary>The disk space that a store reserves for the case of a full disk.</summary>
public sealed class SpaceReserveTests : IDisposable
{
    private const long Mb = 1 << 20;
    private readonly Scratch _scratch = new();

    // The free space if the reserve is released.
    private long _freeMb = 1_000;

    public void Dispose() => _scratch.Dispose();

    [Fact]
    public void Reserved_space_is_released_on_a_full_disk_and_restored_later()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "only Linux can reserve disk blocks");
        Directory.CreateDirectory(_scratch.Root);
        var reserve = Open();
        Assert.Equal(0, reserve.HeldBytes);
        Assert.Equal([32, 64, 80, 80], Held(reserve, 4));

        // With the reserve, 60 MB are free. To have 80 MB free, as required, the store must release 20 MB of the reserve.
        _freeMb = 140;
        Assert.Equal(80 * Mb, reserve.Adjust().FreeBytes);
        Assert.Equal(60 * Mb, reserve.HeldBytes);
        _freeMb = 10;
        Assert.Equal([0, 0], Held(reserve, 2));

        // The store does not reserve space while too little would remain free.
        _freeMb = 340;
        Assert.Equal([0], Held(reserve, 1));
        _freeMb = 500;
        Assert.Equal([32, 64, 80], Held(reserve, 3));
    }

    [Fact]
    public void Reserved_space_is_released_before_opening_a_store_on_a_full_disk()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "only Linux can reserve disk blocks");
        Directory.CreateDirectory(_scratch.Root);
        Assert.Equal([32, 64, 80], Held(Open(), 3));
        Assert.Equal(80 * Mb, Open().HeldBytes);
        _freeMb = 90;
        Assert.Equal(0, Open().HeldBytes);
    }

    private static long[] Held(SpaceReserve reserve, int steps) => [.. Enumerable.Range(0, steps).Select(_ =>
    {
        reserve.Adjust();
        return reserve.HeldBytes / Mb;
    })];

    private SpaceReserve Open() => SpaceReserve.Open(_scratch.Root, 80 * Mb, Measure);

    private StorageSpace Measure(string folder)
    {
        var file = new FileInfo(Path.Combine(folder, "reserve"));
        return new((_freeMb * Mb) - (file.Exists ? file.Length : 0), 10_000 * Mb);
    }
}
