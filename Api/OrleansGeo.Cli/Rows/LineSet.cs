using System.Globalization;

namespace OrleansGeo.Cli.Rows;

/// <summary>Lines of a file, written as <c>17,20-25,100-</c>.</summary>
internal sealed class LineSet(List<(int From, int To)> parts)
{
    private readonly List<(int From, int To)> _parts = parts;

    public static LineSet All { get; } = new([(1, int.MaxValue)]);

    /// <summary>Reads the text; null if it is invalid.</summary>
    public static LineSet? Parse(string text)
    {
        var parts = new List<(int, int)>();
        foreach (var part in text.Split(','))
        {
            var ends = part.Split('-', 2);
            if (!TryNumber(ends[0], out var from))
            {
                return null;
            }

            var to = ends.Length == 1 ? from : int.MaxValue;
            if (ends.Length == 2 && ends[1].Length > 0 && !TryNumber(ends[1], out to))
            {
                return null;
            }

            parts.Add((from, to));
        }

        return new(parts);
    }

    public static LineSet Of(IEnumerable<int> lines) => new([.. lines.Select(static line => (line, line))]);

    /// <summary>Returns these lines and a range of others, which ends with the last line of the file if no end is given.</summary>
    public LineSet And(int from, int to = int.MaxValue) =>
        _parts is [.. var others, var last] && last.To == from - 1 ? new([.. others, (last.From, to)]) : new([.. _parts, (from, to)]);

    /// <summary>Returns the lines that are in both sets.</summary>
    public LineSet Intersect(LineSet other) => new(
    [
        .. _parts.SelectMany(_ => other._parts, static (one, two) => (From: Math.Max(one.From, two.From), To: Math.Min(one.To, two.To)))
            .Where(static part => part.From <= part.To),
    ]);

    /// <summary>Returns the text that <see cref="Parse"/> reads.</summary>
    public override string ToString() => string.Join(',', _parts.Select(static part =>
        part.From == part.To ? $"{part.From}" : part.To == int.MaxValue ? $"{part.From}-" : $"{part.From}-{part.To}"));

    public bool Contains(int line) => _parts.Exists(part => line >= part.From && line <= part.To);

    private static bool TryNumber(string text, out int number) =>
        int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out number);
}
