using Npgsql;

namespace OrleansGeo.Tests.Orleans.Applications;

/// <summary>The app host of <c>samples/aspire</c>, started as its documentation describes.</summary>
[Long]
public sealed class AspireSampleTests
{
    [Fact]
    public async Task App_host_runs_the_store_its_console_and_the_application()
    {
        using var host = await AppHostProcess.StartAsync(FreePorts.Next(AppHostProcess.Ports));
        await host.UntilAsync("Ann walks", async () => await host.SendAsync(HttpMethod.Post, 2, "/walkers/ann?steps=500") is not null);
        await host.UntilAsync(
            "the board has the walk",
            async () => (await host.SendAsync(HttpMethod.Get, 2, "/board"))?.Contains("\"ann\":500", StringComparison.Ordinal) == true);
        Assert.Contains("grain_state", await host.SendAsync(HttpMethod.Get, 1, "/v1/databases/walks"), StringComparison.Ordinal);
        Assert.Contains("<html", await host.SendAsync(HttpMethod.Get, 1, "/"), StringComparison.Ordinal);
        await using (var source = NpgsqlDataSource.Create(host.Output.Split("For Npgsql: ")[1].Split('\n')[0]))
        {
            await using var count = source.CreateCommand("SELECT count(*) > 0 FROM grain_state");
            Assert.Equal(true, await count.ExecuteScalarAsync(TestContext.Current.CancellationToken));
        }

        Assert.Equal(0, await host.TerminateAsync());
    }

    private sealed class AppHostProcess : ProductProcess
    {
        public const int Ports = 4;

        private static readonly TimeSpan s_timeout = TimeSpan.FromMinutes(4);
        private readonly int _port;
        private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false });

        private AppHostProcess(string script, int port, string program)
            : base("app host", new(script, [$"{port}", program]), s_timeout) => _port = port;

        public static async Task<AppHostProcess> StartAsync(int port)
        {
            var sample = Path.Combine(SourceTree.Root, "samples", "aspire");
            var output = new DirectoryInfo(AppContext.BaseDirectory);
            var program = Path.Combine(sample, "AppHost", "bin", output.Parent!.Name, output.Name, "OrleansGeo.Samples.AppHost.dll");
            var process = new AppHostProcess(Path.Combine(sample, "run.sh"), port, program);
            try
            {
                await process.UntilAsync("the silo answers", async () => !await FreePorts.RefusesAsync(process.At(2, "/")));
                return process;
            }
            catch
            {
                process.Dispose();
                throw;
            }
        }

        /// <summary>Returns the response of the program on a port after the first, or null if it has failed.</summary>
        public async Task<string?> SendAsync(HttpMethod method, int program, string path)
        {
            using var request = new HttpRequestMessage(method, At(program, path));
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

        private Uri At(int program, string path) => new($"http://127.0.0.1:{_port + program}{path}");
    }
}
