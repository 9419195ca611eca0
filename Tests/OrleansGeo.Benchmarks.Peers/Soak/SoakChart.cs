using System.Globalization;
using System.Xml.Linq;

namespace OrleansGeo.Benchmarks.Peers.Soak;

/// <summary>The throughput, p99, memory and disk of a soak test over time, as SVG. The time of the fault is shaded.</summary>
internal static class SoakChart
{
    private const int Left = 60;
    private const int Width = 720;
    private const int Head = 24;
    private const int Height = 120;
    private const int Gap = 50;
    private const string Style = """
        text { font: 13px sans-serif; fill: #24292f } .title { font-weight: bold } .end { text-anchor: end } .middle { text-anchor: middle }
        polyline { fill: none; stroke-width: 1.5 } .grid { stroke: #8884; stroke-width: 1 } .fault { fill: #d9803230 }
        .line0 { stroke: #4c8dd6 } .line1 { stroke: #57a06a } .line2 { stroke: #c9524b } .line3 { stroke: #9a6fd0 }
        @media (prefers-color-scheme: dark) { text { fill: #d0d7de } }
        """;

    private static readonly XNamespace s_svg = "http://www.w3.org/2000/svg";

    public static XDocument Create(SoakRecord record)
    {
        (string Title, Series[] Lines)[] panels =
        [
            ("requests per second", [new("", [.. record.Samples.Select(static sample => (sample.To, sample.PerSecond))])]),
            ("p99, ms", [new("", [.. record.Samples.Select(static sample => (sample.To, SoakSample.P99Ms([sample])))])]),
            ("memory, MiB", OfSilos(record, static silo => silo.MemoryBytes / (double)(1 << 20))),
            ("disk, GB", OfSilos(record, static silo => silo.DiskBytes / 1e9)),
        ];
        var (width, height) = (Left + Width + 30, panels.Length * (Height + Gap));
        return new(new XElement(
            s_svg + "svg",
            new XAttribute("viewBox", $"0 0 {width} {height}"), new XAttribute("width", width), new XAttribute("height", height),
            new XAttribute("role", "img"),
            new XElement(s_svg + "title", "Throughput, p99, memory and disk of a soak test"),
            new XElement(s_svg + "style", Style),
            panels.Select((panel, i) => Panel(record, panel.Title, panel.Lines, Head + (i * (Height + Gap)))),
            Text("shaded: from the kill of a silo until it is replaced", Left + Width, Head - 8, "end")));
    }

    private static Series[] OfSilos(SoakRecord record, Func<SiloSample, double> value) =>
    [
        .. record.Samples.SelectMany(sample => sample.Silos.Select(silo => (silo.Name, Point: (sample.To, value(silo)))))
            .GroupBy(static one => one.Name, static one => one.Point).Select(static silo => new Series(silo.Key, [.. silo])),
    ];

    // A value without a limit, such as the p99 of an interval without answers, is drawn at the top.
    private static IEnumerable<XElement> Panel(SoakRecord record, string title, Series[] lines, int top)
    {
        var most = RoundUp(lines.SelectMany(static line => line.Points).Select(static point => point.Value).Where(double.IsFinite)
            .Append(0.001).Max());
        yield return Text(title, Left, top - 8, "title");
        yield return new(
            s_svg + "rect", new XAttribute("class", "fault"), new XAttribute("x", X(record.KilledAt)), new XAttribute("y", top),
            new XAttribute("width", X(record.ReplacedAt ?? record.Seconds) - X(record.KilledAt)), new XAttribute("height", Height));
        foreach (var value in new[] { 0, most / 2, most })
        {
            yield return Line("grid", (Left, Y(value)), (Left + Width, Y(value)));
            yield return Text(value.ToString("#,0.###", CultureInfo.InvariantCulture), Left - 6, Y(value) + 4, "end");
        }

        foreach (var seconds in Enumerable.Range(0, 7).Select(sixth => record.Seconds * sixth / 6))
        {
            var minutes = string.Create(CultureInfo.InvariantCulture, $"{seconds / 60}:{seconds % 60:D2}");
            yield return Text(minutes, X(seconds), top + Height + 16, "middle");
        }

        foreach (var (i, line) in lines.Index())
        {
            yield return Line($"line{i}", [.. line.Points.Select(point => (X(point.At), Y(point.Value)))]);
            if (line.Name.Length > 0)
            {
                var x = Left + 140 + (i * 60);
                yield return Line($"line{i}", (x, top - 12), (x + 16, top - 12));
                yield return Text(line.Name, x + 20, top - 8, "name");
            }
        }

        int X(double seconds) => Left + (int)(Math.Min(seconds / record.Seconds, 1) * Width);

        int Y(double value) => top + Height - (int)(Math.Min(value / most, 1) * Height);
    }

    private static double RoundUp(double value)
    {
        var step = Math.Pow(10, Math.Floor(Math.Log10(value)));
        return Math.Ceiling(value / step) * step;
    }

    private static XElement Line(string style, params (int X, int Y)[] points) => new(
        s_svg + "polyline", new XAttribute("class", style),
        new XAttribute("points", string.Join(' ', points.Select(static point => $"{point.X},{point.Y}"))));

    private static XElement Text(string text, int x, int y, string style) =>
        new(s_svg + "text", new XAttribute("class", style), new XAttribute("x", x), new XAttribute("y", y), text);

    private sealed record Series(string Name, (double At, double Value)[] Points);
}
