using System.Data;
using System.Diagnostics;
using OrleansGeo.Benchmarks.Peers.Clients;

namespace OrleansGeo.Benchmarks.Peers.Tenants;

/// <summary>A user of one tenant, who changes an issue and comments on it about 20 times a second.</summary>
/// <param name="session">The connection.</param>
/// <param name="tenant">The id of the tenant.</param>
/// <param name="firstIssue">The id of its first issue.</param>
/// <param name="issues">The number of its issues, whose ids are consecutive.</param>
internal sealed class TenantWriter(CountingSession session, int tenant, int firstIssue, int issues)
{
    /// <summary>The comments that each issue has at first.</summary>
    public const int FirstComments = 3;

    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(50);

    private readonly Random _random = new(tenant);

    /// <summary>The number of comments that it has committed.</summary>
    public int Comments { get; private set; }

    /// <summary>Runs transactions until a task has ended, at least one, and returns their durations.</summary>
    public async Task<LatencyHistogram> RunAsync(Task until)
    {
        var durations = new LatencyHistogram();
        do
        {
            var (began, issue) = (Stopwatch.GetTimestamp(), firstIssue + _random.Next(issues));
            await session.TransactAsync(IsolationLevel.ReadCommitted, async () =>
            {
                await session.RowAsync("UPDATE issues SET title = 'changed' WHERE tenant = $1 AND id = $2 RETURNING id", tenant, issue);
                await session.QueryAsync("INSERT INTO comments VALUES ($1, $2, 'new')", issue, FirstComments + Comments + 1);
                return true;
            });
            durations.Record(Stopwatch.GetElapsedTime(began));
            Comments++;
            await Task.Delay(s_pause);
        }
        while (!until.IsCompleted);
        return durations;
    }
}
