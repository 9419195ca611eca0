using System.Numerics;
using System.Runtime.InteropServices;

namespace OrleansGeo.Expressions;

/// <summary>Encodes types and values exactly, with the scale of a number and the padding of a text.</summary>
internal static class ValueCodec
{
    private const int ModifiersMax = 2;

    /// <summary>Writes a type by its number in PostgreSQL, which never changes.</summary>
    public static void WriteType(this CodecWriter writer, SqlType type)
    {
        var scalar = type.Element ?? type;
        writer.WriteInt32(TypeNames.Oid(type));
        writer.WriteList<int>(
            new[] { scalar.Length, scalar.Precision, scalar.Scale }.OfType<int>().ToList(), static (w, number) => w.WriteInt32(number));
    }

    /// <summary>Reads a type with its modifiers.</summary>
    /// <exception cref="CodecException">The type is unknown, or has invalid modifiers.</exception>
    public static SqlType ReadType(this ref CodecReader reader)
    {
        var oid = reader.ReadInt32();
        var type = TypeNames.FindByOid(oid) ?? throw new CodecException($"this build does not know the type {oid}");
        var modifiers = reader.ReadArray(static (ref r) => r.ReadInt32());
        if (modifiers.Length == 0)
        {
            return type;
        }

        var scalar = modifiers.Length <= ModifiersMax ? Checked(() => SqlType.Named(type.ShortName, modifiers))
            : throw new CodecException($"a type has {modifiers.Length} modifiers");
        return type.Element is null ? scalar : scalar.ToArray();
    }

    public static void WriteValue(this CodecWriter writer, SqlType type, SqlValue value)
    {
        writer.WriteBool(!value.IsNull);
        switch (value.IsNull ? (TypeKind?)null : type.Kind)
        {
            case null:
                break;
            case TypeKind.Unknown or TypeKind.Text or TypeKind.VarChar or TypeKind.Char or (>= TypeKind.Name and <= TypeKind.Void):
                WriteText(writer, value.AsText);
                break;
            case TypeKind.RegClass:
                WriteText(writer, type.Format(value));
                writer.WriteInt64(value.AsInt64);
                break;
            case TypeKind.Jsonb:
                WriteText(writer, type.Format(value));
                break;
            case TypeKind.Numeric:
                var number = value.AsNumeric;
                writer.WriteInt32((int)number.Kind);
                writer.WriteInt32(number.Scale);
                writer.WriteBytes(number.Unscaled.ToByteArray());
                break;
            case TypeKind.Bytea:
                writer.WriteBytes(value.AsBytes);
                break;
            case TypeKind.Uuid:
                writer.WriteFixed64((ulong)(value.AsUuid >> 64));
                writer.WriteFixed64((ulong)value.AsUuid);
                break;
            case TypeKind.Interval:
                var interval = Interval.Of(value);
                writer.WriteInt32(interval.Months);
                writer.WriteInt32(interval.Days);
                writer.WriteInt64(interval.Microseconds);
                break;
            case TypeKind.Array:
                writer.WriteList<SqlValue>(value.AsArray, (w, item) => w.WriteValue(type.Element!, item));
                break;
            default:
                writer.WriteInt64(value.AsInt64);
                break;
        }
    }

    /// <summary>Reads a value, which may be null.</summary>
    /// <exception cref="CodecException">The bytes are not a value of the type.</exception>
    public static SqlValue ReadValue(this ref CodecReader reader, SqlType type) => !reader.ReadBool() ? SqlValue.Null : type.Kind switch
    {
        TypeKind.Unknown or TypeKind.Text or TypeKind.VarChar or TypeKind.Char => SqlValue.Text(ReadText(ref reader)),
        TypeKind.Name or TypeKind.Letter or TypeKind.Void => SqlValue.Text(ReadText(ref reader)),
        TypeKind.RegClass => SqlValue.Object(ReadText(ref reader), reader.ReadInt64()),
        TypeKind.Jsonb => ParseJson(ReadText(ref reader)),
        TypeKind.Numeric => ReadNumeric(ref reader),
        TypeKind.Bytea => SqlValue.Bytea(reader.ReadBytes().ToArray()),
        TypeKind.Uuid => SqlValue.Uuid(new(reader.ReadFixed64(), reader.ReadFixed64())),
        TypeKind.Interval => new Interval(reader.ReadInt32(), reader.ReadInt32(), reader.ReadInt64()).ToValue(),
        TypeKind.Array => ReadArray(ref reader, type.Element!),
        TypeKind.Boolean => SqlValue.Boolean(reader.ReadInt64() != 0),
        _ => SqlValue.Int64(reader.ReadInt64()),
    };

    // UTF-8 would change a text with an unpaired surrogate.
    private static void WriteText(CodecWriter writer, string text) => writer.WriteBytes(MemoryMarshal.AsBytes(text.AsSpan()));

    private static string ReadText(ref CodecReader reader) => reader.ReadBytes() is var bytes && bytes.Length % sizeof(char) == 0
        ? new(MemoryMarshal.Cast<byte, char>(bytes))
        : throw new CodecException("a text ends inside a character");

    private static SqlValue ReadArray(ref CodecReader reader, SqlType element) =>
        SqlValue.Array(reader.ReadArray((ref r) => r.ReadValue(element)));

    private static SqlValue ParseJson(string text) => Checked(() => JsonParser.Parse(text).ToValue());

    private static SqlValue ReadNumeric(ref CodecReader reader)
    {
        var (kind, scale, digits) = ((NumericKind)reader.ReadInt32(), reader.ReadInt32(), new BigInteger(reader.ReadBytes()));
        return Enum.IsDefined(kind) && scale >= 0
            ? Checked(new Numeric(digits, scale, kind).ToValue)
            : throw new CodecException("a number has an unknown kind or a negative scale");
    }

    private static T Checked<T>(Func<T> create)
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
