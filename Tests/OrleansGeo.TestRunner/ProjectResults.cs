using System.Text.Json;

namespace OrleansGeo.TestRunner;

/// <summary>Collects the results of one test project from the messages of xunit's JSON reporter.</summary>
/// <param name="print">Receives failures and diagnostic messages as they arrive.</param>
internal sealed class ProjectResults(Action<string> print)
{
    private const int OtherLinesMax = 40;
    private const int StackLinesMax = 8;

    private readonly Dictionary<string, string> _running = [];
    private readonly Queue<string> _otherLines = new();
    private bool _isFinished;

    public int Passed { get; private set; }

    /// <summary>The names of the failed tests, and the failures outside of tests.</summary>
    public List<string> Failures { get; } = [];

    /// <summary>The reason of each skipped test.</summary>
    public List<string> Skips { get; } = [];

    public List<(string Name, double Seconds)> Times { get; } = [];

    public IEnumerable<string> Running => _running.Values;

    /// <summary>Reads a line of the output. The programs under test write lines too; the last of them are kept for a crash.</summary>
    public void Read(string line)
    {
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
        if (!_isFinished || (exitCode != 0 && Failures.Count == 0))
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
        switch (Text("$type"))
        {
            case "test-starting":
                _running[Text("TestUniqueID")] = Text("TestDisplayName").Replace(Selection.ProjectPrefix, "", StringComparison.Ordinal);
                break;
            case "test-passed":
                Passed++;
                break;
            case "test-skipped":
                Skips.Add(Text("Reason"));
                break;
            case "test-failed":
                Fail(_running.GetValueOrDefault(Text("TestUniqueID"), "a test"), [.. Exceptions(message), Text("Output")]);
                break;
            case "test-finished" when _running.Remove(Text("TestUniqueID"), out var name):
                Times.Add((name, message.GetProperty("ExecutionTime").GetDouble()));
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
}
