namespace OrleansGeo.Sql;

/// <summary>A place for temporary files. Any thread may use it. Its methods may wait for the disk.</summary>
internal interface ITemporaryDisk
{
    /// <summary>Returns the bytes that further files may have; negative if the disk is too full already.</summary>
    long FindRoom();

    /// <summary>Creates a file that is removed when it is closed, or when the process ends in any way.</summary>
    Stream CreateFile();
}

/// <summary>The part of a disk that one user of temporary files may have. Any thread may use it.</summary>
internal interface ITemporarySpace
{
    /// <inheritdoc cref="ITemporaryDisk.CreateFile"/>
    Stream CreateFile();

    /// <summary>Counts further bytes of these files. Returns false if the disk, or the share of the user, has no room for them.</summary>
    bool TryReserve(long bytes);

    /// <summary>Subtracts reserved bytes, when their file is closed.</summary>
    void Release(long bytes);
}

/// <summary>Temporary files in a folder. Only this process can read them.</summary>
/// <param name="Path">The folder, which must exist.</param>
/// <param name="FreeBytesMin">The free space that the files leave, but at most a quarter of the disk.</param>
internal sealed record TemporaryFolder(string Path, long FreeBytesMin) : ITemporaryDisk
{
    public long FindRoom()
    {
        var disk = new DriveInfo(Path);
        return disk.AvailableFreeSpace - Math.Min(FreeBytesMin, disk.TotalSize / 4);
    }

    public Stream CreateFile()
    {
        var path = System.IO.Path.Combine(Path, $"temporary-{System.IO.Path.GetRandomFileName()}");
        var options = new FileStreamOptions { Mode = FileMode.CreateNew, Access = FileAccess.ReadWrite, BufferSize = 0 };
        if (OperatingSystem.IsWindows())
        {
            options.Options = FileOptions.DeleteOnClose;
            return new FileStream(path, options);
        }

        options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        var file = new FileStream(path, options);
        File.Delete(path);
        return file;
    }
}
