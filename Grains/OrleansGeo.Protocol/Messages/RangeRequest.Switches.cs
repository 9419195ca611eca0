namespace OrleansGeo.Protocol;

// These need ClusterVersion.Fourth; see SwitchState. Each span must be within the range. Unless noted, the answer is a ConditionChecked.
internal closed partial record RangeOperation
{
    /// <summary>Begins a switch. Answered with <see cref="RangeOutcome.SwitchBegun"/>, unless the range has another one.</summary>
    [Encoded(234)]
    public sealed record BeginSwitch(KeySpan Span, long Id) : RangeOperation;

    /// <summary>Changes the prepared writes. Without any, it shows that the owner is alive. It fails if the switch was dropped.</summary>
    /// <param name="Span">A span with all the keys.</param>
    /// <param name="Ticket">The switch.</param>
    /// <param name="Writes">Puts, of which one without a value will delete its key. A delete withdraws a prepared write.</param>
    [Encoded(235)]
    public sealed record PrepareWrites(KeySpan Span, SwitchTicket Ticket, ImmutableArray<KeyWrite> Writes) : RangeOperation;

    /// <summary>
    /// Makes new writers of the prepared keys wait, so that the switch can be locked. It holds once the earlier ones have finished. Only
    /// the memory of the leaseholder has the pause, and no result depends on it.
    /// </summary>
    /// <param name="Span">A part of the range.</param>
    /// <param name="Id">The switch.</param>
    /// <param name="Since">Transactions that began before this time continue. It also identifies the pause.</param>
    /// <param name="Ms">The longest duration. Zero ends the pause.</param>
    /// <param name="Row">A further key whose writers wait, or null.</param>
    [Encoded(236)]
    public sealed record PauseWriters(KeySpan Span, long Id, HlcTimestamp Since, int Ms, Key? Row) : RangeOperation;

    /// <summary>Drops a switch with its prepared writes, unless it is locked or committed.</summary>
    [Encoded(237)]
    public sealed record DropSwitch(KeySpan Span, long Id) : RangeOperation;

    /// <summary>The leaseholder sends it to itself. It unfolds some writes of a committed switch, or drops an abandoned one.</summary>
    [Encoded(238)]
    public sealed record ContinueSwitch : RangeOperation;
}

internal closed partial record RangeOutcome
{
    /// <summary>The answer to <see cref="RangeOperation.BeginSwitch"/>, with <see cref="SwitchState.BegunAt"/>.</summary>
    [Encoded(234)]
    public sealed record SwitchBegun(HlcTimestamp At) : RangeOutcome;
}
