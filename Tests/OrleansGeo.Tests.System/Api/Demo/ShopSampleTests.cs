using System.Net;
using System.Text.Json;

namespace OrleansGeo.Tests.Api.Demo;

/// <summary>The three shops of <c>samples/shop</c>, started as their documentation describes, on a demo that is running.</summary>
[Collection(SharedDemo.Name)]
[Long]
public sealed class ShopSampleTests(DemoFixture demo)
{
    [Fact]
    public async Task Shops_sell_the_last_piece_once_and_continue_without_a_region()
    {
        using var shops = await ShopProcesses.StartAsync(demo.Host.Url.Port);

        // A customer who buys in Europe sees the order immediately, there and in another region.
        using var ann = await shops.RegisterAsync("ann", "europe-west1");
        await ann.FillCartAsync("tea", "tea");
        Assert.Equal(HttpStatusCode.OK, await ann.OrderAsync());
        Assert.Equal([9.00m], await ann.OrdersAsync());
        Assert.Equal([9.00m], await ann.OrdersAsync("us-west1"));

        // There is one teapot, and customers of two regions order it at the same time.
        using var bob = await shops.RegisterAsync("bob", "us-east1");
        using var cleo = await shops.RegisterAsync("cleo", "us-west1");
        await Task.WhenAll(bob.FillCartAsync("teapot", "tea"), cleo.FillCartAsync("teapot", "tea"));
        var answers = await Task.WhenAll(bob.OrderAsync(), cleo.OrderAsync());
        Assert.Equal([HttpStatusCode.OK, HttpStatusCode.Conflict], answers.Order());
        Assert.Equal([42.50m], [.. await bob.OrdersAsync(), .. await cleo.OrdersAsync()]);

        // The shop in Europe continues when all nodes there are lost. Until other nodes lead, it may answer that it is not available.
        using (await demo.FaultAsync("""{"crash":{"region":"europe-west1"}}"""))
        {
            await shops.UntilAsync("the cart is filled", () => ann.TryFillCartAsync("tea"));
            await shops.UntilAsync("the order is placed", async () => await ann.OrderAsync() != HttpStatusCode.ServiceUnavailable);
            await shops.UntilAsync("the order is listed", async () => await ann.OrdersAsync() is [9.00m, 4.50m]);
        }

        await demo.HealAsync();
        await shops.StopAsync();
    }

    private sealed class ShopProcesses : ProductProcess
    {
        private static readonly string[] s_regions = ["us-east1", "us-west1", "europe-west1"];
        private readonly int _port;

        private ShopProcesses(string script, int demo, int port, string program)
            : base("shops", new(script, [$"{demo}", $"{port}", program]), TimeSpan.FromSeconds(90)) => _port = port;

        public static async Task<ShopProcesses> StartAsync(int demo)
        {
            var program = SourceTree.AssemblyOf("samples/shop", "OrleansGeo.Samples.Shop");
            var shops = new ShopProcesses(SourceTree.PathOf("samples/shop/run.sh"), demo, DemoFixture.NextPort(), program);
            await shops.UntilAsync("they are open", () => Task.FromResult(
                shops.Output.Contains("The shops are open", StringComparison.Ordinal)));
            return shops;
        }

        public Uri At(string region, string path) => new($"http://127.0.0.1:{_port + 1 + Array.IndexOf(s_regions, region)}{path}");

        public async Task<Customer> RegisterAsync(string name, string region)
        {
            var customer = new Customer(this, name, region);
            var (status, answer) = await customer.SendAsync(HttpMethod.Post, $"/customers/{name}?name={name}");
            Assert.True(status == HttpStatusCode.OK, $"{status}: {answer}");
            Assert.Equal(region, JsonElement.Parse(answer).GetProperty("region").GetString());
            return customer;
        }

        public async Task StopAsync()
        {
            Terminate();
            Assert.Equal(0, await EndAsync());
            foreach (var region in s_regions)
            {
                Assert.True(await FreePorts.RefusesAsync(At(region, "/")), $"the shop in {region} is still running");
            }
        }

        // The script must stop the shops itself. Killing it would leave them running.
        protected override void Dispose(bool disposing)
        {
            if (!HasEnded)
            {
                Terminate();
                WaitForEnd();
            }

            base.Dispose(disposing);
        }

        private void Terminate() => Posix.Signal(Id, "TERM", mayFail: true);
    }

    /// <summary>A customer with a browser, which keeps cookies.</summary>
    private sealed class Customer(ShopProcesses shops, string name, string home) : IDisposable
    {
        private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false });

        public void Dispose() => _http.Dispose();

        public async Task FillCartAsync(params string[] items) => Assert.True(await TryFillCartAsync(items));

        public async Task<bool> TryFillCartAsync(params string[] items)
        {
            var (status, _) = await SendAsync(HttpMethod.Put, $"/carts/{name}?item={string.Join("&item=", items)}");
            return status == HttpStatusCode.OK;
        }

        public async Task<HttpStatusCode> OrderAsync() => (await SendAsync(HttpMethod.Post, $"/orders/{name}")).Status;

        /// <summary>Returns the totals of the orders, or nothing while they cannot be read.</summary>
        public async Task<decimal[]> OrdersAsync(string? region = null)
        {
            var (status, answer) = await SendAsync(HttpMethod.Get, $"/orders/{name}", region);
            return status == HttpStatusCode.OK
                ? [.. JsonElement.Parse(answer).EnumerateArray().Select(static order => order.GetProperty("total").GetDecimal())]
                : [];
        }

        public async Task<(HttpStatusCode Status, string Answer)> SendAsync(HttpMethod method, string path, string? region = null)
        {
            using var request = new HttpRequestMessage(method, shops.At(region ?? home, path));
            using var response = await _http.SendAsync(request, TestContext.Current.CancellationToken);
            return (response.StatusCode, await response.Content.ReadAsStringAsync(TestContext.Current.CancellationToken));
        }
    }
}
