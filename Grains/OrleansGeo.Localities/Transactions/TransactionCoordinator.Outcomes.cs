using OrleansGeo.Transactions;

namespace OrleansGeo.Localities;

// Turns the outcome of an attempt into the answer of the request.
internal sealed partial class TransactionCoordinator
{
    // The attempt is certainly not committed. Its error ends the request; without an error, another attempt follows.
    private GeoResult<TransactionResult>? EndOrRetry(GeoError? error) => error is null ? null
        : Fail(error.Kind == GeoErrorKind.OutcomeUnknown ? GatewayServices.Deadline("the transaction was not committed in time") : error);

    // Handles an answer about the whole request.
    private async Task<GeoResult<TransactionResult>?> AnswerFromOutcomeAsync(CallEnd end)
    {
        switch (end.Outcome)
        {
            case RangeOutcome.Written written:
                return await ReplayAsync(written.Version, written.Answer);
            case RangeOutcome.RequestMismatch:
                return Fail(IdempotencyTable.Mismatch);
            case RangeOutcome.Claimed claimed:
                await _recovery.DecideAsync(scope, claimed.By, mustEnd: true);
                return null;
            case RangeOutcome.Refused refused:
                return Refused(refused);
            case RangeOutcome.Moved or RangeOutcome.TooHeavy:
                return null;
            case RangeOutcome.TooOld when !_hasRestartedAge && !PlantedBug.Is(BugKeepsOldAge):
                // The age of an attempt is also the lower bound of its versions, and a transaction may be open for longer than versions
                // are kept. Its reads may still be recent.
                scope.RestartAge();
                (_priority, _hasRestartedAge) = (scope.Began, true);
                return null;
            case RangeOutcome.TooOld:
                return Fail(GatewayServices.Deadline("the write took longer than old versions are kept; nothing was written"));
            case RangeOutcome.RowsLocked locked:
                // The attempt has given up its intents, so no reader waits meanwhile.
                var error = await WriteTurn.AwaitAsync(core, scope, body.Plan.Writes, locked);
                return error is null ? null : Fail(error);
            default:
                return Fail(end.Error ?? CatalogReader.Unexpected(end.Outcome));
        }
    }

    // With an idempotency key, an earlier attempt may have committed. So a refusal counts only once it is recorded.
    private async Task<GeoResult<TransactionResult>?> RefuseAsync(RangeOutcome.Refused refusal)
    {
        if (!Request.IsSome || (isNamed && body.ChecksAreGuards))
        {
            return Refused(refusal);
        }

        var end = await core.AskAsync(scope, Anchor, new RangeOperation.RefuseRequest(Anchor, Request, refusal));
        return await AnswerFromOutcomeAsync(end);
    }

    // The transaction is committed, but this node does not have the rows for the answer: read them again.
    private async Task<GeoResult<TransactionResult>?> ReplayAsync(HlcTimestamp at, ImmutableArray<byte> answer)
    {
        Earlier = (at, answer);
        if (body.ChecksAreGuards)
        {
            return Ok(new(at, [], []));
        }

        // The transaction is committed, so the error must not say that it is not.
        scope.Whole.Answers.NoteDropped();
        var found = await transactionReads.ReadInputsAsync(scope, body, at);
        return found is null
            ? Fail(TransactionRefusals.CommittedWithoutResult(at))
            : Ok(body.Result(at, found, [.. body.Plan.Keys.Select(key => found[key].Value is null)]));
    }

    private Key Anchor => body.Plan.Keys[0];

    private HlcTimestamp Later(HlcTimestamp now) => HlcTimestamp.Later(now, HlcTimestamp.Later(_atLeast, scope.Whole.Session));

    private GeoResult<TransactionResult> Ok(TransactionResult result)
    {
        scope.AddTimestamp(result.CommitTimestamp);
        return scope.Ok(result, "strong", result.CommitTimestamp);
    }

    private GeoResult<TransactionResult> Fail(GeoError error) => scope.Fail<TransactionResult>(TransactionRefusals.Report(scope, error));

    // The caller may make a new body from the current rows, and run it with the same age.
    private GeoResult<TransactionResult> Refused(RangeOutcome.Refused refusal)
    {
        scope.Conflicts += refusal.Reason == RefusalReason.Check ? 1 : 0;
        if (refusal == RangeOutcome.Refused.RowExpires && ExpiresAt != HlcTimestamp.Max)
        {
            // The next plan must find the row expired.
            core.Host.TryObserve(ExpiresAt);
        }

        // Without an idempotency key, a refusal is recorded only to stop earlier attempts at this plan. The request may get another plan.
        return Fail(body.Refusal(isNamed ? refusal : refusal with { IsRecorded = false }));
    }
}
