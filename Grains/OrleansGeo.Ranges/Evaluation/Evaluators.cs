using System.Diagnostics;

namespace OrleansGeo.Ranges;

/// <summary>
/// Evaluates the requests of one replica. An evaluation reads the data and the clock, records its reads in the timestamp cache, and returns
/// a <see cref="NextStep"/>. It never answers, waits or writes.
/// </summary>
internal sealed class Evaluators
{
    private readonly WriteEvaluator _writes;
    private readonly IntentEvaluator _intents;
    private readonly PipelineEvaluator _pipelines;

    public Evaluators(IRangeView view, ILease lease, RangeData data, NodeClock clock)
    {
        var (recorded, rows) = (new RecordedRequests(view, data), new KeyWriteEvaluator(view, lease, data));
        Recorded = recorded;
        Schema = new(view, lease);
        Reads = new(view, lease, data, clock, Schema);
        Records = new(view, lease, data, clock, Schema, recorded);
        _writes = new(view, lease, data, clock, Schema, recorded, rows);
        _intents = new(view, data, clock, Schema, recorded, rows, Records);
        _pipelines = new(view, data, clock, Schema, recorded, rows, Records);
    }

    public SchemaFence Schema { get; }

    public RecordedRequests Recorded { get; }

    public ReadEvaluator Reads { get; }

    public RecordEvaluator Records { get; }

    /// <summary>Evaluates a request that holds its latches.</summary>
    public NextStep Evaluate(LatchedRequest request) => request switch
    {
        PendingWrite write => _writes.Evaluate(write),
        PendingRead read => Reads.Evaluate(read),
        PendingIntentWrite intents => _intents.Evaluate(intents),
        PendingPipeline pipeline => _pipelines.Evaluate(pipeline),
        PendingDecision decision => Records.Evaluate(decision),
        _ => throw new UnreachableException($"{request.GetType().Name} has no evaluator"),
    };
}
