namespace OrleansGeo.Localities;

/// <summary>
/// Makes the hidden keys of tables without a primary key. They ascend, so a scan returns the rows in the order of their insertion. Any
/// thread may use it.
/// <para>
/// From the highest bit, a key has 12 ones, 60 bits of the hybrid clock, a counter of 16 bits, 16 bits of the node's id, and 24 random
/// bits. The ones put it after nearly all random UUIDs, which other rows of the table may have. The hybrid clock orders it after the rows
/// of other nodes that this node has heard of. The counter and the node's id make it unique without a round trip.
/// </para>
/// </summary>
internal sealed class RowIds
{
    private const int CounterBits = 16;
    private const int NodeBits = 16;
    private const int RandomBits = 24;

    private static readonly UInt128 s_ones = UInt128.MaxValue << 116;

    private readonly Lock _gate = new();

    // The clock and the counter of the last key. A full counter carries into the clock.
    private UInt128 _last;

    /// <summary>Returns the key for the row with a number in a rewritten table. It is below all keys of <see cref="Next"/>.</summary>
    public static UInt128 OfCopiedRow(long number) => s_ones | (ulong)number;

    /// <summary>Returns a key above all earlier ones of this node.</summary>
    /// <param name="clock">A recent reading of the node's hybrid clock.</param>
    /// <param name="node">The id of the node.</param>
    /// <param name="random">The source of the bits that keep a client from guessing the key.</param>
    public UInt128 Next(HlcTimestamp clock, NodeId node, Prng random)
    {
        var tail = ((ulong)unchecked((ushort)node.Value) << RandomBits) | (random.NextUInt64() >> (64 - RandomBits));
        using var locked = _gate.EnterScope();
        _last = UInt128.Max(_last + 1, (UInt128)clock.Value << CounterBits);
        return s_ones | (_last << (NodeBits + RandomBits)) | tail;
    }
}
