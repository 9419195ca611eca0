using System.Diagnostics;
using OrleansGeo.Benchmarks.Peers.Silos;

namespace OrleansGeo.Benchmarks.Peers.Soak;

/// <summary>The clients of the soak test. They load the rows, send the mix of requests, and verify the rows at the end.</summary>
internal sealed class SoakLoad(SiloCluster cluster, SoakRows rows, int clients)
{
    public const string Mix = "35% puts, 5% deletes, 55% gets, 4.9% scans of 20 rows, 0.1% counts over 5,000 rows";

    private const int BatchRows = 500;
    private const int Loaders = 8;
    private const int ScanRows = 20;
    private const int CountRows = 5_000;
    private const int VerifiedRows = 1_000;
    private static readonly RequestOptions s_options = new(TimeSpan.FromSeconds(10));
    private static readonly TimeSpan s_patience = TimeSpan.FromMinutes(2);

    private readonly Lock _gate = new();
    private List<float> _latenciesMs = [];
    private List<string> _failures = [];
    private long _wrongRows;

    /// <summary>The nodes that get requests.</summary>
    public ImmutableArray<BenchSilo> Targets { get; set; } = cluster.Silos;

    /// <summary>The number of rows that a request or the verification has found wrong, missing, or present after their deletion.</summary>
    public long WrongRows => Interlocked.Read(ref _wrongRows);

    /// <summary>Takes the durations of the requests that have ended, with their retries, and the errors of failed attempts.</summary>
    public (List<float> LatenciesMs, List<string> Failures) TakeResults()
    {
        lock (_gate)
        {
            var results = (_latenciesMs, _failures);
            (_latenciesMs, _failures) = ([], []);
            return results;
        }
    }

    /// <summary>Imports all rows. Each loader has its own part of the keys, so that they soon write to different ranges.</summary>
    public Task FillAsync(CancellationToken cancellation) => InParallelAsync(Loaders, async (loader, token) =>
    {
        var (first, end) = ((int)((long)rows.Count * loader / Loaders), (int)((long)rows.Count * (loader + 1) / Loaders));
        foreach (var keys in Enumerable.Range(first, end - first).Chunk(BatchRows))
        {
            ImmutableArray<RowWrite> writes = [.. keys.Select(static key => SoakRows.PutOf(key, 0))];
            await AskAsync(loader, store => ImportAsync(store, writes, token), token);
        }
    }, cancellation);

    /// <summary>Sends the mix while a condition holds. Every write that was begun is acknowledged at the end.</summary>
    public Task RunAsync(Func<bool> continues, CancellationToken ended) => InParallelAsync(clients, async (client, token) =>
    {
        var prng = new Prng((ulong)client);
        while (continues())
        {
            var began = Stopwatch.GetTimestamp();
            await SendOneAsync(client, prng, token);
            lock (_gate)
            {
                _latenciesMs.Add((float)Stopwatch.GetElapsedTime(began).TotalMilliseconds);
            }
        }
    }, ended);

    /// <summary>Compares every row with its last write. The reads are stale, so that the silo serves them from its replicas.</summary>
    public async Task VerifyAsync(BenchSilo silo, CancellationToken cancellation)
    {
        var staleness = TimeSpan.FromSeconds(3);
        await Task.Delay(staleness * 2, cancellation);
        Targets = [silo];
        await InParallelAsync(Loaders, async (reader, token) =>
        {
            for (var first = reader * VerifiedRows; first < rows.Count; first += Loaders * VerifiedRows)
            {
                var end = Math.Min(rows.Count, first + VerifiedRows);
                var found = await ReadAllAsync(ScanOf(first, end, VerifiedRows), ReadBound.ExactStaleness(staleness), token);
                NoteWrong(Enumerable.Range(first, end - first).Count(key => !rows.IsLatest(key, found.GetValueOrDefault(key))));
            }
        }, cancellation);
    }

    // The failure of one row counts as that of the batch.
    private static async Task<GeoResult<ImportedRows>> ImportAsync(
        IGeoStore store, ImmutableArray<RowWrite> writes, CancellationToken token)
    {
        var result = await store.ImportRowsAsync(BenchCluster.Table, writes, s_options, token);
        return result.Value is { Failures: [var first, ..] } ? new(null, first.Error, result.Meta) : result;
    }

    private static ScanRequest ScanOf(int first, int end, int limit) =>
        new([], [Datum.FromInt64(first)], [Datum.FromInt64(end)], [], false, limit, null);

    // The first failure ends the others.
    private static Task InParallelAsync(int count, Func<int, CancellationToken, ValueTask> work, CancellationToken cancellation) =>
        Parallel.ForAsync(0, count, new ParallelOptions { MaxDegreeOfParallelism = count, CancellationToken = cancellation }, work);

    private async Task SendOneAsync(int client, Prng prng, CancellationToken token)
    {
        // A client puts, deletes and gets only its own keys, so it knows what each of them must have.
        var key = client + (clients * prng.Below((rows.Count - client + clients - 1) / clients));
        var (table, draw) = (BenchCluster.Table, prng.Below(1_000));
        if (draw < 400)
        {
            var write = rows.Next(key, deletes: draw < 50);
            await AskAsync(client, store => store.WriteRowAsync(table, write, s_options, token), token);
        }
        else if (draw < 950)
        {
            var row = await AskAsync(
                client, store => store.ReadRowAsync(table, [Datum.FromInt64(key)], ReadBound.Strong, s_options, token), token);
            NoteWrong(rows.IsLatest(key, row) ? 0 : 1);
        }
        else if (draw < 999)
        {
            var page = await AskAsync(
                client, store => store.ScanAsync(table, ScanOf(key, rows.Count, ScanRows), ReadBound.Strong, s_options, token), token);
            NoteWrong(page!.Rows.Count(static row => !SoakRows.IsWhole(row)));
        }
        else
        {
            var isWrittenOnce = new ScanCondition("n", ScanOperator.Equal, Datum.FromInt64(1));
            var scan = ScanOf(key, key + CountRows, GeoLimits.PageRowsMax) with { Where = [isWrittenOnce] };
            do
            {
                var count = await AskAsync(client, store => store.CountRowsAsync(table, scan, ReadBound.Strong, s_options, token), token);
                scan = scan with { PageToken = count!.Next };
            }
            while (scan.PageToken is not null);
        }
    }

    private async Task<Dictionary<long, VersionedRow>> ReadAllAsync(ScanRequest scan, ReadBound bound, CancellationToken token)
    {
        var found = new Dictionary<long, VersionedRow>();
        do
        {
            var page = await AskAsync(0, store => store.ScanAsync(BenchCluster.Table, scan, bound, s_options, token), token);
            NoteWrong(page!.Rows.Count(row => !found.TryAdd(row.Key[0].AsInt64(), row)));
            scan = scan with { PageToken = page.Next };
        }
        while (scan.PageToken is not null);
        return found;
    }

    // Repeats a request until it has an answer. All writes can be repeated. Null if the row does not exist.
    private async Task<T?> AskAsync<T>(int client, Func<IGeoStore, Task<GeoResult<T>>> ask, CancellationToken cancellation)
        where T : class
    {
        for (var began = Stopwatch.GetTimestamp(); ; await Task.Delay(100, cancellation))
        {
            var (targets, sent) = (Targets, Stopwatch.GetTimestamp());
            var target = targets[client % targets.Length];
            var result = await ask(target.Client.Store);
            if (result.Error is null or { Code: "row-not-found" })
            {
                return result.Value;
            }

            lock (_gate)
            {
                _failures.Add($"{result.Error.Code} at {target.Name} after {Stopwatch.GetElapsedTime(sent).TotalMilliseconds:F0} ms: "
                    + result.Error.Detail);
            }

            if (Stopwatch.GetElapsedTime(began) > s_patience)
            {
                throw new BenchFailedException($"a request has failed for two minutes: {result.Error}");
            }
        }
    }

    private void NoteWrong(int count) => Interlocked.Add(ref _wrongRows, count);
}
