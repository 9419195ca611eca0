using System.Buffers.Binary;
using System.Numerics;

namespace OrleansGeo.Expressions;

/// <summary>SHA-224 of FIPS 180-4, which .NET lacks.</summary>
internal static class Sha224
{
    private const int BlockBytes = 64;
    private const int Rounds = 64;

    // The first 32 bits of the fractions of the cube roots of the first 64 primes (section 4.2.2).
    private static readonly uint[] s_constants =
    [
        .. Enumerable.Range(2, 310).Where(static number => Enumerable.Range(2, number - 2).All(divisor => number % divisor != 0))
            .Select(static prime => (uint)(Math.Cbrt(prime) % 1 * (1L << 32))),
    ];

    public static byte[] HashData(byte[] data)
    {
        Span<uint> state = [0xc1059ed8, 0x367cd507, 0x3070dd17, 0xf70e5939, 0xffc00b31, 0x68581511, 0x64f98fa7, 0xbefa4fa4];
        var whole = data.Length - (data.Length % BlockBytes);
        var last = new byte[data.Length - whole + 1 + sizeof(long) <= BlockBytes ? BlockBytes : 2 * BlockBytes];
        data.AsSpan(whole).CopyTo(last);
        last[data.Length - whole] = 0x80;
        BinaryPrimitives.WriteInt64BigEndian(last.AsSpan(^sizeof(long)..), 8L * data.Length);
        AddBlocks(state, data.AsSpan(0, whole));
        AddBlocks(state, last);

        var hash = new byte[224 / 8];
        for (var i = 0; i < hash.Length; i += sizeof(uint))
        {
            BinaryPrimitives.WriteUInt32BigEndian(hash.AsSpan(i), state[i / sizeof(uint)]);
        }

        return hash;
    }

    private static void AddBlocks(Span<uint> state, ReadOnlySpan<byte> blocks)
    {
        Span<uint> words = stackalloc uint[Rounds];
        for (; !blocks.IsEmpty; blocks = blocks[BlockBytes..])
        {
            var (a, b, c, d, e, f, g, h) = (state[0], state[1], state[2], state[3], state[4], state[5], state[6], state[7]);
            for (var t = 0; t < Rounds; t++)
            {
                words[t] = t < 16 ? BinaryPrimitives.ReadUInt32BigEndian(blocks[(sizeof(uint) * t)..])
                    : unchecked(Spread(words[t - 2], 17, 19, 10) + words[t - 7] + Spread(words[t - 15], 7, 18, 3) + words[t - 16]);
                var first = unchecked(h + Rotate(e, 6, 11, 25) + ((e & f) ^ (~e & g)) + s_constants[t] + words[t]);
                var second = unchecked(Rotate(a, 2, 13, 22) + ((a & b) ^ (a & c) ^ (b & c)));
                (a, b, c, d, e, f, g, h) = (unchecked(first + second), a, b, c, unchecked(d + first), e, f, g);
            }

            ReadOnlySpan<uint> result = [a, b, c, d, e, f, g, h];
            for (var i = 0; i < state.Length; i++)
            {
                state[i] = unchecked(state[i] + result[i]);
            }
        }
    }

    private static uint Rotate(uint word, int x, int y, int z) =>
        BitOperations.RotateRight(word, x) ^ BitOperations.RotateRight(word, y) ^ BitOperations.RotateRight(word, z);

    private static uint Spread(uint word, int x, int y, int shift) =>
        BitOperations.RotateRight(word, x) ^ BitOperations.RotateRight(word, y) ^ (word >> shift);
}
