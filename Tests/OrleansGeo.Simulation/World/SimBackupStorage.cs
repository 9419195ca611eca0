using System.Runtime.CompilerServices;
using OrleansGeo.Protocol;
using OrleansGeo.Schema.Backups;

namespace OrleansGeo.Simulation;

/// <summary>
/// The files of one backup location in virtual time. A call takes effect after a random delay, even if its node has crashed since. A call
/// that fails may have taken effect.
/// </summary>
internal sealed class SimBackupStorage(SimWorld world, Prng prng)
{
    public SortedDictionary<string, byte[]> Files { get; } = new(StringComparer.Ordinal);

    /// <summary>The nodes that have read or written files of rows.</summary>
    public SortedSet<string> NodesWithRows { get; } = new(StringComparer.Ordinal);

    public long DelayMsMax { get; set; } = 20;

    /// <summary>The time after which work outside the scheduler of a node is done.</summary>
    public long ComputeMs { get; set; } = 1;

    /// <summary>Gets the name of a node just before such work.</summary>
    public Action<string>? BeforeCompute { get; set; }

    /// <summary>How often a file of rows was read.</summary>
    public int RowFileReads { get; private set; }

    public double FailureRate { get; set; }

    /// <summary>An additional delay for the calls with a path.</summary>
    public Func<string, long> ExtraDelayMs { get; set; } = static _ => 0;

    /// <summary>The name of files whose writes take effect and then fail.</summary>
    public string? Unconfirmed { get; set; }

    /// <summary>Gets the name of a method and its path. Returns the failure with which the call ends without effect, or null.</summary>
    public Func<string, string, BackupLocationException?> Refusal { get; set; } = static (_, _) => null;

    /// <summary>Changes the content of a file on its way to a node.</summary>
    public Func<string, byte[]?, byte[]?> InTransit { get; set; } = static (_, content) => content;

    public IEnumerable<string> RowFiles => Files.Keys.Where(static path => path.EndsWith(".rows", StringComparison.Ordinal));

    public IBackupLocation For(string node) => new Location(this, node);

    // The node continues meanwhile, as it does beside another thread.
    private Task<T> ComputeAsync<T>(string node, Func<T> work)
    {
        var done = new TaskCompletionSource<T>();
        world.After(ComputeMs * 1000, "backup work", () =>
        {
            BeforeCompute?.Invoke(node);
            try
            {
                done.SetResult(work());
            }
            catch (BackupTaskException failure)
            {
                done.SetException(failure);
            }
        });
        return done.Task;
    }

    private Task<T> CallAsync<T>(string node, string path, Func<T> effect)
    {
        if (path.EndsWith(".rows", StringComparison.Ordinal))
        {
            NodesWithRows.Add(node);
        }

        var done = new TaskCompletionSource<T>();
        var fails = prng.Chance(FailureRate);
        world.After(prng.Between(1, DelayMsMax * 1000) + (ExtraDelayMs(path) * 1000), "backup storage", () =>
        {
            var result = fails && prng.Chance(0.5) ? default! : effect();
            _ = fails ? done.TrySetException(new BackupLocationException("a simulated fault", false)) : done.TrySetResult(result);
        });
        return done.Task;
    }

    private sealed class Location(SimBackupStorage storage, string node) : IBackupLocation
    {
        public async Task WriteAsync(string path, ArraySegment<byte> content)
        {
            await UnlessRefusedAsync(path, () => storage.CallAsync(node, path, () => storage.Files[path] = [.. content]));
            if (Path.GetFileName(path) == storage.Unconfirmed)
            {
                throw new BackupLocationException("a simulated fault", false);
            }
        }

        public Task<byte[]?> ReadAsync(string path)
        {
            storage.RowFileReads += path.EndsWith(".rows", StringComparison.Ordinal) ? 1 : 0;
            return UnlessRefusedAsync(
                path, () => storage.CallAsync(node, path, () => storage.InTransit(path, storage.Files.GetValueOrDefault(path))));
        }

        public Task<bool> ExistsAsync(string path) => storage.CallAsync(node, string.Empty, () => storage.Files.ContainsKey(path));

        public Task<IReadOnlyList<string>> ListAsync(string folder) =>
            UnlessRefusedAsync(folder, () => storage.CallAsync<IReadOnlyList<string>>(node, folder, () =>
            {
                var prefix = folder.Length == 0 ? folder : folder + "/";
                var below = storage.Files.Keys.Where(path => path.StartsWith(prefix, StringComparison.Ordinal));
                return [.. below.Select(path => path[prefix.Length..].Split('/')[0]).Distinct()];
            }));

        public Task DeleteAsync(string path) =>
            UnlessRefusedAsync(path, () => storage.CallAsync(node, string.Empty, () => storage.Files.Remove(path)));

        public Task<T> ComputeAsync<T>(Func<T> work) => storage.ComputeAsync(node, work);

        private Task<T> UnlessRefusedAsync<T>(string path, Func<Task<T>> call, [CallerMemberName] string method = "") =>
            storage.Refusal(method, path) is { } failure ? Task.FromException<T>(failure) : call();
    }
}
