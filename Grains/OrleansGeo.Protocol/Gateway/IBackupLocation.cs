namespace OrleansGeo.Protocol;

/// <summary>
/// A place for the files of backups, which the host gives to a node. Paths are relative and separated by '/'. No method blocks its caller,
/// and several may run at once. Their tasks fail with <see cref="BackupLocationException"/> only.
/// </summary>
public interface IBackupLocation
{
    /// <summary>No file of a backup is this large. Only so much of a larger one is read, so it counts as damaged.</summary>
    const int FileBytesMax = 256 << 20;

    /// <summary>
    /// Creates or replaces a file, with its folders. Readers see all of it or nothing. When the task has succeeded, the file is durable,
    /// and the caller may reuse the array.
    /// </summary>
    Task WriteAsync(string path, ArraySegment<byte> content);

    /// <summary>Writes a file more slowly, so that the syncs of a node on the same disk do not wait for the file.</summary>
    Task WriteInSmallPiecesAsync(string path, ArraySegment<byte> content) => WriteAsync(path, content);

    /// <summary>Returns the content of a file, up to <see cref="FileBytesMax"/>; null if there is no such file.</summary>
    Task<byte[]?> ReadAsync(string path);

    /// <summary>Returns the names of the files and folders in a folder; none if it does not exist. The empty path is the root.</summary>
    Task<IReadOnlyList<string>> ListAsync(string folder);

    /// <summary>Returns up to a number of those names that a filter accepts. The filter may run on any thread.</summary>
    async Task<IReadOnlyList<string>> ListSomeAsync(string folder, Func<string, bool> isWanted, int countMax) =>
        [.. (await ListAsync(folder)).Where(isWanted).Take(countMax)];

    /// <summary>Returns true if a file exists.</summary>
    async Task<bool> ExistsAsync(string path) => await ReadAsync(path) is not null;

    /// <summary>Deletes a file if it exists, and the folders that this leaves empty.</summary>
    Task DeleteAsync(string path);

    /// <summary>Runs work on the content of a file, such as its checksum, outside the scheduler of the node.</summary>
    Task<T> ComputeAsync<T>(Func<T> work);

    /// <summary>Lets other threads use the core. The work of <see cref="ComputeAsync"/> calls it every few tens of microseconds.</summary>
    void Yield()
    {
    }
}

/// <summary>A backup location cannot be used. The message is for users, and contains no credentials.</summary>
/// <param name="message">The reason.</param>
/// <param name="isPermanent">True if a retry will not help, as after a refusal of access.</param>
public sealed class BackupLocationException(string message, bool isPermanent) : Exception(message)
{
    /// <summary>True if a retry will not help.</summary>
    public bool IsPermanent => isPermanent;
}
