namespace OrleansGeo.Transactions;

/// <summary>
/// Stands in <see cref="TransactionRecord.Keys"/> for keys that must not be stored in the region of the record.
/// It is encoded as a key outside all ranges, so no message on the way to the record can leave it out.
/// </summary>
/// <param name="Span">A span between bounds of ranges, which every node knows. It overlaps no other one of the record.</param>
/// <param name="Intents">The number of keys that the attempt writes or locks in the span; zero if <see cref="IsWritten"/>.</param>
internal readonly record struct CountedSpan(KeySpan Span, int Intents)
{
    private const byte Prefix = 0x30;

    /// <summary>
    /// True if all its intents were written before the record was staged, at or below its timestamp. They are only listed so that they get
    /// resolved. From cluster version 4.
    /// </summary>
    public bool IsWritten => Intents == 0;

    /// <summary>Returns a span for which <see cref="IsWritten"/> is true.</summary>
    public static CountedSpan Written(KeySpan span) => new(span, 0);

    /// <summary>Divides the list of a record into its keys and its spans.</summary>
    public static (ImmutableArray<Key> Keys, ImmutableArray<CountedSpan> Spans) Divide(ImmutableArray<Key> listed) =>
        (listed.RemoveAll(IsSpan), [.. listed.Where(IsSpan).Select(Decode)]);

    /// <summary>Returns the form in the list of a record.</summary>
    public Key Encode()
    {
        var writer = new CodecWriter();
        writer.WriteByte(Prefix);
        writer.WriteKey(Span.Start);
        writer.WriteKey(Span.End);
        writer.WriteInt32(Intents);
        return new(writer.ToArray());
    }

    private static bool IsSpan(Key listed) => listed.Span is [Prefix, ..];

    private static CountedSpan Decode(Key listed)
    {
        var reader = new CodecReader(listed.Span[1..]);
        var counted = new CountedSpan(new(reader.ReadKey(), reader.ReadKey()), reader.ReadInt32());
        reader.ExpectEnd("a counted span");
        return counted;
    }
}
