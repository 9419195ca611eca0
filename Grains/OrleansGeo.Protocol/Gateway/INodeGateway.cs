namespace OrleansGeo.Protocol;

/// <summary>The gateway of a node as the node itself uses it.</summary>
public interface INodeGateway : IGeoStore
{
    /// <summary>Runs the background jobs of operations. The leader of the system range calls this regularly.</summary>
    void RunJobs();

    /// <summary>Removes expired rows from the ranges that this node leads, in the background. Every node calls this regularly.</summary>
    void RemoveExpiredRows();
}
