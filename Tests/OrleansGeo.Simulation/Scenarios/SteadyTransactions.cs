namespace OrleansGeo.Simulation.Scenarios;

/// <summary>
/// Clients that run transactions without a pause until they are stopped. Each transaction writes a number to the same key of several
/// tables.
/// </summary>
internal sealed class SteadyTransactions(ScenarioHost host)
{
    private bool _isOver;

    /// <summary>The number of committed transactions.</summary>
    public int Committed { get; private set; }

    /// <summary>The number of failed transactions, and the last error.</summary>
    public (int Count, GeoError? Last) Failed { get; private set; }

    /// <summary>The key of a client.</summary>
    public static string KeyOf(int client) => $"c{client:D3}";

    /// <summary>Starts clients on a node, each with its own key.</summary>
    public void Start(int clients, NodeId node, params TableRef[] tables)
    {
        for (var client = 0; client < clients; client++)
        {
            var key = KeyOf(client);
            host.Begin(() => RunAsync(node, () => key, tables));
        }
    }

    /// <summary>Starts a client on a node that selects a key for each transaction.</summary>
    public void Start(NodeId node, Func<string> draw, params TableRef[] tables) => host.Begin(() => RunAsync(node, draw, tables));

    /// <summary>Stops the clients after their current transactions.</summary>
    public void Stop() => _isOver = true;

    private async Task RunAsync(NodeId node, Func<string> draw, TableRef[] tables)
    {
        while (!_isOver)
        {
            var key = draw();
            var request = new TransactionRequest(
                TransactionIsolation.Serializable, [], [],
                [.. tables.Select(table => new TransactionWrite(table.Table, TransactionStory.PutOf(key, Committed)))]);
            if (host.StoreOf(node) is not { } store)
            {
                await Task.Delay(TimeSpan.FromMilliseconds(100), host.Time);
                continue;
            }

            var made = await store.TransactAsync(tables[0].Database, request, RequestOptions.Default, CancellationToken.None);
            if (made.IsOk)
            {
                Committed++;
            }
            else
            {
                Failed = (Failed.Count + 1, made.Error);

                // Without a delay, an immediate error would stop virtual time.
                await Task.Delay(TimeSpan.FromMilliseconds(10), host.Time);
            }
        }
    }
}
