namespace OrleansGeo.Protocol;

/// <summary>
/// A switch is a set of writes of any size that take effect at one timestamp. They are <i>prepared</i> in their ranges, where no request
/// sees them. A transaction then writes one <i>lock</i> into each range, which stands for an intent on every prepared key. After its commit
/// the ranges <i>unfold</i> the writes into versions. A range has at most one switch, and this is its state. See docs/adr/0100.
/// </summary>
/// <param name="Id">The random id of the switch.</param>
/// <param name="BegunAt">The range has had the switch since this time or earlier. Its writes come from rows of a later time.</param>
/// <param name="Era">See <see cref="RangeDescriptor.Era"/>. A recovered range may lack some prepared writes.</param>
[Encoded]
internal sealed record SwitchState(long Id, HlcTimestamp BegunAt, long Era)
{
    private static readonly RecordFormat<SwitchState> s_format =
        new("the state of a switch", ProtocolCodec.Write, ProtocolCodec.ReadSwitchState);

    /// <summary>The highest <see cref="SwitchTicket.Round"/> of its prepared writes.</summary>
    public long Round { get; init; }

    /// <summary>The timestamp of its versions; null before the commit.</summary>
    public HlcTimestamp? CommittedAt { get; init; }

    /// <summary>All writes before this key are unfolded.</summary>
    public Key Next { get; init; } = Key.Min;

    public static SwitchState Decode(ReadOnlySpan<byte> bytes) => s_format.Decode(bytes);

    public byte[] Encode() => s_format.Encode(this);
}

/// <summary>Names a switch in the requests of its owner.</summary>
/// <param name="Id">See <see cref="SwitchState.Id"/>.</param>
/// <param name="BegunBy">All ranges had begun it by then. One that has begun it later has dropped it before, with its writes.</param>
/// <param name="Round">Rises with each set of writes, so that a late copy of an earlier set cannot replace them.</param>
[Encoded]
internal sealed record SwitchTicket(long Id, HlcTimestamp BegunBy, long Round);

/// <summary>The value of the write that locks a switch in one range.</summary>
/// <param name="Ticket">The switch.</param>
/// <param name="Span">The range must have exactly these keys, or another range would be left without a lock.</param>
[Encoded]
internal sealed record SwitchLock(SwitchTicket Ticket, KeySpan Span)
{
    private static readonly RecordFormat<SwitchLock> s_format =
        new("the lock of a switch", ProtocolCodec.Write, ProtocolCodec.ReadSwitchLock);

    public static SwitchLock Of(KeyWrite write) => s_format.Decode(write.Value.Span);

    public KeyWrite ToWrite() => KeyWrite.SharedLock(Span.Start.Successor) with { Value = s_format.Encode(this) };
}

/// <summary>The content of a <see cref="CommandKind.Switch"/>.</summary>
/// <param name="State">The new state. Null ends the switch, and removes the prepared writes that are left.</param>
[Encoded]
internal sealed record SwitchCommand(SwitchState? State)
{
    /// <inheritdoc cref="SwitchStep.Prepare.Writes"/>
    public ImmutableArray<KeyWrite> Prepared { get; init; } = [];

    /// <summary>These prepared writes become versions.</summary>
    public ImmutableArray<KeyWrite> Unfolded { get; init; } = [];

    /// <summary>The timestamp of these versions.</summary>
    public HlcTimestamp UnfoldedAt { get; init; }
}
