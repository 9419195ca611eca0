using System.Text;

namespace OrleansGeo.Primitives;

/// <summary>The length of names, which PostgreSQL counts in bytes of UTF-8.</summary>
public static class NameLength
{
    /// <summary>The length of the longest name.</summary>
    public const int BytesMax = 63;

    /// <summary>Returns the length of a name in bytes.</summary>
    public static int Of(string name) => Encoding.UTF8.GetByteCount(name);

    /// <summary>Returns the whole characters at the start of a name that fit into a number of bytes.</summary>
    public static string Truncate(string name, int bytesMax = BytesMax)
    {
        var (bytes, length) = (0, 0);
        foreach (var rune in name.EnumerateRunes())
        {
            bytes += rune.Utf8SequenceLength;
            if (bytes > bytesMax)
            {
                return name[..length];
            }

            length += rune.Utf16SequenceLength;
        }

        return name;
    }
}
