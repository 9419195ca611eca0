using System.Numerics;

namespace OrleansGeo.Ranges;

/// <summary>
/// How far a scan has come with some work, if keys are read as numbers. It predicts how far further work will come. A wrong prediction
/// costs only time. Pure.
/// </summary>
/// <param name="Distance">The difference between two keys.</param>
/// <param name="Width">The number of bytes of each key that count.</param>
/// <param name="Work">The work for the rows between them.</param>
internal sealed record KeyStride(BigInteger Distance, int Width, long Work)
{
    // A few rows say little about the keys that follow them.
    private const int GrowthMax = 16;

    public static KeyStride Of(KeySpan read, long work)
    {
        var width = Math.Max(read.Start.Length, read.End.Length);
        return new(NumberOf(read.End, width) - NumberOf(read.Start, width), width, Math.Max(1, work));
    }

    /// <summary>Returns the key that some work will probably reach from another. It is always above that key.</summary>
    public Key After(Key start, long work)
    {
        var end = NumberOf(start, Width) + BigInteger.Max(1, Distance * Math.Min(work, GrowthMax * Work) / Work);
        var digits = end.ToByteArray(isUnsigned: true, isBigEndian: true);
        return digits.Length > Width ? Key.Max : new([.. new byte[Width - digits.Length], .. digits]);
    }

    private static BigInteger NumberOf(Key key, int width)
    {
        var bytes = new byte[width];
        key.Span[..Math.Min(width, key.Length)].CopyTo(bytes);
        return new(bytes, isUnsigned: true, isBigEndian: true);
    }
}
