using System.Diagnostics;
using System.Text;
using Microsoft.Extensions.DependencyInjection;
using OrleansGeo.Tests.Hosting;

namespace OrleansGeo.Tests.Api.Files;

/// <summary>Measures imports and exports over REST, with three nodes in memory.</summary>
[Long]
public sealed class FileSpeedTests
{
    private const int Rows = 100_000;

    [Fact]
    public async Task Rows_per_second_are_printed()
    {
        await using var cluster = await RealTimeCluster.StartAsync("us-east1");
        await using var api = await ApiFixture.StartAsync(services: services => services.AddSingleton(cluster.Store));
        (await api.SendAsync("POST", "/v1/databases", """{"name":"d","primaryRegion":"us-east1","regions":["us-east1"]}""")).Is(201);
        var csv = new StringBuilder("id;name;price;paid;day\n");
        for (var i = 0; i < Rows; i++)
        {
            csv.Append($"{i};\"Customer {i}; Berlin\";{i % 1_000},{i % 100:D2};{i % 2 == 0};{1 + (i % 28)}.03.2024\n");
        }

        const string Table = "/v1/databases/d/tables/orders";
        await MeasureAsync("dry run that finds the types", () => ImportAsync(csv.ToString(), "dryRun=true&create=true"));
        await MeasureAsync("dry run of CSV", () => ImportAsync(csv.ToString(), "dryRun=true"));
        await MeasureAsync("import of CSV", () => ImportAsync(csv.ToString(), ""));
        var exported = "";
        await MeasureAsync("export of CSV", () => api.ExportAsync(Table));
        await MeasureAsync("export of NDJSON", async () => exported = await api.ExportAsync(Table, "format=ndjson"));
        await MeasureAsync("dry run of NDJSON", () => ImportAsync(exported, "dryRun=true"));

        async Task ImportAsync(string text, string query) =>
            Assert.True((await api.ImportAsync(Table, text, query)).Counts() is { Rows: Rows, Failed: 0 });
    }

    private static async Task MeasureAsync(string what, Func<Task> work)
    {
        var began = Stopwatch.GetTimestamp();
        await work();
        TestContext.Current.SendDiagnosticMessage($"{what}: {Rows / Stopwatch.GetElapsedTime(began).TotalSeconds:N0} rows/s");
    }
}
