using System.Globalization;
using OrleansGeo.Benchmarks.Peers.Servers;
using OrleansGeo.Client;
using OrleansGeo.Tables;
using OrleansGeo.Testing;

namespace OrleansGeo.Benchmarks.Peers.Silos;

/// <summary>One node of a <see cref="SiloCluster"/>, and what can be measured of it from outside.</summary>
internal sealed class BenchSilo : IDisposable
{
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false }) { Timeout = TimeSpan.FromSeconds(10) };
    private volatile ServerProcess? _process;
    private volatile int _processId;

    public BenchSilo(string name, string zone, string folder)
    {
        (Name, Zone, Data) = (name, zone, Path.Combine(folder, name));
        Client = GeoClient.Connect(Url);
    }

    public string Name { get; }

    public string Zone { get; }

    public string Data { get; }

    public int SiloPort { get; } = FreePorts.Next();

    public int HttpPort { get; } = FreePorts.Next();

    public string Url => $"http://127.0.0.1:{HttpPort}";

    /// <summary>A client that calls only this node, over REST.</summary>
    public GeoClient Client { get; }

    /// <summary>True from a start until <see cref="Kill"/>, even if the process has ended by itself.</summary>
    public bool IsStarted => _process is not null;

    public string Log => $"{Data}.log";

    public string LogTail => string.Join('\n', File.ReadLines(Log).TakeLast(10));

    public void Start(IReadOnlyList<string> command)
    {
        var process = new ServerProcess(Name, Log, command);
        (_processId, _process) = (process.Id, process);
    }

    public void Kill()
    {
        (var process, _process) = (_process, null);
        process?.Dispose();
    }

    public Task UntilAnswersAsync(string path, CancellationToken cancellation) =>
        _process!.UntilAsync(async () => await GetAsync(path, cancellation) is not null, cancellation);

    /// <summary>The physical memory of the process; null if it does not run.</summary>
    public long? ResidentBytes() => IsStarted ? ProcessMemory.ResidentBytes(_processId) : null;

    /// <summary>The size of the node's files. Files that are removed meanwhile count as empty.</summary>
    public long DiskBytes()
    {
        try
        {
            return Directory.EnumerateFiles(Data, "*", SearchOption.AllDirectories)
                .Sum(static path => new FileInfo(path) is { Exists: true } file ? file.Length : 0);
        }
        catch (DirectoryNotFoundException)
        {
            return 0;
        }
    }

    /// <summary>The sum of the series of a metric whose labels contain a text; null if the node does not answer or has none.</summary>
    public async Task<double?> MetricAsync(string name, string labels, CancellationToken cancellation)
    {
        var series = (await GetAsync("metrics", cancellation) ?? "").Split('\n').Where(line =>
            line.StartsWith(name, StringComparison.Ordinal) && line[name.Length] is '{' or ' '
            && line.Contains(labels, StringComparison.Ordinal));
        var values = series.Select(line => line[Math.Max(name.Length, line.LastIndexOf('}') + 1)..].Trim().Split(' ')[0]).ToList();
        return values.Count == 0 ? null : values.Sum(static value => double.Parse(value, CultureInfo.InvariantCulture));
    }

    /// <summary>Sends a POST without a body. True if it succeeds.</summary>
    public async Task<bool> PostAsync(string path, CancellationToken cancellation) =>
        await SendAsync(HttpMethod.Post, path, cancellation) is not null;

    public void Dispose()
    {
        Kill();
        Client.Dispose();
        _http.Dispose();
    }

    private Task<string?> GetAsync(string path, CancellationToken cancellation) => SendAsync(HttpMethod.Get, path, cancellation);

    private async Task<string?> SendAsync(HttpMethod method, string path, CancellationToken cancellation)
    {
        try
        {
            using var request = new HttpRequestMessage(method, $"{Url}/{path}");
            using var answer = await _http.SendAsync(request, cancellation);
            return answer.IsSuccessStatusCode ? await answer.Content.ReadAsStringAsync(cancellation) : null;
        }
        catch (Exception failure) when (failure is HttpRequestException or TaskCanceledException && !cancellation.IsCancellationRequested)
        {
            return null;
        }
    }
}
