using System.Globalization;

namespace OrleansGeo.Protocol;

/// <summary>
/// A node is one disk of a silo. The first node of a silo has the silo's name, and later ones add their generation: <c>n1</c>,
/// <c>n1~2</c>, <c>n1~3</c>. A name that a user chooses cannot contain the separator. See docs/adr/0035.
/// </summary>
internal static class NodeNames
{
    private const char Separator = '~';

    /// <summary>Returns the name of a node. The first generation is 1.</summary>
    public static string Of(string silo, int generation) =>
        generation == 1 ? silo : string.Create(CultureInfo.InvariantCulture, $"{silo}{Separator}{generation}");

    /// <summary>Returns the name of the silo on which a node runs.</summary>
    public static string SiloOf(string node) => SiloSpanOf(node).ToString();

    /// <summary>Returns the same as <see cref="SiloOf"/>, without allocating.</summary>
    public static ReadOnlySpan<char> SiloSpanOf(string node) => node.IndexOf(Separator) is >= 0 and var at ? node.AsSpan(0, at) : node;

    public static int GenerationOf(string node) =>
        node.IndexOf(Separator) is >= 0 and var at ? int.Parse(node.AsSpan(at + 1), CultureInfo.InvariantCulture) : 1;

    public static bool HaveSameSilo(string one, string other) => SiloSpanOf(one).SequenceEqual(SiloSpanOf(other));
}
