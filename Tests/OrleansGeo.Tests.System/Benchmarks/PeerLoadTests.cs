using System.Collections.Concurrent;
using OrleansGeo.Benchmarks;
using OrleansGeo.Benchmarks.Peers;
using OrleansGeo.Benchmarks.Peers.Clients;

namespace OrleansGeo.Tests.Benchmarks;

/// <summary>The checks of the answers. Figures of a system that loses writes must not be reported.</summary>
[Long]
public sealed class PeerLoadTests
{
    [Theory]
    [InlineData("put", Fault.None, null)]
    [InlineData("put", Fault.LosesPuts, "does not have the last acknowledged value")]
    [InlineData("get", Fault.ReturnsOtherRows, "is another row")]
    [InlineData("transfer", Fault.None, null)]
    [InlineData("transfer", Fault.LosesTransfers, "as the acknowledged transfers say")]
    [InlineData("mix", Fault.FailsLater, "refused")]
    public async Task Wrong_answer_ends_the_load_without_a_result(string load, Fault fault, string? expected)
    {
        await using var client = new FaultyClient(fault);
        var results = new List<PeerResult>();
        var run = new PeerLoad(JobOf("orleans", load), client).RunAsync(results.Add);
        if (expected is null)
        {
            await run;
            Assert.Equal((load, 2), results.Select(static result => (result.Load, result.Clients)).Single());
            return;
        }

        var failure = await Assert.ThrowsAsync<BenchFailedException>(() => run);
        Assert.Contains(expected, failure.Message, StringComparison.Ordinal);
        Assert.Empty(results);
    }

    [Fact]
    public async Task Failed_client_process_names_the_system()
    {
        var job = JobOf("rest", "put") with { Addresses = [$"http://127.0.0.1:{FreePorts.Next()}"] };
        var failure = await Assert.ThrowsAsync<BenchFailedException>(() =>
            ClientProcess.RunAsync(job, TestContext.Current.CancellationToken));
        Assert.StartsWith("OrleansGeo through REST: ", failure.Message, StringComparison.Ordinal);
    }

    private static ClientJob JobOf(string one, string load) =>
        new(one, [], [Environment.ProcessId], [load], new() { Name = "peers", Seconds = 1, WarmupSeconds = 1, Clients = [2], Rows = 10 });

    public enum Fault
    {
        None,
        LosesPuts,
        LosesTransfers,
        ReturnsOtherRows,
        FailsLater,
    }

    /// <summary>Rows in memory. The fault begins after the rows were created.</summary>
    private sealed class FaultyClient(Fault fault) : IPeerClient
    {
        private readonly ConcurrentDictionary<long, StoredRow> _rows = [];
        private int _requests;

        public async Task PutAsync(int client, long key, StoredRow row)
        {
            await CountAsync();
            if (fault != Fault.LosesPuts || !_rows.ContainsKey(key))
            {
                _rows[key] = row;
            }
        }

        public async Task<StoredRow> GetAsync(int client, long key)
        {
            await CountAsync();
            return _rows[fault == Fault.ReturnsOtherRows ? (key + 1) % 10 : key];
        }

        public async Task TransferAsync(int client, long from, long to)
        {
            await CountAsync();
            if (fault == Fault.LosesTransfers)
            {
                return;
            }

            _rows.AddOrUpdate(from, static _ => default, static (_, row) => row with { Balance = row.Balance - 1 });
            _rows.AddOrUpdate(to, static _ => default, static (_, row) => row with { Balance = row.Balance + 1 });
        }

        public ValueTask DisposeAsync() => default;

        private async Task CountAsync()
        {
            await Task.Yield();
            if (fault == Fault.FailsLater && Interlocked.Increment(ref _requests) > 100)
            {
                throw new BenchFailedException("refused");
            }
        }
    }
}
