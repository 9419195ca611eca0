namespace OrleansGeo.Protocol;

/// <summary>
/// The state of an operation that removes the entries of an index which its table does not have, in <see cref="JobState.Data"/>.
/// </summary>
/// <param name="Table">The id of the table.</param>
/// <param name="Index">The id of the index.</param>
/// <param name="Next">No entry is left below this key; null at the beginning.</param>
[Encoded]
internal sealed record EntryRemovalState(long Table, long Index, Key? Next)
{
    /// <summary>The <see cref="JobState.Kind"/>.</summary>
    public const string Kind = "remove-entries";

    private static readonly RecordFormat<EntryRemovalState> s_format =
        new("the state of a removal of entries", ProtocolCodec.Write, ProtocolCodec.ReadEntryRemovalState);

    public static EntryRemovalState Decode(ImmutableArray<byte> bytes) => s_format.Decode(bytes.AsSpan());

    public ImmutableArray<byte> Encode() => [.. s_format.Encode(this)];
}
