using System.Net;
using System.Net.Http.Json;
using System.Text;
using System.Text.Json;
using OrleansGeo.Demo;
using OrleansGeo.Demo.Silos;
using OrleansGeo.Tests.Api.Access;

namespace OrleansGeo.Tests.Api.Demo;

/// <summary>Tests of the demo through its real ports.</summary>
[Collection(SharedDemo.Name)]
public sealed class DemoTests(DemoFixture demo)
{
    [Fact]
    public async Task Every_node_has_a_port_and_the_load_balancer_uses_all_nodes()
    {
        foreach (var node in demo.Host.Cluster.Nodes)
        {
            var cluster = await demo.Http.GetFromJsonAsync<JsonElement>(new Uri(node.Address, "/v1/cluster"),
                TestContext.Current.CancellationToken);
            Assert.Equal(node.Record.Name, cluster.GetProperty("node").GetString());
            Assert.Equal(node.Record.Region, cluster.GetProperty("region").GetString());
            await demo.UntilAsync(new Uri(node.Address, "/readyz"), static reply => reply.StatusCode == HttpStatusCode.OK);
        }

        var ready = JsonElement.Parse(
            await demo.UntilAsync(demo.At("/readyz"), static reply => reply.StatusCode == HttpStatusCode.OK));
        Assert.True(ready.GetProperty("ready").GetBoolean());
    }

    [Fact]
    public async Task Console_of_a_node_shows_the_cost_of_rows_from_that_node()
    {
        using (var client = new DemoClient())
        {
            await Movr.EnsureAsync(demo.Host, client, TestContext.Current.CancellationToken);
        }

        var europe = demo.Host.Cluster.Nodes.First(static node => node.Record.Region == "europe-west1");
        var address = new Uri(europe.Address, "/console/tables/movr/payments/rows");

        await Eventually.GetAsync(
            "a page in Europe shows one round trip for rows in America",
            () => demo.UntilAsync(address, static reply => reply.StatusCode == HttpStatusCode.OK),
            static page => page.Contains("1 round trip", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Printed_commands_work_in_order()
    {
        using (var client = new DemoClient())
        {
            await Movr.EnsureAsync(demo.Host, client, TestContext.Current.CancellationToken);
        }

        var printed = new StringWriter();
        DemoBanner.Print(DemoOutput.ForWriter(printed), demo.Host, new());
        var lines = printed.ToString().Split('\n').Where(static line => line.StartsWith("curl ", StringComparison.Ordinal)).ToArray();
        var answers = new List<string>();
        foreach (var line in lines.Select(CurlLine.Parse))
        {
            if (line.Retries)
            {
                answers.Add(await demo.UntilAsync(line.ToRequest, static reply => reply.IsSuccessStatusCode));
                continue;
            }

            using var reply = await demo.SendAsync(line.ToRequest);
            answers.Add(await reply.EnsureSuccessStatusCode().Content.ReadAsStringAsync(TestContext.Current.CancellationToken));
        }

        Assert.Equal(5, lines.Length);
        Assert.Equal(7, JsonElement.Parse(answers[1]).GetProperty("percent").GetInt32());
        Assert.Equal("""["n1","n2","n3"]""", JsonElement.Parse(answers[2]).GetProperty("crashed").GetRawText());

        // The leader has just crashed, so curl has to repeat this one.
        Assert.True(CurlLine.Parse(lines[3]).Retries);
        Assert.Equal(7, JsonElement.Parse(answers[3]).GetProperty("id").GetInt32());
        Assert.Equal("[]", JsonElement.Parse(answers[4]).GetProperty("crashed").GetRawText());
        await demo.HealAsync();
    }

    [Fact]
    public async Task Port_of_a_crashed_node_refuses_connections_until_it_is_restarted()
    {
        using var crashed = await demo.FaultAsync("""{"crash":{"node":"n5"}}""", demo.At("n5", FaultInjector.Path));
        Assert.Equal(HttpStatusCode.OK, crashed.StatusCode);
        Assert.True(await FreePorts.RefusesAsync(demo.At("n5", "/")));
        Assert.Equal("""["n5"]""", (await demo.FaultsAsync()).GetProperty("crashed").GetRawText());

        using var restarted = await demo.FaultAsync("""{"restart":{"zone":"us-west1-b"}}""", demo.At("n9", FaultInjector.Path));
        Assert.Equal(HttpStatusCode.OK, restarted.StatusCode);
        Assert.False(await FreePorts.RefusesAsync(demo.At("n5", "/")));
        await demo.UntilAsync(demo.At("n5", "/readyz"), static reply => reply.StatusCode == HttpStatusCode.OK);
        await demo.HealAsync();
    }

    [Fact]
    public async Task Lost_range_makes_the_cluster_unhealthy_but_nodes_stay_ready()
    {
        await CreateTableAsync("home");
        using (await demo.FaultAsync("""{"crash":{"region":"us-east1"}}"""))
        {
            var health = await demo.UntilAsync(
                demo.At("n4", "/v1/cluster/health"),
                static reply => reply.StatusCode == HttpStatusCode.ServiceUnavailable);
            Assert.Contains("home.kv", health, StringComparison.Ordinal);
            foreach (var ready in new[] { demo.At("n4", "/readyz"), demo.At("n9", "/readyz"), demo.At("/readyz") })
            {
                using var answer = await demo.Http.GetAsync(ready, TestContext.Current.CancellationToken);
                Assert.Equal(HttpStatusCode.OK, answer.StatusCode);
            }
        }

        await demo.HealAsync();
    }

    [Fact]
    public async Task Draining_node_is_not_ready()
    {
        var drain = demo.At("/v1/nodes/n4/drain");
        await demo.UntilAsync(() => new(HttpMethod.Post, drain), static reply => reply.IsSuccessStatusCode);
        var answer = await demo.UntilAsync(
            demo.At("n4", "/readyz"), static reply => reply.StatusCode == HttpStatusCode.ServiceUnavailable);
        Assert.Equal("""{"ready":false,"reasons":["this node is draining"]}""", answer);
        await demo.UntilAsync(() => new(HttpMethod.Delete, drain), static reply => reply.IsSuccessStatusCode);
        await demo.UntilAsync(demo.At("n4", "/readyz"), static reply => reply.IsSuccessStatusCode);
        await demo.HealAsync();
    }

    [Fact]
    [Long]
    public async Task Node_that_was_declared_dead_during_its_start_starts_again()
    {
        var cluster = demo.Host.Cluster;
        var node = cluster.Find("n9")!;
        var before = node.Silo.Node!.Node.Incarnation.Value;
        await cluster.CrashAsync([node]);
        var start = cluster.RestartAsync([node]);
        ((ISiloEvents)cluster).Evicted(node.Silo);
        await start;
        await Eventually.HoldsAsync("n9 has started twice", () => node.Silo.Node?.Node.Incarnation.Value == before + 2);

        await demo.HealAsync();
    }

    [Fact]
    public async Task Turn_that_runs_during_a_crash_keeps_its_storage()
    {
        var node = demo.Host.Cluster.Find("n8")!;
        var running = node.Silo.Node!;
        var began = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var failure = new TaskCompletionSource<Exception?>(TaskCreationOptions.RunContinuationsAsynchronously);
        using var crashed = new ManualResetEventSlim();
        running.Post(() =>
        {
            began.SetResult();
            crashed.Wait();
            failure.SetResult(Record.Exception(() => running.Node.Storage.TryGet([1], out _)));
        });
        await began.Task;
        await demo.Host.Cluster.CrashAsync([node]);
        crashed.Set();

        var thrown = await failure.Task;
        await demo.HealAsync();
        Assert.Null(thrown);
    }

    [Fact]
    public async Task Limit_of_open_transactions_applies_to_each_caller()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "NOT TESTED: two callers without keys, which loopback has on Linux only.");
        await CreateTableAsync("open");
        using var greedy = LoopbackCaller.From("127.0.0.3", demo.At("n5", "/"));
        using var modest = LoopbackCaller.From("127.0.0.4", demo.At("n5", "/"));
        foreach (var some in Enumerable.Range(0, 2_500).Chunk(50))
        {
            await Task.WhenAll(some.Select(async _ => Assert.Equal(HttpStatusCode.Created, await BeginAsync(greedy))));
        }

        Assert.Equal(HttpStatusCode.TooManyRequests, await BeginAsync(greedy));
        Assert.Equal(HttpStatusCode.Created, await BeginAsync(modest));

        // Open transactions end with their node.
        using (await demo.FaultAsync("""{"crash":{"node":"n5"}}"""))
        {
            await demo.HealAsync();
        }

        static async Task<HttpStatusCode> BeginAsync(HttpClient client)
        {
            using var body = new StringContent("""{"idleTimeoutMs":600000}""", Encoding.UTF8, "application/json");
            using var answer = await client.PostAsync("/v1/databases/open/transactions/begin", body, TestContext.Current.CancellationToken);
            return answer.StatusCode;
        }
    }

    [Fact]
    public async Task Load_balancer_serves_its_own_pages_but_not_pages_of_other_origins()
    {
        foreach (var at in new[] { demo.At(FaultInjector.Path), demo.At("n5", FaultInjector.Path), demo.At("/v1/cluster") })
        {
            Assert.Equal(HttpStatusCode.OK, await AskAsync(at, "Origin", at.GetLeftPart(UriPartial.Authority)));
            Assert.Equal(HttpStatusCode.OK, await AskAsync(at, "Sec-Fetch-Site", "same-origin"));
            Assert.Equal(HttpStatusCode.Forbidden, await AskAsync(at, "Origin", "https://evil.example"));
            Assert.Equal(HttpStatusCode.Forbidden, await AskAsync(at, "Sec-Fetch-Site", "cross-site"));
            Assert.Equal(HttpStatusCode.Forbidden, await AskAsync(at, "Host", "evil.example"));
        }

        async Task<HttpStatusCode> AskAsync(Uri at, string header, string value)
        {
            using var request = new HttpRequestMessage(HttpMethod.Get, at);
            request.Headers.TryAddWithoutValidation(header, value);
            using var answer = await demo.Http.SendAsync(request, TestContext.Current.CancellationToken);
            return answer.StatusCode;
        }
    }

    [Fact]
    public async Task Load_balancer_uses_the_nearest_running_node()
    {
        await AssertForwardsToAsync("n1");
        using (await demo.FaultAsync("""{"crash":{"node":"n1"}}"""))
        {
            await AssertForwardsToAsync("n2");
        }

        using (await demo.FaultAsync("""{"crash":{"region":"us-east1"}}"""))
        {
            await AssertForwardsToAsync("n7");
        }

        await demo.HealAsync();
        await AssertForwardsToAsync("n1");
    }

    [Fact]
    public async Task Load_balancer_waits_while_all_nodes_miss_their_health_checks()
    {
        foreach (var node in demo.Host.Cluster.Nodes)
        {
            using var paused = await demo.FaultAsync($$$"""{"pause":{"node":"{{{node.Record.Name}}}","ms":600000}}""");
            paused.EnsureSuccessStatusCode();
        }

        await Eventually.HoldsAsync("no node answers", () => demo.Host.Backends.All(static node => node.Lost.IsCancellationRequested));
        var asked = demo.Http.GetAsync(demo.At("/openapi/v1.json"), TestContext.Current.CancellationToken);
        await demo.UntilAsync(demo.At("/readyz"), static reply => reply.StatusCode == HttpStatusCode.ServiceUnavailable);
        await demo.HealAsync();

        using var answer = await asked;
        Assert.Equal(HttpStatusCode.OK, answer.StatusCode);
    }

    [Fact]
    public async Task Load_balancer_does_not_change_path_body_and_headers()
    {
        await CreateTableAsync("paths");
        var row = demo.At("/v1/databases/paths/tables/kv/rows/a%2Fb%25%20c");
        await demo.ExpectAsync(HttpStatusCode.Created, () => Put(row, "x/y"));
        var direct = await demo.ExpectAsync(HttpStatusCode.OK, () => new(HttpMethod.Get, demo.At("n6", row.PathAndQuery)));
        Assert.Equal("""{"k":"a/b% c","v":"x/y"}""", direct);
        using var refused = await demo.SendAsync(() =>
        {
            var conditional = Put(row, "z");
            conditional.Headers.TryAddWithoutValidation("If-None-Match", "*");
            return conditional;
        });
        Assert.Equal(HttpStatusCode.PreconditionFailed, refused.StatusCode);
        Assert.Equal("application/problem+json", refused.Content.Headers.ContentType?.MediaType);
    }

    [Fact]
    public async Task Faults_are_listed_and_healed_and_cut_off_nodes_serve_stale_reads()
    {
        await CreateTableAsync("cut");
        const string Row = "/v1/databases/cut/tables/kv/rows/k";
        await demo.ExpectAsync(HttpStatusCode.Created, () => Put(demo.At(Row), "here"));
        await demo.UntilAsync(() => Stale(Row), static reply => reply.IsSuccessStatusCode);

        using (await demo.FaultAsync("""{"pause":{"node":"n4","ms":600000}}"""))
        using (await demo.FaultAsync("""{"partition":{"regions":["europe-west1"],"direction":"both"}}"""))
        using (await demo.FaultAsync("""{"clock":{"node":"n2","jumpMs":-288000}}"""))
        {
            var faults = await demo.FaultsAsync();
            Assert.Equal("""["n4"]""", faults.GetProperty("paused").GetRawText());
            Assert.Equal("""[{"regions":["europe-west1"],"direction":"both"}]""", faults.GetProperty("partitions").GetRawText());
            Assert.Equal("""{"n2":-288000}""", faults.GetProperty("clocks").GetRawText());
        }

        await demo.UntilAsync(demo.At("n7", "/v1/cluster/health"), static reply => reply.StatusCode == HttpStatusCode.ServiceUnavailable);
        var stale = await demo.ExpectAsync(HttpStatusCode.OK, () => Stale(Row));
        Assert.Equal("""{"k":"k","v":"here"}""", stale);
        await demo.HealAsync();
        Assert.Equal("""{"crashed":[],"paused":[],"partitions":[],"clocks":{}}""", (await demo.FaultsAsync()).GetRawText());
    }

    [Theory]
    [InlineData("{}", "body")]
    [InlineData("[]", "body")]
    [InlineData("""{"bang":1}""", "bang")]
    [InlineData("""{"crash":{"node":"n1"},"restart":{"node":"n1"}}""", "body")]
    [InlineData("""{"crash":{"node":"n10"}}""", "crash.node")]
    [InlineData("""{"crash":{"zone":"a"}}""", "crash.zone")]
    [InlineData("""{"restart":{"region":7}}""", "restart.region")]
    [InlineData("""{"crash":{}}""", "crash")]
    [InlineData("""{"crash":{"node":"n1","region":"us-east1"}}""", "crash")]
    [InlineData("""{"crash":{"node":"n1","now":true}}""", "crash.now")]
    [InlineData("""{"pause":{"node":"n1"}}""", "pause.ms")]
    [InlineData("""{"pause":{"node":"n1","ms":0}}""", "pause.ms")]
    [InlineData("""{"partition":{"regions":["mars"],"direction":"both"}}""", "partition.regions[0]")]
    [InlineData("""{"partition":{"regions":[],"direction":"both"}}""", "partition.regions")]
    [InlineData("""{"partition":{"regions":["us-east1","us-west1","europe-west1"],"direction":"in"}}""", "partition.regions")]
    [InlineData("""{"partition":{"regions":["us-east1"],"direction":"up"}}""", "partition.direction")]
    [InlineData("""{"clock":{"node":"n1","jumpMs":"later"}}""", "clock.jumpMs")]
    public async Task Error_of_an_invalid_fault_names_the_field_and_nothing_fails(string body, string field)
    {
        using var refused = await demo.FaultAsync(body);
        var problem = await refused.Content.ReadFromJsonAsync<JsonElement>(TestContext.Current.CancellationToken);
        Assert.Equal(422, problem.GetProperty("status").GetInt32());
        Assert.Equal(HttpStatusCode.UnprocessableEntity, refused.StatusCode);
        Assert.Equal("application/problem+json", refused.Content.Headers.ContentType?.MediaType);
        Assert.Equal(field, problem.GetProperty("field").GetString());
        Assert.Equal("""{"crashed":[],"paused":[],"partitions":[],"clocks":{}}""", (await demo.FaultsAsync()).GetRawText());
    }

    private static HttpRequestMessage Put(Uri row, string value) =>
        new(HttpMethod.Put, row) { Content = JsonContent.Create(new { v = value }) };

    private HttpRequestMessage Stale(string row)
    {
        var request = new HttpRequestMessage(HttpMethod.Get, demo.At("n8", row));
        request.Headers.TryAddWithoutValidation("Geo-Consistency", "bounded;max-ms=3600000;local-only");
        return request;
    }

    // A busy machine can fail a health check of the nearest node, and the load balancer then rightly uses another one. So the wait is for a
    // series of requests during which the checks found nothing new. It does not look at the nodes that answered.
    private async Task AssertForwardsToAsync(string node)
    {
        var backends = demo.Host.Backends;
        var nearest = backends.Single(backend => backend.Node.Record.Name == node);
        var used = new HashSet<string>();
        await Eventually.HoldsAsync($"the health checks prefer no node to {node}", async () =>
        {
            var changes = backends.Sum(static backend => backend.Changes);
            var isBest = !nearest.Lost.IsCancellationRequested && (nearest.IsReady || !backends.Any(static backend => backend.IsReady));
            used.Clear();
            for (var i = 0; isBest && i < 10; i++)
            {
                using var reply = await demo.Http.GetAsync(demo.At("/v1/cluster"));
                var cluster = await reply.EnsureSuccessStatusCode().Content.ReadFromJsonAsync<JsonElement>();
                used.UnionWith([cluster.GetProperty("node").GetString()!, .. reply.Headers.GetValues(DemoLoadBalancer.ForwardedHeader)]);
            }

            return isBest && changes == backends.Sum(static backend => backend.Changes);
        });
        Assert.Equal(node, Assert.Single(used));
    }

    private async Task CreateTableAsync(string name)
    {
        var database = $$"""{"name":"{{name}}","primaryRegion":"us-east1","regions":["us-east1","us-west1","europe-west1"]}""";
        const string Table = """{"name":"kv","columns":[{"name":"k","type":"string"},{"name":"v","type":"string"}],"primaryKey":["k"]}""";
        foreach (var (path, body) in new[] { ("/v1/databases", database), ($"/v1/databases/{name}/tables", Table) })
        {
            await demo.ExpectAsync(
                HttpStatusCode.Created,
                () => new(HttpMethod.Post, demo.At(path)) { Content = new StringContent(body, Encoding.UTF8, "application/json") });
        }
    }
}
