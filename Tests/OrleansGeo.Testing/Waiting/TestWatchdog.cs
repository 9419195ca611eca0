namespace OrleansGeo.Testing;

/// <summary>Cancels tests that exceed their time limit, and detects a run that cannot continue.</summary>
/// <param name="idleLimit">The longest time in which no test runs, because a fixture or constructor does.</param>
public sealed class TestWatchdog(TimeSpan idleLimit)
{
    /// <summary>The time in which a cancelled test must end.</summary>
    public static readonly TimeSpan Grace = TimeSpan.FromMinutes(1);

    private readonly Lock _lock = new();
    private readonly Dictionary<string, RunningTest> _running = [];
    private TimeSpan _now;
    private (TimeSpan At, string Name) _lastEnded = (TimeSpan.Zero, "the start of the run");

    /// <summary>Records the start of a test.</summary>
    public void Begin(string id, string name, TimeSpan limit, Action cancel)
    {
        lock (_lock)
        {
            _running[id] = new(name, limit, cancel) { Deadline = _now + limit };
        }
    }

    /// <summary>Gives a test its whole time again, unless it was cancelled.</summary>
    public void Renew(string id)
    {
        lock (_lock)
        {
            if (_running[id] is { IsCancelled: false } test)
            {
                test.Deadline = _now + test.Limit;
            }
        }
    }

    /// <summary>Records the end of a test. Returns false if it has exceeded its limit.</summary>
    public bool End(string id)
    {
        lock (_lock)
        {
            _running.Remove(id, out var test);
            _lastEnded = (_now, test!.Name);
            return !test.IsCancelled;
        }
    }

    /// <summary>Advances the time and cancels late tests. Returns the reason if the run cannot continue, otherwise null.</summary>
    public string? Advance(TimeSpan time)
    {
        List<RunningTest> late;
        lock (_lock)
        {
            _now += time;
            if (_running.Count == 0 && _now - _lastEnded.At > idleLimit)
            {
                return $"no test has begun in {idleLimit.TotalSeconds} s after {_lastEnded.Name}: a fixture or constructor does not end";
            }

            if (_running.Values.FirstOrDefault(test => test.IsCancelled && _now > test.Deadline + Grace) is { } stuck)
            {
                return $"{stuck.Name} has exceeded its time limit and ignores its cancellation";
            }

            late = [.. _running.Values.Where(test => !test.IsCancelled && _now > test.Deadline)];
            late.ForEach(static test => test.IsCancelled = true);
        }

        // A cancellation runs continuations of the test, which may end it or block.
        late.ForEach(static test => new Thread(test.Cancel.Invoke) { IsBackground = true }.Start());
        return null;
    }

    private sealed record RunningTest(string Name, TimeSpan Limit, Action Cancel)
    {
        public TimeSpan Deadline { get; set; }

        public bool IsCancelled { get; set; }
    }
}
