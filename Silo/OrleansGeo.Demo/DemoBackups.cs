using OrleansGeo.BackupLocations;
using OrleansGeo.Protocol;

namespace OrleansGeo.Demo;

/// <summary>
/// The backup locations of the demo: <c>local</c> on all nodes, and one with the name of each region on the nodes of that region. They are
/// folders in the given directory, or else in a temporary one that ends with the demo.
/// </summary>
internal sealed class DemoBackups(string? directory) : IDisposable
{
    private const string Shared = "local";
    private readonly string _root = directory ?? Path.Combine(Path.GetTempPath(), $"orleansgeo-demo-{Path.GetRandomFileName()}");

    /// <summary>Creates the folders.</summary>
    /// <exception cref="DemoRefusedException">The directory cannot be used.</exception>
    public void Create(IEnumerable<string> regions)
    {
        try
        {
            foreach (var name in regions.Append(Shared))
            {
                Directory.CreateDirectory(Path.Combine(_root, name));
            }
        }
        catch (Exception refused) when (refused is IOException or UnauthorizedAccessException)
        {
            throw new DemoRefusedException($"The directory {_root} cannot be used for backups: {refused.Message}");
        }
    }

    public ImmutableSortedDictionary<string, IBackupLocation> LocationsOf(NodeRecord node) => new[] { Shared, node.Region }
        .ToImmutableSortedDictionary(static name => name, IBackupLocation (name) => new FolderLocation(Path.Combine(_root, name)));

    public void Dispose()
    {
        try
        {
            if (directory is null && Directory.Exists(_root))
            {
                Directory.Delete(_root, recursive: true);
            }
        }
        catch (IOException)
        {
            // A file of a backup was still being written. The system removes temporary files later.
        }
    }
}
