using System.Text;
using OrleansGeo.Primitives;

namespace OrleansGeo.Sql.Execution;

/// <summary>
/// Encodes the rows of one statement for its file. Operators do not know the types of their rows, so each value names its representation.
/// Only the same object can read them again.
/// </summary>
internal sealed class SpillCodec
{
    private const int StackCharsMax = 512;

    private static readonly object s_inline = SqlValue.True.Reference!;

    // Their number depends on the plan, and not on the rows.
    private readonly OrderedDictionary<RecordShape, bool> _shapes = [];

    private enum Form : byte
    {
        Null,
        Inline,
        Ascii,
        Text,
        Array,
        Record,
        SentJson,

        /// <summary>Its <see cref="TypeKind"/> follows.</summary>
        Typed,

        /// <summary>Its scale is added to this number.</summary>
        SmallNumeric,
    }

    public void Write(CodecWriter writer, SqlValue[] row)
    {
        writer.WriteUInt64((ulong)row.Length);
        foreach (var value in row)
        {
            Write(writer, value);
        }
    }

    public SqlValue[] Read(ref CodecReader reader)
    {
        var row = new SqlValue[reader.ReadCount()];
        for (var i = 0; i < row.Length; i++)
        {
            row[i] = ReadValue(ref reader);
        }

        return row;
    }

    private static Form FormOf(SqlValue value) => value.Reference switch
    {
        null => Form.Null,
        var reference when reference == s_inline => Form.Inline,
        string text => value.AsInt64 == 0 && Ascii.IsValid(text) ? Form.Ascii : Form.Text,
        _ when Numeric.ScaleIfSmall(value) is >= 0 and var scale => (Form)((int)Form.SmallNumeric + scale),
        SqlValue[] => Form.Array,
        RecordValue => Form.Record,
        Jsonb { SentText: not null } => Form.SentJson,
        _ => Form.Typed,
    };

    private static TypeKind KindOf(SqlValue value) => value.Reference switch
    {
        byte[] => TypeKind.Bytea,
        UInt128 => TypeKind.Uuid,
        Interval => TypeKind.Interval,
        Jsonb => TypeKind.Jsonb,
        ITypedValue typed => typed.Kind,
        _ => TypeKind.Numeric,
    };

    private static void WriteAscii(CodecWriter writer, ReadOnlySpan<char> text)
    {
        writer.WriteUInt64((ulong)text.Length);
        Span<byte> bytes = stackalloc byte[Math.Min(text.Length, StackCharsMax)];
        while (!text.IsEmpty)
        {
            Ascii.FromUtf16(text, bytes, out var count);
            writer.WriteRaw(bytes[..count]);
            text = text[count..];
        }
    }

    private void Write(CodecWriter writer, SqlValue value)
    {
        var form = FormOf(value);
        writer.WriteByte((byte)form);
        switch (form)
        {
            case Form.Null:
                break;
            case Form.Inline or >= Form.SmallNumeric:
                writer.WriteInt64(value.AsInt64);
                break;
            case Form.Ascii:
                WriteAscii(writer, value.AsText);
                break;
            case Form.Text:
                // A regclass has a number beside its name.
                writer.WriteUtf16(value.AsText);
                writer.WriteInt64(value.AsInt64);
                break;
            case Form.SentJson:
                writer.WriteUtf16(Jsonb.Of(value).SentText!);
                break;
            case Form.Array:
                Write(writer, value.AsArray);
                writer.WriteInt32(value.LowerBound);
                break;
            case Form.Record:
                _shapes.TryAdd(RecordValue.Of(value).Shape, true, out var index);
                writer.WriteInt32(index);
                Write(writer, RecordValue.Of(value).Values);
                break;
            default:
                writer.WriteByte((byte)KindOf(value));
                TypeBehaviors.Of(KindOf(value)).Encode(writer, value);
                break;
        }
    }

    private SqlValue ReadValue(ref CodecReader reader) => (Form)reader.ReadByte() switch
    {
        Form.Null => default,
        Form.Inline => SqlValue.Int64(reader.ReadInt64()),
        Form.Ascii => SqlValue.Text(Encoding.Latin1.GetString(reader.ReadBytes())),
        Form.Text => SqlValue.Object(reader.ReadUtf16(), reader.ReadInt64()),
        Form.SentJson when reader.ReadUtf16() is var text => JsonParser.ParseStored(text).WithSentText(text).ToValue(),
        Form.Array => SqlValue.Array(Read(ref reader), reader.ReadInt32()),
        Form.Record => RecordValue.Create(_shapes.GetAt(reader.ReadInt32()).Key, Read(ref reader)),
        >= Form.SmallNumeric and var form => Numeric.Small(reader.ReadInt64(), form - Form.SmallNumeric),
        _ => TypeBehaviors.Of((TypeKind)reader.ReadByte()).Decode(ref reader),
    };
}
