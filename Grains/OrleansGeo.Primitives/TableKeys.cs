namespace OrleansGeo.Primitives;

/// <summary>
/// The keys of tables: 0x20, the id of the table, the id of the index (1 is the primary key), then the key columns. System keys begin with
/// a lower byte. Ids are never reused, so keys of a dropped table never belong to another one.
/// </summary>
public static class TableKeys
{
    /// <summary>The first byte of every user key.</summary>
    public const byte UserSpace = 0x20;

    /// <summary>The index that contains the rows themselves.</summary>
    public const long PrimaryIndex = 1;

    private const int KeptBytesMax = 4_096;

    [ThreadStatic]
    private static CodecWriter? s_output;

    [ThreadStatic]
    private static List<Datum>? s_values;

    /// <summary>The span of all keys of all tables.</summary>
    public static KeySpan All
    {
        get
        {
            var start = new Key([UserSpace]);
            return new(start, start.PrefixEnd);
        }
    }

    /// <summary>The common prefix of all keys of a table.</summary>
    public static Key Prefix(long tableId) => End(Begin(tableId));

    /// <summary>The common prefix of all keys of an index.</summary>
    public static Key IndexPrefix(long tableId, long indexId) => Row(tableId, indexId);

    /// <summary>The span of all keys of a table.</summary>
    public static KeySpan Span(long tableId)
    {
        var prefix = Prefix(tableId);
        return new(prefix, prefix.PrefixEnd);
    }

    /// <summary>The span of all keys of an index whose first columns have the given values, or of all its keys if none are given.</summary>
    public static KeySpan Span(long tableId, long indexId, params ReadOnlySpan<Datum> columns)
    {
        var prefix = Row(tableId, indexId, columns);
        return new(prefix, prefix.PrefixEnd);
    }

    /// <summary>The key of a row, or the common prefix of keys with these first columns. The caller checks the length.</summary>
    public static Key Row(long tableId, long indexId, params ReadOnlySpan<Datum> columns)
    {
        var output = Begin(tableId);
        KeyEncoding.EncodeUnsigned(output, indexId);
        foreach (var column in columns)
        {
            KeyEncoding.Encode(output, column);
        }

        return End(output);
    }

    /// <summary>Does the same for an index whose first columns have their own orders.</summary>
    public static Key Entry(long tableId, long indexId, ReadOnlySpan<Datum> columns, ReadOnlySpan<PartOrder> orders)
    {
        var output = Begin(tableId);
        KeyEncoding.EncodeUnsigned(output, indexId);
        for (var i = 0; i < columns.Length; i++)
        {
            (i < orders.Length ? orders[i] : default).Encode(output, columns[i]);
        }

        return End(output);
    }

    /// <summary>
    /// Returns a key that separates two rows of a table: above the first, and not above the second. It reveals as little of the rows as
    /// possible: of a string, only the first characters that are needed.
    /// </summary>
    public static Key Between(Key before, Key after)
    {
        Invariant.Holds(before < after);
        if (!TryDecodeRow(after.Span, out _, out _, out _))
        {
            return after;
        }

        for (var rest = after.Span[IndexPrefixLength(after.Span)..]; !rest.IsEmpty;)
        {
            // In descending order, the first characters of a string come after it, so those of the earlier row are taken.
            var (start, order) = (after.Length - rest.Length, new PartOrder(IsDescending: !PartOrder.IsPlain(rest), HasNullsLast: false));
            PartOrder.Decode(ref rest, out var column);
            column = order.IsDescending ? ValueAt(before, after.Span[..start]) : column;
            var text = column.Type == DatumType.String ? column.AsString() : string.Empty;
            for (var length = 1; length < text.Length; length++)
            {
                if (!char.IsHighSurrogate(text[length - 1]) && Append(after.Span[..start], order, text[..length]) is var shorter
                    && shorter > before && shorter <= after)
                {
                    return shorter;
                }
            }

            if (new Key(after.Span[..^rest.Length].ToArray()) is var prefix && prefix > before)
            {
                return prefix;
            }
        }

        return after;
    }

    /// <summary>The id of the table, or of the partition, to which a key belongs; zero for any other key.</summary>
    public static long TableOf(ReadOnlySpan<byte> key)
    {
        if (key.Length < 2 || key[0] != UserSpace)
        {
            return 0;
        }

        var rest = key[1..];
        KeyEncoding.DecodeUnsigned(ref rest, out var table);
        return table;
    }

    /// <summary>The length of the <see cref="IndexPrefix"/> of a key; zero for a key that is not of a table.</summary>
    public static int IndexPrefixLength(ReadOnlySpan<byte> key)
    {
        if (key.Length < 3 || key[0] != UserSpace)
        {
            return 0;
        }

        var rest = key[1..];
        KeyEncoding.DecodeUnsigned(ref rest, out _);
        KeyEncoding.DecodeUnsigned(ref rest, out _);
        return key.Length - rest.Length;
    }

    /// <summary>
    /// Returns the key of the row for an entry of an index. The entry must have the indexed values, followed by all values of that key.
    /// </summary>
    public static Key RowOfEntry(ReadOnlySpan<byte> entry, long indexId, int indexedValues, int keyValues)
    {
        Invariant.Holds(entry is [UserSpace, ..]);
        var rest = entry[1..];
        KeyEncoding.DecodeUnsigned(ref rest, out _);
        var table = entry[..^rest.Length];
        KeyEncoding.DecodeUnsigned(ref rest, out var index);
        var key = Skip(rest, indexedValues);
        Invariant.Holds(index == indexId && Skip(key, keyValues).IsEmpty);

        // A small id is encoded as one byte.
        return new([.. table, (byte)PrimaryIndex, .. key]);
    }

    /// <summary>Splits a key into its parts; false if it is not a key of a table.</summary>
    public static bool TryDecodeRow(ReadOnlySpan<byte> key, out long tableId, out long indexId, out Datum[] columns)
    {
        (tableId, indexId, columns) = (0, 0, []);
        if (key.Length == 0 || key[0] != UserSpace)
        {
            return false;
        }

        try
        {
            var rest = key[1..];
            KeyEncoding.DecodeUnsigned(ref rest, out var table);
            KeyEncoding.DecodeUnsigned(ref rest, out var index);
            var values = s_values ??= [];
            values.Clear();
            while (rest.Length > 0)
            {
                if (index == PrimaryIndex && !PartOrder.IsPlain(rest))
                {
                    return false;
                }

                PartOrder.Decode(ref rest, out var value);
                values.Add(value);
            }

            (tableId, indexId, columns) = (table, index, [.. values]);
            return true;
        }
        catch (CodecException)
        {
            return false;
        }
    }

    private static ReadOnlySpan<byte> Skip(ReadOnlySpan<byte> values, int count)
    {
        for (var i = 0; i < count; i++)
        {
            PartOrder.Decode(ref values, out _);
        }

        return values;
    }

    private static CodecWriter Begin(long tableId)
    {
        var output = s_output ??= new(64);
        output.Clear();
        output.WriteByte(UserSpace);
        KeyEncoding.EncodeUnsigned(output, tableId);
        return output;
    }

    private static Key End(CodecWriter output)
    {
        s_output = output.Length > KeptBytesMax ? null : output;
        return new(output.ToArray());
    }

    // Returns the value of a row that follows a prefix; null if it has another prefix, or no more.
    private static Datum ValueAt(Key row, ReadOnlySpan<byte> prefix)
    {
        if (row.Length <= prefix.Length || !row.Span.StartsWith(prefix) || !TryDecodeRow(row.Span, out _, out _, out _))
        {
            return Datum.Null;
        }

        var rest = row.Span[prefix.Length..];
        PartOrder.Decode(ref rest, out var value);
        return value;
    }

    private static Key Append(ReadOnlySpan<byte> prefix, PartOrder order, string text)
    {
        var output = new CodecWriter();
        output.WriteRaw(prefix);
        order.Encode(output, Datum.FromString(text));
        return new(output.ToArray());
    }
}
