using OrleansGeo.Consensus;
using OrleansGeo.Transactions;

namespace OrleansGeo.Ranges;

/// <summary>
/// Proposes and applies the steps of erasures. A step needs no latch: no present read sees what it removes, and no write depends on it.
/// Like a fence, it may follow a split in the log. The caller then learns of the other half, and sends that its part.
/// </summary>
internal sealed class RangeErasure(Node node, RangeReplica replica)
{
    /// <summary>Test builds only: a range returns the changes since a timestamp, although an erasure has removed some of them.</summary>
    public const string BugHidesGap = "erasure.hides-gap";

    public void Handle(Caller caller, RangeOperation.Erase erase)
    {
        if (replica.Requests.MustGoElsewhere(caller, erase))
        {
            return;
        }

        var newest = HlcTimestamp.Later(replica.Data.Threshold, replica.Data.BelowIntents(replica.Timestamps.Resolved().Resolved));
        if (replica.AppliedWaiters.FindMissingPart(erase.Span) is { } moved)
        {
            node.Reply(caller, moved);
        }
        else if (erase.Step.Threshold > newest)
        {
            node.Reply(caller, new RangeOutcome.TooFresh(newest));
        }
        else if (replica.Core.Propose(RangeCommand.Erase(erase), node.Clock.Mono(), out var index) == ProposeOutcome.Accepted)
        {
            node.Turns.MarkDirty(replica);
            replica.AppliedWaiters.Await(caller, index, erase.Span);
        }
        else
        {
            node.Reply(caller, replica.Lease.NotLeaseholder());
        }
    }

    // The higher generation cancels every split that was proposed before, because that has the former timestamps.
    public void Apply(RangeOperation.Erase erase, GroupCommitBatch turn)
    {
        var range = replica.Descriptor!;
        var (span, step) = (erase.Span.Intersect(range.Span), erase.Step.Within(range.Span));
        if (!replica.Core.IsLogOnly && !span.IsEmpty)
        {
            RemoveVersions(span, step, turn);
            ReplaceRequests(step.Requests, turn);
            replica.Garbage.ApplyThreshold(step.Threshold, turn);
        }

        var upTo = step.ChangesVersions() && !PlantedBug.Is(BugHidesGap) ? HlcTimestamp.Later(range.ErasedUpTo, step.At) : range.ErasedUpTo;
        if (upTo > range.ErasedUpTo || step.Seal > range.ErasureSeal)
        {
            var seal = HlcTimestamp.Later(range.ErasureSeal, step.Seal);
            replica.Content.SetDescriptor(range with { ErasedUpTo = upTo, ErasureSeal = seal, Generation = range.Generation + 1 }, turn);
        }
    }

    private static void RemoveVersions(KeySpan span, ErasureStep step, GroupCommitBatch turn)
    {
        if (step.RemovesAll)
        {
            var bounds = MvccKey.SpanBounds(span);
            turn.Batch.DeleteRange(bounds.Start, bounds.End);
        }

        foreach (var (key, version) in step.Removed)
        {
            MvccKey.Encode(turn.Key, key, version);
            MvccKey.EncodeEnd(turn.Buffer, key);
            turn.Batch.DeleteRange(turn.Key.Written, turn.Buffer.Written);
        }

        foreach (var (key, version) in step.Blanked)
        {
            MvccKey.Encode(turn.Key, key, version);
            turn.Batch.Put(turn.Key.Written, MvccValue.EncodedTombstone);
        }
    }

    private void ReplaceRequests(ImmutableArray<RequestStamp> requests, GroupCommitBatch turn)
    {
        foreach (var request in requests)
        {
            if (request.Outcome.Length == 0)
            {
                RequestRecordKey.Encode(turn.Key, request.Anchor, request.Id.AsSpan());
                turn.Batch.Delete(turn.Key.Written);
            }
            else
            {
                new RowApplier(node, replica).PutRecord(request, turn);
            }
        }
    }
}
