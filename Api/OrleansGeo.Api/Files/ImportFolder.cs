namespace OrleansGeo.Api.Files;

/// <summary>
/// The folder that holds files while they are imported, and the rows of large cursors of SQL. A host registers it as a service; otherwise
/// the temporary folder of the system is used.
/// </summary>
/// <param name="Path">The folder, which must exist.</param>
public sealed record ImportFolder(string Path)
{
    /// <summary>
    /// The free space that imports leave, but at most a quarter of the disk. The default is twice the space at which a node refuses
    /// writes, because the node may use the same disk.
    /// </summary>
    public long FreeBytesMin { get; init; } = 2L * 1024 * 1024 * 1024;

    /// <summary>Returns whether the disk has room for further bytes.</summary>
    internal bool HasRoomFor(long bytes) => bytes <= FindRoom();

    /// <summary>Returns the bytes that further files may have; negative if the disk is too full already.</summary>
    internal long FindRoom()
    {
        var disk = new DriveInfo(Path);
        return disk.AvailableFreeSpace - Math.Min(FreeBytesMin, disk.TotalSize / 4);
    }

    /// <summary>Creates a file that only this process can read, and that the system removes even if the process is killed.</summary>
    internal FileStream CreateFile()
    {
        var path = System.IO.Path.Combine(Path, $"import-{System.IO.Path.GetRandomFileName()}");
        var options = new FileStreamOptions { Mode = FileMode.CreateNew, Access = FileAccess.ReadWrite, BufferSize = 0 };
        if (OperatingSystem.IsWindows())
        {
            options.Options = FileOptions.DeleteOnClose;
            return new(path, options);
        }

        options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        var file = new FileStream(path, options);
        File.Delete(path);
        return file;
    }
}
