using System.Diagnostics;
using System.Globalization;
using OrleansGeo.Demo;
using OrleansGeo.Rest;
using OrleansGeo.Simulation.Checkers.Transactions;
using OrleansGeo.Simulation.Workloads;

namespace OrleansGeo.Trial;

/// <summary>
/// Runs all workloads of transactions at once over REST, while the demo has one fault after another. Then it checks the histories of all
/// clients.
/// </summary>
public sealed class TrialRun
{
    private const int ClientsPerWorkload = 10;

    private readonly DemoClient _client;
    private readonly Uri _url;
    private readonly Action<string> _tell;
    private readonly Prng _prng;
    private readonly long _began = Stopwatch.GetTimestamp();
    private readonly string _database;
    private readonly List<(WorkloadTrial Trial, TrialSite Site)> _trials = [];

    private TrialRun(DemoClient client, Uri url, ulong seed, Action<string> tell)
    {
        (_client, _url, _tell, _prng) = (client, url, tell, new(seed));

        // Use a new database, because the demo may contain rows and idempotency keys of an earlier trial.
        _database = string.Create(CultureInfo.InvariantCulture, $"trial{Stopwatch.GetTimestamp()}");
        foreach (var make in s_workloads)
        {
            // Only strict transactions guarantee what the causal-reverse workload checks. Every third of the other workloads uses strict
            // transactions too.
            var isStrict = _trials.Count % 3 == 0;
            var workload = make(isStrict ? TransactionCheckOptions.Strict : TransactionCheckOptions.Default with { Sessions = true });
            var isolation = isStrict ? TransactionIsolation.Strict : TransactionIsolation.Serializable;
            var site = new TrialSite(_client, url, _database, isolation, _prng.NextUInt64());
            _trials.Add((new(workload, site, _prng.NextUInt64(), _trials.Count * ClientsPerWorkload, NowMicros), site));
        }
    }

    private static readonly Func<TransactionCheckOptions, TransactionWorkload>[] s_workloads =
    [
        static check => new CausalReverseWorkload(check),
        static check => new BankWorkload(check),
        static check => new RegisterWorkload(check),
        static check => new ListAppendWorkload(check),
        static check => new LostUpdateWorkload(check),
        static check => new WriteSkewWorkload(check),
        static check => new LongForkWorkload(check),
        static check => new MonotonicWorkload(check),
        static check => new PhantomWorkload(check),
    ];

    /// <summary>Runs workloads and faults against the demo. Returns true if no guarantee was violated.</summary>
    /// <param name="url">The address of the load balancer. All its faults are healed at the end.</param>
    /// <param name="seconds">The duration of the faults.</param>
    /// <param name="seed">
    /// The seed of the faults and of the clients' requests. Their timing, and therefore the result, does not depend on it.
    /// </param>
    /// <param name="tell">Receives the progress line by line.</param>
    public static async Task<bool> ExecuteAsync(Uri url, int seconds, ulong seed, Action<string> tell)
    {
        // Histories and workloads are not thread-safe. With this scheduler, continuations run one at a time.
        var one = new ConcurrentExclusiveSchedulerPair().ExclusiveScheduler;
        using var client = new DemoClient();
        var run = new TrialRun(client, url, seed, tell);
        return await Task.Factory.StartNew(
            () => run.RunAsync(seconds), CancellationToken.None, TaskCreationOptions.DenyChildAttach, one).Unwrap();
    }

    private async Task<bool> RunAsync(int seconds)
    {
        await SetUpAsync();
        var faults = new FaultSequence(_client, _url, _prng.Fork(9), fault => _tell($"{NowMicros() / 1e6,6:F1} s  {fault}"));
        using var stop = new CancellationTokenSource(TimeSpan.FromSeconds(seconds));
        var clients = Task.WhenAll(_trials.Select(static entry => entry.Trial.RunAsync()));
        await faults.RunAsync(stop.Token);
        foreach (var (_, site) in _trials)
        {
            site.IsOver = true;
        }

        await faults.RepairAsync(CancellationToken.None);
        await clients;
        _tell($"{NowMicros() / 1e6,6:F1} s  all {faults.Faults} faults are healed");
        var isGood = true;
        foreach (var (trial, _) in _trials)
        {
            var wrong = await trial.CheckAsync();
            isGood &= wrong is null;
            int Count(TransactionOutcome outcome) => trial.Transactions.Count(transaction => transaction.Outcome == outcome);
            _tell($"{trial.Name,-15} {Count(TransactionOutcome.Committed),6} committed {Count(TransactionOutcome.Aborted),5} not made "
                + $"{Count(TransactionOutcome.Unknown),4} unknown  {(wrong is null ? "good" : "BROKEN")}");
            if (wrong is not null)
            {
                _tell(wrong);
            }
        }

        return isGood;
    }

    private async Task SetUpAsync()
    {
        const string Regions = """["us-east1","us-west1","europe-west1"]""";
        await CreateAsync(
            "/v1/databases", $$"""{"name":"{{_database}}","primaryRegion":"us-east1","regions":{{Regions}},"survive":"region"}""");
        foreach (var (table, region) in ((string, string)[])[(TrialSite.Home, "us-east1"), (TrialSite.Away, "europe-west1")])
        {
            await CreateAsync(
                $"/v1/databases/{_database}/tables",
                $$$"""
                {"name":"{{{table}}}","columns":[{"name":"k","type":"string"},{"name":"v","type":"string"}],"primaryKey":["k"],
                 "locality":{"type":"regional","region":"{{{region}}}"}}
                """);
            foreach (var key in TransactionWorkload.Parts.Where(key => TrialSite.TableFor(key) == table))
            {
                await SplitAsync($"{_database}.{table}", key);
            }
        }

        foreach (var (trial, _) in _trials)
        {
            await trial.SetUpAsync();
        }
    }

    private Task CreateAsync(string path, string json) => _client.CreateAsync(_url, path, json, CancellationToken.None);

    // Tries every range: those that do not contain the key reject the split. Without the split the trial covers less, but its result is
    // still correct.
    private async Task SplitAsync(string table, string key)
    {
        var listed = await _client.RepeatAsync(HttpMethod.Get, _url, $"/v1/ranges?table={table}", null, CancellationToken.None);
        foreach (var range in listed.Json.GetProperty("ranges").EnumerateArray().Reverse())
        {
            var split = await _client.SendAsync(
                HttpMethod.Post, _url, $"/v1/ranges/{range.GetProperty("id").GetInt64()}/split", $$"""{"at":["{{key}}"]}""",
                TimeSpan.FromSeconds(5), CancellationToken.None);
            if (split.Kind == ReplyKind.Acknowledged)
            {
                return;
            }
        }
    }

    private long NowMicros() => (long)Stopwatch.GetElapsedTime(_began).TotalMicroseconds;
}
