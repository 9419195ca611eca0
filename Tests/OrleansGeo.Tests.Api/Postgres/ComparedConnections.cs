using Npgsql;

namespace OrleansGeo.Tests.Api.Postgres;

/// <summary>A connection to the SQL port and one to PostgreSQL, which must give the same answers to the same messages.</summary>
internal sealed class ComparedConnections(PostgresHost host, ReferenceDatabase database, RawClient own, RawClient reference)
    : IAsyncDisposable
{
    private readonly List<string> _sent = [];

    public RawClient Own => own;

    public RawClient Reference => reference;

    public static async Task<ComparedConnections> OpenAsync(ShopCluster shop, ReferenceServer server, params string[] settings)
    {
        var database = await ReferenceDatabase.CreateAsync(server.Connect(), "");
        var address = new NpgsqlConnectionStringBuilder(database.ConnectionString);
        var host = await PostgresHost.StartAsync(shop);
        var (own, reference) = (await RawClient.OpenAsync(host.Port), await RawClient.OpenAsync(address.Port));
        reference.Startup(["user", address.Username!, "database", address.Database!, "TimeZone", "UTC", .. settings]);
        own.Startup(["user", "ann", "database", "shop", .. settings]);
        Assert.Equal(await reference.ReadAsync(), await own.ReadAsync());
        return new(host, database, own, reference);
    }

    /// <summary>Compares the answers to simple queries.</summary>
    public async Task QueryAsync(params IEnumerable<string> texts)
    {
        foreach (var text in texts)
        {
            _sent.Add(text);
            await SendAsync(client => client.Query(text));
        }
    }

    /// <summary>Compares the answers to messages, and returns them.</summary>
    public async Task<string> SendAsync(Func<RawClient, RawClient> send)
    {
        var (expected, actual) = (await send(reference).ReadAsync(), await send(own).ReadAsync());
        Assert.True(
            expected == actual,
            $"PostgreSQL: {expected}\nOrleansGeo: {actual}\n{own.Error.GetValueOrDefault('M')}\n{string.Join('\n', _sent.TakeLast(12))}");
        return actual;
    }

    public async ValueTask DisposeAsync()
    {
        await own.DisposeAsync();
        await reference.DisposeAsync();
        await host.DisposeAsync();
        await database.DisposeAsync();
    }
}
