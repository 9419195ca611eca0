using System.Diagnostics.Metrics;
using System.IO.Enumeration;
using System.Runtime.CompilerServices;
using System.Text;
using OrleansGeo.Api.Observability;
using OrleansGeo.Security;
using OrleansGeo.Tests.Api.Demo;

namespace OrleansGeo.Tests.Api.Metrics;

public sealed class MetricsPageTests(DemoFixture demo) : IClassFixture<DemoFixture>
{
    private const string Rows = "/v1/databases/metered/tables/t/rows";

    [Fact]
    public async Task Page_of_a_node_has_the_standard_format_and_only_its_metrics()
    {
        await MakeTrafficAsync();
        var page = await PageAsync("n4");

        foreach (var family in page.Families.Values.Where(static one => MetricsList.IsOfNode(one.Name)))
        {
            Assert.All(
                family.Samples, static one => Assert.Equal(("n4", "us-west1", "us-west1-a"), (one["node"], one["region"], one["zone"])));
        }

        var requests = page.Families["http_server_request_duration_seconds"].Samples;
        Assert.Contains(requests, static one => one["http_route"] == "/v1/databases/{db}");
        Assert.NotEmpty(page.Families["dotnet_process_cpu_time_seconds_total"].Samples);
    }

    [Fact]
    public async Task Every_series_has_the_documented_name_kind_and_labels()
    {
        await MakeTrafficAsync();
        var list = MetricsList.Read().ToDictionary(static one => one.Name, StringComparer.Ordinal);
        var seen = new HashSet<string>(StringComparer.Ordinal);
        foreach (var node in demo.Host.Cluster.Nodes)
        {
            foreach (var family in (await PageAsync(node.Record.Name)).Families.Values)
            {
                Assert.True(list.TryGetValue(family.Name, out var listed), $"{family.Name} is not in docs/metrics.md");
                Assert.Equal(listed.Kind, family.Kind);
                Assert.All(family.Samples, one => Check(listed, one));
                _ = family.Samples.IsEmpty || seen.Add(family.Name);
            }
        }

        // Metrics for which a node always has a value.
        string[] steady =
        [
            "orleansgeo_gateway_request_duration_seconds", "orleansgeo_replication_commit_duration_seconds",
            "orleansgeo_storage_sync_duration_seconds", "orleansgeo_replication_proposals_total", "orleansgeo_replica_held",
            "orleansgeo_peer_rtt_seconds", "orleansgeo_closed_timestamp_lag_seconds", "orleansgeo_cluster_ranges_lost_with_region",
        ];
        Assert.Empty(steady.Except(seen));
    }

    [Fact]
    [Long]
    public async Task Survivable_failures_are_counted_before_and_after_a_zone_is_lost()
    {
        await MakeTrafficAsync();
        await UntilAsync("n9", "orleansgeo_cluster_ranges_lost_with_zone", static value => value == 0, ("lost_zone", "us-east1-b"));
        await UntilAsync("n9", "orleansgeo_peer_live", static value => value == 1, ("peer", "n1"));
        using (await demo.FaultAsync("""{"crash":{"node":"n1"}}"""))
        {
            await UntilAsync("n9", "orleansgeo_peer_live", static value => value == 0, ("peer", "n1"));

            // The table has its three voters in the three zones of the region. After the loss of one zone, no other may fail.
            await UntilAsync("n9", "orleansgeo_cluster_ranges_lost_with_zone", static value => value > 0, ("lost_zone", "us-east1-b"));
            await UntilAsync("n9", "orleansgeo_cluster_ranges_goal_unmet", static value => value > 0, ("goal", "zone"));
            Assert.Equal(0, await ValueAsync("n9", "orleansgeo_cluster_ranges_without_quorum"));
        }

        using (await demo.FaultAsync("""{"crash":{"node":"n2"}}"""))
        {
            await UntilAsync("n9", "orleansgeo_cluster_ranges_without_quorum", static value => value > 0);
        }

        await demo.HealAsync();
        await UntilAsync("n9", "orleansgeo_cluster_ranges_without_quorum", static value => value == 0);
        await UntilAsync("n9", "orleansgeo_cluster_ranges_goal_unmet", static value => value == 0, ("goal", "zone"));
    }

    [Fact]
    public async Task Documentation_lists_exactly_the_existing_instruments()
    {
        await MakeTrafficAsync();
        RuntimeHelpers.RunClassConstructor(
            typeof(OrleansGeo.Membership.RegisterClient).Assembly.GetType("OrleansGeo.Membership.RegisterMetrics", true)!.TypeHandle);
        RuntimeHelpers.RunClassConstructor(typeof(AuditMetrics).TypeHandle);
        RuntimeHelpers.RunClassConstructor(typeof(CertificateMetrics).TypeHandle);
        RuntimeHelpers.RunClassConstructor(typeof(OrleansGeo.Sdk.Providers.ProviderMetrics).TypeHandle);
        using var keys = new Meter("OrleansGeo.Keys");
        OrleansGeo.Api.Access.ExpiringKeys.AddMetric(keys, static () => []);
        var published = new SortedDictionary<string, ListedMetric>(StringComparer.Ordinal);
        using (var listener = new MeterListener())
        {
            listener.InstrumentPublished = (instrument, _) =>
            {
                if (GeoTelemetry.Meters.Any(meter => FileSystemName.MatchesSimpleExpression(meter, instrument.Meter.Name)))
                {
                    published[instrument.Name] = Describe(instrument);
                }
            };
            listener.Start();
        }

        var listed = MetricsList.Read().ToDictionary(static one => one.Instrument, StringComparer.Ordinal);
        Assert.Equal(published.Keys, listed.Keys.Order(StringComparer.Ordinal));
        foreach (var (name, is_) in published)
        {
            // PrometheusEndpointTests derive the name on the page from these two.
            Assert.Equal((is_.Kind, is_.Unit), (listed[name].Kind, listed[name].Unit));
            if (name.StartsWith("orleansgeo.", StringComparison.Ordinal))
            {
                Assert.Equal(is_.Meaning, listed[name].Meaning);
            }
        }
    }

    private static void Check(ListedMetric listed, Sample sample)
    {
        var own = MetricsList.IsOfNode(listed.Name);
        var labels = sample.Labels.Select(static label => label.Name).Where(static name => name != "le")
            .Except(listed.OptionalLabels, StringComparer.Ordinal);
        Assert.Equal((own ? MetricsList.NodeLabels : []).Concat(listed.Labels).Order(), labels.Order());
    }

    private static ListedMetric Describe(Instrument instrument)
    {
        var kind = instrument.GetType().Name.Split('`')[0] switch
        {
            "Histogram" => "histogram",
            "Counter" or "ObservableCounter" => "counter",
            _ => "gauge",
        };
        return new("", instrument.Name, kind, instrument.Unit ?? "", [], [], instrument.Description ?? "");
    }

    private async Task MakeTrafficAsync()
    {
        await SendAsync("POST", "/v1/databases", """{"name":"metered","primaryRegion":"us-east1","regions":["us-east1"]}""");
        await SendAsync(
            "POST", "/v1/databases/metered/tables", """{"name":"t","primaryKey":["k"],"columns":[{"name":"k","type":"string"}]}""");
        foreach (var node in demo.Host.Cluster.Nodes)
        {
            using var put = await SendAsync("PUT", $"{Rows}/{node.Record.Name}", "{}", node.Record.Name);
            Assert.True(put.IsSuccessStatusCode);
            using var got = await demo.Http.GetAsync(demo.At(node.Record.Name, "/v1/databases/metered"));
        }
    }

    private Task<HttpResponseMessage> SendAsync(string method, string path, string body, string node = "n1") =>
        demo.SendAsync(() => new(new HttpMethod(method), demo.At(node, path))
        {
            Content = new StringContent(body, Encoding.UTF8, "application/json"),
        });

    private async Task<PrometheusPage> PageAsync(string node)
    {
        using var reply = await demo.Http.GetAsync(demo.At(node, "/metrics"));
        Assert.Equal("text/plain; version=0.0.4; charset=utf-8", reply.Content.Headers.ContentType!.ToString());
        return PrometheusPage.Parse(await reply.Content.ReadAsStringAsync());
    }

    private async Task<double> ValueAsync(string node, string name, params (string Name, string Value)[] labels) =>
        (await PageAsync(node)).Families[name].Samples.Single(one => labels.All(label => one[label.Name] == label.Value)).Value;

    // A node updates these metrics once a second. A metric without a value has no series.
    private Task<Sample?> UntilAsync(string node, string name, Func<double, bool> good, params (string Name, string Value)[] labels) =>
        Eventually.GetAsync(
            $"{node} reports the expected value of {name}",
            async () => (await PageAsync(node)).Families.GetValueOrDefault(name)?.Samples
                .FirstOrDefault(one => labels.All(label => one[label.Name] == label.Value)),
            sample => sample is not null && good(sample.Value));
}
