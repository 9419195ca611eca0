using OrleansGeo.Api.Watching;

namespace OrleansGeo.WebConsole;

/// <summary>A node on the map, and the place of the marks of the ranges that it leads.</summary>
internal sealed record MapNode(NodeInfo Node, Point Place)
{
    /// <summary>Marks of ranges in one line.</summary>
    public const int MarksPerLine = 4;

    /// <summary>Returns the place of a mark below the node.</summary>
    public Point MarkAt(int number) =>
        new(Place.X - 14 + (number % MarksPerLine * 9.4), Place.Y + 24 + (number / MarksPerLine * 9.5));
}

/// <summary>A zone on the map.</summary>
internal sealed record MapZone(string Name, double X, ImmutableArray<MapNode> Nodes);

/// <summary>A region on the map, as a box with its zones.</summary>
internal sealed record MapRegion(string Name, Point Place, double Width, double Height, ImmutableArray<MapZone> Zones)
{
    /// <summary>The left edge.</summary>
    public double Left => Place.X - (Width / 2);

    /// <summary>The upper edge.</summary>
    public double Top => Place.Y - (Height / 2);
}

/// <summary>The connection of two regions: a curve, which bends around a region that is between them.</summary>
internal sealed record MapLink(string One, string Other, Point From, Point Bend, Point To, double? RttMs)
{
    /// <summary>The path of the curve.</summary>
    public string Path =>
        $"M{Display.At(From.X)} {Display.At(From.Y)}Q{Display.At(Bend.X)} {Display.At(Bend.Y)} {Display.At(To.X)} {Display.At(To.Y)}";

    /// <summary>The middle of the curve.</summary>
    public Point Middle => new((From.X + (2 * Bend.X) + To.X) / 4, (From.Y + (2 * Bend.Y) + To.Y) / 4);
}

/// <summary>The map of a cluster. Distance on it is round-trip time.</summary>
internal sealed record MapLayout(
    double Width, double Height, double PixelsPerMs, ImmutableArray<MapRegion> Regions, ImmutableArray<MapLink> Links)
{
    private const double ZoneWidth = 50;
    private const double NodeHeight = 62;
    private const double LabelHeight = 48;
    private const double TooNear = 90;
    private const double AsideMax = 45;

    /// <summary>Lays out the map, for a wide window or for the upright one of a phone.</summary>
    public static MapLayout Of(ClusterState state, ImmutableArray<Point> places, bool isUpright)
    {
        var (width, height) = isUpright ? (360.0, 560.0) : (880.0, 340.0);
        var deepest = state.Nodes.GroupBy(static node => (node.Region, node.Zone)).Max(static zone => zone.Count());
        var boxHeight = 30 + (deepest * NodeHeight);
        height = Math.Max(height, isUpright ? state.Regions.Length * (boxHeight + LabelHeight) : boxHeight + LabelHeight + 42);
        var (extentX, extentY) = (Extent(places.Select(static place => place.X)), Extent(places.Select(static place => place.Y)));
        var scale = isUpright
            ? (height - 184) / extentX
            : Math.Min((width - 212) / extentX, Math.Max(40, height - boxHeight - LabelHeight - 16) / extentY);

        // Regions in one line leave the space above them for the link that bends around the middle one.
        var centre = extentY * scale < 40 ? height - (boxHeight / 2) - LabelHeight - 26 : (height - LabelHeight) / 2;
        var middleX = Middle(places.Select(static place => place.X));
        var middleY = Middle(places.Select(static place => place.Y));
        ImmutableArray<MapRegion> regions =
        [
            .. state.Regions.Zip(places, (region, place) =>
            {
                var (x, y) = ((place.X - middleX) * scale, (place.Y - middleY) * scale);

                // A phone has no room for regions far beside the others.
                var at = isUpright
                    ? new Point((width / 2) - 46 + Math.Clamp(y, -AsideMax, AsideMax), (height / 2) + x - 20)
                    : new Point((width / 2) + x, centre + y);
                return RegionAt(state, region, at, boxHeight);
            }),
        ];
        return new(width, height, scale, regions, [.. LinksOf(state, regions, isUpright)]);
    }

    private static MapRegion RegionAt(ClusterState state, string region, Point place, double height)
    {
        var zones = state.NodesOf(region).GroupBy(static node => node.Zone, StringComparer.Ordinal).ToArray();
        var width = (zones.Length * ZoneWidth) + 12;
        var (left, top) = (place.X - (width / 2) + 6, place.Y - (height / 2));
        return new(region, place, width, height,
        [
            .. zones.Select((zone, i) =>
            {
                var x = left + (ZoneWidth * (i + 0.5));
                return new MapZone(zone.Key, x, [.. zone.Select((node, j) => new MapNode(node, new(x, top + 42 + (j * NodeHeight))))]);
            }),
        ]);
    }

    private static IEnumerable<MapLink> LinksOf(ClusterState state, ImmutableArray<MapRegion> regions, bool isUpright)
    {
        for (var i = 0; i < regions.Length; i++)
        {
            for (var j = i + 1; j < regions.Length; j++)
            {
                var aside = isUpright ? 62 : 0;
                var from = regions[i].Place with { X = regions[i].Place.X + aside };
                var to = regions[j].Place with { X = regions[j].Place.X + aside };
                var middle = new Point((from.X + to.X) / 2, (from.Y + to.Y) / 2);
                var isBlocked = regions.Any(other =>
                    other != regions[i] && other != regions[j] && DistanceToLine(other.Place, from, to) < TooNear);
                var bend = !isBlocked ? middle : isUpright ? middle with { X = middle.X + 186 } : middle with { Y = middle.Y - 300 };
                yield return new(regions[i].Name, regions[j].Name, from, bend, to, state.RttMs(regions[i].Name, regions[j].Name));
            }
        }
    }

    private static double DistanceToLine(Point point, Point from, Point to)
    {
        var (x, y) = (to.X - from.X, to.Y - from.Y);
        var along = Math.Clamp((((point.X - from.X) * x) + ((point.Y - from.Y) * y)) / Math.Max(1e-3, (x * x) + (y * y)), 0, 1);
        return point.To(new(from.X + (along * x), from.Y + (along * y)));
    }

    private static double Extent(IEnumerable<double> values) => Math.Max(1, values.Max() - values.Min());

    private static double Middle(IEnumerable<double> values) => (values.Max() + values.Min()) / 2;
}
