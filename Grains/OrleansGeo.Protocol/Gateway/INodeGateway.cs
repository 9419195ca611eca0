using System.Diagnostics;

namespace OrleansGeo.Protocol;

/// <summary>The gateway of a node as the node itself uses it.</summary>
internal interface INodeGateway : IGeoStore
{
    /// <summary>Runs the background jobs of operations. The leader of the system range calls this regularly.</summary>
    void RunJobs();

    /// <summary>Runs the background work of this node, such as the removal of expired rows. Every node calls this regularly.</summary>
    void RunLocalJobs();

    /// <summary>
    /// Updates the node's view of the system range to all that was acknowledged before now. False if that takes too long.
    /// </summary>
    Task<bool> RefreshSystemAsync();

    /// <summary>Executes a client's request that another node has forwarded. Its calls become children of the span.</summary>
    Task<RangeOutcome> ExecuteAsync(RangeId home, RangeOperation.Forward forward, Activity? span);

    /// <summary>Executes the encoded request of another node's gateway, and returns the encoded answer.</summary>
    /// <exception cref="CodecException">The bytes are no request, or one of a newer build.</exception>
    Task<byte[]> AnswerPeerAsync(ImmutableArray<byte> request);

    /// <summary>Answers <see cref="RangeOperation.TakeSequenceValues"/> and <see cref="RangeOperation.ReturnSequenceValues"/>.</summary>
    Task<RangeOutcome> AnswerSequenceAsync(RangeOperation operation);

    /// <summary>Answers the operations of advisory locks, such as <see cref="RangeOperation.TakeAdvisoryLock"/>.</summary>
    Task<RangeOutcome> AnswerAdvisoryAsync(RangeOperation operation);

    /// <summary>Answers <see cref="RangeOperation.FindLockOwners"/> and <see cref="RangeOperation.FindTableUsers"/>.</summary>
    RangeOutcome FindTransactions(RangeOperation question);

    /// <summary>Executes a task of a backup or restore, and returns the encoded result.</summary>
    Task<byte[]> WorkOnBackupAsync(ImmutableArray<byte> task);

    /// <summary>Returns the state of the cluster's backups, for metrics.</summary>
    BackupStatistics MeasureBackups();

    /// <summary>Returns the worst delays of the sessions for which this node works.</summary>
    Reports.SessionFigures MeasureSessions();

    /// <summary>Returns the replicas that this node has found to differ, and that were not replaced or found equal since.</summary>
    IReadOnlyList<ReplicaPlace> DifferingReplicas();
}
