using OrleansGeo.Sql;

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

    /// <inheritdoc cref="ITemporaryDisk.FindRoom"/>
    internal long FindRoom() => new TemporaryFolder(Path, FreeBytesMin).FindRoom();

    /// <inheritdoc cref="ITemporaryDisk.CreateFile"/>
    internal Stream CreateFile() => new TemporaryFolder(Path, FreeBytesMin).CreateFile();
}
