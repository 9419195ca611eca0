using System.Net;
using System.Text;
using Orleans.TestingHost;
using static OrleansGeo.Tests.Orleans.GeoTestCluster;

namespace OrleansGeo.Tests.Orleans;

public sealed class ClusterTests
{
    [Fact]
    public async Task Rows_are_available_through_every_silo_and_a_client()
    {
        await using var cluster = await StartAsync();
        IGeoStore[] stores = [cluster.Client, .. cluster.Silos.Select(StoreOn)];
        for (var i = 0; i < stores.Length; i++)
        {
            Ok(await PutAsync(stores[i], $"city-{i}", i));
        }

        foreach (var store in stores)
        {
            Assert.Equal(3, Ok(await GetAsync(store, "city-3")).Row["pop"].AsInt64());
            var page = Ok(await store.ScanAsync(City, new([], null, null, [], false, 10, null), ReadBound.Strong, Options, Cancellation));
            Assert.Equal(["city-0", "city-1", "city-2", "city-3"], page.Rows.Select(row => row.Key[0].AsString()));
            Assert.Equal(GeoErrorKind.NotFound, (await GetAsync(store, "nowhere")).Error?.Kind);
        }

        Assert.Equal(3, Ok(await cluster.Client.ListNodesAsync(Options, Cancellation)).Items.Length);
        Assert.True(Ok(await cluster.Client.GetReadinessAsync(Options, Cancellation)).Ready);
    }

    [Fact]
    public async Task Silo_sends_requests_to_its_own_node_and_to_others()
    {
        await using var cluster = await StartAsync();
        foreach (var silo in cluster.Silos)
        {
            // The grain runs on the called silo and returns its name.
            Assert.Equal(silo.Name, Ok(await StoreOn(silo).GetClusterAsync(Options, Cancellation)).Node);
            var read = await GetAsync(StoreOn(silo), "nowhere");
            Assert.Equal((await cluster.LeaderAsync()).Name, read.Meta.Leaseholder);
        }
    }

    [Fact]
    public async Task Rows_are_written_and_read_through_REST_on_every_silo()
    {
        await using var cluster = await StartAsync();
        foreach (var silo in cluster.Silos)
        {
            await using var app = await ServeAsync(silo);
            using var http = new HttpClient { BaseAddress = new(app.Urls.Single()) };
            var path = $"/v1/databases/geo/tables/city/rows/{silo.Name}";
            using var row = new StringContent("""{"pop":7}""", Encoding.UTF8, "application/json");
            using var put = await http.PutAsync(path, row, Cancellation);
            Assert.Equal(HttpStatusCode.Created, put.StatusCode);
            Assert.Contains("\"pop\":7", await http.GetStringAsync(path, Cancellation), StringComparison.Ordinal);
            using var ready = await http.GetAsync("/readyz", Cancellation);
            Assert.Equal(HttpStatusCode.OK, ready.StatusCode);
        }

        Assert.Equal(7, Ok(await GetAsync(cluster.Client, cluster.Silos[0].Name)).Row["pop"].AsInt64());
    }

    [Fact]
    public async Task Writes_continue_without_data_loss_when_the_leader_is_killed()
    {
        await using var cluster = await StartAsync();
        for (var i = 0; i < 20; i++)
        {
            Ok(await PutAsync(cluster.Client, $"before-{i}", i));
        }

        var leader = await cluster.LeaderAsync();
        var other = StoreOn(cluster.Silos.First(silo => silo.Name != leader.Name));
        await cluster.KillAsync(leader);
        Ok(await PutAsync(other, "after", 1));
        for (var i = 0; i < 20; i++)
        {
            Assert.Equal(i, Ok(await GetAsync(other, $"before-{i}")).Row["pop"].AsInt64());
        }
    }

    [Fact]
    public async Task Stopping_silo_first_transfers_the_ranges_that_it_leads()
    {
        await using var cluster = await StartAsync();
        Ok(await PutAsync(cluster.Client, "before", 1));
        var leader = await cluster.LeaderAsync();
        var other = StoreOn(cluster.Silos.First(silo => silo.Name != leader.Name));
        await cluster.StopAsync(leader);

        // A dead leader is detected only after the support duration. A lease that was transferred before needs no such wait.
        Ok(await PutAsync(other, "after", 2));
        Assert.Equal(1, Ok(await GetAsync(other, "before")).Row["pop"].AsInt64());
    }

    [Fact]
    public async Task New_silo_joins_the_cluster_and_is_a_member_after_a_restart()
    {
        await using var cluster = await StartAsync();
        Ok(await PutAsync(cluster.Client, "before", 1));
        var joined = await cluster.JoinAsync();
        await IsMemberAsync(cluster, joined);
        Assert.Equal(1, Ok(await GetAsync(StoreOn(joined), "before")).Row["pop"].AsInt64());
        Ok(await PutAsync(StoreOn(joined), "through it", 2));

        await cluster.RestartAsync(joined);
        joined = cluster.Silos.First(silo => silo.Name == joined.Name);
        await IsMemberAsync(cluster, joined);
        Assert.Equal(2, Ok(await GetAsync(StoreOn(joined), "through it")).Row["pop"].AsInt64());
    }

    private static async Task IsMemberAsync(GeoTestCluster cluster, InProcessSiloHandle joined)
    {
        await Eventually.HoldsAsync("the new node knows all nodes", async () =>
            (await StoreOn(joined).ListNodesAsync(Options, Cancellation)).Value?.Items.Length == 4);
        await Eventually.HoldsAsync("the new node is live", async () =>
            Ok(await StoreOn(cluster.Silos[0]).ListNodesAsync(Options, Cancellation))
                .Items.Any(node => node.Name == joined.Name && node.Live));
    }
}
