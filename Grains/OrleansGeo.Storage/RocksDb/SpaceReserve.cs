namespace OrleansGeo.Storage.RocksDb;

/// <summary>
/// An empty file that reserves disk space. When other files fill the disk, the reserve shrinks, so that the store can still be opened,
/// write its tables and delete data. It grows again once there is enough space.
/// <para>
/// It grows in steps, because allocating blocks is slow on some file systems and the caller waits. If a file system cannot reserve blocks,
/// there is no reserve.
/// </para>
/// </summary>
internal sealed class SpaceReserve
{
    internal const string FileName = "reserve";

    private const long StepBytes = 32L << 20;

    // The reserve is at most this fraction of the disk, so that a small disk has room for data.
    private const int ShareMin = 32;

    private readonly string _path;
    private readonly long _wantedBytes;
    private readonly Func<string, StorageSpace> _measure;

    private SpaceReserve(string folder, long wantedBytes, StorageSpace space, Func<string, StorageSpace> measure)
    {
        _measure = measure;
        _path = Path.Combine(folder, FileName);
        _wantedBytes = Math.Min(wantedBytes, space.TotalBytes / ShareMin);
        HeldBytes = File.Exists(_path) ? new FileInfo(_path).Length : 0;
    }

    /// <summary>
    /// Finds the reserve of a store that will be opened. If less than the size of the reserve is free, releases all of it, because opening
    /// a store writes tables.
    /// </summary>
    internal static SpaceReserve Open(string folder, long wantedBytes, Func<string, StorageSpace>? measure = null)
    {
        try
        {
            measure ??= Measure;
            var space = measure(folder);
            var reserve = new SpaceReserve(folder, wantedBytes, space, measure);
            if (reserve.HeldBytes > 0 && (wantedBytes == 0 || space.FreeBytes < reserve._wantedBytes))
            {
                reserve.Shrink(0);
            }

            return reserve;
        }
        catch (Exception reason) when (reason is IOException or UnauthorizedAccessException)
        {
            throw new StorageUnavailableException($"The free space of {folder} cannot be measured: {reason.Message}", reason);
        }
    }

    /// <summary>The size of the file.</summary>
    internal long HeldBytes { get; private set; }

    /// <summary>Measures the free space for this process on the file system of a folder.</summary>
    private static StorageSpace Measure(string folder)
    {
        var drive = new DriveInfo(folder);
        return new(drive.AvailableFreeSpace, drive.TotalSize);
    }

    /// <summary>
    /// Adjusts the reserve. If less than its intended size is free, it shrinks by the difference. If four times that size would stay free,
    /// it grows by one step. Returns the free space afterwards.
    /// </summary>
    internal StorageSpace Adjust()
    {
        var folder = Path.GetDirectoryName(_path)!;
        var space = _measure(folder);
        if (space.FreeBytes < _wantedBytes && HeldBytes > 0)
        {
            Shrink(Math.Max(0, HeldBytes - (_wantedBytes - space.FreeBytes)));
            return _measure(folder);
        }

        var step = Math.Min(StepBytes, _wantedBytes - HeldBytes);
        if (step > 0 && space.FreeBytes - step >= 4 * _wantedBytes && OperatingSystem.IsLinux())
        {
            Grow(step);
            return _measure(folder);
        }

        return space;
    }

    private void Shrink(long bytes)
    {
        using var file = File.OpenHandle(_path, FileMode.Open, FileAccess.ReadWrite);
        RandomAccess.SetLength(file, bytes);
        HeldBytes = bytes;
    }

    // A failure here is retried with the next step. The length of the file is the size that was allocated.
    private void Grow(long step)
    {
        using var file = File.OpenHandle(_path, FileMode.OpenOrCreate, FileAccess.ReadWrite);
        _ = WalSegment.PosixFAllocate(file, HeldBytes, step);
        HeldBytes = RandomAccess.GetLength(file);
    }
}
