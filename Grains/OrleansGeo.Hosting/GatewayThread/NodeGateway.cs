using OrleansGeo.Ranges;

namespace OrleansGeo.Hosting;

/// <summary>The gateway of a running node, with the scheduler on which it works.</summary>
internal sealed class NodeGateway
{
    private readonly NodeVisits? _visits;

    /// <summary>Creates the gateway, and connects it to the node. Call it on the node's scheduler.</summary>
    /// <param name="node">The node.</param>
    /// <param name="parts">Its parts. Without a scheduler for the gateway, both use that of the node.</param>
    public NodeGateway(Node node, NodeParts parts)
    {
        Scheduler = parts.GatewayScheduler ?? parts.Scheduler;
        _visits = parts.GatewayScheduler is null ? null : new(Scheduler, parts.Scheduler);
        Gateway = new(_visits is null ? node : new VisitedNode(node, Scheduler, _visits), node.Options.Memory);
        node.Gateway = _visits is null ? Gateway : new PostedGateway(Gateway, Scheduler, parts.Scheduler, node.Clock);
        Dispatcher = new(Gateway, Scheduler);
    }

    public Gateway Gateway { get; }

    public NodeScheduler Scheduler { get; }

    public NodeStoreDispatcher Dispatcher { get; }

    /// <summary>Runs an action during which neither the node nor its gateway does anything else. Any thread may call it.</summary>
    public void PostAlone(Action work) => Scheduler.Post(
        _ =>
        {
            _visits?.HoldUntilEnd();
            work();
        },
        null);
}
