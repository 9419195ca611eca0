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

    /// <summary>
    /// Executes an operation from another node: a forwarded request, a backup task, or a call for sequences, advisory locks or open
    /// transactions. This can take long.
    /// </summary>
    /// <param name="home">The range by which this node was chosen.</param>
    /// <param name="operation">The operation.</param>
    /// <param name="span">The parent of the spans of its calls.</param>
    Task<RangeOutcome> AnswerAsync(RangeId home, RangeOperation operation, Activity? span);

    /// <summary>Adds backups, sessions and differing replicas to the statistics of the node. May publish them on another thread.</summary>
    void AddStatistics(NodeStatistics ofNode, Action<NodeStatistics> publish);
}
