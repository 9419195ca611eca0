using OrleansGeo.Cli.Printing;

namespace OrleansGeo.Cli.Moving;

/// <summary>Prints the messages and the progress of a move, for tasks that run at the same time.</summary>
internal sealed class MoveProgress(CliHost host) : IDisposable
{
    private static readonly TimeSpan s_logInterval = TimeSpan.FromSeconds(10);

    private readonly Lock _lock = new();
    private readonly ProgressLine _line = new(host);
    private long _printedAt = host.Time.GetTimestamp();

    /// <summary>Describes what the move is doing now.</summary>
    public Func<string> Activity { get; set; } = static () => "Connecting";

    /// <summary>Prints a line that stays.</summary>
    public void Say(string message)
    {
        lock (_lock)
        {
            _line.Clear();
            host.Error.WriteLine(message);
            _printedAt = host.Time.GetTimestamp();
        }
    }

    /// <summary>Prints several lines.</summary>
    public void Say(IEnumerable<string> lines)
    {
        foreach (var line in lines)
        {
            Say(line);
        }
    }

    /// <summary>Shows progress: on a terminal in one line that changes, and otherwise as a line every ten seconds.</summary>
    public void Show(string text)
    {
        lock (_lock)
        {
            _line.Show(text);
            if (!host.ShowsProgress && host.Time.GetElapsedTime(_printedAt) >= s_logInterval)
            {
                Say(text);
            }
        }
    }

    public void Dispose() => _line.Dispose();
}
