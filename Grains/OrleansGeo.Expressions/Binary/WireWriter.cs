using System.Buffers;
using System.Buffers.Binary;
using System.Numerics;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Text;

namespace OrleansGeo.Expressions;

/// <summary>Writes numbers in network order, text as UTF-8, and fields that begin with their length.</summary>
internal static class WireWriter
{
    public const int NullLength = -1;

    public static void WriteNumber<T>(this IBufferWriter<byte> output, T value)
        where T : IBinaryInteger<T>
    {
        // WriteBigEndian would box the value.
        _ = value.TryWriteBigEndian(output.GetSpan(Unsafe.SizeOf<T>()), out var written);
        output.Advance(written);
    }

    public static void WriteText(this IBufferWriter<byte> output, ReadOnlySpan<char> text) => Encoding.UTF8.GetBytes(text, output);

    /// <summary>Writes the length of a value and the value in the binary format, or only <see cref="NullLength"/>.</summary>
    public static void WriteBinaryField(this ArrayBufferWriter<byte> output, SqlType type, SqlValue value)
    {
        output.WriteNumber(NullLength);
        if (!value.IsNull)
        {
            var start = output.WrittenCount;
            type.Behavior.WriteBinary(output, value);
            SetLength(output, start);
        }
    }

    /// <summary>Does the same in the text format.</summary>
    public static void WriteTextField(this ArrayBufferWriter<byte> output, SqlType type, SqlValue value, EvaluationContext context)
    {
        output.WriteNumber(NullLength);
        if (value.IsNull)
        {
            return;
        }

        var start = output.WrittenCount;
        if (type.IsInteger)
        {
            const int LengthMax = 20;
            value.AsInt64.TryFormat(output.GetSpan(LengthMax), out var length, provider: System.Globalization.CultureInfo.InvariantCulture);
            output.Advance(length);
        }
        else
        {
            // REST can store the character zero. This format forbids it, and clients in C would end the text there.
            output.WriteText(type.Format(value, context).Replace('\0', '\uFFFD'));
        }

        SetLength(output, start);
    }

    private static void SetLength(ArrayBufferWriter<byte> output, int start)
    {
        var written = MemoryMarshal.AsMemory(output.WrittenMemory).Span;
        BinaryPrimitives.WriteInt32BigEndian(written[(start - sizeof(int))..], written.Length - start);
    }
}
