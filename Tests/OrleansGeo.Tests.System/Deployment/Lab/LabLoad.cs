using System.Collections.Concurrent;

namespace OrleansGeo.Tests.Deployment.Lab;

/// <summary>
/// A client for each table that inserts a row and reads it, several times a second. It repeats a request in only two cases. Once if the
/// connection broke, because a server may close an idle connection just when a request is sent on it. And while a range has no quorum
/// because a node that runs has missed heartbeats, which happens on a busy machine.
/// </summary>
internal sealed class LabLoad : IAsyncDisposable
{
    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(200);

    private readonly CancellationTokenSource _ending = new();
    private readonly ConcurrentQueue<string> _failures = new();
    private readonly Func<string, bool> _isRunning;
    private readonly LabLog _log;
    private readonly Task _clients;
    private int _requests;
    private int _broken;
    private int _stalled;

    public LabLoad(IEnumerable<LabTable> tables, Func<LabClient> connect, Func<string, bool> isRunning, LabLog log)
    {
        (_isRunning, _log) = (isRunning, log);
        _clients = Task.WhenAll(tables.Select(table => Task.Run(() => RunAsync(table, connect()))));
    }

    /// <summary>The requests that failed.</summary>
    public IReadOnlyCollection<string> Failures => _failures;

    public override string ToString() =>
        $"{_requests} requests, {_failures.Count} failed; repeats: {_broken} for broken connections, {_stalled} for stalled nodes";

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
                if ((await SendAsync(path, () => client.SendAsync(HttpMethod.Put, path, $$"""{"text":"{{id}}"}""", id))).IsOk)
                {
                    table.Acknowledged.Enqueue(id);
                    Assert.NotEqual(404, (await SendAsync(path, () => client.GetAsync(path))).Status);
                }

                await Task.Delay(s_pause);
            }
        }
    }

    private async Task<LabAnswer> SendAsync(string path, Func<Task<LabAnswer>> send)
    {
        Interlocked.Increment(ref _requests);
        var answer = await send();
        for (var wasBroken = false; (answer.Status == 0 && !wasBroken) || IsStall(answer); answer = await send())
        {
            wasBroken = answer.Status == 0;
            Interlocked.Increment(ref wasBroken ? ref _broken : ref _stalled);
            _log.Note($"repeated: {path}: {answer}");
            await Task.Delay(s_pause, TestContext.Current.CancellationToken);
        }

        if (!answer.IsOk)
        {
            _failures.Enqueue($"{path}: {answer}");
            _log.Note($"failed: {path}: {answer}");
        }

        return answer;
    }

    // The fact 'nodes' names the voters from which the node has heard nothing.
    private bool IsStall(LabAnswer answer) =>
        answer.Status == 503 && (string?)answer.Json["code"] is "quorum-unavailable" or "region-unavailable"
        && ((string?)answer.Json["facts"]?["nodes"] ?? "").Split(',').Any(node => _isRunning(node.Split('~')[0]));
}
