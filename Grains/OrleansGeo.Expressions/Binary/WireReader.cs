using System.Diagnostics.CodeAnalysis;
using System.Numerics;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Unicode;

namespace OrleansGeo.Expressions;

/// <summary>Reads numbers in network order, and text, from the bytes of a client. It fails with 22P03 at their end.</summary>
internal ref struct WireReader(ReadOnlySpan<byte> bytes)
{
    private ReadOnlySpan<byte> _rest = bytes;

    public readonly int BytesLeft => _rest.Length;

    public static SqlException Malformed(string message) => new(SqlStates.InvalidBinaryRepresentation, message);

    public static void Require(bool isValid, [ConstantExpected] string message) =>
        SqlException.ThrowIf(!isValid, SqlStates.InvalidBinaryRepresentation, message);

    /// <summary>Decodes UTF-8, and fails with 22021 for other bytes and for a zero.</summary>
    public static string Text(ReadOnlySpan<byte> bytes)
    {
        if (!Utf8.IsValid(bytes) || bytes.Contains((byte)0))
        {
            while (Rune.DecodeFromUtf8(bytes, out var rune, out var length) == System.Buffers.OperationStatus.Done && rune.Value != 0)
            {
                bytes = bytes[length..];
            }

            throw new SqlException(SqlStates.InvalidCharacter, $"invalid byte sequence for encoding \"UTF8\": 0x{bytes[0]:x2}");
        }

        if (bytes.Length > ValueLimits.LengthMax)
        {
            ValueLimits.CheckLength(Encoding.UTF8.GetCharCount(bytes));
        }

        return Encoding.UTF8.GetString(bytes);
    }

    public T Read<T>()
        where T : IBinaryInteger<T>, IMinMaxValue<T> => T.ReadBigEndian(Take(Unsafe.SizeOf<T>()), isUnsigned: T.IsZero(T.MinValue));

    /// <summary>Reads all remaining bytes as text.</summary>
    public string ReadText() => Text(Take(_rest.Length));

    public ReadOnlySpan<byte> Take(int length)
    {
        Require((uint)length <= (uint)_rest.Length, "insufficient data left in a binary value");

        var taken = _rest[..length];
        _rest = _rest[length..];
        return taken;
    }

    public readonly void ExpectEnd() => Require(_rest.IsEmpty, "incorrect binary data format: the value has bytes after its end");
}
