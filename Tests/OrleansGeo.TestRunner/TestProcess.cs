using System.Diagnostics;

namespace OrleansGeo.TestRunner;

/// <summary>Runs the program of a test project.</summary>
internal static class TestProcess
{
    // Linux may divide the processor among sessions before it looks at the priority of a process. So the session gets that priority too.
    private const string StartInSession = """nice 2>/dev/null >/proc/self/autogroup; exec env --default-signal=INT "$@" """;

    // It still gets a quarter of a busy processor, so no test reaches its time limit.
    private const string LowPriority = "5";

    private static readonly TimeSpan s_progressPeriod = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan s_stopTimeout = TimeSpan.FromMinutes(1);

    /// <summary>Runs the tests to their end, or until <paramref name="stop"/> interrupts them, and returns the exit code.</summary>
    public static async Task<int> RunAsync(TestCommand command, ProjectResults results, CancellationToken stop)
    {
        using var process = Start(command);
        var gate = new Lock();
        var outputEnded = new TaskCompletionSource();
        var timeIsUp = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        process.OutputDataReceived += (_, line) => _ = Read(line.Data) || outputEnded.TrySetResult();
        process.ErrorDataReceived += (_, line) => Read(line.Data);
        process.BeginOutputReadLine();
        process.BeginErrorReadLine();

        await using var progress = new Timer(_ => PrintProgress(), null, s_progressPeriod, s_progressPeriod);
        await using var limit = new Timer(_ => Update(results.StopAfterRunningTests), null, command.TimeLimit, Timeout.InfiniteTimeSpan);
        await using var interrupt = stop.Register(() => _ = InterruptAsync(process));

        // A wait without a limit would also wait for the end of the output, which a server that was left behind can keep open.
        var exit = Task.Run(() => process.WaitForExit(int.MaxValue), CancellationToken.None);
        if (await Task.WhenAny(exit, timeIsUp.Task) != exit)
        {
            process.Kill(entireProcessTree: true);
            await exit;
        }

        await Task.WhenAny(outputEnded.Task, Task.Delay(s_stopTimeout, CancellationToken.None));
        return process.ExitCode;

        bool Read(string? line)
        {
            Update(() => results.Read(line ?? ""));
            return line is not null;
        }

        // Output can arrive after the process was disposed, so this does not use it.
        void Update(Action change)
        {
            lock (gate)
            {
                change();
                if (results.HasStopped)
                {
                    timeIsUp.TrySetResult();
                }
            }
        }

        void PrintProgress()
        {
            lock (gate)
            {
                Console.WriteLine($"    {results.Times.Count} tests have ended; running: {string.Join(", ", results.Running)}");
            }
        }
    }

    private static Process Start(TestCommand command)
    {
        // In a session of its own, the process gets Ctrl-C once, from here. After a second one, xunit would leave the servers running.
        string[] tests = ["dotnet", "exec", command.Assembly, "-noLogo", "-noColor", "-reporter", "json", .. command.Options];
        string[] session = ["nice", "-n", command.HasLowPriority ? LowPriority : "0", "bash", "-c", StartInSession, "bash", .. tests];
        var start = new ProcessStartInfo("setsid", session)
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            UseShellExecute = false,

            // The servers that tests start end before the runtime's profiling and optimising would pay back.
            Environment = { ["DOTNET_TieredPGO"] = "0", ["DOTNET_TC_CallCountThreshold"] = "0xFA0" },
        };
        foreach (var (name, value) in command.Environment)
        {
            start.Environment[name] = value;
        }

        var process = Process.Start(start)!;
        process.StandardInput.Close();
        return process;
    }

    // Interrupted tests stop the servers that they started, but killed tests do not.
    private static async Task InterruptAsync(Process process)
    {
        await Console.Error.WriteLineAsync("stopping the tests and the servers that they started");
        using var kill = Process.Start("bash", ["-c", $"kill -INT {process.Id}"]);
        await Task.Delay(s_stopTimeout);
        process.Kill(entireProcessTree: true);
    }
}
