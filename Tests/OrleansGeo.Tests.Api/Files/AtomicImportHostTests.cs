using Microsoft.Extensions.DependencyInjection;
using OrleansGeo.Hosting;
using OrleansGeo.Requests;
using OrleansGeo.Tests.Api.Conformance;
using OrleansGeo.Tests.Engine;

namespace OrleansGeo.Tests.Api.Files;

/// <summary>Atomic imports in several regions, on a server without a node, and with a lost answer.</summary>
public sealed class AtomicImportHostTests
{
    private const string Path = "/v1/databases/d/tables/t";

    [Theory]
    [InlineData(null, "us-west1")]
    [InlineData("europe-west1", "europe-west1")]
    public async Task Row_without_a_region_is_placed_as_by_an_ordinary_import(string? header, string expected)
    {
        using var cluster = await VirtualCluster.StartAsync(WanTopology.Demo);
        await using var api =
            await StartAsync(cluster.StoreOf(4), """["us-east1","us-west1","europe-west1"]""", "LOCALITY REGIONAL BY ROW");
        (string, string)[] headers = header is null ? [] : [("Geo-Region", header)];
        (await api.SendAsync("POST", $"{Path}/rows:import?atomic=true", "id,n\n1,1\n"u8.ToArray(), headers)).Is(200);
        (await api.SendAsync("POST", $"{Path}/rows:import", "id,n\n2,2\n"u8.ToArray(), headers)).Is(200);
        var rows = (await api.SendAsync("GET", $"{Path}/rows:export")).Is(200).Text.Split('\n', StringSplitOptions.RemoveEmptyEntries);
        Assert.Equal([true, true], rows.Select(row => row.Contains(expected, StringComparison.Ordinal)));
    }

    [Fact]
    public async Task Rows_of_a_following_table_get_the_regions_of_their_parents()
    {
        using var cluster = await VirtualCluster.StartAsync(WanTopology.Demo);
        await using var api = await StartAsync(cluster.StoreOf(4), """["us-east1","us-west1","europe-west1"]""", """
            LOCALITY REGIONAL BY ROW; CREATE TABLE firms (id int PRIMARY KEY) LOCALITY REGIONAL BY ROW;
            INSERT INTO firms (id, region) VALUES (1, 'europe-west1'), (2, 'europe-west1');
            ALTER TABLE t SET LOCALITY REGIONAL BY ROW FOLLOWS firms (n)
            """.ReplaceLineEndings(" "));

        (await api.SendAsync("POST", $"{Path}/rows:import?atomic=true", "id,n,region\n1,1,\n2,2,us-east1\n"u8.ToArray())).Is(200);

        var rows = (await api.SendAsync("GET", $"{Path}/rows:export")).Is(200).Text.Split('\n', StringSplitOptions.RemoveEmptyEntries);
        Assert.Equal([true, true], rows.Select(static row => row.Contains("europe-west1", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task Server_without_a_node_refuses_it()
    {
        using var cluster = await VirtualCluster.StartAsync(VirtualCluster.OneRegion);
        await using var api = await StartAsync(new Loopback(cluster.StoreOf(1)));
        (await api.ImportAsync(Path, "id,n\n1,1\n", "atomic=true")).IsProblem(422, "not-supported", "atomic");
    }

    [Fact]
    public async Task Commit_without_an_answer_is_not_reported_as_failed()
    {
        using var cluster = await VirtualCluster.StartAsync(VirtualCluster.OneRegion);
        await using var api = await StartAsync(new LosesCommit(cluster.StoreOf(1)));
        var reply = await api.ImportAsync(Path, "id,n\n1,1\n", "atomic=true");
        Assert.Equal("outcome-unknown", reply.Json.GetProperty("code").GetString());
        Assert.Contains("Either all rows are written, or none", reply.Text, StringComparison.Ordinal);
        (await api.SendAsync("GET", $"{Path}/rows/1")).Is(200);
    }

    private static async Task<ApiFixture> StartAsync(IGeoStore store, string regions = """["us-east1"]""", string locality = "")
    {
        var api = await ApiFixture.StartAsync(services: services => services.AddSingleton(store));
        (await api.SendAsync("POST", "/v1/databases", $$"""{"name":"d","primaryRegion":"us-east1","regions":{{regions}}}""")).Is(201);
        var table = $$"""{"sql":"CREATE TABLE t (id int PRIMARY KEY, n int UNIQUE) {{locality}}"}""";
        (await api.SendAsync("POST", "/v1/databases/d/sql", table)).Is(200);
        return api;
    }

    private sealed class LosesCommit(IGeoStore node) : IForwardingStore
    {
        async Task<GeoResult<T>> IForwardingStore.AskAsync<T>(
            StoreRequest<T> request, RequestOptions options, CancellationToken cancellation)
        {
            var result = await request.CallAsync(node, options, cancellation);
            return request is ExecuteSqlBatch { Batch.Commands: [{ Text: "COMMIT" }] }
                ? new(null, new(GeoErrorKind.OutcomeUnknown, "outcome-unknown", "no answer"), result.Meta)
                : result;
        }
    }
}
