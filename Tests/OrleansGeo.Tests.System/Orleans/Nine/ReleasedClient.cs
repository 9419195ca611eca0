using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Configuration;
using Orleans.Hosting;
using OrleansGeo.Client;
using OrleansGeo.Clustering;
using OrleansGeo.Sdk;
using OrleansGeo.Tables;

namespace OrleansGeo.Tests.Orleans.Nine;

/// <summary>
/// A program that uses the clients of Orleans and of HTTP. <c>ReleasedBuild</c> compiles it with the libraries of the previous release.
/// </summary>
internal static class ReleasedClient
{
    /// <summary>Returns what each client has read. The arguments are an HTTP address, the cluster id, and its databases.</summary>
    public static async Task<string> RunAsync(string[] arguments)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.UseOrleansClient(client =>
        {
            client.UseMajorityClustering(clustering =>
            {
                foreach (var database in arguments[2..].Select(static named => named.Split('=', 2)))
                {
                    clustering.Databases.Add(new(database[0], database[1]));
                }
            });
            client.Configure<ClusterOptions>(cluster => (cluster.ServiceId, cluster.ClusterId) = ("orleansgeo", arguments[1]));
            client.AddOrleansGeo(static options => options.Timeout = TimeSpan.FromSeconds(30));
        });
        using var host = builder.Build();
        await host.StartAsync();
        using var http = GeoClient.Connect(arguments[0]);
        var seen = $"{await UseAsync(host.Services.GetRequiredService<GeoClient>(), "orleans")}\n{await UseAsync(http, "http")}";
        await host.StopAsync();
        return seen;
    }

    private static async Task<string> UseAsync(GeoClient client, string name)
    {
        var (store, options) = (client.Store, new RequestOptions(TimeSpan.FromSeconds(30)));
        var database = await client.EnsureDatabaseAsync(new(name, "us-east1", ["us-east1"]));
        var products = await database.EnsureTableAsync<Product>("products", indexes: [new("by-price", ["price"])]);
        await products.PutAsync(new("tea", 4));
        await database.TransactAsync(steps => steps.Put(products, new("milk", 2)));
        var (tea, rows) = (await products.GetAsync("tea"), await products.Scan().ToListAsync());

        // These results have versioned fields.
        var copy = Ok(await store.CopyTableAsync(products.Reference, "copy", null, options, default));
        var operation = Ok(await store.GetOperationAsync(copy.Id, options, default));
        var range = Ok(await store.ListRangesAsync(products.Reference, options, default)).Items[0];
        var survival = Ok(await store.GetSurvivalAsync(options, default)).Databases.Single(report => report.Name == name);
        var cluster = Ok(await store.GetClusterAsync(options, default));
        return $"{tea.Value?.Price} {rows.Count} {operation.Kind} {range.Table} {survival.Shortfalls[0].Loss} {cluster.Nodes}";
    }

    private static T Ok<T>(GeoResult<T> result)
        where T : class => result.Value ?? throw new InvalidOperationException(result.Error!.Detail);

    internal sealed record Product(string Id, long Price);
}
