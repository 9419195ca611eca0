using System.Buffers.Binary;
using System.Text;
using static System.Numerics.BitOperations;

namespace OrleansGeo.Expressions;

/// <summary>hashtext and hashtextextended: Bob Jenkins's lookup3, as PostgreSQL computes it on little-endian machines.</summary>
internal static class TextHash
{
    private const int BlockBytes = 12;

    public static void AddTo(FunctionCatalog catalog)
    {
        catalog.Add("hashtext", SqlType.Text, SqlType.Integer, text => SqlValue.Int64((int)Hash(text.AsText, seed: 0)));
        catalog.Add("hashtextextended", SqlType.Text, SqlType.BigInt, SqlType.BigInt,
            (text, seed) => SqlValue.Int64(Hash(text.AsText, seed.AsInt64)));
    }

    private static long Hash(string text, long seed)
    {
        ReadOnlySpan<byte> rest = Encoding.UTF8.GetBytes(text);
        var a = 0x9e3779b9 + (uint)rest.Length + 3923095;
        var (b, c) = (a, a);
        if (seed != 0)
        {
            (a, b, c) = Mix(a + (uint)(seed >> 32), b + (uint)seed, c);
        }

        for (; rest.Length >= BlockBytes; rest = rest[BlockBytes..])
        {
            (a, b, c) = Mix(a + Word(rest, 0), b + Word(rest, 1), c + Word(rest, 2));
        }

        Span<byte> last = stackalloc byte[BlockBytes];
        last.Clear();
        rest.CopyTo(last);
        return Finish(a + Word(last, 0), b + Word(last, 1), c + (Word(last, 2) << 8));
    }

    private static uint Word(ReadOnlySpan<byte> block, int index) => BinaryPrimitives.ReadUInt32LittleEndian(block[(4 * index)..]);

    private static (uint A, uint B, uint C) Mix(uint a, uint b, uint c)
    {
        foreach (var bits in (ReadOnlySpan<int>)[4, 6, 8, 16, 19, 4])
        {
            (a, b, c) = (b, c + b, (a - c) ^ RotateLeft(c, bits));
        }

        return (a, b, c);
    }

    private static long Finish(uint a, uint b, uint c)
    {
        foreach (var bits in (ReadOnlySpan<int>)[14, 11, 25, 16, 4, 14, 24])
        {
            (a, b, c) = (b, (c ^ b) - RotateLeft(b, bits), a);
        }

        // The last step has left PostgreSQL's b in a, and its c in b.
        return ((long)a << 32) | b;
    }
}
