using System.Diagnostics;
using System.Globalization;
using System.Net;
using OrleansGeo.Tests.Membership.Postgres;

namespace OrleansGeo.Tests.Orleans.Clustering;

/// <summary>The program of <c>samples/own-silo</c>, started as its documentation describes.</summary>
[Collection(PostgresServers.Name)]
[Long]
public sealed class OwnSiloSampleTests : IDisposable
{
    private readonly DirectoryInfo _folder =
        Directory.CreateDirectory(Path.Combine(PostgresServer.Temporary, $"geo-sample-{Guid.NewGuid():N}"));

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public async Task Sample_keeps_its_states_when_it_is_killed_and_restarted()
    {
        Assert.SkipWhen(PostgresServer.Missing is not null, PostgresServer.Missing ?? "");
        var port = NextPorts();
        using (var first = await SampleProcess.StartAsync(_folder, port))
        {
            Assert.Equal("""["tea"]""", await first.SendAsync(HttpMethod.Post, "/carts/ann/tea"));
            Assert.Equal("""["tea","cups"]""", await first.SendAsync(HttpMethod.Post, "/carts/ann/cups"));
            Assert.Equal("1", await first.SendAsync(HttpMethod.Post, "/visits/ann"));
            await first.KillAsync();
        }

        using var again = await SampleProcess.StartAsync(_folder, port);
        Assert.Equal("""["tea","cups"]""", await again.SendAsync(HttpMethod.Get, "/carts/ann"));
        Assert.Equal("2", await again.SendAsync(HttpMethod.Post, "/visits/ann"));
        var rows = await again.SendAsync(HttpMethod.Get, "/v1/databases/shop/tables/grain_state/rows");
        Assert.Contains("\"grainKey\":\"ann\"", rows, StringComparison.Ordinal);
        Assert.Equal(0, await again.TerminateAsync());
    }

    [Fact]
    public async Task Script_names_a_missing_program()
    {
        var (code, errors) = await RunAsync(_folder.FullName, path: "");
        Assert.Equal((3, "sample: curl is missing; install your system's package.\n"), (code, errors));
    }

    [Fact]
    public async Task Script_refuses_a_folder_that_PostgreSQL_cannot_enter()
    {
        Assert.SkipWhen(PostgresServer.Missing is not null, PostgresServer.Missing ?? "");
        Assert.SkipUnless(Environment.IsPrivilegedProcess, "NOT TESTED: PostgreSQL has a user of its own only where root starts it.");

        // Only the owner can enter this folder.
        var closed = Directory.CreateTempSubdirectory("geo-sample-");
        try
        {
            var (code, errors) = await RunAsync(Path.Combine(closed.FullName, "sample"), Environment.GetEnvironmentVariable("PATH"));
            Assert.Equal(2, code);
            Assert.Contains("--dir /var/tmp/geo", errors, StringComparison.Ordinal);
        }
        finally
        {
            closed.Delete(recursive: true);
        }
    }

    private static async Task<(int Code, string Errors)> RunAsync(string folder, string? path)
    {
        var start = new ProcessStartInfo("/bin/bash", [SourceTree.PathOf("samples/own-silo/run.sh"), folder, $"{NextPorts()}", "true"])
        {
            RedirectStandardError = true,
            UseShellExecute = false,
        };
        start.Environment["PATH"] = path;
        using var script = Process.Start(start)!;
        var errors = await script.StandardError.ReadToEndAsync(TestContext.Current.CancellationToken);
        await script.WaitForExitAsync(TestContext.Current.CancellationToken);
        return (script.ExitCode, errors);
    }

    // The sample uses three consecutive ports.
    private static int NextPorts() => FreePorts.Next(3);

    private sealed class SampleProcess : ProductProcess
    {
        private readonly HttpClient _http;

        private SampleProcess(ProcessStartInfo start, int port)
            : base("sample", start, TimeSpan.FromSeconds(90)) => _http = new() { BaseAddress = new($"http://127.0.0.1:{port}") };

        public static async Task<SampleProcess> StartAsync(DirectoryInfo folder, int port)
        {
            var sample = SourceTree.PathOf("samples/own-silo");
            var output = new DirectoryInfo(AppContext.BaseDirectory);
            var program = Path.Combine(sample, "bin", output.Parent!.Name, output.Name, "OrleansGeo.Samples.OwnSilo.dll");
            var process = new SampleProcess(
                new(
                    Path.Combine(sample, "run.sh"),
                    [folder.FullName, port.ToString(CultureInfo.InvariantCulture), "dotnet", "exec", program]),
                port);
            await process.UntilAsync("it is ready", () => Task.FromResult(
                process.Output.Contains("the sample is ready", StringComparison.Ordinal)));
            return process;
        }

        public async Task<string> SendAsync(HttpMethod method, string path)
        {
            using var request = new HttpRequestMessage(method, path);
            using var answer = await _http.SendAsync(request, Cancellation);
            var text = await answer.Content.ReadAsStringAsync(Cancellation);
            Assert.True(answer.StatusCode == HttpStatusCode.OK, $"{method} {path}: {answer.StatusCode} {text}\n{Output}");
            return text;
        }

        public Task<int> TerminateAsync()
        {
            Posix.Signal(Id, "TERM");
            return EndAsync();
        }

        protected override void Dispose(bool disposing)
        {
            base.Dispose(disposing);
            _http.Dispose();
        }
    }
}
