namespace OrleansGeo.Protocol;

/// <summary>
/// The part of a range descriptor that is about merges. <c>docs/adr/0019-merging-cold-ranges.md</c> describes the protocol.
/// </summary>
/// <param name="Generation">The generation that the last merge created, here or in a range from which this one was split; or zero.</param>
public sealed record MergeState(long Generation)
{
    /// <summary>The offer of this range to be merged into its left neighbour; null if there is none.</summary>
    public MergeOffer? Offer { get; init; }

    /// <summary>True if the left neighbour may have taken the data. The range then serves only reads at closed timestamps.</summary>
    public bool IsFrozen { get; init; }

    /// <summary>The range that the last merge absorbed, until every member has applied that merge.</summary>
    public AbsorbedRange? Absorbed { get; init; }

    /// <summary>Writes the state.</summary>
    public void Write(CodecWriter writer)
    {
        writer.WriteInt64(Generation);
        writer.WriteBool(Offer is not null);
        if (Offer is not null)
        {
            writer.WriteInt64(Offer.Left.Value);
            writer.WriteInt64(Offer.Generation);
        }

        writer.WriteBool(IsFrozen);
        writer.WriteBool(Absorbed is not null);
        if (Absorbed is not null)
        {
            writer.WriteInt64(Absorbed.Id.Value);
            writer.WriteKey(Absorbed.Start);
        }
    }

    /// <summary>Reads what <see cref="Write"/> wrote.</summary>
    public static MergeState Read(ref CodecReader reader) => new(reader.ReadInt64())
    {
        Offer = reader.ReadBool() ? new(new(reader.ReadInt64()), reader.ReadInt64()) : null,
        IsFrozen = reader.ReadBool(),
        Absorbed = reader.ReadBool() ? new(new(reader.ReadInt64()), reader.ReadKey()) : null,
    };
}

/// <summary>An offer to be merged. It is valid only for one generation of the left neighbour: any change there cancels it.</summary>
public sealed record MergeOffer(RangeId Left, long Generation);

/// <summary>A range that was merged into its left neighbour, and the key at which it began.</summary>
public sealed record AbsorbedRange(RangeId Id, Key Start);
