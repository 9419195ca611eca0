using OrleansGeo.Rest;

namespace OrleansGeo.Demo;

/// <summary>
/// The example database of the demo: people who share vehicles in nine cities of three regions. It has a table of each kind, and survives
/// the loss of any region.
/// </summary>
internal static class Movr
{
    /// <summary>The path of the database.</summary>
    public const string Database = "/v1/databases/movr";

    private const int UsersPerRegion = 30;
    private const int VehiclesPerRegion = 20;
    private const int RidesPerCity = 20;
    private const int PaymentsCount = 24;

    // Created last: if this table exists, the other tables exist and are filled.
    private const string LastTable = "payments";

    private static readonly string[] s_first = ["Ada", "Ben", "Cleo", "Dan", "Eva", "Finn", "Gus", "Hana", "Ivo", "June"];
    private static readonly string[] s_last = ["Byron", "Okafor", "Rossi", "Chen", "Jansen", "Silva", "Novak"];
    private static readonly string[] s_kinds = ["bike", "scooter", "skateboard"];

    private static readonly (string Region, string[] Cities)[] s_cities =
    [
        ("us-east1", ["boston", "new york", "washington"]),
        ("us-west1", ["los angeles", "san francisco", "seattle"]),
        ("europe-west1", ["amsterdam", "paris", "rome"]),
    ];

    /// <summary>The tables, in the order in which they are created.</summary>
    public static ImmutableArray<(string Name, string Body)> Tables { get; } =
    [
        ("users", Table("users", "id", """
            {"name":"id","type":"uuid","default":"gen_random_uuid()"},{"name":"name","type":"string"},{"name":"rides","type":"int64"}
            """, """{"type":"regional-by-row"}""")),
        ("vehicles", Table("vehicles", "id", """
            {"name":"id","type":"string"},{"name":"kind","type":"string"},{"name":"rides","type":"int64"}
            """, """{"type":"regional-by-row"}""")),
        ("rides", Table("rides", "city\",\"id", """
            {"name":"city","type":"string"},{"name":"id","type":"int64"},
            {"name":"vehicle","type":"string"},{"name":"minutes","type":"int64"}
            """, $$"""
            {"type":"regional-by-row","as":[{{string.Join(',', s_cities.SkipLast(1).Select(Case))}},{"region":"europe-west1"}]}
            """)),
        ("promo_codes", Table("promo_codes", "code", """
            {"name":"code","type":"string"},{"name":"percent","type":"int64"},{"name":"uses","type":"int64"}
            """, """{"type":"global"}""")),
        (LastTable, Table(LastTable, "id", """
            {"name":"id","type":"int64"},{"name":"cents","type":"int64"}
            """, """{"type":"regional","region":"primary"}""")),
    ];

    /// <summary>Returns the index of a region among those of the database.</summary>
    public static int NumberOf(string region) => Array.FindIndex(s_cities, each => each.Region == region);

    /// <summary>Returns the id of a user whose home is in a region. Each region has the same number of users, numbered from 0.</summary>
    public static string UserIn(string region, int number) => $"{NumberOf(region):x8}-0000-4000-8000-{number:x12}";

    /// <summary>Returns a city of a region.</summary>
    public static string CityIn(string region) => s_cities[NumberOf(region)].Cities[0];

    /// <summary>
    /// Creates and fills the database unless it exists, and completes it if it exists in part. Returns true if anything was created.
    /// </summary>
    public static async Task<bool> EnsureAsync(DemoHost host, DemoClient client, CancellationToken stop)
    {
        var lastTable = await client.SendAsync(
            HttpMethod.Get, host.Url, $"{Database}/tables/{LastTable}", null, TimeSpan.FromSeconds(10), stop);
        if (lastTable.Kind == ReplyKind.Acknowledged)
        {
            return false;
        }

        await client.CreateDatabaseAsync(host.Url, "movr", [.. s_cities.Select(static each => each.Region)], "region", stop);

        // A table is filled while the next ones are created.
        var fills = new List<Task>();
        foreach (var (name, body) in Tables)
        {
            await Task.WhenAll(name == LastTable ? fills : []);
            await client.CreateAsync(host.Url, $"{Database}/tables", body, stop);
            fills.AddRange(RowsOf(name, host)
                .Select(rows => client.WriteRowsAsync(rows.Node, $"{Database}/tables/{name}", rows.Rows, stop)));
        }

        await Task.WhenAll(fills);
        return true;
    }

    // Rows of a table that is regional by row are written through a node of their home region.
    private static IEnumerable<(Uri Node, IEnumerable<DemoRow> Rows)> RowsOf(string table, DemoHost host) => table switch
    {
        "promo_codes" =>
            [(host.Url, Enumerable.Range(1, 12).Select(static i => new DemoRow([$"RIDE{i * 5}"], new { percent = i * 5, uses = 0 })))],
        LastTable => [(host.Url, Enumerable.Range(0, PaymentsCount).Select(static i => new DemoRow([i], new { cents = 250 + (i * 35) })))],
        _ => s_cities.Select(each => (
            host.Cluster.Nodes.First(node => node.Record.Region == each.Region).Address, RowsIn(table, each.Region, each.Cities))),
    };

    private static IEnumerable<DemoRow> RowsIn(string table, string region, string[] cities) => table switch
    {
        "users" => Enumerable.Range(0, UsersPerRegion).Select(i => new DemoRow(
            [UserIn(region, i)], new { name = $"{s_first[i % s_first.Length]} {s_last[i % s_last.Length]}", rides = i, region })),
        "vehicles" => Enumerable.Range(0, VehiclesPerRegion).Select(i => new DemoRow(
            [$"{cities[i % cities.Length][..3].ToUpperInvariant()}-{100 + i}"],
            new { kind = s_kinds[i % s_kinds.Length], rides = i, region })),
        _ => cities.SelectMany(static city => Enumerable.Range(0, RidesPerCity).Select(i => new DemoRow(
            [city, i], new { vehicle = $"{city[..3].ToUpperInvariant()}-{100 + (i % VehiclesPerRegion)}", minutes = 5 + i }))),
    };

    private static string Table(string name, string key, string columns, string locality) =>
        $$"""{"name":"{{name}}","primaryKey":["{{key}}"],"locality":{{locality}},"columns":[{{columns.Trim()}}]}""";

    private static string Case((string Region, string[] Cities) each) =>
        $$$"""{"region":"{{{each.Region}}}","when":{"city":["{{{string.Join("\",\"", each.Cities)}}}"]}}""";
}
