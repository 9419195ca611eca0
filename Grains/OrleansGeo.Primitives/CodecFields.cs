using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace OrleansGeo.Primitives;

/// <summary>Writes one item of a list.</summary>
public delegate void ItemWriter<in T>(CodecWriter writer, T item);

/// <summary>Reads one item of a list.</summary>
public delegate T ItemReader<out T>(ref CodecReader reader);

/// <summary>Encodings that messages and stored records share: lists after their count, and optional values.</summary>
public static class CodecFields
{
    /// <summary>Writes a count and the items of a list.</summary>
    public static void WriteList<T>(this CodecWriter writer, ImmutableArray<T> items, ItemWriter<T> write)
    {
        writer.WriteUInt64((ulong)items.Length);
        foreach (var item in items)
        {
            write(writer, item);
        }
    }

    /// <summary>Writes a count and the items of a collection, in its own order.</summary>
    public static void WriteList<T>(this CodecWriter writer, IReadOnlyCollection<T> items, ItemWriter<T> write)
    {
        writer.WriteUInt64((ulong)items.Count);
        foreach (var item in items)
        {
            write(writer, item);
        }
    }

    /// <summary>Writes a count and the items of a list.</summary>
    public static void WriteList<T>(this CodecWriter writer, List<T> items, ItemWriter<T> write)
    {
        writer.WriteUInt64((ulong)items.Count);
        foreach (var item in CollectionsMarshal.AsSpan(items))
        {
            write(writer, item);
        }
    }

    /// <summary>Reads the output of <see cref="WriteList{T}(CodecWriter, ImmutableArray{T}, ItemWriter{T})"/>.</summary>
    public static ImmutableArray<T> ReadList<T>(this ref CodecReader reader, ItemReader<T> read) =>
        ImmutableCollectionsMarshal.AsImmutableArray(reader.ReadArray(read));

    /// <summary>Reads a count and the items into an array.</summary>
    public static T[] ReadArray<T>(this ref CodecReader reader, ItemReader<T> read)
    {
        var items = reader.ReadCount() is > 0 and var count ? new T[count] : [];
        for (var i = 0; i < items.Length; i++)
        {
            items[i] = read(ref reader);
        }

        return items;
    }

    /// <summary>Reads the output of <see cref="WriteList{T}(CodecWriter, List{T}, ItemWriter{T})"/> and adds the items to a list.</summary>
    public static void ReadList<T>(this ref CodecReader reader, List<T> into, ItemReader<T> read)
    {
        for (var left = reader.ReadCount(); left > 0; left--)
        {
            into.Add(read(ref reader));
        }
    }

    /// <summary>Writes a count and the keys.</summary>
    public static void WriteKeys(this CodecWriter writer, ImmutableArray<Key> keys) =>
        writer.WriteList(keys, static (w, key) => w.WriteKey(key));

    /// <summary>Reads a count and the keys.</summary>
    public static ImmutableArray<Key> ReadKeys(this ref CodecReader reader) => reader.ReadList(static (ref r) => r.ReadKey());

    /// <summary>Writes a count and the strings.</summary>
    public static void WriteStrings(this CodecWriter writer, ImmutableArray<string> texts) =>
        writer.WriteList(texts, static (w, text) => w.WriteString(text));

    /// <summary>Reads a count and the strings.</summary>
    public static ImmutableArray<string> ReadStrings(this ref CodecReader reader) => reader.ReadList(static (ref r) => r.ReadString());

    /// <summary>Reads a value of an enum of bytes. Zero stands for no value, and is rejected like a number that has no name.</summary>
    public static T ReadEnum<T>(this ref CodecReader reader, string what)
        where T : struct, Enum => reader.ReadOptionalEnum<T>(what) ?? throw new CodecException($"this build does not know the {what} 0");

    /// <summary>Reads a value of an enum of bytes; null for zero.</summary>
    public static T? ReadOptionalEnum<T>(this ref CodecReader reader, string what)
        where T : struct, Enum
    {
        var number = reader.ReadByte();
        var value = Unsafe.BitCast<byte, T>(number);
        if (number == 0)
        {
            return null;
        }

        if (!Enum.IsDefined(value))
        {
            throw new CodecException($"this build does not know the {what} {number}");
        }

        return value;
    }

    /// <summary>Writes a string or null.</summary>
    public static void WriteOptional(this CodecWriter writer, string? text)
    {
        writer.WriteBool(text is not null);
        if (text is not null)
        {
            writer.WriteString(text);
        }
    }

    /// <summary>Reads a string or null.</summary>
    public static string? ReadOptionalString(this ref CodecReader reader) => reader.ReadBool() ? reader.ReadString() : null;

    /// <summary>Writes a timestamp or null.</summary>
    public static void WriteOptional(this CodecWriter writer, HlcTimestamp? value)
    {
        writer.WriteBool(value is not null);
        if (value is { } timestamp)
        {
            writer.WriteTimestamp(timestamp);
        }
    }

    /// <summary>Reads a timestamp or null.</summary>
    public static HlcTimestamp? ReadOptionalTimestamp(this ref CodecReader reader) => reader.ReadBool() ? reader.ReadTimestamp() : null;

    /// <summary>Writes bytes or null.</summary>
    public static void WriteOptional(this CodecWriter writer, byte[]? value)
    {
        writer.WriteBool(value is not null);
        if (value is not null)
        {
            writer.WriteBytes(value);
        }
    }

    /// <summary>Reads bytes or null.</summary>
    public static byte[]? ReadOptionalBytes(this ref CodecReader reader) => reader.ReadBool() ? reader.ReadBytes().ToArray() : null;

    /// <summary>Writes an object or null.</summary>
    public static void WriteOptional<T>(this CodecWriter writer, T? value, ItemWriter<T> write)
        where T : class
    {
        writer.WriteBool(value is not null);
        if (value is not null)
        {
            write(writer, value);
        }
    }

    /// <summary>Reads an object or null.</summary>
    public static T? ReadOptional<T>(this ref CodecReader reader, ItemReader<T> read)
        where T : class => reader.ReadBool() ? read(ref reader) : null;

    /// <summary>Writes the bits of a number.</summary>
    public static void WriteDouble(this CodecWriter writer, double number) => writer.WriteFixed64(BitConverter.DoubleToUInt64Bits(number));

    /// <summary>Reads the bits of a number.</summary>
    public static double ReadDouble(this ref CodecReader reader) => BitConverter.UInt64BitsToDouble(reader.ReadFixed64());

    /// <summary>Writes the value of a column, which may be null.</summary>
    public static void WriteDatum(this CodecWriter writer, Datum datum)
    {
        writer.WriteBool(!datum.IsNull);
        if (!datum.IsNull)
        {
            RowCodec.WriteValue(writer, datum);
        }
    }

    /// <summary>Reads the value of a column, which may be null.</summary>
    public static Datum ReadDatum(this ref CodecReader reader) => reader.ReadBool() ? RowCodec.ReadValue(ref reader) : Datum.Null;

    /// <summary>Reads the number of a case that may contain other cases. It refuses levels that would exhaust the stack.</summary>
    public static byte ReadNestedCase(this ref CodecReader reader)
    {
        CodecException.ThrowIf(!RuntimeHelpers.TryEnsureSufficientExecutionStack(), "a message has too many levels");
        return reader.ReadByte();
    }
}
