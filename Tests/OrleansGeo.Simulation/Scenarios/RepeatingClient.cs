namespace OrleansGeo.Simulation.Scenarios;

/// <summary>
/// A client that writes with idempotency keys, names its home region, and repeats any of its writes later through any node. Each repeated
/// write must return the version of the first answer, even if its table has changed.
/// </summary>
internal sealed class RepeatingClient(ScenarioHost host, int id, string region, TableRef table)
{
    private readonly Prng _prng = host.World.Prng.Fork((ulong)(7_000 + id));
    private readonly List<HlcTimestamp> _made = [];
    private bool _stopped;

    /// <summary>How often a repeated write returned its first version.</summary>
    public int Repeated { get; private set; }

    /// <summary>The first wrong answer; null if there is none.</summary>
    public string? Wrong { get; private set; }

    /// <summary>Sends requests until it is stopped.</summary>
    public async Task RunAsync()
    {
        while (!_stopped)
        {
            var isNew = _made.Count == 0 || _prng.Chance(0.3);
            var write = isNew ? _made.Count : _prng.Below(_made.Count);
            if (host.StoreOf(host.Nodes[_prng.Below(host.Nodes.Count)]) is { } store)
            {
                Note(isNew, write, await store.WriteRowAsync(
                    table, ScenarioHost.Put($"r{id}-{write % 3}", $"{write}"),
                    RequestOptions.Default with { IdempotencyKey = $"r{id}-{write}", Region = region }, CancellationToken.None));
            }

            await Task.Delay(TimeSpan.FromMilliseconds(_prng.Between(50, 400)), host.Time);
        }
    }

    /// <summary>Stops the client after its current request.</summary>
    public void Stop() => _stopped = true;

    // A new write that failed is sent again as the next new write.
    private void Note(bool isNew, int write, GeoResult<WriteResult> answer)
    {
        if (!answer.IsOk)
        {
            return;
        }

        if (isNew)
        {
            _made.Add(answer.Value.Version);
        }
        else if (answer.Value.Version == _made[write])
        {
            Repeated++;
        }
        else
        {
            Wrong ??= $"the write r{id}-{write} of {region} returned {_made[write]} first and {answer.Value.Version} when repeated";
        }
    }
}
