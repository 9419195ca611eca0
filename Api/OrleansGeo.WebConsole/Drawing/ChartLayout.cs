using System.Globalization;
using System.Text;

namespace OrleansGeo.WebConsole;

/// <summary>A value of a line, or null where the line has a gap.</summary>
public readonly record struct ChartValue(double SecondsAgo, double? Value);

/// <summary>A line of a chart over time.</summary>
/// <param name="Name">The name at the end of the line.</param>
/// <param name="Region">The region whose mark stands at the end of the line; null for none.</param>
/// <param name="Color">The colour.</param>
/// <param name="IsDashed">Whether the line is dashed.</param>
/// <param name="Values">The values, oldest first.</param>
public sealed record ChartLine(string Name, string? Region, string Color, bool IsDashed, ImmutableArray<ChartValue> Values);

/// <summary>The places of the parts of a chart over time.</summary>
/// <param name="Max">The value at the upper edge.</param>
/// <param name="Lines">The path of each line, and the height of its name.</param>
internal sealed record ChartLayout(double Max, ImmutableArray<(ChartLine Line, string Path, double NameY)> Lines)
{
    private const double NameHeight = 15;

    private static readonly double[] s_roundNumbers = [1, 2, 4, 6, 10];

    /// <summary>Lays out lines in a rectangle. Values older than the given seconds are left out.</summary>
    public static ChartLayout Of(IReadOnlyCollection<ChartLine> lines, double seconds, double maxAtLeast, Point from, Point to)
    {
        var shown = lines.Select(line => line with { Values = [.. line.Values.Where(value => value.SecondsAgo <= seconds)] }).ToArray();
        var max = RoundUp(shown.SelectMany(static line => line.Values).Max(static value => value.Value) is { } highest
            ? Math.Max(highest, maxAtLeast) : maxAtLeast);
        var names = NamePlaces([.. shown.Select(line => Y(line.Values.LastOrDefault().Value ?? 0))], to.Y);
        return new(max, [.. shown.Select((line, i) => (line, PathOf(line), names[i]))]);

        double Y(double value) => to.Y - (value / max * (to.Y - from.Y));

        string PathOf(ChartLine line)
        {
            var path = new StringBuilder();
            var isOpen = false;
            foreach (var (secondsAgo, value) in line.Values)
            {
                if (value is { } known)
                {
                    var x = to.X - (secondsAgo / seconds * (to.X - from.X));

                    // A line of no length is a dot, so that a single value is visible.
                    path.Append(CultureInfo.InvariantCulture, $"{(isOpen ? 'L' : 'M')}{x:F1} {Y(known):F1}{(isOpen ? "" : "h0")}");
                }

                isOpen = value is not null;
            }

            return path.ToString();
        }
    }

    /// <summary>Returns the next of 1, 2, 4 and 6 times a power of ten, so that half of it is a short number too.</summary>
    public static double RoundUp(double value)
    {
        var power = Math.Pow(10, Math.Floor(Math.Log10(value)));
        return s_roundNumbers.Select(factor => factor * power).First(round => round >= value * 0.9999);
    }

    // Names keep the order of their lines, and do not overlap. The lowest one stays above the lower edge.
    private static double[] NamePlaces(double[] wanted, double bottom)
    {
        var places = new double[wanted.Length];
        var limit = bottom;
        foreach (var i in Enumerable.Range(0, wanted.Length).OrderByDescending(i => wanted[i]).ThenByDescending(static i => i))
        {
            places[i] = Math.Min(wanted[i], limit);
            limit = places[i] - NameHeight;
        }

        return places;
    }
}
