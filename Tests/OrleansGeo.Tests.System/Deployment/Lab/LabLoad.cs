using System.Collections.Concurrent;

namespace OrleansGeo.Tests.Deployment.Lab;

/// <summary>A client for each table that inserts a row and reads it, several times a second. It repeats no request.</summary>
internal sealed class LabLoad : IAsyncDisposable
{
    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(200);

    private readonly CancellationTokenSource _ending = new();
    private readonly ConcurrentQueue<string> _failures = new();
    private readonly LabLog _log;
    private readonly Task _clients;
    private int _requests;

    public LabLoad(IEnumerable<LabTable> tables, Func<LabClient> connect, LabLog log)
    {
        _log = log;
        _clients = Task.WhenAll(tables.Select(table => Task.Run(() => RunAsync(table, connect()))));
    }

    /// <summary>The requests that failed.</summary>
    public IReadOnlyCollection<string> Failures => _failures;

    public override string ToString() => $"{_requests} requests, {_failures.Count} failed";

    /// <summary>Ends the clients. Fails if one of them did not find a row that it had written.</summary>
    public async Task EndAsync()
    {
        await _ending.CancelAsync();
        await _clients;
    }

    public async ValueTask DisposeAsync()
    {
        await EndAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _ending.Dispose();
    }

    private async Task RunAsync(LabTable table, LabClient client)
    {
        using (client)
        {
            while (!_ending.IsCancellationRequested)
            {
                var id = Guid.NewGuid().ToString("N");
                var path = $"{table.Path}/rows/{id}";
                if ((await CountAsync(path, client.SendAsync(HttpMethod.Put, path, $$"""{"text":"{{id}}"}""", id))).IsOk)
                {
                    table.Acknowledged.Enqueue(id);
                    Assert.NotEqual(404, (await CountAsync(path, client.GetAsync(path))).Status);
                }

                await Task.Delay(s_pause);
            }
        }
    }

    private async Task<LabAnswer> CountAsync(string path, Task<LabAnswer> sent)
    {
        Interlocked.Increment(ref _requests);
        var answer = await sent;
        if (!answer.IsOk)
        {
            _failures.Enqueue($"{path}: {answer}");
            _log.Note($"failed: {path}: {answer}");
        }

        return answer;
    }
}
