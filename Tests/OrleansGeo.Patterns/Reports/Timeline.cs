using System.Text;
using System.Xml.Linq;

namespace OrleansGeo.Patterns;

/// <summary>Draws a run as SVG: the faults, the writes of each region second by second, and the steps of the person.</summary>
internal static class Timeline
{
    private const int Left = 100;
    private const int SecondWidth = 5;
    private const int WriteHeight = 2;
    private const int LanesTop = 68;
    private const int LaneHeight = 48;

    private const string Style = """

        svg { --back: #fff; --ink: #0f1b2d; --soft: #5a687f; --fault: #e8edf4; --acked: #8db2ee; --refused: #45536a; --lost: #c2311c;
          --overwritten: #b06f00; font: 12px system-ui, sans-serif; fill: var(--ink) }
        @media (prefers-color-scheme: dark) { svg { --back: #141e2e; --ink: #e9eef7; --soft: #8f9db3; --fault: #26344a; --acked: #3d68a8;
          --refused: #b1bdd0; --lost: #ff8069; --overwritten: #f2b544 } }
        .back { fill: var(--back) } .soft { fill: var(--soft) } .fault { fill: var(--fault) } .acked { fill: var(--acked) }
        .refused { fill: url(#stripes) } .stripe { fill: var(--refused) } .lost { fill: var(--lost) }
        .overwritten { fill: var(--overwritten) } .title { font-size: 15px; font-weight: 650 }
        .middle { text-anchor: middle } .end { text-anchor: end } .bold { font-weight: 650 }

        """;

    private static readonly XNamespace s_svg = "http://www.w3.org/2000/svg";
    private static readonly int s_bottom = LanesTop + (Places.Regions.Length * LaneHeight);
    private static readonly int s_width = X(Experiment.Seconds) + 24;

    public static string Draw(Run run, Score score)
    {
        (string Class, string Name, ImmutableArray<Call> Writes)[] layers =
        [
            ("acked", "acknowledged and kept", [.. score.Acknowledged.Except(score.Lost).Except(score.Overwritten)]),
            ("overwritten", "overwritten", score.Overwritten),
            ("lost", "lost", score.Lost),
            ("refused", "refused", [.. run.History.Calls.Where(static call => call.Request.IsWrite && call.IsRefused)]),
        ];
        var height = s_bottom + 48;
        var summary = string.Join(", ", layers.Select(static layer => $"{layer.Writes.Length:N0} {layer.Name}"));
        var stripes = Element("pattern", ("id", "stripes"), ("width", SecondWidth), ("height", 3), ("patternUnits", "userSpaceOnUse"));
        stripes.Add(Box("stripe", 0, 0, SecondWidth, 1));
        var svg = Element("svg", ("width", s_width), ("height", height), ("viewBox", $"0 0 {s_width} {height}"), ("role", "img"));
        svg.Add(new XElement(s_svg + "title", $"{run.Pattern.Title}. Writes: {summary}."), new XElement(s_svg + "style", Style), stripes);
        svg.Add(Box("back", 0, 0, s_width, height), Text("title", 12, 24, run.Pattern.Title), Faults(), Axis());
        var x = s_width - 24;
        foreach (var (name, text) in layers.Reverse().Select(static layer => (layer.Class, $"{layer.Writes.Length:N0} {layer.Name}")))
        {
            x -= 30 + (7 * text.Length);
            svg.Add(Box(name, x, 14, 10, 10), Text("", x + 15, 23, text));
        }

        foreach (var (lane, region) in Places.Regions.Index())
        {
            var floor = LanesTop + ((lane + 1) * LaneHeight);
            var stacked = new int[Experiment.Seconds];
            svg.Add(Text("soft end", Left - 8, floor - 10, region));
            foreach (var (name, _, writes) in layers)
            {
                svg.Add(Bars(name, writes.Where(write => write.Region == region), floor, stacked));
            }

            svg.Add(Losses(score.Lost.Where(write => write.Region == region), floor - LaneHeight + 14));
        }

        svg.Add(Steps(run.History.Steps));
        return $"{svg}\n".ReplaceLineEndings("\n");
    }

    private static IEnumerable<XElement> Faults() => Fault.Series.SelectMany(static fault => new[]
    {
        Box("fault", X(fault.FromSeconds), LanesTop - 26, Fault.Seconds * SecondWidth, s_bottom - LanesTop + 30),
        Text("middle", X(fault.FromSeconds + (Fault.Seconds / 2)), LanesTop - 10, fault.Title),
    });

    private static IEnumerable<XElement> Axis() => Fault.Series.SelectMany(static fault => new[] { fault.FromSeconds, fault.UntilSeconds })
        .Select(static second => Text("soft middle", X(second), s_bottom + 18, $"{second} s"));

    private static IEnumerable<XElement> Steps(List<Step> steps) =>
        steps.Select(static step => Text("middle", X(SecondOf(step.AtMicros)), s_bottom + 38, step.Text))
            .Concat(steps.Select(static step => Element("path", ("d", $"M{X(SecondOf(step.AtMicros))} {s_bottom + 18}l4 7h-8z"))))
            .Append(Text("soft end", Left - 8, s_bottom + 38, steps.Count == 0 ? "no person" : "a person"));

    // A single lost write is a very small bar, so the number for each fault is written above the lane.
    private static IEnumerable<XElement> Losses(IEnumerable<Call> lost, int y) =>
        lost.Select(static write => SecondOf(write.SentMicros))
            .GroupBy(static second => Fault.Series.Count(fault => fault.UntilSeconds + Experiment.ReactionSeconds < second))
            .Select(seconds => Text("lost bold middle", X((int)seconds.Average()), y, $"{seconds.Count()} lost"));

    private static XElement? Bars(string name, IEnumerable<Call> writes, int floor, int[] stacked)
    {
        var path = new StringBuilder();
        foreach (var (second, count) in writes.CountBy(static write => SecondOf(write.SentMicros)).OrderBy(static pair => pair.Key))
        {
            stacked[second] += count * WriteHeight;
            path.Append($"M{X(second)} {floor - stacked[second]}h{SecondWidth}v{count * WriteHeight}h-{SecondWidth}z");
        }

        return path.Length == 0 ? null : Element("path", ("class", name), ("d", path));
    }

    private static int SecondOf(long micros) => Math.Min((int)(micros / 1_000_000), Experiment.Seconds - 1);

    private static int X(int second) => Left + (second * SecondWidth);

    private static XElement Box(string name, int x, int y, int width, int height) =>
        Element("rect", ("class", name), ("x", x), ("y", y), ("width", width), ("height", height));

    private static XElement Text(string name, int x, int y, string text)
    {
        var element = Element("text", ("class", name), ("x", x), ("y", y));
        element.Value = text;
        return element;
    }

    private static XElement Element(string name, params (string Name, object Value)[] attributes) =>
        new(s_svg + name, attributes.Select(static attribute => new XAttribute(attribute.Name, attribute.Value)));
}
