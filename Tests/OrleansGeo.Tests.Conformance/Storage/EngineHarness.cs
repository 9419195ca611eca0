using OrleansGeo.Storage;
using OrleansGeo.Storage.Memory;
using OrleansGeo.Storage.RocksDb;

namespace OrleansGeo.Tests.Conformance.Storage;

/// <summary>The storage of an engine during a test, and the faults that every storage supports.</summary>
public abstract class EngineHarness : IDisposable
{
    /// <summary>Opens the engine with the existing data.</summary>
    public abstract IStorageEngine Open();

    /// <summary>Makes all further writes of the open engine fail because the disk is full.</summary>
    public abstract void FillDisk();

    /// <summary>Makes the next sync of the open engine fail.</summary>
    public abstract void BreakSync();

    /// <summary>The folder that is deleted with the harness.</summary>
    public Scratch Scratch { get; } = new();

    /// <inheritdoc />
    public void Dispose()
    {
        Scratch.Dispose();
        GC.SuppressFinalize(this);
    }
}

/// <summary>A temporary folder that is deleted when it is disposed.</summary>
public sealed class Scratch : IDisposable
{
    /// <summary>The path of the folder.</summary>
    public string Root { get; } = Directory.CreateTempSubdirectory("orleansgeo-").FullName;

    /// <inheritdoc />
    public void Dispose() => Directory.Delete(Root, recursive: true);
}

public sealed class MemoryHarness : EngineHarness
{
    public MemoryDisk Disk { get; } = new();

    public override IStorageEngine Open() => Disk.Open(TimeProvider.System);

    public override void FillDisk() => Disk.CapacityBytes = Disk.UsedBytes;

    public override void BreakSync() => Disk.FailNextSync = true;
}

public class RocksDbHarness : EngineHarness
{
    protected virtual RocksDbOptions Options => new();

    public string Folder => Path.Combine(Scratch.Root, "db");

    public override IStorageEngine Open() => RocksDbEngine.Open(Folder, Options);

    public override void FillDisk() => OpenFiles.ReplaceNewestLog(Folder, OpenFiles.Replacement.FullDevice);

    public override void BreakSync() => OpenFiles.ReplaceNewestLog(Folder, OpenFiles.Replacement.NullDevice);
}

/// <summary>Every pair with a key of six bytes is a log entry. Segments are so small that they fill up often.</summary>
public sealed class RocksDbLogsHarness : RocksDbHarness
{
    protected override RocksDbOptions Options =>
        new() { LogKeys = new([0x00], [0xFE], 6), SegmentBytes = 16 << 10, SegmentsMax = 3, WriteBufferBytes = 64 << 10 };
}

/// <summary>Every pair with a key of two bytes is an entry of one log, in no order.</summary>
public sealed class RocksDbShortLogsHarness : RocksDbHarness
{
    protected override RocksDbOptions Options =>
        new() { LogKeys = new([0x00], [0xFE], 2), SegmentBytes = 1 << 10, SegmentsMax = 3, WriteBufferBytes = 8 << 10 };
}

/// <summary>The values of all keys count as short-lived: they are soon replaced or removed.</summary>
public sealed class RocksDbShortLivedHarness : RocksDbHarness
{
    protected override RocksDbOptions Options =>
        new() { ShortLivedKeys = [new([0x00], [0xFE])], SegmentBytes = 4 << 10, SegmentsMax = 3, WriteBufferBytes = 16 << 10 };
}

/// <summary>A few bulk puts fill a file.</summary>
public sealed class RocksDbBulkHarness : RocksDbHarness
{
    protected override RocksDbOptions Options =>
        new() { BulkFileBytes = 1 << 10, SegmentBytes = 16 << 10, SegmentsMax = 3, WriteBufferBytes = 64 << 10 };
}

/// <summary>Some keys have short-lived values, and others in the same span do not. Keys of other lengths are log entries.</summary>
public sealed class RocksDbMixedHarness : RocksDbHarness
{
    protected override RocksDbOptions Options => new()
    {
        LogKeys = new([0x00], [0xFE], 3),
        ShortLivedKeys = [new([0x00], "h"u8, 2), new("h"u8, [0xFE], 1)],
        SegmentBytes = 1 << 10,
        SegmentsMax = 3,
        WriteBufferBytes = 8 << 10,
    };
}
