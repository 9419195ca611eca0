using OrleansGeo.Transactions;

namespace OrleansGeo.Schema.Operations;

/// <summary>
/// Keeps the progress of a job among <see cref="RestrictedEntries"/> out of the record of its operation, which every node stores. The key
/// is recorded as a note in its own partition, and the record gets the anchor of that note. The anchor is below all rows and entries of
/// the partition. So a job whose note has expired, or a node that knows no such notes, only repeats that partition.
/// </summary>
internal sealed class IndexCursors(GatewayServices core)
{
    /// <summary>Test builds only: the record of an operation has the key of the next entry.</summary>
    public const string BugRecordsEntry = "domicile.operation-has-entry";

    /// <summary>Does a part of a step from where the job has stopped. Returns null when that is not possible now.</summary>
    public async Task<IndexJobStep?> ContinueAsync(RequestState scope, IndexJobState job, Func<IndexJobState, Task<IndexJobStep?>> work)
    {
        if (await RevealAsync(scope, job) is not { } revealed || await work(revealed) is not { } step)
        {
            return null;
        }

        var concealed = await ConcealAsync(scope, step.Task);
        return concealed is null ? null : step with { Task = concealed };
    }

    // The anchor is used for one note only, so it can name its request.
    private static RequestName NameOf(Key anchor) => IdempotencyTable.NameOf([.. anchor.Span], RowWrites.EmptyBodyHash);

    private async Task<IndexJobState?> RevealAsync(RequestState scope, IndexJobState job)
    {
        if (job.Next is not { } anchor || !TableKeys.Span(TableKeys.TableOf(anchor.Span), SequenceCounter.Index).Contains(anchor)
            || core.Router.IsDropped(core.View, anchor))
        {
            return job;
        }

        return (await core.AskAsync(scope, anchor, IdempotencyLookup.FindRecord(anchor, NameOf(anchor)))).Outcome switch
        {
            RangeOutcome.Refused { Reason: RefusalReason.Note } note => job with { Next = new([.. note.Content]) },
            RangeOutcome.Refused => job,
            _ => null,
        };
    }

    private async Task<IndexJobState?> ConcealAsync(RequestState scope, IndexJobState job)
    {
        if (job.Next is not { } next || RestrictedEntries.StartOfValues(core.View, next) is null || PlantedBug.Is(BugRecordsEntry))
        {
            return job;
        }

        var anchor = TableKeys.Row(TableKeys.TableOf(next.Span), SequenceCounter.Index, Datum.FromUuid(new(core.RandomId().AsSpan())));
        var note = new RangeOutcome.Refused(0, RefusalReason.Note, HlcTimestamp.Zero) { Content = [.. next.Span] };
        var end = await core.AskAsync(scope, anchor, new RangeOperation.RefuseRequest(anchor, NameOf(anchor), note));
        return end.Outcome is RangeOutcome.Refused ? job with { Next = anchor } : null;
    }
}
