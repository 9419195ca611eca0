using OrleansGeo.Grains;

namespace OrleansGeo.Silo;

/// <summary>For silos on one machine without PostgreSQL: a folder beside the cluster file, with an empty file for each new seed.</summary>
internal sealed class FirstStartFolder(string clusterFile, string seed) : IFirstStart
{
    private string Record => Path.Combine(FolderOf(clusterFile), seed);

    /// <summary>Creates the records of all seeds of a new cluster.</summary>
    /// <exception cref="SiloRefusedException">The folder cannot be written.</exception>
    public static void Create(string clusterFile, ClusterFile cluster)
    {
        try
        {
            var folder = Directory.CreateDirectory(FolderOf(clusterFile));
            foreach (var seed in cluster.Seeds)
            {
                File.WriteAllBytes(Path.Combine(folder.FullName, seed.Name), []);
            }
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new SiloRefusedException($"The folder {FolderOf(clusterFile)} cannot be written: {failure.Message}");
        }
    }

    public Task<bool> ExistsAsync() => Task.FromResult(File.Exists(Record));

    public Task<string?> RemoveAsync()
    {
        try
        {
            if (File.Exists(Record))
            {
                File.Delete(Record);
            }

            return Task.FromResult<string?>(null);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return Task.FromResult<string?>(failure.Message);
        }
    }

    private static string FolderOf(string clusterFile) => clusterFile + ".first-start";
}
