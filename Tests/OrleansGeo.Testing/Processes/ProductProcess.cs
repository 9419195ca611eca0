using System.Diagnostics;
using System.Text;

namespace OrleansGeo.Testing;

/// <summary>
/// A program of the product in its own process, as a user starts it. The output is recorded. Disposing it kills the process.
/// </summary>
public abstract class ProductProcess : IDisposable
{
    private readonly string _name;
    private readonly TimeSpan _timeout;
    private readonly Process _process;
    private readonly StringBuilder _output = new();

    /// <summary>Starts the process. The timeout limits the wait for its end.</summary>
    protected ProductProcess(string name, ProcessStartInfo start, TimeSpan timeout)
    {
        (_name, _timeout) = (name, timeout);
        start.RedirectStandardOutput = true;
        start.RedirectStandardError = true;
        start.UseShellExecute = false;

        // Tests that run in the background of a shell ignore SIGINT, and their processes would inherit that.
        start.ArgumentList.Insert(0, start.FileName);
        start.ArgumentList.Insert(0, "--default-signal=INT");
        start.FileName = "env";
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

    /// <summary>The standard input, if the start has redirected it.</summary>
    protected StreamWriter Input => _process.StandardInput;

    /// <summary>Waits until a condition holds. Fails if the process ends before.</summary>
    public async Task UntilAsync(string what, Func<Task<bool>> holds)
    {
        var state = await Eventually.GetAsync(
            what, async () => (HasEnded, Holds: await holds()), static state => state.Holds || state.HasEnded, _ => Output);
        if (!state.Holds)
        {
            Assert.Fail($"the {_name} ended with {await EndAsync()} while waiting until {what}:\n{Output}");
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
        try
        {
            await _process.WaitForExitAsync(Cancellation).WaitAsync(_timeout, Cancellation);
        }
        catch (TimeoutException)
        {
            Assert.Fail($"{_timeout.TotalSeconds} s have passed while waiting until the {_name} ends:\n{Output}");
        }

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
            WaitForEnd();
        }

        _process.Dispose();
    }

    /// <summary>Blocks until the process has ended or the timeout has passed.</summary>
    /// <remarks>Without a timeout, this would also wait for the end of the output, which a child of the process can keep open.</remarks>
    protected void WaitForEnd() => _process.WaitForExit(_timeout);

    private void Hear(object sender, DataReceivedEventArgs line)
    {
        lock (_output)
        {
            _output.AppendLine(line.Data);
        }
    }
}
