using OrleansGeo.Requests;

namespace OrleansGeo.Sql.Sessions;

/// <summary>Sends the steps of a session to the other node that has its open transaction.</summary>
internal sealed class RemoteSteps(GatewayServices core)
{
    /// <summary>Test builds only: a commit without an answer is reported as rolled back.</summary>
    public const string BugLostCommitIsRollback = "sql.lost-commit-is-rollback";

    private static readonly TimeSpan s_longStepCall = TimeSpan.FromSeconds(5);

    /// <summary>Returns the request that asks for the answer of a running step again. That node ends a step without progress.</summary>
    public static StepSqlBlock Prolong(RequestState part, StepSqlBlock step)
    {
        part.Deadline.Prolong();
        return step with { Step = step.Step with { MayOutlastCall = true } };
    }

    /// <summary>Returns the answer to a step. It asks again while the step continues on the other node.</summary>
    public async ValueTask<SqlStepAnswer> SendAsync(RequestState part, NodeId node, StepSqlBlock step)
    {
        while (true)
        {
            var call = step.Step.MayOutlastCall ? part.Fork(s_longStepCall) : part;
            var sent = await AskAsync(call, node, step);
            part.Join(call == part ? [] : [call]);

            if (sent.Value is { IsRunning: true } && step.Step.MayRunLong)
            {
                step = Prolong(part, step);
            }

            // The step continues there, also if only its answer is late.
            var isRunning = sent.Value?.IsRunning ?? (call != part && call.IsOver && core.Host.IsLive(node));
            if (!isRunning || part.IsOver)
            {
                return isRunning ? new([], SqlErrors.OutOfTime, IsOpen: true) : AnswerOf(part, node, sent);
            }
        }
    }

    /// <summary>Makes one call.</summary>
    public Task<GeoResult<SqlStepAnswer>> AskAsync(RequestState part, NodeId node, StepSqlBlock step)
    {
        if (!core.Host.IsLive(node))
        {
            return Task.FromResult(step.Unanswered("the step was not sent", isSent: false));
        }

        var sent = new StepSqlBlockWithReads(
            step.Database, step.Statements, step.Step, step.Step.GlobalReads, step.Step.MayStream, step.Step.MayPause,
            step.Step.MayOutlastCall, step.Step.Large, step.Step.MayRunLong);
        var timeout = core.Forwarder.TimeoutFor(part, node);
        return timeout <= TimeSpan.Zero || part.IsOver
            ? Task.FromResult(new GeoResult<SqlStepAnswer>(null, SqlErrors.OutOfTime, ResponseMeta.Local()))
            : PeerStore.AskAsync(core, part, node, peer =>
                sent.CallAsync(peer, part.Options with { Timeout = timeout, Origin = part.Whole.Origin }, part.Cancellation));
    }

    /// <summary>Converts the end of a call. Without an answer the transaction may still be open, so its handle is kept.</summary>
    public SqlStepAnswer AnswerOf(RequestState part, NodeId node, GeoResult<SqlStepAnswer> sent) => sent.Value ?? new(
        [],
        sent.Error!.Kind == GeoErrorKind.OutcomeUnknown && !PlantedBug.Is(BugLostCommitIsRollback) ? BlockErrors.CommitUnknown
        : part.IsOver || sent.Error.Kind == GeoErrorKind.DeadlineExceeded ? SqlErrors.OutOfTime
        : NodeMemory.IsRefusal(sent.Error) ? sent.Error
        : BlockErrors.Lost($"its node {core.View.NameOf(node)} cannot be reached"),
        IsOpen: true);
}
