using System.Runtime.CompilerServices;

namespace OrleansGeo.Localities;

/// <summary>Estimates the memory that values take, headers and padding included, so that limits count real bytes.</summary>
internal static class HeapSize
{
    /// <summary>An entry in a dictionary or list, with its share of the unused capacity, and the object to which it refers.</summary>
    public const int EntryBytes = 96;

    // The header of an array on 64 bits, its length, and half of the padding to 8 bytes.
    private const int ArrayBytes = 28;

    // A boxed UUID.
    private const int GuidBytes = 32;

    /// <summary>A byte array.</summary>
    public static long Of(byte[]? bytes) => bytes is null ? 0 : ArrayBytes + bytes.Length;

    /// <summary>A key.</summary>
    public static long Of(Key key) => Of(key.Array);

    /// <summary>Values, such as the columns of a key.</summary>
    public static long Of(ImmutableArray<Datum> values)
    {
        var bytes = ArrayBytes + ((long)values.Length * Unsafe.SizeOf<Datum>());
        foreach (var value in values)
        {
            bytes += Of(value);
        }

        return bytes;
    }

    /// <summary>An answer that is kept for repeated steps.</summary>
    public static long Of(TransactionAnswer? answer) => answer switch
    {
        TransactionAnswer.Rows rows => rows.Items.Sum(Of),
        TransactionAnswer.Page page => page.Content.Rows.Sum(Of),
        TransactionAnswer.Written written => written.Keys.Sum(Of),
        TransactionAnswer.Committed committed => committed.Result.Writes.Sum(static write => Of(write.Key) + ArrayBytes),
        _ => 0,
    };

    private static long Of(VersionedRow? row) =>
        row is null ? 0
        : (3 * ArrayBytes) + Of(row.Key) + row.Row.Values.Sum(static value =>
            Unsafe.SizeOf<KeyValuePair<string, Datum>>() + Of(value.Value));

    // The memory that a value takes outside of its own struct.
    private static long Of(Datum value) => value.Type switch
    {
        DatumType.String => ArrayBytes + (2L * value.AsString().Length),
        DatumType.Json => ArrayBytes + (2L * value.AsJson().Length),
        DatumType.Bytes => ArrayBytes + value.AsBytes().Length,
        DatumType.Uuid => GuidBytes,
        _ => 0,
    };

    /// <summary>Returns the size of a span in a collection.</summary>
    public static long EntryOf(KeySpan span) => EntryBytes + Of(span.Start) + Of(span.End);
}
