namespace OrleansGeo.Schema.Backups;

/// <summary>Finds the backups in a location. One that cannot be read is described as such, and does not hide the others.</summary>
internal sealed class BackupSearch(IBackupLocation location, TimeProvider time)
{
    private const int ParallelFolders = 16;

    // A list waits this long for the files of one backup.
    private static readonly TimeSpan s_listedTimeout = TimeSpan.FromSeconds(15);

    /// <summary>Returns all backups, without their manifests. Other files and folders may be there too, such as lost+found.</summary>
    public async Task<ImmutableArray<StoredBackup>> FindAllAsync()
    {
        var names = (await location.ListAsync(string.Empty)).Where(BackupNames.IsValid).Order(StringComparer.Ordinal);
        var found = await InParallelAsync(names, async name =>
        {
            try
            {
                return await Task.WhenAll((await FoldersOfAsync(name)).Select(folder => ReadAsync(folder, isListed: true)));
            }
            catch (BackupLocationException refused) when (refused.IsPermanent)
            {
                return [await new BackupFolder(location, BackupNames.UnlistedOf(name)).DescribeUnreadableAsync(refused.Message)];
            }
        });
        return [.. (await CheckAsync([.. found.SelectMany(static some => some)], [])).Select(static one => one with { Manifest = null })];
    }

    /// <summary>Returns the backups with a name, together with their manifests.</summary>
    public async Task<ImmutableArray<StoredBackup>> FindAsync(string name)
    {
        var found = await InParallelAsync(await FoldersOfAsync(name), folder => ReadAsync(folder, isListed: false));
        var needed = found.SelectMany(static stored => stored.Manifest?.Backup.Needs ?? []).Distinct();
        return await CheckAsync(found, await InParallelAsync(needed, folder => ReadAsync(folder, isListed: false)));
    }

    private static async Task<List<T>> InParallelAsync<T>(IEnumerable<string> paths, Func<string, Task<T>> read)
    {
        var results = new List<T>();
        foreach (var some in paths.Chunk(ParallelFolders))
        {
            results.AddRange(await Task.WhenAll(some.Select(read)));
        }

        return results;
    }

    private Task<ImmutableArray<StoredBackup>> CheckAsync(List<StoredBackup> found, List<StoredBackup> others) =>
        location.ComputeAsync(() => found.Select(new BackupChains(found.Concat(others)).Checked).ToImmutableArray());

    private async Task<IEnumerable<string>> FoldersOfAsync(string name) =>
        (await location.ListAsync(name)).Where(BackupNames.IsId).Order(StringComparer.Ordinal).Select(id => $"{name}/{id}");

    // For a backup that was asked for by name, a passing problem delays the task.
    private async Task<StoredBackup> ReadAsync(string path, bool isListed)
    {
        var folder = new BackupFolder(location, path);
        try
        {
            if (isListed)
            {
                return await folder.ReadAsync().WaitAsync(s_listedTimeout, time);
            }

            return await folder.ReadAsync();
        }
        catch (BackupLocationException failure) when (isListed || failure.IsPermanent)
        {
            return await folder.DescribeUnreadableAsync(failure.Message);
        }
        catch (TimeoutException)
        {
            return await folder.DescribeUnreadableAsync($"{path}: no answer in {s_listedTimeout.TotalSeconds} seconds");
        }
    }
}
