using Dapper;
using Microsoft.EntityFrameworkCore;
using Npgsql;
using OrleansGeo.Samples.EfCore;

// Customers in the three regions of the demo pay until Enter is pressed. The argument is the SQL port of the demo.
if (!ushort.TryParse(args.FirstOrDefault("7500"), out var port))
{
    await Console.Error.WriteLineAsync($"'{args[0]}' is not a port; give the SQL port of the demo, such as 7500.");
    return 2;
}

var (east, west, europe) = ($"127.0.0.1:{port + 1}", $"127.0.0.1:{port + 4}", $"127.0.0.1:{port + 7}");

// Npgsql connects to the first host that answers. So each application lists the node of its own region first.
static string Connection(params string[] hosts) => $"Host={string.Join(',', hosts)};Database=wallets;Username=app";

await CreateSchemaAsync(Connection(east, west, europe));
var inEurope = new WalletService("europe-west1", Connection(europe, east, west));
var inEast = new WalletService("us-east1", Connection(east, west, europe));
var inWest = new WalletService("us-west1", Connection(west, east, europe));
Customer[] customers = [new("Ann", inEurope), new("Bob", inEast), new("Cleo", inWest)];
await Task.WhenAll(customers.Select(customer => customer.OpenWalletAsync()));

Console.WriteLine("The round trips between regions of each command, for Ann at home and on a journey:");
await customers[0].PrintRoundTripsAsync(inEurope);
await customers[0].PrintRoundTripsAsync(inEast);

Console.WriteLine("The customers pay. Press Enter to stop them and to verify their payments.");
var enter = Task.Run(Console.ReadLine);
var shopping = Task.WhenAll(customers.Select(customer => customer.ShopAsync(enter)));
while (await Task.WhenAny(shopping, Task.Delay(1_000)) != shopping)
{
    Console.WriteLine($"payments: {string.Join(", ", customers.Select(customer => customer.Progress))}");
}

await shopping;
var verified = await Task.WhenAll(customers.Select(customer => customer.VerifyAsync()));
await PrintRegionsAsync(Connection(east, west, europe), [.. customers.Select(customer => customer.WalletId)]);
Console.WriteLine(verified.Contains(false) ? "The verification has failed." : "Every acknowledged payment is stored exactly once.");
return verified.Contains(false) ? 1 : 0;

static async Task CreateSchemaAsync(string connectionString)
{
    // Migrate would create a missing database with one region. Every cluster accepts connections to "postgres".
    await using var cluster = new NpgsqlConnection($"{connectionString};Database=postgres");
    await cluster.ExecuteAsync("""
        CREATE DATABASE IF NOT EXISTS wallets
        PRIMARY REGION "us-east1" REGIONS "us-east1", "us-west1", "europe-west1" SURVIVE REGION FAILURE
        """);

    await using var db = new WalletContext(new DbContextOptionsBuilder<WalletContext>().UseNpgsql(connectionString).Options);
    await db.Database.MigrateAsync();
}

// Dapper reads the hidden column that says where a row is at home.
static async Task PrintRegionsAsync(string connectionString, Guid[] wallets)
{
    await using var connection = new NpgsqlConnection(connectionString);
    var rows = await connection.QueryAsync<(string Owner, string Region, long Count)>("""
        SELECT w."Owner", p.region, count(*) FROM "Wallets" w JOIN "Payments" p ON p."WalletId" = w."Id"
        WHERE w."Id" = ANY(@wallets) GROUP BY 1, 2 ORDER BY 1, 2
        """, new { wallets });
    foreach (var (owner, region, count) in rows)
    {
        Console.WriteLine($"{owner} has {count} payments at home in {region}");
    }
}
