using OrleansGeo.Transactions;

namespace OrleansGeo.Ranges;

/// <summary>The outcomes that requests and transactions have left in a range. A request that comes again gets its first answer.</summary>
internal sealed class RecordedRequests(IRangeView view, RangeData data)
{
    /// <summary>Test builds only: a late copy of a transaction's write is executed again.</summary>
    public const string BugLaysTwice = "transactions.lays-twice";

    /// <summary>Test builds only: a request is refused while an intent carries it.</summary>
    public const string BugRefusesCarried = "transactions.refuses-carried";

    public static void Stage(TransactCommand command, TransactionRecord staged)
    {
        command.Records.Add(new(staged.Tag.Anchor, staged.Tag.Id, staged));
        Remember(command, staged.Tag.Anchor, staged.Request, staged.Timestamp, new RecordedOutcome.Claimed(staged.Tag));
    }

    public static void Remember(TransactCommand command, Key anchor, RequestName request, HlcTimestamp at, RecordedOutcome outcome)
    {
        if (request.IsSome)
        {
            command.Requests.Add(StampOf(anchor, request, at, outcome));
        }
    }

    public static RequestStamp StampOf(Key anchor, RequestName request, HlcTimestamp at, RecordedOutcome outcome) =>
        new(anchor, request.Id, request.BodyHash, at.AddMillis(request.RetainMs), outcome.Encode());

    /// <summary>The answer if the intent on an anchor carries a request, so that its outcome is open; null if it does not.</summary>
    public RangeOutcome? CarrierOf(Key anchor, RequestName request) =>
        data.Intents.TryGet(anchor, out var intent) && intent.Request.Id.AsSpan().SequenceEqual(request.Id.AsSpan())
            && !PlantedBug.Is(BugRefusesCarried)
            ? new RangeOutcome.Claimed(intent.By)
            : null;

    /// <summary>The answer to a write that was decided before; null if it was not.</summary>
    public RangeOutcome? OutcomeOf(RangeOperation.Write write) =>
        RecordOf(write.Writes[0].Key, write.RequestId.AsSpan(), write.BodyHash.AsSpan()) switch
        {
            RequestDecision.Replay replay => Replayed(write, RecordedOutcome.Read(replay.Outcome)),
            RequestDecision.Mismatch => new RangeOutcome.RequestMismatch(),
            _ => null,
        };

    /// <summary>The answer to a transaction whose request was decided or claimed by another attempt; null if it was not.</summary>
    public RangeOutcome? OutcomeOf(Key anchor, RequestName request, TransactionId self)
    {
        if (!request.IsSome)
        {
            return null;
        }

        return RecordOf(anchor, request.Id.AsSpan(), request.BodyHash.AsSpan()) switch
        {
            RequestDecision.Mismatch => new RangeOutcome.RequestMismatch(),
            RequestDecision.Replay replay => RecordedOutcome.Read(replay.Outcome) switch
            {
                RecordedOutcome.Refused refused => refused.Refusal with { IsRecorded = true },
                RecordedOutcome.Made made => new RangeOutcome.Written(made.Version, [], true, view.Applied, null),
                RecordedOutcome.Answered answered => Replayed(answered),
                RecordedOutcome.Claimed claimed => claimed.By.Id == self || IsOver(claimed.By.Id)
                    ? null
                    : new RangeOutcome.Claimed(claimed.By),
                _ => null,
            },
            _ => null,
        };
    }

    // A transaction whose record is gone has left its id in the versions that it wrote.
    public TransactionRecord? MadeBy(Key key, TransactionTag tag, HlcTimestamp notBelow) =>
        !PlantedBug.Is(BugLaysTwice) && data.Rows.MadeBy(key, tag.Id, notBelow) is { } at
            ? new(tag, TransactionStatus.Committed, at, [], RequestName.None)
            : null;

    // The versions that the transaction wrote may have been collected. So this range does nothing more for it and does not tell its
    // outcome. None of its versions lies below its beginning, so all of them are there while the beginning lies above the threshold.
    public bool IsTooOldToTell(TransactionTag tag) => tag.Priority <= data.Threshold && !PlantedBug.Is(BugLaysTwice);

    // Null if the request has no record.
    private RequestDecision? RecordOf(Key anchor, ReadOnlySpan<byte> request, ReadOnlySpan<byte> bodyHash)
    {
        RequestRecordKey.Encode(data.Rows.Scratch, anchor, request);
        return data.Storage.TryGet(data.Rows.Scratch.Written, out var stored) && !PlantedBug.Is("engine.no-dedupe")
            ? RequestDecision.Decide(RequestRecord.Decode(stored), bodyHash)
            : null;
    }

    private RangeOutcome? Replayed(RangeOperation.Write write, RecordedOutcome recorded)
    {
        switch (recorded)
        {
            case RecordedOutcome.Refused refused:
                return refused.Refusal with { IsRecorded = true };
            case RecordedOutcome.Claimed claimed:
                return IsOver(claimed.By.Id) ? null : new RangeOutcome.Claimed(claimed.By);
            case RecordedOutcome.Answered answered:
                return Replayed(answered);
            case RecordedOutcome.Run run:
                return new RangeOutcome.RunDecided(run.Result, null);
            default:
                var (version, created) = (RecordedOutcome.Made)recorded;

                // The writes of a repeated request follow from the current row. There may be fewer than at first, if index entries changed
                // with it.
                var both = Math.Min(created.Length, write.Writes.Length);
                var keys = ImmutableArray.CreateBuilder<KeyWritten>(both);
                for (var i = 0; i < both; i++)
                {
                    // Return exactly this version, and no older one: it may have been overwritten and collected since.
                    var found = data.Rows.TryGet(write.Writes[i].Key, version, out var value)
                        && value.Timestamp == version && !value.IsTombstone;
                    keys.Add(new(created[i], found ? value.Bytes : null));
                }

                return new RangeOutcome.Written(version, keys.MoveToImmutable(), true, view.Applied, null);
        }
    }

    private RangeOutcome.Written Replayed(RecordedOutcome.Answered answered) =>
        new(answered.Version, [], true, view.Applied, null) { Answer = answered.Answer };

    // True if the claim names an attempt that was aborted. A committed attempt would have left its outcome instead.
    private bool IsOver(TransactionId id) => data.Records.Find(id) is null or { Status: TransactionStatus.Aborted };
}
