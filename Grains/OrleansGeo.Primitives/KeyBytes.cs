using System.Numerics;
using System.Text;

namespace OrleansGeo.Primitives;

/// <summary>The parts of keys: big-endian numbers, and bytes that mark their own end. Both keep the order of their values.</summary>
internal static class KeyBytes
{
    private const int StackBytesMax = 512;

    private static readonly UTF8Encoding s_strictUtf8 = new(false, true);

    // The length in UTF-16 units limits the stack use: each unit needs at most three bytes in UTF-8.
    public static void EncodeText(CodecWriter output, string text)
    {
        var bytes = text.Length * 3 <= StackBytesMax ? stackalloc byte[StackBytesMax] : new byte[Encoding.UTF8.GetByteCount(text)];
        EscapedBytes.Write(output, bytes[..Encoding.UTF8.GetBytes(text, bytes)]);
    }

    public static string DecodeText(ref ReadOnlySpan<byte> source)
    {
        try
        {
            return s_strictUtf8.GetString(DecodeBytes(ref source));
        }
        catch (DecoderFallbackException)
        {
            throw new CodecException("a string in a key is not UTF-8");
        }
    }

    public static byte[] DecodeBytes(ref ReadOnlySpan<byte> source)
    {
        var bytes = EscapedBytes.Read(source, out var length);
        source = source[length..];
        return bytes;
    }

    public static int ByteCount(ulong value) => (64 - BitOperations.LeadingZeroCount(value) + 7) / 8;

    public static void WriteBigEndian(CodecWriter output, ulong value, int count)
    {
        for (var shift = 8 * (count - 1); shift >= 0; shift -= 8)
        {
            output.WriteByte((byte)(value >> shift));
        }
    }

    public static ulong ReadBigEndian(ReadOnlySpan<byte> bytes)
    {
        ulong value = 0;
        foreach (var b in bytes)
        {
            value = (value << 8) | b;
        }

        return value;
    }

    public static byte TakeByte(ref ReadOnlySpan<byte> source) => Take(ref source, 1)[0];

    public static ReadOnlySpan<byte> Take(scoped ref ReadOnlySpan<byte> source, int count)
    {
        if (source.Length < count)
        {
            throw new CodecException($"a key needs {count} more bytes and has {source.Length}");
        }

        var taken = source[..count];
        source = source[count..];
        return taken;
    }
}
