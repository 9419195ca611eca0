using System.Diagnostics;

namespace OrleansGeo.Tests.Deployment.Lab;

/// <summary>A process that appends its output to a file. Disposing it kills the process and its children.</summary>
internal sealed class LoggedProcess : IDisposable
{
    private readonly Process _process;

    public LoggedProcess(ProcessStartInfo start, string log)
    {
        // Tests that run in the background of a shell ignore SIGINT, and their processes would inherit that.
        string[] prefix = ["-c", "exec env --default-signal=INT \"$@\" >>\"$0\" 2>&1 </dev/null", log, start.FileName];
        for (var i = 0; i < prefix.Length; i++)
        {
            start.ArgumentList.Insert(i, prefix[i]);
        }

        (start.FileName, start.WorkingDirectory) = ("/bin/sh", "/");
        _process = Process.Start(start)!;
    }

    /// <summary>The exit code; null while the process runs.</summary>
    public int? ExitCode => _process.HasExited ? _process.ExitCode : null;

    public void Terminate() => Posix.Signal(_process.Id, "TERM", mayFail: true);

    public void Kill() => _process.Kill(entireProcessTree: true);

    public Task EndAsync(CancellationToken cancellation) => _process.WaitForExitAsync(cancellation);

    public void Dispose()
    {
        Kill();
        _process.WaitForExit();
        _process.Dispose();
    }
}
