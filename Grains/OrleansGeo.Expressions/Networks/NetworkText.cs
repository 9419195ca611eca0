using System.Globalization;

namespace OrleansGeo.Expressions;

/// <summary>Writes addresses as PostgreSQL does. Rows and keys store these texts, so they never change.</summary>
internal static class NetworkText
{
    private const int Groups = 8;

    /// <summary>Returns the text of a cidr, which always has its mask.</summary>
    public static string WithMask(NetworkAddress value) => WithMask(Host(value), value);

    /// <summary>Returns the text of an inet. That of a single host has no mask.</summary>
    public static string Usual(NetworkAddress value) => value.MaskLength == value.Width ? Host(value) : WithMask(value);

    /// <summary>Returns a network without the octets after its mask.</summary>
    public static string Abbreviated(NetworkAddress value)
    {
        SqlException.UnsupportedIf(value.Width != NetworkAddress.V4, "abbrev of a cidr of IPv6");
        return WithMask(Dotted(value.Number, Math.Max(1, (value.MaskLength + 7) / 8)), value);
    }

    /// <summary>Returns only the address. In IPv6, the first of the longest runs of zeros is left out (RFC 5952).</summary>
    public static string Host(NetworkAddress value)
    {
        var number = value.Number;
        if (value.Width == NetworkAddress.V4)
        {
            return Dotted(number);
        }

        if (number >> 32 == ushort.MaxValue)
        {
            return $"::ffff:{Dotted(number)}";
        }

        if (number > ushort.MaxValue && number <= uint.MaxValue)
        {
            return $"::{Dotted(number)}";
        }

        int[] groups = [.. Enumerable.Range(1, Groups).Select(i => (int)((number >> (16 * (Groups - i))) & ushort.MaxValue))];
        for (var zeros = Groups; zeros > 1; zeros--)
        {
            if (groups.AsSpan().IndexOf(new int[zeros]) is >= 0 and var start)
            {
                return $"{Joined(groups[..start])}::{Joined(groups[(start + zeros)..])}";
            }
        }

        return Joined(groups);
    }

    private static string WithMask(string host, NetworkAddress value) =>
        string.Create(CultureInfo.InvariantCulture, $"{host}/{value.MaskLength}");

    private static string Dotted(UInt128 number, int octets = 4) =>
        string.Join('.', Enumerable.Range(0, octets).Select(i => (int)((number >> (24 - (8 * i))) & byte.MaxValue)));

    private static string Joined(int[] groups) =>
        string.Join(':', groups.Select(static group => group.ToString("x", CultureInfo.InvariantCulture)));
}
