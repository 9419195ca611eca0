using System.Runtime.CompilerServices;
using OrleansGeo.Transactions;

namespace OrleansGeo.Localities;

/// <summary>
/// The attempt of a transaction whose predecessor in a <see cref="RowPipeline"/> has not ended. It writes the intents of its other keys,
/// and stages no record. The pipeline then commits it beside the row.
/// </summary>
internal sealed class PipelinedAttempt(GatewayServices core, IntentResolver resolver, RequestState scope, PendingVersion version)
{
    /// <summary>Test builds only: a commit without an answer counts as failed.</summary>
    public const string BugTrustsSilence = "pipelines.trusts-silence";

    /// <summary>Test builds only: the attempt has the age of its transaction, which may be above that of an earlier member.</summary>
    public const string BugKeepsAge = "pipelines.keeps-age";

    /// <summary>Returns the timestamp of the commit, or an unknown outcome. With neither, the attempt will never commit.</summary>
    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    public async ValueTask<(HlcTimestamp? At, GeoError? Error)> RunAsync(WritePlan plan, LockHolder holder)
    {
        var key = version.Key;
        var others = new WritePlan(plan.Writes.RemoveAll(write => write.Key == key), plan.Checks.RemoveAll(check => check.Key == key));

        // It waits for the earlier members with its intents written. That ends in no cycle only if it is younger than all of them.
        var age = PlantedBug.Is(BugKeepsAge) ? scope.Began : core.Host.NextTimestamp();
        var tag = new TransactionTag(TransactionId.Draw(core.Host.Prng), key, age, core.Host.Self.Id);
        var attempt = new TransactionAttempt(core, resolver, scope, others, tag, RequestName.None);
        var at = HlcTimestamp.Later(core.TimeToWrite(plan.Keys), scope.Whole.Session);
        if (await attempt.WriteIntentsAsync(at, mayMove: false, stages: false))
        {
            var grant = holder.Locks.GrantOf(holder.Locks.FindGranted(key, LockStrength.NoKeyUpdate)!.Value)!;
            var answer = version.Pipeline.CommitAsync(
                version, new(tag, HlcTimestamp.Later(at, attempt.Latest), plan.Keys, version.Value, holder.Owner!.Id, grant));
            if (await scope.TryWaitAsync(answer) && await answer is { } call)
            {
                scope.Join([call]);
                return await FinishAsync(attempt, version.CommittedAt!.Value);
            }

            version.Dequeue(committedBy: null);
        }

        return await EndAsync(attempt);
    }

    private async Task<(HlcTimestamp? At, GeoError? Error)> EndAsync(TransactionAttempt attempt)
    {
        var mayCommit = version.WasSent && !PlantedBug.Is(BugTrustsSilence);
        TransactionRecord? record = null;
        if (mayCommit)
        {
            record = await resolver.Recovery.DecideAsync(scope, attempt.Tag, mustEnd: true);
        }

        if (record?.CommittedAt is { } at)
        {
            return await FinishAsync(attempt, at);
        }

        if (!attempt.Keys.IsEmpty)
        {
            resolver.Abandon(attempt);
        }

        return (null, mayCommit && record is not { Status: TransactionStatus.Aborted } ? TransactionRefusals.Unknown : null);
    }

    private async ValueTask<(HlcTimestamp? At, GeoError? Error)> FinishAsync(TransactionAttempt attempt, HlcTimestamp at)
    {
        scope.AddTimestamp(at);
        if (!attempt.Keys.IsEmpty)
        {
            await resolver.ResolveAsync(scope, attempt, at);
        }

        return (at, null);
    }
}
