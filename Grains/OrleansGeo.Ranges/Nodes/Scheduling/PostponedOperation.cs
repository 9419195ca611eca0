namespace OrleansGeo.Ranges;

/// <summary>An operation that has arrived and not entered its range yet. It holds nothing, like one that the network has delayed.</summary>
/// <param name="Owner">The caller whose bulk work it is.</param>
/// <param name="Range">The range.</param>
/// <param name="Caller">The receiver of the answer.</param>
/// <param name="Operation">The operation.</param>
internal sealed record PostponedOperation(object Owner, RangeId Range, Caller Caller, RangeOperation Operation)
{
    /// <summary>Passes the operation to its range, unless its deadline has passed or the node has stopped.</summary>
    public void Enter(Node node)
    {
        if (node.IsStopped)
        {
            return;
        }

        if (node.Clock.Mono() > Caller.Deadline)
        {
            node.Reply(Caller, new RangeOutcome.Expired(false));
        }
        else
        {
            node.IncomingRequests.Handle(Range, Caller, Operation);
        }
    }
}
