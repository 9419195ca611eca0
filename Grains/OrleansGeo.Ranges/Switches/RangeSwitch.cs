namespace OrleansGeo.Ranges;

/// <summary>The parts of a replica that work on its <see cref="SwitchState"/>.</summary>
internal sealed class RangeSwitch(Node node, RangeReplica replica)
{
    public SwitchApplier Applier => field ??= new(node, replica);

    public SwitchSteps Steps => field ??= new(node, replica);

    public SwitchGate Gate { get; } = new(node, replica);

    public WriterPause Pause { get; } = new(node, replica);
}
