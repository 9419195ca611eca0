using OrleansGeo.Transactions;

namespace OrleansGeo.Ranges;

/// <summary>
/// Evaluates the commits of a pipeline. Each becomes one log entry, with its committed record and its version of the row. The entries
/// follow each other, so they share a round of consensus, and no commit takes effect without the one before it. See docs/adr/0075.
/// </summary>
internal sealed class PipelineEvaluator(
    IRangeView view, RangeData data, NodeClock clock, SchemaFence schema, RecordedRequests recorded, KeyWriteEvaluator rows,
    RecordEvaluator records)
{
    /// <summary>Test builds only: the commits replace any version of their row.</summary>
    public const string BugIgnoresVersion = "pipelines.ignores-version";

    /// <summary>Test builds only: a transaction is committed although another request has aborted it.</summary>
    public const string BugCommitsAborted = "pipelines.commits-aborted";

    /// <summary>Test builds only: a transaction is committed although the record of its abort may have expired.</summary>
    public const string BugCommitsOld = "pipelines.commits-old";

    /// <summary>Test builds only: a transaction is committed although another has taken its lock.</summary>
    public const string BugIgnoresLocks = "pipelines.ignores-locks";

    public NextStep Evaluate(PendingPipeline pending)
    {
        var operation = pending.Operation;
        if (rows.Redirect(pending.Writes, []) is { } redirect)
        {
            return redirect;
        }

        var newest = data.TryGet(operation.Key, HlcTimestamp.Max, out var current) ? current.Timestamp : HlcTimestamp.Zero;
        if (newest > operation.Version && FindCommitted(operation) is [_, ..] earlier)
        {
            return Answer(earlier);
        }

        if ((schema.OutdatedWriter(pending.Caller) ?? view.RefuseForSpace(pending.Writes)) is { } refused)
        {
            return new NextStep.Answer(refused);
        }

        if (view.LockAgainst(pending) is { } locked)
        {
            return new NextStep.AwaitLock(locked);
        }

        var times = newest == operation.Version || PlantedBug.Is(BugIgnoresVersion) ? ChooseTimestamps(pending, newest) : [];
        return times.IsEmpty ? Answer([])
            : rows.MustWaitForClock(times[^1]) ? new NextStep.AwaitBound(operation, times[^1])
            : ProposalOf(pending, times);
    }

    private static NextStep.Answer Answer(ImmutableArray<HlcTimestamp> times) => new(new RangeOutcome.PipelineCommitted(times, null));

    // An earlier copy of the operation may have committed the first transactions.
    private ImmutableArray<HlcTimestamp> FindCommitted(RangeOperation.CommitPipeline operation) =>
    [
        .. operation.Commits.Select(commit => recorded.MadeBy(operation.Key, commit.Transaction, commit.At))
            .TakeWhile(static record => record is not null).Select(static record => record!.Timestamp),
    ];

    private ImmutableArray<HlcTimestamp> ChooseTimestamps(PendingPipeline pending, HlcTimestamp newest)
    {
        var (operation, read, now) = (pending.Operation, rows.NewestRead(pending.Writes), clock.Now());
        var times = ImmutableArray.CreateBuilder<HlcTimestamp>(operation.Commits.Length);
        foreach (var commit in operation.Commits.TakeWhile(commit => MayCommit(operation.Key, commit, now)))
        {
            times.Add(newest = WriteTimestamps.Choose(newest, read, view.WriteFloor, HlcTimestamp.Later(commit.At, now)));
        }

        return times.DrainToImmutable();
    }

    // The anchor has no intent whose absence would show an abort. So only the record shows it, for as long as that is kept.
    private bool MayCommit(Key key, PipelinedCommit commit, HlcTimestamp now) =>
        (data.Records.Find(commit.Transaction.Id) is null || PlantedBug.Is(BugCommitsAborted))
        && (now < commit.At.AddMillis(RecordEvaluator.AbortedKeptMs / 2) || PlantedBug.Is(BugCommitsOld))
        && !recorded.IsTooOldToTell(commit.Transaction)
        && (!view.IsLockLost(commit.LockOwner, key, commit.Grant) || PlantedBug.Is(BugIgnoresLocks));

    private NextStep.Propose ProposalOf(PendingPipeline pending, ImmutableArray<HlcTimestamp> times)
    {
        (pending.Timestamp, pending.CommittedAt) = (times[0], times);
        var command = data.Rows.ScratchCommand.Clear();
        pending.Cleaned = pending.Cleanup is { } cleanup ? records.TryAddCleanup(command, cleanup) : null;
        data.AddEarlyResolutions(command, pending.Writes);
        var entries = ImmutableArray.CreateBuilder<byte[]>(times.Length);
        foreach (var (commit, at) in pending.Operation.Commits.Zip(times))
        {
            var (key, tag) = (pending.Operation.Key, commit.Transaction);
            command.Intents.Add(new(key, tag, at, commit.Value.ToArray()));
            command.Resolutions.Add(new(key, tag.Id, at));
            records.Add(command, new(tag, TransactionStatus.Committed, at, commit.Keys, RequestName.None));
            entries.Add(command.Encode(data.Rows.Scratch));
            command.Clear();
        }

        return new(entries[0]) { Further = [.. entries.Skip(1)] };
    }
}
