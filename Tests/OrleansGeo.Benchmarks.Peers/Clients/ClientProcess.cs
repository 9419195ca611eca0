using System.Diagnostics;
using System.Text.Json;
using OrleansGeo.Benchmarks.Peers.Servers;
using OrleansGeo.Security;

namespace OrleansGeo.Benchmarks.Peers.Clients;

/// <summary>The work of a client process.</summary>
/// <param name="Interface">The <see cref="PeerInterface.Word"/> of the interface.</param>
/// <param name="Addresses">The addresses of the servers.</param>
/// <param name="Servers">The process ids of the servers.</param>
/// <param name="Loads">The names of the loads.</param>
/// <param name="Bench">The clients, rows and times.</param>
/// <param name="Certificate">The certificate of the clients; null without TLS.</param>
internal sealed record ClientJob(
    string Interface,
    ImmutableArray<string> Addresses,
    ImmutableArray<int> Servers,
    ImmutableArray<string> Loads,
    BenchOptions Bench,
    CertificateFiles? Certificate = null)
{
    /// <summary>The addresses at which silos serve their metrics; empty for other servers, and with TLS.</summary>
    public ImmutableArray<string> Silos { get; init; } = [];
}

/// <summary>
/// Runs the clients of an interface in a process of their own, so that their processor time is not that of the servers. The process writes
/// each result as a line of JSON.
/// </summary>
internal static class ClientProcess
{
    /// <summary>The first argument of a client process.</summary>
    public const string Command = "client";

    /// <summary>Starts the process and returns its results.</summary>
    public static async Task<IReadOnlyList<PeerResult>> RunAsync(ClientJob job, CancellationToken cancellation)
    {
        var program = Path.Combine(AppContext.BaseDirectory, typeof(ClientProcess).Assembly.GetName().Name + ".dll");
        var start = new ProcessStartInfo(ServerProcess.Dotnet, ["exec", program, Command, JsonSerializer.Serialize(job)])
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            UseShellExecute = false,
        };
        using var process = Process.Start(start)!;
        try
        {
            var errors = process.StandardError.ReadToEndAsync(cancellation);
            var results = await process.StandardOutput.ReadToEndAsync(cancellation);
            await process.WaitForExitAsync(cancellation);
            return process.ExitCode == 0
                ? [.. results.Split('\n', StringSplitOptions.RemoveEmptyEntries)
                    .Select(static line => JsonSerializer.Deserialize<PeerResult>(line)!)]
                : throw new BenchFailedException((await errors).Trim());
        }
        finally
        {
            if (!process.HasExited)
            {
                process.Kill();
                await process.WaitForExitAsync(CancellationToken.None);
            }
        }
    }

    /// <summary>The main function of the process.</summary>
    public static async Task<int> MainAsync(string text)
    {
        var job = JsonSerializer.Deserialize<ClientJob>(text)!;
        var one = PeerInterface.All.Single(one => one.Word == job.Interface);
        try
        {
            await using var client = await one.ConnectAsync(job);
            await new PeerLoad(job, client).RunAsync(static result => Console.WriteLine(JsonSerializer.Serialize(result)));
            return 0;
        }
        catch (Exception failure)
        {
            var kind = failure is BenchFailedException ? "" : $"{failure.GetType().Name}: ";
            await Console.Error.WriteLineAsync($"{one}: {kind}{failure.Message}");
            return 1;
        }
    }
}
