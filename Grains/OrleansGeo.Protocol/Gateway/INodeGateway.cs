using System.Diagnostics;

namespace OrleansGeo.Protocol;

/// <summary>The gateway of a node as the node itself uses it. Called on the node's scheduler.</summary>
internal interface INodeGateway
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

    /// <summary>Answers an operation on the gateway's own state: its sequences, advisory locks or open transactions.</summary>
    Task<RangeOutcome> AnswerAsync(RangeOperation operation);

    /// <summary>Executes a task of a backup or restore, and returns the encoded result.</summary>
    Task<byte[]> WorkOnBackupAsync(ImmutableArray<byte> task);

    /// <summary>Adds backups, sessions and differing replicas to the statistics of the node. May publish them on another thread.</summary>
    void AddStatistics(NodeStatistics ofNode, Action<NodeStatistics> publish);
}
