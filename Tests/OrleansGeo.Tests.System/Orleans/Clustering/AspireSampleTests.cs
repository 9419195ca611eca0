using System.Diagnostics;
using OrleansGeo.Tests.Api.Demo;
using OrleansGeo.Tests.Membership.Postgres;
using OrleansGeo.Tests.Orleans.Documentation;

namespace OrleansGeo.Tests.Orleans.Clustering;

/// <summary>The app host of <c>samples/aspire</c>, started as its documentation describes.</summary>
[Collection(PostgresServers.Name)]
[Long]
public sealed class AspireSampleTests : IDisposable
{
    private readonly DirectoryInfo _folder =
        Directory.CreateDirectory(Path.Combine(PostgresServer.Temporary, $"geo-aspire-{Guid.NewGuid():N}"));

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public async Task Guest_book_keeps_its_rows_when_the_app_host_restarts()
    {
        Assert.SkipWhen(PostgresServer.Missing is not null, PostgresServer.Missing ?? "");
        var port = DemoFixture.NextPort();
        using (var first = await AppHostProcess.StartAsync(_folder, port))
        {
            await first.UntilAsync(
                "the entry is written", async () => await first.SendAsync(HttpMethod.Put, "/guests/ann?text=Hello") is not null);
            Assert.Equal(0, await first.TerminateAsync());
        }

        using var again = await AppHostProcess.StartAsync(_folder, port);
        string? guests = null;
        await again.UntilAsync("the entries are read", async () => (guests = await again.SendAsync(HttpMethod.Get, "/guests")) is not null);
        Assert.Equal("""[{"id":"ann","text":"Hello"}]""", guests);
        Assert.Equal(0, await again.TerminateAsync());
    }

    private sealed class AppHostProcess : ProductProcess
    {
        private const int Ports = 10;
        private static readonly TimeSpan s_timeout = TimeSpan.FromMinutes(4);
        private readonly int _port;
        private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false });

        private AppHostProcess(string script, string folder, int port, string program)
            : base("app host", new(script, [$"{port}", folder, program]), s_timeout) => _port = port;

        public static async Task<AppHostProcess> StartAsync(DirectoryInfo folder, int port)
        {
            var sample = Path.Combine(SourceTree.Root, "samples", "aspire");
            var output = new DirectoryInfo(AppContext.BaseDirectory);
            var program = Path.Combine(sample, "AppHost", "bin", output.Parent!.Name, output.Name, "OrleansGeo.Samples.AppHost.dll");
            var process = new AppHostProcess(Path.Combine(sample, "run.sh"), folder.FullName, port, program);
            try
            {
                await process.UntilAsync("the guest book answers", async () => !await FreePorts.RefusesAsync(process.At("/")));
                return process;
            }
            catch
            {
                process.Dispose();
                throw;
            }
        }

        /// <summary>Returns the response of the guest book, or null while a busy machine keeps it or the cluster from answering.</summary>
        public async Task<string?> SendAsync(HttpMethod method, string path)
        {
            using var request = new HttpRequestMessage(method, At(path));
            using var answer = await _http.SendAsync(request, Cancellation);
            return answer.IsSuccessStatusCode ? await answer.Content.ReadAsStringAsync(Cancellation) : null;
        }

        /// <summary>Stops the app host, and waits until everything that it started has stopped too.</summary>
        public async Task<int> TerminateAsync()
        {
            Posix.Signal(Id, "TERM");
            var code = await EndAsync();
            for (var port = _port; port < _port + Ports; port++)
            {
                await Eventually.HoldsAsync($"port {port} is closed", () => FreePorts.RefusesAsync(new($"http://127.0.0.1:{port}")));
            }

            return code;
        }

        // The app host must stop its programs itself.
        protected override void Dispose(bool disposing)
        {
            if (!HasEnded)
            {
                Posix.Signal(Id, "TERM");
                WaitForEnd();
            }

            base.Dispose(disposing);
            _http.Dispose();
        }

        private Uri At(string path) => new($"http://127.0.0.1:{_port + 6}{path}");
    }
}
