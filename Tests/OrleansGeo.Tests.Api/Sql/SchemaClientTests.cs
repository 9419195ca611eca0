using Microsoft.Extensions.DependencyInjection;
using Npgsql;
using OrleansGeo.Client;
using OrleansGeo.Tables;
using OrleansGeo.Tests.Api.Cli;
using OrleansGeo.Tests.Api.Client;
using OrleansGeo.Tests.Api.Postgres;
using OrleansGeo.WebConsole;

namespace OrleansGeo.Tests.Api.Sql;

/// <summary>The tables of a schema in Npgsql, the SDK, geo and the console.</summary>
[Long]
public sealed class SchemaClientTests(ShopCluster shop) : IClassFixture<ShopCluster>
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Npgsql_has_the_search_path_of_its_connection_string()
    {
        await using var host = await PostgresHost.StartAsync(shop);
        await using var source = NpgsqlDataSource.Create(
            $"Host=127.0.0.1;Port={host.Port};Database=shop;Username=app;Search Path=Tenant, public;Timeout=120;Command Timeout=120");
        await ScalarAsync("CREATE SCHEMA tenant; CREATE TABLE notes (id int PRIMARY KEY)");
        await using (var connection = await source.OpenConnectionAsync(Cancellation))
        {
            await using (var copy = await connection.BeginTextImportAsync("COPY tenant.notes FROM STDIN", Cancellation))
            {
                await copy.WriteAsync("7\n");
            }

            using var rows = await connection.BeginTextExportAsync("COPY notes TO STDOUT", Cancellation);
            Assert.Equal("7\n", await rows.ReadToEndAsync(Cancellation));
        }

        // The pool resets the connection to the settings of its start.
        await ScalarAsync("SET search_path = public");
        var duplicate = await Assert.ThrowsAsync<PostgresException>(() => ScalarAsync("INSERT INTO notes VALUES (7)"));
        Assert.Equal(("tenant", "notes", "notes_pkey"), (duplicate.SchemaName, duplicate.TableName, duplicate.ConstraintName));

        async Task<object?> ScalarAsync(string text)
        {
            await using var command = source.CreateCommand(text);
            return await command.ExecuteScalarAsync(Cancellation);
        }
    }

    [Fact]
    public async Task The_SDK_geo_and_the_console_name_a_table_with_its_schema()
    {
        await using var node = await LoopbackNode.StartAsync(shop.Cluster.StoreOf(1));
        using var geo = new Geo(node.Address);
        await geo.OkAsync("sql", "shop", "CREATE SCHEMA sales");
        using var client = GeoClient.Connect(node.Address);
        var products = await client.Database("shop").EnsureTableAsync<Product>("sales.products", cancellation: Cancellation);
        await products.PutAsync(new("tea", 4), cancellation: Cancellation);

        await geo.OkAsync("table", "create", "shop.sales.orders", "id:string");
        await geo.OkAsync("table", "create", "shop.public.orders", "id:string");
        Assert.Matches(@"(?ms)^orders .*^sales\.orders .*^sales\.products ", await geo.OkAsync("table", "list", "shop"));
        Assert.Contains("tea", await geo.OkAsync("scan", "shop.sales.products"), StringComparison.Ordinal);
        Assert.Contains("tea", await geo.OkAsync("sql", "shop", "TABLE sales.products"), StringComparison.Ordinal);

        await using var api = await ApiFixture.StartAsync(
            map: static app => app.MapGeoConsole(), services: services => services.AddGeoConsole().AddSingleton(shop.Cluster.StoreOf(1)));
        var page = (await api.SendAsync("GET", "/console/tables/shop/sales.products/rows")).Is(200).Text;
        Assert.Matches("(?s)#/tables/shop/sales.orders.*tea", page);
    }

    private sealed record Product(string Id, long Price);
}
