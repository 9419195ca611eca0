using System.Text.Json;

namespace OrleansGeo.TestRunner;

/// <summary>Collects the results of one test project from the messages of xunit's JSON reporter.</summary>
/// <param name="print">Receives failures and diagnostic messages as they arrive.</param>
internal sealed class ProjectResults(Action<string> print)
{
    private const int OtherLinesMax = 40;
    private const int StackLinesMax = 8;

    private readonly Dictionary<string, RunningTest> _running = [];
    private readonly HashSet<string> _replayedIds = [];
    private readonly Queue<string> _otherLines = new();
    private string[]? _lastTests;
    private bool _isFinished;

    /// <summary>Receives all messages of a test when it has ended.</summary>
    public Action<IReadOnlyList<string>>? TestEnded { get; set; }

    public int Passed { get; private set; }

    /// <summary>The names of the failed tests, and the failures outside of tests.</summary>
    public List<string> Failures { get; } = [];

    /// <summary>The reason of each skipped test.</summary>
    public List<string> Skips { get; } = [];

    public List<(string Name, double Seconds)> Times { get; } = [];

    public IEnumerable<string> Running => _running.Values.Select(static test => test.Name);

    /// <summary>The tests whose results come from an earlier run.</summary>
    public IEnumerable<string> ReplayedIds => _replayedIds;

    /// <summary>True if the tests that ran at <see cref="StopAfterRunningTests"/> have ended. Later messages are ignored.</summary>
    public bool HasStopped => !_isFinished && _lastTests?.Any(_running.ContainsKey) == false;

    /// <summary>Waits only for the tests that are running. They may not be cut off, or a test that hangs would pass.</summary>
    public void StopAfterRunningTests() => _lastTests = [.. _running.Keys];

    /// <summary>Reads the messages of an earlier run. The program skips these tests, and its messages about them are ignored.</summary>
    public void Replay(IEnumerable<string> messages)
    {
        var ids = new List<string>();
        foreach (var message in messages.Select(static line => JsonElement.Parse(line)))
        {
            Read(message);
            ids.Add(message.GetProperty("TestUniqueID").GetString()!);
        }

        _replayedIds.UnionWith(ids);
    }

    /// <summary>Reads a line of the output. The programs under test write lines too; the last of them are kept for a crash.</summary>
    public void Read(string line)
    {
        if (HasStopped)
        {
            return;
        }

        var start = line.IndexOf("{\"$type\":", StringComparison.Ordinal);
        if (start >= 0)
        {
            try
            {
                Read(JsonElement.Parse(line.AsSpan(start)));
                return;
            }
            catch (JsonException)
            {
                Fail("a message of xunit is damaged, so a result may be missing", [line]);
            }
        }

        _otherLines.Enqueue(line);
        if (_otherLines.Count > OtherLinesMax)
        {
            _otherLines.Dequeue();
        }
    }

    /// <summary>Records the end of the process. It has failed if it crashed, or if it must have tests and executed none.</summary>
    public void End(string project, int exitCode, bool needsTests)
    {
        if (!HasStopped && (!_isFinished || (exitCode != 0 && Failures.Count == 0)))
        {
            Fail($"{project} ended with code {exitCode}", [.. Running.Select(static test => $"running: {test}"), .. _otherLines]);
        }
        else if (needsTests && Passed + Failures.Count == 0)
        {
            Fail($"{project} executed no test", []);
        }
    }

    private void Read(JsonElement message)
    {
        var id = Text("TestUniqueID");
        if (_replayedIds.Contains(id))
        {
            return;
        }

        _running.GetValueOrDefault(id)?.Messages.Add(message.GetRawText());
        switch (Text("$type"))
        {
            case "test-starting":
                var name = Text("TestDisplayName").Replace(Selection.ProjectPrefix, "", StringComparison.Ordinal);
                _running[id] = new(name, [message.GetRawText()]);
                break;
            case "test-passed":
                Passed++;
                break;
            case "test-skipped":
                Skips.Add(Text("Reason"));
                break;
            case "test-failed":
                Fail(_running.GetValueOrDefault(id)?.Name ?? "a test", [.. Exceptions(message), Text("Output")]);
                break;
            case "test-finished" when _running.Remove(id, out var test):
                Times.Add((test.Name, message.GetProperty("ExecutionTime").GetDouble()));
                TestEnded?.Invoke(test.Messages);
                break;
            case "diagnostic":
                print(Text("Message"));
                break;
            case "test-assembly-finished":
                _isFinished = true;
                break;
            case var type when type == "error" || type.EndsWith("-cleanup-failure", StringComparison.Ordinal):
                Fail($"{type} after {Times.LastOrDefault().Name}", Exceptions(message));
                break;
        }

        string Text(string member) => message.TryGetProperty(member, out var value) ? value.GetString() ?? "" : "";
    }

    private static IEnumerable<string> Exceptions(JsonElement message) =>
        message.GetProperty("ExceptionTypes").EnumerateArray().SelectMany((type, i) => (IEnumerable<string>)
        [
            $"{type}: {message.GetProperty("Messages")[i]}",
            .. $"{message.GetProperty("StackTraces")[i]}".Split('\n')
                .Where(static frame => frame.Contains("OrleansGeo.")).Take(StackLinesMax),
        ]);

    private void Fail(string name, IEnumerable<string> details)
    {
        Failures.Add(name);
        var lines = details.SelectMany(static text => text.Split('\n', StringSplitOptions.RemoveEmptyEntries));
        print(string.Join("\n    ", [$"FAILED {name}", .. lines]));
    }

    private sealed record RunningTest(string Name, List<string> Messages);
}
