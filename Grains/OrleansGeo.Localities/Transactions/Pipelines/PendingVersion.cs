namespace OrleansGeo.Localities;

/// <summary>The version of a row that a committing transaction writes, as a member of the row's <see cref="RowPipeline"/>.</summary>
/// <param name="pipeline">The pipeline.</param>
/// <param name="table">The table, as the transaction uses it.</param>
/// <param name="value">The stored row.</param>
internal sealed class PendingVersion(RowPipeline pipeline, TableDescriptor table, byte[] value)
{
    private readonly TaskCompletionSource<HlcTimestamp?> _committed = new();
    private TaskCompletionSource<RequestState?>? _answer;

    /// <summary>Stands for its timestamp among the reads of a transaction. No stored version passes a check for it.</summary>
    public static HlcTimestamp UnknownTimestamp => HlcTimestamp.Max;

    public RowPipeline Pipeline => pipeline;

    public Key Key => pipeline.Key;

    public TableDescriptor Table => table;

    public byte[] Value => value;

    /// <summary>Its <see cref="CommittedAt"/>. The task ends only after those of all earlier members.</summary>
    public Task<HlcTimestamp?> Committed => _committed.Task;

    /// <summary>True once its transaction has committed or given up.</summary>
    public bool HasEnded { get; private set; }

    /// <summary>The timestamp of its commit; null if that has failed, or if its outcome is unknown.</summary>
    public HlcTimestamp? CommittedAt { get; private set; }

    /// <summary>The commit that waits for the pipeline to send it; null for none.</summary>
    public PipelinedCommit? Queued { get; private set; }

    /// <summary>True if the range may have got that commit.</summary>
    public bool WasSent { get; set; }

    /// <summary>Queues its commit. The task has the call that has committed it, or null if the pipeline cannot commit it.</summary>
    public Task<RequestState?> QueueAsync(PipelinedCommit commit)
    {
        (Queued, _answer) = (commit, new());
        return _answer.Task;
    }

    /// <summary>Removes the queued commit and completes the task that <see cref="QueueAsync"/> returned.</summary>
    public void Dequeue(RequestState? committedBy)
    {
        Queued = null;
        _answer?.TrySetResult(committedBy);
    }

    /// <summary>Records its outcome. Only the first call counts.</summary>
    public void End(HlcTimestamp? at) => (HasEnded, CommittedAt) = (true, HasEnded ? CommittedAt : at);

    /// <summary>Ends <see cref="Committed"/>.</summary>
    public void Publish() => _committed.SetResult(CommittedAt);
}
