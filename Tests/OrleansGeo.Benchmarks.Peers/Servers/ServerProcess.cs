using System.Diagnostics;
using System.Runtime.InteropServices;
using OrleansGeo.Testing;

namespace OrleansGeo.Benchmarks.Peers.Servers;

/// <summary>A server process that writes its output to a file. Disposing it kills the process, whose data is not needed any more.</summary>
internal sealed class ServerProcess : IDisposable
{
    private readonly string _name;
    private readonly string _log;
    private readonly Process _process;

    public ServerProcess(string name, string log, IReadOnlyList<string> command)
    {
        (_name, _log) = (name, log);

        // The shell and setsid become the server without another process id. Ctrl-C in a terminal does not reach a session of its own.
        _process = Process.Start("/bin/sh", ["-c", "exec setsid \"$@\" >\"$0\" 2>&1", log, .. command]);
    }

    /// <summary>The command that runs .NET programs. A program of its own finds .NET only in the usual places.</summary>
    public static string Dotnet { get; } = Path.GetFullPath(Path.Combine(RuntimeEnvironment.GetRuntimeDirectory(), "../../../dotnet"));

    public int Id => _process.Id;

    /// <summary>Waits until a condition holds. Fails if the server ends before, or does not fulfil it within two minutes.</summary>
    public async Task UntilAsync(Func<Task<bool>> isSo, CancellationToken cancellation)
    {
        var clock = Stopwatch.StartNew();
        while (!await isSo())
        {
            if (_process.HasExited || clock.Elapsed > TimeSpan.FromMinutes(2))
            {
                var state = _process.HasExited ? $"ended with {_process.ExitCode}" : "is not ready after two minutes";
                throw new BenchFailedException($"{_name} {state}:\n{string.Join('\n', File.ReadLines(_log).TakeLast(10))}");
            }

            await Task.Delay(50, cancellation);
        }
    }

    public void Dispose()
    {
        if (!_process.HasExited)
        {
            Posix.Signal(_process.Id, "KILL", mayFail: true);
            _process.WaitForExit();
        }

        _process.Dispose();
    }
}
