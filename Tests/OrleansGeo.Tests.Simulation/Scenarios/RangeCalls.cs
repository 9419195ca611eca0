using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Transactions;

namespace OrleansGeo.Tests.Simulation.Scenarios;

/// <summary>Sends operations straight to the leaseholder of a table's first range, as a gateway would.</summary>
internal sealed class RangeCalls(ScenarioHost host, TableRef table)
{
    private readonly Prng _prng = new(1);

    private NodeId Leader => host.LeaseholderOf(table);

    public Key KeyOf(string key) => TableKeys.Row(host.RangeOf(table).PartitionId, TableKeys.PrimaryIndex, Datum.FromString(key));

    /// <summary>Returns the tag of a transaction that begins now.</summary>
    public TransactionTag Begin(Key anchor) => new(TransactionId.Draw(_prng), anchor, host.NodeOf(Leader).Clock.Peek(), Leader);

    /// <summary>Returns intents that delete keys, without a record.</summary>
    public RangeOperation.WriteIntents IntentsOf(TransactionTag tag, params Key[] keys) =>
        new(tag, host.NodeOf(Leader).Clock.Peek(), [.. keys.Select(KeyWrite.Nothing)], [], null);

    public RangeOutcome? Call(RangeOperation operation) => Send(operation)();

    /// <summary>Sends an operation. The result waits for its answer.</summary>
    public Func<RangeOutcome?> Send(RangeOperation operation)
    {
        var (leader, range, call) = (Leader, host.RangeOf(table).Id, (Task<CallResult>?)null);
        host.Begin(() => call = host.Cluster.CallAsync(leader, range, operation, TimeSpan.FromSeconds(2)));
        return () =>
        {
            host.RunUntil(() => call?.IsCompleted == true, 5_000, "the range does not answer");
            return call!.Result.Outcome;
        };
    }
}
