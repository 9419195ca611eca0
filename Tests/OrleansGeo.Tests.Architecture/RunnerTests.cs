using OrleansGeo.TestRunner;

namespace OrleansGeo.Tests.Architecture;

/// <summary>The program behind <c>./geo test</c>. It must never report a run as passed that did not pass.</summary>
public sealed class RunnerTests
{
    private const string Started = """{"$type":"test-starting","TestUniqueID":"1","TestDisplayName":"OrleansGeo.Tests.A.B"}""";
    private const string Passed = """{"$type":"test-passed","TestUniqueID":"1"}""";
    private const string Skipped = """{"$type":"test-skipped","TestUniqueID":"1","Reason":"no zsh"}""";
    private const string Ended = """{"$type":"test-finished","TestUniqueID":"1","ExecutionTime":2.5}""";
    private const string Finished = """{"$type":"test-assembly-finished"}""";
    private const string Exception = """ "ExceptionTypes":["E"],"Messages":["wrong"],"StackTraces":[null]} """;
    private const string Failed = """{"$type":"test-failed","TestUniqueID":"1",""" + Exception;
    private const string FixtureFailed = """{"$type":"test-class-cleanup-failure",""" + Exception;

    [Theory]
    [InlineData("", "Files -trait- Tier=long; Api -trait- Tier=long")]
    [InlineData("system", "System -trait- Tier=long")]
    [InlineData("long", "Files -trait Tier=long; Api -trait Tier=long; System -trait Tier=long")]
    [InlineData("all", "Files; Api; System")]
    [InlineData("Tls", "Files -class *Tls* -diagnostics; Api -class *Tls* -diagnostics; System -class *Tls* -diagnostics")]
    [InlineData("system Tls", "System -trait- Tier=long -class *Tls* -diagnostics")]
    [InlineData("Tls system", null)]
    [InlineData("--all", null)]
    public void Words_select_projects_and_filters(string words, string? runs)
    {
        var selection = Selection.Parse(words.Split(' ', StringSplitOptions.RemoveEmptyEntries));
        var projects = selection?.Projects(["OrleansGeo.Tests.System", "OrleansGeo.Tests.Api", "OrleansGeo.Tests.Files"])
            .Select(project => string.Join(' ', [project.Split('.')[^1], .. selection.Filter(project)]));
        Assert.Equal(runs, projects is null ? null : string.Join("; ", projects));
    }

    [Theory]
    [InlineData("", "Simulation")]
    [InlineData("all", "Simulation")]
    [InlineData("default Tls", "")]
    public void Only_the_simulations_of_a_whole_tier_run_beside_other_projects(string words, string beside)
    {
        var selection = Selection.Parse(words.Split(' ', StringSplitOptions.RemoveEmptyEntries))!;
        var projects = selection.Projects(["OrleansGeo.Tests.Api", "OrleansGeo.Tests.Simulation"]).Where(selection.RunsBeside);
        Assert.Equal(beside, string.Join(' ', projects.Select(static project => project.Split('.')[^1])));
    }

    [Theory]
    [InlineData(0, "1 passed, 0 failed, 0 skipped", Started, "noise" + Passed, Ended, Finished)]
    [InlineData(1, "0 passed, 1 failed, 0 skipped", Started, Failed, Ended, Finished)]
    [InlineData(1, "1 passed, 1 failed, 0 skipped", Started, Passed, Ended, FixtureFailed, Finished)]
    [InlineData(1, "1 passed, 1 failed, 0 skipped", Started, Passed, Ended, Finished)]
    [InlineData(0, "1 passed, 1 failed, 0 skipped", Started, Passed, Ended)]
    [InlineData(0, "1 passed, 1 failed, 0 skipped", Started, Passed, """{"$type":"test-fai""", Finished)]
    [InlineData(0, "0 passed, 1 failed, 1 skipped", Started, Skipped, Ended, Finished)]
    public void Crashes_and_runs_without_tests_count_as_failures(int code, string counts, params string[] lines) =>
        Assert.Equal(counts, Summary.Lines([Read(code, lines, static _ => { })]).Last());

    [Fact]
    public void A_crash_names_the_running_test_and_the_last_output()
    {
        var printed = new List<string>();
        Read(134, [Started, "Stack overflow."], printed.Add);
        Assert.Equal("FAILED P ended with code 134\n    running: A.B\n    Stack overflow.", Assert.Single(printed));
    }

    [Fact]
    public void A_run_whose_time_is_up_waits_for_the_running_test_and_reports_its_failure()
    {
        var results = new ProjectResults(static _ => { });
        results.Read(Started);
        results.StopAfterRunningTests();
        Assert.False(results.HasStopped);

        Array.ForEach([Failed, Ended, Started, """{"$type":"test-pas"""], results.Read);
        results.End("P", 137, needsTests: true);
        Assert.Equal((true, "0 passed, 1 failed, 0 skipped"), (results.HasStopped, Summary.Counts([results])));
    }

    [Fact]
    public void A_continued_run_keeps_the_results_from_before_the_interruption()
    {
        var folder = Directory.CreateTempSubdirectory().FullName;
        var (journal, first, second) = (new Journal(folder), new ProjectResults(static _ => { }), new ProjectResults(static _ => { }));
        using var stop = new CancellationTokenSource();
        journal.Resume("P", first, stop.Token);
        Array.ForEach([Started, Failed, Ended, Second(Started)], first.Read);
        stop.Cancel();
        Array.ForEach([Second(Failed), Second(Ended)], first.Read);

        var ended = File.ReadAllLines(Assert.Single(journal.Resume("P", second, CancellationToken.None)).Value);
        Array.ForEach([Started, Skipped, Ended, Second(Started), Second(Passed), Second(Ended), Finished], second.Read);
        second.End("P", 0, needsTests: true);
        journal.Delete();
        Assert.Equal(("1", "1 passed, 1 failed, 0 skipped"), (Assert.Single(ended), Summary.Counts([second])));

        static string Second(string message) => message.Replace("\"1\"", "\"2\"", StringComparison.Ordinal);
    }

    [Fact]
    public void Summary_lists_the_ten_slowest_tests()
    {
        var results = Read(0, [Started, Passed, Ended, Finished], static _ => { });
        results.Times.AddRange(Enumerable.Repeat(("fast", 0.1), 20));
        var lines = Summary.Lines([results]).ToList();
        Assert.Equal((12, "   2.5 s  A.B"), (lines.Count, lines[1]));
    }

    private static ProjectResults Read(int code, string[] lines, Action<string> print)
    {
        var results = new ProjectResults(print);
        Array.ForEach(lines, results.Read);
        results.End("P", code, needsTests: true);
        return results;
    }
}
