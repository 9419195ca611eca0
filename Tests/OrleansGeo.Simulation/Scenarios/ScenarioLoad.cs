using OrleansGeo.Simulation.Checkers;

namespace OrleansGeo.Simulation.Scenarios;

/// <summary>Clients on every node that read and write both tables of a <see cref="ScenarioHost"/> during a test.</summary>
internal sealed class ScenarioLoad
{
    private readonly ScenarioHost _host;
    private readonly List<HistoryClient> _clients = [];

    /// <summary>Starts one client for each node and table.</summary>
    public ScenarioLoad(ScenarioHost host, params TableRef[] tables)
    {
        _host = host;
        foreach (var node in host.Nodes)
        {
            foreach (var table in tables)
            {
                var client = new HistoryClient(host, History, _clients.Count, node, table, 3);
                _clients.Add(client);
                host.Begin(client.RunAsync);
            }
        }
    }

    /// <summary>The requests and answers of all clients.</summary>
    public History History { get; } = new();

    /// <summary>Runs until every client has completed at least one more request. Throws after the timeout.</summary>
    public void AwaitProgress(long timeoutMs)
    {
        var before = _clients.ConvertAll(client => client.Served);
        _host.RunUntil(
            () => !_clients.Where((client, i) => client.Served == before[i]).Any(),
            timeoutMs, $"a client was not served for {timeoutMs} ms");
    }

    /// <summary>Stops the clients, waits for running requests, and checks that the answers are linearizable.</summary>
    public Verdict Finish()
    {
        _clients.ForEach(client => client.Stop());
        _host.RunUntil(() => _clients.All(client => client.IsDone), 10_000, "a client still waits");
        return LinearizabilityChecker.Check(History);
    }
}
