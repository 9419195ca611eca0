namespace OrleansGeo.WebConsole;

/// <summary>A place on the map.</summary>
public readonly record struct Point(double X, double Y)
{
    /// <summary>Returns the distance to another place.</summary>
    public double To(Point other) => double.Hypot(X - other.X, Y - other.Y);
}

/// <summary>
/// Places regions so that their distance is the round-trip time between them, as well as a plane allows. The method is stress majorization
/// (Gansner, Koren and North, 2004). West is on the left if the names of the regions tell where that is.
/// </summary>
internal static class RegionPlaces
{
    private const int Rounds = 300;
    private const double UnknownRttMs = 80;

    private static readonly (string Prefix, double Longitude)[] s_longitudes =
    [
        ("us-west", -120), ("us-central", -95), ("us-east", -78), ("us-", -90), ("northamerica", -75), ("ca-", -75), ("southamerica", -46),
        ("sa-", -46), ("eu", 5), ("africa", 20), ("me-", 50), ("asia", 110), ("ap-", 110), ("australia", 150),
    ];

    /// <summary>Returns a place for each region, in milliseconds around 0.</summary>
    public static ImmutableArray<Point> Find(ImmutableArray<string> regions, Func<string, string, double?> rttMs)
    {
        var wanted = regions
            .Select(one => regions.Select(other => one == other ? 0 : rttMs(one, other) ?? UnknownRttMs).ToArray()).ToArray();
        var places = regions.Select(static (region, i) => new Point(Longitude(region), Math.Sin(i * 2.3) * 20)).ToArray();
        for (var round = 0; round < Rounds; round++)
        {
            places = [.. places.Select((_, i) => Improve(places, wanted[i], i))];
        }

        return Turn(regions, places);
    }

    private static Point Improve(Point[] places, double[] wanted, int own)
    {
        var (x, y) = (0.0, 0.0);
        for (var other = 0; other < places.Length; other++)
        {
            if (other != own)
            {
                var ratio = wanted[other] / Math.Max(1e-3, places[own].To(places[other]));
                x += places[other].X + (ratio * (places[own].X - places[other].X));
                y += places[other].Y + (ratio * (places[own].Y - places[other].Y));
            }
        }

        return places.Length == 1 ? default : new(x / (places.Length - 1), y / (places.Length - 1));
    }

    // Turns the longest extent into the horizontal, with the west on the left and the middle at 0.
    private static ImmutableArray<Point> Turn(ImmutableArray<string> regions, Point[] places)
    {
        var middle = new Point(places.Average(static place => place.X), places.Average(static place => place.Y));
        var centred = places.Select(place => new Point(place.X - middle.X, place.Y - middle.Y)).ToArray();
        var angle = 0.5 * Math.Atan2(
            2 * centred.Sum(static place => place.X * place.Y),
            centred.Sum(static place => (place.X * place.X) - (place.Y * place.Y)));
        var (sin, cos) = Math.SinCos(angle);
        var turned = centred.Select(place => new Point((place.X * cos) + (place.Y * sin), (place.Y * cos) - (place.X * sin))).ToArray();
        var isMirrored = turned.Zip(regions).Sum(static pair => pair.First.X * Longitude(pair.Second)) < 0;
        return [.. turned.Select(place => isMirrored ? new(-place.X, -place.Y) : place)];
    }

    private static double Longitude(string region) =>
        Array.Find(s_longitudes, known => region.StartsWith(known.Prefix, StringComparison.Ordinal)).Longitude;
}
