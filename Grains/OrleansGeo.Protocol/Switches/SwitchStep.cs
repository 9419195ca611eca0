namespace OrleansGeo.Protocol;

/// <summary>A request about the <see cref="SwitchState"/> of a range. Unless noted, its answer is a checked condition.</summary>
[Encoded]
internal closed record SwitchStep
{
    /// <summary>Begins a switch. Answered with <see cref="RangeOutcome.SwitchBegun"/>, unless the range has another one.</summary>
    [Encoded(1)]
    public sealed record Begin(long Id) : SwitchStep;

    /// <summary>Changes the prepared writes. Without any, it shows that the owner is alive. It fails if the switch was dropped.</summary>
    /// <param name="Ticket">The switch.</param>
    /// <param name="Writes">Puts, of which one without a value will delete its key. A delete withdraws a prepared write.</param>
    [Encoded(2)]
    public sealed record Prepare(SwitchTicket Ticket, ImmutableArray<KeyWrite> Writes) : SwitchStep;

    /// <summary>
    /// Makes new writers of the prepared keys wait, so that the switch can be locked. It holds once the earlier ones have finished. Only
    /// the memory of the leaseholder has the pause, and no result depends on it.
    /// </summary>
    /// <param name="Id">The switch.</param>
    /// <param name="Since">Transactions that began before this time continue. It also identifies the pause.</param>
    /// <param name="Ms">The longest duration. Zero ends the pause.</param>
    /// <param name="Row">A further key whose writers wait.</param>
    [Encoded(3)]
    public sealed record Pause(long Id, HlcTimestamp Since, int Ms, Key Row) : SwitchStep;

    /// <summary>Drops a switch with its prepared writes, unless it is locked or committed.</summary>
    [Encoded(4)]
    public sealed record Drop(long Id) : SwitchStep;

    /// <summary>The leaseholder sends it to itself. It unfolds some writes of a committed switch, or drops an abandoned one.</summary>
    [Encoded(5)]
    public sealed record Continue : SwitchStep;

    /// <summary>Returns the operation for the range that has all of a span.</summary>
    public RangeOperation In(KeySpan span) => new RangeOperation.Switch(span, this);
}
