namespace OrleansGeo.Primitives;

/// <summary>The texts of NaN and the infinite numbers, as PostgreSQL prints them.</summary>
internal static class NonFiniteText
{
    public const string NaN = "NaN";
    public const string Infinity = "Infinity";
    public const string MinusInfinity = "-Infinity";

    /// <summary>Returns the constant that equals a text in any letter case, or null.</summary>
    public static string? Find(ReadOnlySpan<char> text) => text.Length switch
    {
        3 when text.Equals(NaN, StringComparison.OrdinalIgnoreCase) => NaN,
        8 when text.Equals(Infinity, StringComparison.OrdinalIgnoreCase) => Infinity,
        9 when text.Equals(MinusInfinity, StringComparison.OrdinalIgnoreCase) => MinusInfinity,
        _ => null,
    };

    /// <summary>Returns the place of a number: -1 below all finite numbers, 0 among them, 1 above them, and 2 for NaN.</summary>
    public static int RankOf(string? text) => text switch { MinusInfinity => -1, Infinity => 1, NaN => 2, _ => 0 };
}
