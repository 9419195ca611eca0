namespace OrleansGeo.Ranges;

// Estimates of the number of rows. They take no latch and ignore intents.
internal sealed partial class RangeReplica
{
    private void HandleEstimate(Caller caller, RangeOperation.EstimateRows estimate)
    {
        if (MustGoElsewhere(caller, estimate))
        {
            return;
        }

        _node.Reply(caller, Descriptor!.Span.Intersect(estimate.Span) == estimate.Span
            ? new RangeOutcome.RowsEstimated(RowEstimator.Estimate(_node.Storage, estimate.Span))
            : new RangeOutcome.Moved([Descriptor]));
    }
}
