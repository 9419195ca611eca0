using System.Runtime.InteropServices;

namespace OrleansGeo.Expressions;

/// <summary>Encodes types and values exactly, with the scale of a number and the padding of a text.</summary>
internal static class ValueCodec
{
    private const int ModifiersMax = 2;

    // The oid of anyenum. The definition follows it.
    private const int EnumOid = 3500;

    /// <summary>Writes a type by its number in PostgreSQL, which never changes.</summary>
    public static void WriteType(this CodecWriter writer, SqlType type)
    {
        var scalar = type.Element ?? type;
        if (scalar.Enum is { } labels)
        {
            writer.WriteInt32(EnumOid);
            writer.WriteBool(type.Element is not null);
            labels.Write(writer);
            return;
        }

        writer.WriteInt32(TypeNames.Oid(type));
        writer.WriteList<int>(
            new[] { scalar.Length, scalar.Precision, scalar.Scale }.OfType<int>().ToList(), static (w, number) => w.WriteInt32(number));
    }

    /// <summary>Reads a type with its modifiers.</summary>
    /// <exception cref="CodecException">The type is unknown, or has invalid modifiers.</exception>
    public static SqlType ReadType(this ref CodecReader reader)
    {
        var oid = reader.ReadInt32();
        if (oid == EnumOid)
        {
            return reader.ReadBool() ? EnumType.Read(ref reader).Type.ToArray() : EnumType.Read(ref reader).Type;
        }

        var type = TypeNames.FindByOid(oid) ?? throw new CodecException($"this build does not know the type {oid}");
        var modifiers = reader.ReadArray(static (ref r) => r.ReadInt32());
        if (modifiers.Length == 0)
        {
            return type;
        }

        if (modifiers.Length > ModifiersMax)
        {
            throw new CodecException($"a type has {modifiers.Length} modifiers");
        }

        var scalar = Checked(() => SqlType.Named(type.ShortName, modifiers));
        return type.Element is null ? scalar : scalar.ToArray();
    }

    public static void WriteValue(this CodecWriter writer, SqlType type, SqlValue value)
    {
        writer.WriteBool(!value.IsNull);
        if (!value.IsNull)
        {
            type.Behavior.Encode(writer, value);
        }
    }

    /// <summary>Reads a value, which may be null.</summary>
    /// <exception cref="CodecException">The bytes are not a value of the type.</exception>
    public static SqlValue ReadValue(this ref CodecReader reader, SqlType type) =>
        reader.ReadBool() ? type.Behavior.Decode(ref reader) : SqlValue.Null;

    /// <summary>Writes a text. UTF-8 would change one with an unpaired surrogate.</summary>
    public static void WriteUtf16(this CodecWriter writer, string text) => writer.WriteBytes(MemoryMarshal.AsBytes(text.AsSpan()));

    public static string ReadUtf16(this ref CodecReader reader)
    {
        var bytes = reader.ReadBytes();
        CodecException.ThrowIf(bytes.Length % sizeof(char) != 0, "a text ends inside a character");
        return new(MemoryMarshal.Cast<byte, char>(bytes));
    }

    /// <summary>Creates a value from decoded parts, and reports an error of SQL as malformed bytes.</summary>
    public static T Checked<T>(Func<T> create)
    {
        try
        {
            return create();
        }
        catch (SqlException invalid)
        {
            throw new CodecException(invalid.Message);
        }
    }
}
