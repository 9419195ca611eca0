namespace OrleansGeo.Ranges;

/// <summary>Answers the requests for estimates and samples of a replica. They take no latch, and ignore intents.</summary>
internal readonly struct EstimateRequests(Node node, RangeReplica replica)
{
    // More keys than any range has.
    private const long OutdatingChanges = 1L << 32;

    public void Handle(Caller caller, RangeOperation operation)
    {
        switch (operation)
        {
            case RangeOperation.EstimateRows estimate:
                Estimate(caller, estimate);
                break;
            case RangeOperation.SampleRows sample:
                Sample(caller, sample);
                break;
            default:
                node.Reply(caller, new RangeOutcome.RowsSampled(replica.Data.Changes += OutdatingChanges, 0, []));
                break;
        }
    }

    private void Estimate(Caller caller, RangeOperation.EstimateRows request)
    {
        if (!replica.Requests.MustGoElsewhere(caller, request) && Holds(caller, request.Span))
        {
            _ = AnswerAsync(caller, request.Span, RowEstimator.CountingWork, null, static rows => new RangeOutcome.RowsEstimated(rows));
        }
    }

    private void Sample(Caller caller, RangeOperation.SampleRows request)
    {
        if (!Holds(caller, request.Span))
        {
            return;
        }

        var changes = replica.Data.Changes;
        if (request.Work == 0)
        {
            node.Reply(caller, new RangeOutcome.RowsSampled(changes, 0, []));
            return;
        }

        var sample = request.RowsMax == 0 ? null : new RowSample(request);
        _ = AnswerAsync(
            caller, request.Span, request.Work, sample, rows => new RangeOutcome.RowsSampled(changes, rows, sample?.Rows ?? []));
    }

    // Answers the caller unless the replica has the rows.
    private bool Holds(Caller caller, KeySpan span)
    {
        RangeOutcome? refusal = replica.Descriptor is not { } range || replica.Core.IsLogOnly ? new RangeOutcome.NoReplica()
            : range.Span.Contains(span) ? null : new RangeOutcome.Moved([range]);
        if (refusal is not null)
        {
            node.Reply(caller, refusal);
        }

        return refusal is null;
    }

    private Task AnswerAsync(Caller caller, KeySpan span, int work, RowSample? sample, Func<long, RangeOutcome> outcomeOf) =>
        node.Supervisor.WatchAsync(replica, ReadAsync(caller, span, work, sample, outcomeOf));

    // If the node removes the replica meanwhile, it deletes the rows, and the estimate is too low.
    private async Task ReadAsync(Caller caller, KeySpan span, int work, RowSample? sample, Func<long, RangeOutcome> outcomeOf)
    {
        var rows = await new RowEstimator(node.Storage, node.ScanBesideAsync, sample).EstimateAsync(span, work);
        node.Reply(caller, replica.Stopped ? new RangeOutcome.NoReplica() : outcomeOf(rows));
    }
}
