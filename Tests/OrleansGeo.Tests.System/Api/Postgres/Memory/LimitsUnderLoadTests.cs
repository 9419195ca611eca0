namespace OrleansGeo.Tests.Api.Postgres;

/// <summary>Many clients reach one limit at once, on a node whose heap is capped.</summary>
[Long]
public sealed class LimitsUnderLoadTests(CappedNode node) : IClassFixture<CappedNode>
{
    private const string CountWaiting = "SELECT 'waiting ' || count(*) FROM pg_locks WHERE locktype = 'advisory' AND NOT granted";

    // It needs nearly all the memory that one caller can get.
    private const string Largest = "DO $$ DECLARE a text := repeat('x', 16000000); b text := a || 'b'; BEGIN PERFORM a < b; END $$";

    public static TheoryData<string> Limits => [.. LimitLoads.All.Keys];

    [Theory]
    [MemberData(nameof(Limits))]
    public async Task Clients_get_answers_or_53200_and_a_bystander_is_served(string limit)
    {
        var (load, clients, logStart) = (LimitLoads.All[limit], new List<RawClient>(), node.Output.Length);
        await using var bystander = await node.ConnectAsync();
        try
        {
            await CappedNode.RunAsync(bystander, $"SELECT pg_advisory_lock({LimitLoads.Gate})");
            while (clients.Count < load.Clients)
            {
                clients.Add(await (load.IsRest ? RawClient.OpenAsync(node.HttpPort) : node.ConnectAsync()));
            }

            var answers = await RunAsync(load, clients, bystander);
            var outcomes = answers.Select(OutcomeOf).CountBy(static outcome => outcome).ToDictionary();
            TestContext.Current.TestOutputHelper!.WriteLine($"{limit}: {string.Join(' ', outcomes)}");
            Assert.All(outcomes.Keys, static outcome => Assert.True(outcome is "ok" or "ERROR 53200" or "ERROR 53000" or "429", outcome));
        }
        finally
        {
            await Task.WhenAll(clients.Select(static client => client.DisposeAsync().AsTask()));
        }

        await Eventually.HoldsAsync("the memory is free again", async () => await bystander.Query(Largest).ReadAsync() == "DO, ready I");
        Assert.DoesNotContain(nameof(OutOfMemoryException), node.Output[logStart..], StringComparison.Ordinal);
    }

    private static string OutcomeOf(string answers) =>
        answers.Split(", ").FirstOrDefault(static one => one is "closed" or ['4' or '5', _, _] || one.Split(' ')[0] is "ERROR" or "FATAL")
        ?? "ok";

    private static async Task<string[]> RunAsync(LimitLoad load, List<RawClient> clients, RawClient bystander)
    {
        // Otherwise thousands of connections would exceed the number of running statements.
        using var running = new SemaphoreSlim(load.IsRest ? load.Clients : 250);
        var runs = clients.Select(async (client, number) =>
        {
            await running.WaitAsync(TestContext.Current.CancellationToken);
            try
            {
                return await load.RunAsync(client, number);
            }
            finally
            {
                running.Release();
            }
        }).ToList();
        await Eventually.HoldsAsync("each client waits or has its answer", async () =>
        {
            var waiting = $"waiting {runs.Count(static run => !run.IsCompleted)},";
            return (await CappedNode.RunAsync(bystander, CountWaiting)).Contains(waiting, StringComparison.Ordinal);
        });
        await CappedNode.RunAsync(bystander, "UPDATE notes SET body = md5(body) WHERE id = 0");
        await CappedNode.RunAsync(bystander, $"SELECT pg_advisory_unlock({LimitLoads.Gate})");
        return await Task.WhenAll(runs);
    }
}
