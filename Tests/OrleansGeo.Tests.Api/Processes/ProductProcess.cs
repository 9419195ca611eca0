using System.Diagnostics;
using System.Text;
using Xunit;

namespace OrleansGeo.Tests.Api.Processes;

/// <summary>
/// A program of the product in its own process, as a user starts it. The output is recorded. Disposing it kills the process.
/// </summary>
internal abstract class ProductProcess : IDisposable
{
    private readonly string _name;
    private readonly TimeSpan _timeout;
    private readonly Process _process;
    private readonly StringBuilder _output = new();

    /// <summary>Starts the process. The timeout applies to each wait.</summary>
    protected ProductProcess(string name, ProcessStartInfo start, TimeSpan timeout)
    {
        (_name, _timeout) = (name, timeout);
        start.RedirectStandardOutput = true;
        start.RedirectStandardError = true;
        start.UseShellExecute = false;
        _process = Process.Start(start)!;
        _process.OutputDataReceived += Hear;
        _process.ErrorDataReceived += Hear;
        _process.BeginOutputReadLine();
        _process.BeginErrorReadLine();
    }

    /// <summary>The process id.</summary>
    public int Id => _process.Id;

    /// <summary>True if the process has ended.</summary>
    public bool HasEnded => _process.HasExited;

    /// <summary>The output of both streams.</summary>
    public string Output
    {
        get
        {
            lock (_output)
            {
                return _output.ToString();
            }
        }
    }

    protected static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    /// <summary>Waits until a condition holds. Fails if the process ends before.</summary>
    public async Task UntilAsync(string what, Func<Task<bool>> isSo)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(Cancellation);
        deadline.CancelAfter(_timeout);
        while (!await isSo())
        {
            if (_process.HasExited)
            {
                // Wait for the rest of the output.
                await _process.WaitForExitAsync(deadline.Token);
                Assert.Fail($"the {_name} ended with {_process.ExitCode} before {what}:\n{Output}");
            }

            Assert.False(deadline.IsCancellationRequested, $"not in {_timeout.TotalSeconds} s: {what}\n{Output}");
            await Task.Delay(20, Cancellation);
        }
    }

    /// <summary>Kills the process immediately, like kill -9.</summary>
    public virtual async Task KillAsync()
    {
        Assert.False(_process.HasExited, $"the {_name} ended by itself:\n{Output}");
        _process.Kill();
        await _process.WaitForExitAsync(Cancellation);
    }

    /// <summary>Waits until the process ends by itself and returns its exit code.</summary>
    public async Task<int> EndAsync()
    {
        await _process.WaitForExitAsync(Cancellation).WaitAsync(_timeout, Cancellation);
        return _process.ExitCode;
    }

    public void Dispose()
    {
        Dispose(disposing: true);
        GC.SuppressFinalize(this);
    }

    protected virtual void Dispose(bool disposing)
    {
        if (!_process.HasExited)
        {
            _process.Kill();

            // Without a timeout, this would also wait for the end of the output, which a child of the process can keep open.
            _process.WaitForExit(_timeout);
        }

        _process.Dispose();
    }

    private void Hear(object sender, DataReceivedEventArgs line)
    {
        lock (_output)
        {
            _output.AppendLine(line.Data);
        }
    }
}
