using OrleansGeo.Transactions;

namespace OrleansGeo.Ranges;

/// <summary>The parts of a replica that work on its <see cref="SwitchState"/>.</summary>
internal sealed class RangeSwitch(Node node, RangeReplica replica)
{
    public SwitchApplier Applier => field ??= new(node, replica);

    public SwitchSteps Steps => field ??= new(node, replica);

    public SwitchGate Gate { get; } = new(node, replica);

    public WriterPause Pause { get; } = new(node, replica);

    public void Handle(Caller caller, RangeOperation.Switch operation)
    {
        if (replica.Requests.MustGoElsewhere(caller, operation))
        {
            return;
        }

        if (operation.Step is SwitchStep.Pause pause)
        {
            node.Reply(caller, replica.AppliedWaiters.FindMissingPart(operation.Span) ?? Pause.Take(pause));
            return;
        }

        var pending = new PendingSwitch(caller, operation);
        pending.Latch.Add(SwitchSteps.Latch, LatchAccess.Write);
        replica.Sequencer.Acquire(pending);
    }
}
