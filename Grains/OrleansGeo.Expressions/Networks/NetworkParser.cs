using System.Globalization;

namespace OrleansGeo.Expressions;

/// <summary>Reads the texts of inet and cidr. IPAddress of .NET reads short and octal forms in another way than PostgreSQL.</summary>
internal static class NetworkParser
{
    private const int LengthMax = 128;
    private const int Octets = 4;
    private const int Groups = 8;

    /// <summary>Returns null for an invalid text. It does not test whether a cidr has bits after its mask.</summary>
    public static NetworkAddress? TryParse(string text, bool isCidr)
    {
        if (text.Length > LengthMax || text.Contains('\0'))
        {
            return null;
        }

        var (parts, isV6) = (text.Split('/', 2), text.Contains(':'));
        var mask = parts.Length == 1 ? null : ByteOf(parts[1], allowsZeros: !isV6);
        if (parts.Length > 1 && (mask is null || mask > (isV6 ? NetworkAddress.V6 : NetworkAddress.V4)))
        {
            return null;
        }

        if (isV6)
        {
            return ParseV6(parts[0], mask);
        }

        return isCidr ? ParseV4Network(parts[0], mask) : ParseV4Host(parts[0], mask);
    }

    // Octets may be left out if the mask does not cover them whole.
    private static NetworkAddress? ParseV4Host(string text, int? mask)
    {
        var length = mask ?? NetworkAddress.V4;
        return OctetsOf(text.EndsWith('.') ? text[..^1] : text, allowsZeros: true) is var (number, count) && length / 8 <= count
            ? new(number, NetworkAddress.V4, length)
            : null;
    }

    // Without a mask, a network has that of its historical class, but at least all written octets.
    private static NetworkAddress? ParseV4Network(string text, int? mask)
    {
        SqlException.UnsupportedIf(text is ['0', 'x' or 'X', _, ..], "a cidr in hexadecimal digits");
        if (OctetsOf(text, allowsZeros: true) is not var (number, count))
        {
            return null;
        }

        var implied = (number >> 24) switch
        {
            >= 240 => NetworkAddress.V4,
            224 when count == 1 => 4,
            >= 192 and < 224 => 8 * Math.Max(count, 3),
            >= 128 and < 192 => 8 * Math.Max(count, 2),
            _ => 8 * count,
        };
        return new(number, NetworkAddress.V4, mask ?? implied);
    }

    private static NetworkAddress? ParseV6(string text, int? mask)
    {
        var halves = text.Split("::", 2);
        var hasGap = halves.Length == 2;
        if (GroupsOf(hasGap ? halves[0] : "", isLast: false) is not { } head || GroupsOf(halves[^1], isLast: true) is not { } tail)
        {
            return null;
        }

        var missing = Groups - head.Count - tail.Count;
        if (missing < 0 || hasGap != (missing > 0))
        {
            return null;
        }

        var number = head.Concat(new ushort[missing]).Concat(tail).Aggregate(UInt128.Zero, static (all, group) => (all << 16) | group);
        return new(number, NetworkAddress.V6, mask ?? NetworkAddress.V6);
    }

    private static List<ushort>? GroupsOf(string text, bool isLast)
    {
        var (groups, words) = (new List<ushort>(), text.Length == 0 ? [] : text.Split(':'));
        foreach (var (i, word) in words.Index())
        {
            if (word.Length <= 4 && ushort.TryParse(word, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var group))
            {
                groups.Add(group);
            }
            else if (isLast && i == words.Length - 1 && OctetsOf(word, allowsZeros: false) is var (number, _))
            {
                groups.AddRange((ushort)(number >> 16), (ushort)(number & ushort.MaxValue));
            }
            else
            {
                return null;
            }
        }

        return groups;
    }

    private static (uint Number, int Count)? OctetsOf(string text, bool allowsZeros)
    {
        var (number, count) = (0U, 0);
        foreach (var word in text.Split('.'))
        {
            if (++count > Octets || ByteOf(word, allowsZeros) is not { } octet)
            {
                return null;
            }

            number |= (uint)octet << (8 * (Octets - count));
        }

        return (number, count);
    }

    private static int? ByteOf(string text, bool allowsZeros) =>
        (allowsZeros || text is not ['0', _, ..]) && byte.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var value)
            ? value
            : null;
}
