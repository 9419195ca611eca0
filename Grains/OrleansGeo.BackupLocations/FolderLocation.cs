using OrleansGeo.Storage;
using OrleansGeo.Storage.RocksDb;

namespace OrleansGeo.BackupLocations;

/// <summary>
/// Stores backups in a folder. The folder itself is never created: if a network file system is not mounted, backups must not fill the disk
/// below it.
/// </summary>
internal sealed class FolderLocation(string root) : IBackupLocation
{
    private const int PieceBytes = 1 << 20;
    private const int SmallPieceBytes = 64 << 10;
    private readonly string _root = Path.TrimEndingDirectorySeparator(Path.GetFullPath(root));
    private readonly BackgroundWork _files = new();

    // Has threads of its own, because it reads the node's storage and must continue while the file system hangs.
    private readonly BackgroundWork _computing = new();

    public Task WriteAsync(string path, ArraySegment<byte> content) => WriteAsync(path, content, PieceBytes);

    public Task WriteInSmallPiecesAsync(string path, ArraySegment<byte> content) => WriteAsync(path, content, SmallPieceBytes);

    public Task<byte[]?> ReadAsync(string path) => RunAsync(path, static file =>
    {
        try
        {
            using var stream = new FileStream(file, FileMode.Open, FileAccess.Read, FileShare.Read, bufferSize: 0);
            var content = GC.AllocateUninitializedArray<byte>((int)Math.Min(stream.Length, IBackupLocation.FileBytesMax));
            stream.ReadExactly(content);
            return content;
        }
        catch (IOException missing) when (missing is FileNotFoundException or DirectoryNotFoundException)
        {
            return null;
        }
    });

    public Task<IReadOnlyList<string>> ListAsync(string folder) => ListSomeAsync(folder, static _ => true, int.MaxValue);

    public Task<IReadOnlyList<string>> ListSomeAsync(string folder, Func<string, bool> isWanted, int countMax) =>
        RunAsync<IReadOnlyList<string>>(folder, full => !Directory.Exists(full) ? []
            : [.. new DirectoryInfo(full).EnumerateFileSystemInfos().Select(static entry => entry.Name).Where(isWanted).Take(countMax)]);

    public Task<bool> ExistsAsync(string path) => RunAsync(path, File.Exists);

    public Task DeleteAsync(string path) => RunAsync(path, file =>
    {
        if (File.Exists(file))
        {
            File.Delete(file);
        }

        for (var folder = Path.GetDirectoryName(file)!; folder != _root && TryDeleteEmpty(folder);)
        {
            folder = Path.GetDirectoryName(folder)!;
        }

        return true;
    });

    public Task<T> ComputeAsync<T>(Func<T> work) => _computing.RunAsync(work);

    public void Yield() => Thread.Yield();

    // On Unix, the HResult is the number of the error: EEXIST, ENOTDIR, EISDIR and EROFS are the same on all its variants.
    private static bool IsPermanent(Exception failure) =>
        failure is UnauthorizedAccessException or PathTooLongException or IOException { HResult: 17 or 20 or 21 or 30 };

    private static bool TryDeleteEmpty(string folder)
    {
        try
        {
            Directory.Delete(folder);
            return true;
        }
        catch (IOException)
        {
            return false; // It has files, or is gone already.
        }
    }

    private Task<bool> WriteAsync(string path, ArraySegment<byte> content, int pieceBytes) => RunAsync(path, file =>
    {
        var folder = Path.GetDirectoryName(file)!;
        DurableFolder.Create(folder);

        // Two nodes may write the same file at once, so each uses a name of its own until the content is complete.
        var partial = $"{file}.{Guid.NewGuid():N}.partial";
        try
        {
            UncachedFile.Create(partial, content, pieceBytes);
            File.Move(partial, file, overwrite: true);
        }
        catch (IOException)
        {
            File.Delete(partial);
            throw;
        }

        DurableFolder.SyncEntries(folder);
        return true;
    });

    private Task<T> RunAsync<T>(string path, Func<string, T> work) => _files.RunAsync(() =>
    {
        if (Path.IsPathRooted(path) || path.Split('/', '\\').Contains(".."))
        {
            throw new BackupLocationException($"the path {path} is outside the location", isPermanent: true);
        }

        try
        {
            if (!Directory.Exists(_root))
            {
                throw new BackupLocationException($"the folder {_root} does not exist", isPermanent: true);
            }

            return work(Path.Combine(_root, path));
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or StorageUnavailableException)
        {
            throw new BackupLocationException(failure.Message, IsPermanent(failure.InnerException ?? failure));
        }
    });
}
