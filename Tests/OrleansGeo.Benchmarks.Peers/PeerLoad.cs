using OrleansGeo.Benchmarks.Peers.Clients;
using OrleansGeo.Benchmarks.Peers.Servers;

namespace OrleansGeo.Benchmarks.Peers;

/// <summary>
/// Runs the loads against one system, and compares rows with what was written. Each client writes rows of its own, so the last acknowledged
/// version of each row is known.
/// </summary>
internal sealed class PeerLoad(ClientJob job, IPeerClient client)
{
    private const string Put = "put";
    private const string Get = "get";
    private const string Mix = "mix";
    private const string Transfer = "transfer";
    private const int PutsOfMix = 5; // Percent.
    private const int Sample = 100;
    private const int FirstWarmups = 15;
    private const long Balance = 1_000_000;

    private readonly BenchOptions _options = job.Bench;
    private readonly TimeSpan _warmup = TimeSpan.FromSeconds(job.Bench.WarmupSeconds);
    private readonly long[] _versions = new long[job.Bench.Rows];
    private readonly long[] _balances = [.. Enumerable.Repeat(Balance, job.Bench.Rows)];
    private readonly bool _hasAccounts = job.Loads.Contains(Transfer);
    private readonly ProcessTimes _servers = new(job.Servers);

    /// <summary>The names of all loads.</summary>
    public static ImmutableArray<string> Names { get; } = [Put, Get, Mix, Transfer];

    /// <summary>Creates the rows, and runs each load with each number of clients.</summary>
    public async Task RunAsync(Action<PeerResult> report)
    {
        await FillAsync();
        await WarmUpAsync();
        foreach (var load in job.Loads)
        {
            foreach (var clients in _options.Clients)
            {
                var loop = new ClosedLoop(clients, _warmup, TimeSpan.FromSeconds(_options.Seconds), _servers.Total);
                var (threads, all) = (await NodeThreads.ReadAsync(job.Silos), _servers.Total());
                var result = await loop.RunAsync(RequestOf(load, clients));
                var shares = (await NodeThreads.ReadAsync(job.Silos)).SharesSince(threads, _servers.Total() - all);
                await VerifyAsync();
                report(PeerResult.Of(load, clients, result) with { ThreadShare = shares.Node, GatewayShare = shares.Gateway });
            }
        }
    }

    private Func<int, Prng, Task> RequestOf(string load, int clients) => load switch
    {
        Put => (number, prng) => PutAsync(number, DrawOwn(number, clients, prng)),
        Mix => (number, prng) =>
            prng.Below(100) < PutsOfMix ? PutAsync(number, DrawOwn(number, clients, prng)) : GetAsync(number, Draw(prng)),
        Transfer => (number, prng) => TransferAsync(number, Draw(prng), prng.Between(1, _options.Rows - 1)),
        _ => (number, prng) => GetAsync(number, Draw(prng)),
    };

    private long Draw(Prng prng) => prng.Below((long)_options.Rows);

    // Client k writes the rows k, k + clients, k + 2 * clients and so on.
    private long DrawOwn(int number, int clients, Prng prng) =>
        number + (prng.Below((_options.Rows - number - 1L) / clients + 1) * clients);

    private async Task FillAsync()
    {
        var next = -1L;
        await Task.WhenAll(Enumerable.Range(0, 64).Select(number => Task.Run(async () =>
        {
            for (var key = Interlocked.Increment(ref next); key < _options.Rows; key = Interlocked.Increment(ref next))
            {
                await PutAsync(number, key);
                if (_hasAccounts)
                {
                    await client.PutAsync(number, AccountOf(key), new(PeerValue.Of(AccountOf(key), 0), Balance));
                }
            }
        })));
    }

    // Three silos on two cores compile code for about 25 seconds. The warm-up of a measurement would be too short for that.
    private async Task WarmUpAsync()
    {
        var clients = _options.Clients.Max();
        var time = _warmup * FirstWarmups / job.Loads.Length;
        foreach (var load in job.Loads)
        {
            await new ClosedLoop(clients, time, TimeSpan.Zero).RunAsync(RequestOf(load, clients));
        }
    }

    private async Task PutAsync(int number, long key)
    {
        var version = _versions[key] + 1;
        await client.PutAsync(number, key, new(PeerValue.Of(key, version), null));
        _versions[key] = version;
    }

    private async Task GetAsync(int number, long key)
    {
        if (!PeerValue.IsOf(key, (await client.GetAsync(number, key)).Value))
        {
            throw new BenchFailedException($"the answer for row {key} is another row");
        }
    }

    private async Task TransferAsync(int number, long from, long distance)
    {
        var to = (from + distance) % _options.Rows;
        await client.TransferAsync(number, AccountOf(from), AccountOf(to));
        Interlocked.Decrement(ref _balances[from]);
        Interlocked.Increment(ref _balances[to]);
    }

    // Accounts are other rows of the same table.
    private long AccountOf(long number) => _options.Rows + number;

    private async Task VerifyAsync()
    {
        var prng = new Prng(1);
        for (var i = 0; i < Sample; i++)
        {
            var key = Draw(prng);
            if (!(await client.GetAsync(i, key)).Value.AsSpan().SequenceEqual(PeerValue.Of(key, _versions[key])))
            {
                throw new BenchFailedException($"row {key} does not have the last acknowledged value");
            }

            if (_hasAccounts && (await client.GetAsync(i, AccountOf(key))).Balance is var balance && balance != _balances[key])
            {
                throw new BenchFailedException($"account {key} has {balance}, not {_balances[key]} as the acknowledged transfers say");
            }
        }
    }
}
