using System.Diagnostics;
using Npgsql;
using OrleansGeo.Testing;

namespace OrleansGeo.Benchmarks.Peers.Pgbench;

/// <summary>Starts PostgreSQL's program <c>pgbench</c> for one database.</summary>
internal sealed class PgbenchProgram(string connectionString)
{
    private readonly NpgsqlConnectionStringBuilder _server = new(connectionString);

    /// <summary>Runs the program and returns its standard output.</summary>
    /// <exception cref="BenchFailedException">The program is missing, or has failed.</exception>
    public async Task<string> RunAsync(IReadOnlyList<string> options, CancellationToken cancellation)
    {
        var program = PostgresServer.Binary("pgbench") ?? throw new BenchFailedException("pgbench is missing; install PostgreSQL.");
        string[] server = ["-h", _server.Host!, "-p", $"{_server.Port}", "-U", _server.Username!, _server.Database!];
        using var process = Process.Start(new ProcessStartInfo(program, [.. options, .. server])
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            UseShellExecute = false,
        })!;
        try
        {
            var errors = process.StandardError.ReadToEndAsync(cancellation);
            var output = await process.StandardOutput.ReadToEndAsync(cancellation);
            await process.WaitForExitAsync(cancellation);
            return process.ExitCode == 0
                ? output
                : throw new BenchFailedException($"pgbench {string.Join(' ', options)} ended with {process.ExitCode}:\n{await errors}");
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
}
