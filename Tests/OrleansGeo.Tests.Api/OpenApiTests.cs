using System.Text.Json;
using Microsoft.AspNetCore.OpenApi;
using Microsoft.Extensions.DependencyInjection;
using OrleansGeo.Api.OpenApi;

namespace OrleansGeo.Tests.Api;

public sealed class OpenApiTests
{
    [Fact]
    public async Task Checked_in_description_matches_the_generated_one()
    {
        var path = SourceTree.PathOf("Api/OrleansGeo.Api/openapi.json");
        var generated = await GeoOpenApi.RenderAsync();
        if (Environment.GetEnvironmentVariable("GEO_REWRITE") == "1")
        {
            await File.WriteAllTextAsync(path, generated, TestContext.Current.CancellationToken);
        }

        var checkedIn = await File.ReadAllTextAsync(path, TestContext.Current.CancellationToken);
        Assert.True(
            checkedIn == generated,
            "openapi.json is out of date: run this test with GEO_REWRITE=1 and review the diff\n"
            + FirstDifference(checkedIn, generated));
    }

    [Fact]
    public async Task Node_serves_the_same_description()
    {
        await using var api = await ApiFixture.StartAsync();
        var served = (await api.SendAsync("GET", "/openapi/v1.json")).Is(200).Json;
        Assert.StartsWith("3.1.", served.GetProperty("openapi").GetString(), StringComparison.Ordinal);
        Assert.True(JsonElement.DeepEquals(JsonElement.Parse(await GeoOpenApi.RenderAsync()), served));
    }

    [Fact]
    public async Task Description_is_rendered_once()
    {
        var renderings = 0;
        await using var api = await ApiFixture.StartAsync(services: services => services.Configure<OpenApiOptions>(
            GeoOpenApi.DocumentName,
            options => options.AddDocumentTransformer((_, _, _) => Task.FromResult(++renderings))));
        var first = (await api.SendAsync("GET", GeoOpenApi.DocumentPath)).Is(200).Body;
        Assert.Equal(first, (await api.SendAsync("GET", GeoOpenApi.DocumentPath)).Is(200).Body);
        Assert.Equal(1, renderings);
    }

    private static string FirstDifference(string a, string b) =>
        a.Split('\n').Zip(b.Split('\n')).Where(pair => pair.First != pair.Second).Select(pair => $"- {pair.First}\n+ {pair.Second}")
            .FirstOrDefault() ?? "(length)";
}
