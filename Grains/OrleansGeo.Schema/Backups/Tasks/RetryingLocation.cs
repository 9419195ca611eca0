namespace OrleansGeo.Schema.Backups;

/// <summary>
/// Repeats the failed calls of a location, and adds the path to their errors. It also repeats errors that look permanent, because servers
/// and proxies report passing problems in many ways.
/// </summary>
internal sealed class RetryingLocation(IBackupLocation inner, TimeProvider time) : IBackupLocation
{
    private static readonly TimeSpan[] s_pauses = [TimeSpan.FromMilliseconds(100), TimeSpan.FromMilliseconds(400)];

    // After this time, the job repeats a passing failure. It can show the reason meanwhile, and try another node.
    private static readonly TimeSpan s_retryTime = TimeSpan.FromSeconds(5);

    public Task WriteAsync(string path, ArraySegment<byte> content) => CallAsync(path, () => inner.WriteAsync(path, content));

    public Task WriteInSmallPiecesAsync(string path, ArraySegment<byte> content) =>
        CallAsync(path, () => inner.WriteInSmallPiecesAsync(path, content));

    public Task<byte[]?> ReadAsync(string path) => CallAsync(path, () => inner.ReadAsync(path));

    public Task<IReadOnlyList<string>> ListAsync(string folder) => CallAsync(folder, () => inner.ListAsync(folder));

    public Task<IReadOnlyList<string>> ListSomeAsync(string folder, Func<string, bool> isWanted, int countMax) =>
        CallAsync(folder, () => inner.ListSomeAsync(folder, isWanted, countMax));

    public Task<bool> ExistsAsync(string path) => CallAsync(path, () => inner.ExistsAsync(path));

    public Task DeleteAsync(string path) => CallAsync(path, () => inner.DeleteAsync(path));

    public Task<T> ComputeAsync<T>(Func<T> work) => inner.ComputeAsync(work);

    public void Yield() => inner.Yield();

    private Task<bool> CallAsync(string path, Func<Task> call) => CallAsync(path, async () =>
    {
        await call();
        return true;
    });

    private async Task<T> CallAsync<T>(string path, Func<Task<T>> call)
    {
        for (var (attempt, began) = (0, time.GetTimestamp()); ; attempt++)
        {
            try
            {
                return await call();
            }
            catch (BackupLocationException failure)
                when (attempt < s_pauses.Length && (failure.IsPermanent || time.GetElapsedTime(began) < s_retryTime))
            {
                await Task.Delay(s_pauses[attempt], time);
            }
            catch (BackupLocationException failure) when (path.Length > 0)
            {
                throw new BackupLocationException($"{path}: {failure.Message}", failure.IsPermanent);
            }
        }
    }
}
