using OrleansGeo.Simulation.Checkers.Transactions;
using OrleansGeo.Simulation.Workloads;

namespace OrleansGeo.Trial;

/// <summary>The clients of one workload, their history, and its check. It needs a scheduler that runs one task at a time.</summary>
internal sealed class WorkloadTrial(TransactionWorkload workload, TrialSite site, ulong seed, int firstClient, Func<long> nowMicros)
{
    private const int Clients = 3;
    private const int ThinkMsMax = 60;
    private const int AttemptsMax = 60;

    private readonly TransactionHistory _history = new();

    /// <summary>The name of the workload.</summary>
    public string Name => workload.Name;

    /// <summary>The transactions of the clients.</summary>
    public IReadOnlyList<Transaction> Transactions => _history.Transactions;

    /// <summary>Runs the setup transactions of the workload.</summary>
    public async Task SetUpAsync()
    {
        var client = ClientOf(Clients);
        foreach (var transaction in workload.Setup)
        {
            await RepeatAsync(client, transaction);
        }
    }

    /// <summary>Runs the clients until the site is over.</summary>
    public Task RunAsync() => Task.WhenAll(Enumerable.Range(0, Clients).Select(async id =>
    {
        var (client, prng) = (ClientOf(id), new Prng(seed ^ (ulong)(77 + id)));
        while (!site.IsOver)
        {
            await client.StepAsync(CancellationToken.None);
            await Task.Delay(TimeSpan.FromMilliseconds(prng.Between(1, ThinkMsMax)), site.Time);
        }
    }));

    /// <summary>Reads the final state after all faults are healed, and checks the history. Returns the errors, or null.</summary>
    public async Task<string?> CheckAsync()
    {
        site.IsOver = false;
        var client = ClientOf(Clients + 1);
        foreach (var transaction in workload.Final)
        {
            if (!await RepeatAsync(client, transaction))
            {
                return $"{Name}: the final state cannot be read although all faults are healed";
            }
        }

        site.IsOver = true;
        var verdict = workload.Check(_history);
        return !verdict.IsGood ? verdict.ToString() : site.WrongAnswers.Count > 0 ? string.Join('\n', site.WrongAnswers) : null;
    }

    private async Task<bool> RepeatAsync(WorkloadClient client, AbstractTransaction transaction)
    {
        for (var attempt = 0; attempt < AttemptsMax; attempt++)
        {
            if (await client.RunAsync(transaction, CancellationToken.None) == TransactionOutcome.Committed)
            {
                return true;
            }

            await Task.Delay(TimeSpan.FromMilliseconds(500), site.Time);
        }

        return false;
    }

    // Every second client uses open transactions, and so do all clients of workloads that decide by the result of a scan.
    private WorkloadClient ClientOf(int id)
    {
        var number = firstClient + id;
        var home = new NodeId(1 + (number % site.Nodes.Count));
        ITransactionClient client = id % 2 == 1 || workload is PhantomWorkload
            ? new OpenClient(site, number, home)
            : new OneShotClient(site, number, home);
        return new(workload, _history, client, id, new(seed + (ulong)id), nowMicros);
    }
}
