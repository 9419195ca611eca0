namespace OrleansGeo.Patterns;

/// <summary>
/// The workload: shopping carts, a counter, and unique names. It depends only on the seed, and users do not wait for each other, so every
/// pattern gets the same requests at the same times. The counter is the list of its increments, which shows the ones that were lost.
/// </summary>
public static class Shop
{
    public const string Counter = "counter";

    /// <summary>The requests of each region in a second. Half of them are writes.</summary>
    public const int RequestsPerSecond = 30;

    private const int CartsPerRegion = 30;

    // Users want the same few names at about the same time.
    private const int NewNamesPerSecond = 6;
    private const int PopularNames = 60;

    /// <summary>The rows that exist from the beginning, without items.</summary>
    public static IEnumerable<string> FirstRows =>
        Places.Regions.SelectMany(static region => Enumerable.Range(0, CartsPerRegion).Select(cart => Cart(region, cart))).Append(Counter);

    public static bool IsName(string key) => key.StartsWith("name/", StringComparison.Ordinal);

    /// <summary>Returns the requests of a region with their times in microseconds, in order.</summary>
    public static IEnumerable<(long AtMicros, Request Request)> Requests(ulong seed, int region, int seconds)
    {
        const long Gap = 1_000_000 / RequestsPerSecond;
        var prng = new Prng(seed).Fork((ulong)region);
        for (var number = 0; number < seconds * RequestsPerSecond; number++)
        {
            var at = (number * Gap) + prng.Below(Gap);
            var key = prng.Below(20) switch
            {
                0 => Counter,
                < 5 => $"name/{(at * NewNamesPerSecond / 1_000_000) + prng.Below(PopularNames)}",
                < 7 => Cart(Places.Regions[prng.Below(Places.Regions.Length)], prng.Below(CartsPerRegion)),
                _ => Cart(Places.Regions[region], prng.Below(CartsPerRegion)),
            };
            var write = new Request(IsName(key) ? RequestKind.Claim : RequestKind.Add, key, $"{region}.{number}");
            yield return (at, number % 2 == 0 ? write : new(RequestKind.Read, key));
        }
    }

    private static string Cart(string region, int number) => $"cart/{region}/{number}";
}
