using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Text;
using OrleansGeo.Silo;
using OrleansGeo.Tests.Engine;

namespace OrleansGeo.Tests.Orleans.Clustering;

/// <summary>A geo-silo process, as a user starts it. Disposing it kills the process.</summary>
internal sealed class GeoSiloProcess : ProductProcess
{
    private readonly HttpClient _http;

    private GeoSiloProcess(ProcessStartInfo start, Uri address)
        : base("silo", start, TimeSpan.FromSeconds(90)) => _http = new() { BaseAddress = address };

    /// <summary>The executable.</summary>
    public static string Program => Path.ChangeExtension(typeof(SiloSettings).Assembly.Location, null);

    /// <summary>Starts a node. An environment variable has its databases, as in setups that keep passwords off the command line.</summary>
    /// <param name="settings">The settings of the node.</param>
    /// <param name="inside">The command prefix that runs a command in another network.</param>
    public static GeoSiloProcess Start(SiloSettings settings, params IReadOnlyList<string> inside) =>
        Start(settings, inside, new Dictionary<string, string>());

    /// <summary>Starts a node with additional environment variables, and of another version if its program is given.</summary>
    public static GeoSiloProcess Start(
        SiloSettings settings, IReadOnlyList<string> inside, IReadOnlyDictionary<string, string> environment, string? program = null)
    {
        string[] command =
        [
            .. inside, program ?? Program,
            "run", "--name", settings.Name!, "--region", settings.Region!, "--zone", settings.Zone!, "--data", settings.Data!,
            "--address", settings.Address, "--silo-port", Text(settings.SiloPort),
            "--gateway-port", Text(settings.GatewayPort), "--http-address", settings.HttpAddress, "--http-port", Text(settings.HttpPort),
            .. settings.ClusterFile is { } file ? ["--cluster-file", file] : Array.Empty<string>(),
            .. settings.FirstStart ? ["--first-start"] : Array.Empty<string>(),
        ];
        var start = new ProcessStartInfo(command[0], command[1..]);
        start.Environment["GEO_INSECURE"] = settings.Security.Insecure ? "true" : "";
        start.Environment["GEO_CLUSTERING"] = string.Join('\n', settings.Clustering);
        start.Environment["GEO_PRIMARY_SILO_PORT"] = settings.PrimarySiloPort is { } primary ? Text(primary) : "";
        foreach (var (name, value) in environment)
        {
            start.Environment[name] = value;
        }

        return new(start, new($"http://{settings.HttpAddress}:{Text(settings.HttpPort)}"));

        static string Text(int port) => port.ToString(CultureInfo.InvariantCulture);
    }

    /// <summary>Stops the process gracefully, like a service manager, and waits for its end.</summary>
    public Task<int> TerminateAsync()
    {
        Posix.Signal(Id, "TERM");
        return EndAsync();
    }

    /// <summary>Terminates the process, and fails with its output unless it ends well.</summary>
    public async Task StopAsync()
    {
        var code = await TerminateAsync();
        Assert.True(code == ExitCodes.Done, $"The silo ended with code {code}:\n{Output}");
    }

    /// <summary>Waits until the node reports no missing leaseholders and replicas.</summary>
    public Task ReadyAsync() => UntilAsync("it is ready", IsReadyAsync);

    /// <summary>Waits until the node handles requests, even if the cluster lacks replicas.</summary>
    public Task ServesAsync() => UntilAsync("it handles requests", async () => await ReasonAsync("/readyz") is null);

    /// <summary>Returns whether the node reports no missing leaseholders and replicas.</summary>
    public async Task<bool> IsReadyAsync() => await ReasonNotReadyAsync() is null;

    /// <summary>Returns the node's answer if it is not ready, or the reason why there is no answer; null if it is ready.</summary>
    public Task<string?> ReasonNotReadyAsync() => ReasonAsync("/v1/cluster/health");

    /// <summary>Sends JSON through <see cref="Retry"/>, checks the status and returns the body.</summary>
    public async Task<string> SendAsync(HttpMethod method, string path, string? json, HttpStatusCode expected)
    {
        using var answer = await Retry.WhileUnavailableAsync(async () =>
        {
            using var request = new HttpRequestMessage(method, path) { Headers = { { "Geo-Timeout-Ms", "20000" } } };
            request.Content = json is null ? null : new StringContent(json, Encoding.UTF8, "application/json");
            return await _http.SendAsync(request, Cancellation);
        });
        var text = await answer.Content.ReadAsStringAsync(Cancellation);
        Assert.True(answer.StatusCode == expected, $"{method} {path}: {answer.StatusCode} {text}\n{Output}");
        return text;
    }

    public Task<string> GetAsync(string path) => SendAsync(HttpMethod.Get, path, null, HttpStatusCode.OK);

    protected override void Dispose(bool disposing)
    {
        base.Dispose(disposing);
        _http.Dispose();
    }

    private async Task<string?> ReasonAsync(string probe)
    {
        try
        {
            using var health = await _http.GetAsync(new Uri(probe, UriKind.Relative), Cancellation);

            // The first version reports the health of the cluster at /readyz.
            using var answer = health.StatusCode == HttpStatusCode.NotFound
                ? await _http.GetAsync(new Uri("/readyz", UriKind.Relative), Cancellation)
                : health;
            return answer.StatusCode == HttpStatusCode.OK ? null : await answer.Content.ReadAsStringAsync(Cancellation);
        }
        catch (HttpRequestException failure)
        {
            return failure.Message;
        }
    }
}
