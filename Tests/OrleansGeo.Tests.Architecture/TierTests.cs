using System.Text.RegularExpressions;

namespace OrleansGeo.Tests.Architecture;

/// <summary>The default tier starts no server and does not depend on real time.</summary>
public sealed partial class TierTests
{
    /// <summary>The files of the default tier that may use what the others must not, with the reason.</summary>
    private static readonly Dictionary<string, string> s_exceptions = new()
    {
        ["Api/Cli/PreparedAnswerTests.cs"] = "only a process has an output that its reader can close",
        ["Conformance/Storage/StorageChild.cs"] = "only a process can be killed; it is the test program itself",
        ["Orleans/SmokeTests.cs"] = "the one test on real silos",
        ["Simulation/Seeds/SeedTests.cs"] = "a seed must give the same run in another process",
        ["Simulation/Sql/Locks/ReferenceSchedule.cs"] = "it waits for PostgreSQL, and only the long tier uses it",
        ["Simulation/World/SimWorldTests.cs"] = "a seed must give the same run in another process",
    };

    [Fact]
    public void Default_tier_uses_real_time_and_processes_only_in_listed_files()
    {
        const string Prefix = "Tests/OrleansGeo.Tests.";
        var found = Repository.Current.Sources
            .Where(static file => file.Path.StartsWith(Prefix, StringComparison.Ordinal) && Banned().IsMatch(file.Text))
            .Select(static file => file.Path[Prefix.Length..])
            .Where(static path => path.Split('/')[0] is not ("System" or "Architecture"))
            .ToList();
        Expect.Nothing(found.Except(s_exceptions.Keys).Select(static path => $"{path} needs virtual time, or the system tier"));
        Expect.Nothing(s_exceptions.Keys.Except(found).Select(static path => $"{path} needs no exception"));
    }

    [Fact]
    public void No_project_compiles_files_of_another() => Expect.Nothing(Repository.Current.Projects
        .Where(static project => project.Xml.Descendants("Compile").Any(static item => item.Attribute("Include") is not null))
        .Select(static project => $"{project.Path} links source files; put them into a library"));

    [Theory]
    [InlineData("await Task.Delay(20, Cancellation);", true)]
    [InlineData("await Task.Delay(TimeSpan.FromSeconds(1));", true)]
    [InlineData("Thread.Sleep(1);", true)]
    [InlineData("var began = Stopwatch.GetTimestamp();", true)]
    [InlineData("using var other = Process.Start(start)!;", true)]
    [InlineData("new InProcessEnvironment(wan, null, Note)", true)]
    [InlineData("Check(Config.QuickThrowOnFailure.WithMaxTest(500));", true)]
    [InlineData("Check(Config.QuickThrowOnFailure.WithMaxTest(1).WithReplay(1, 3, 5));", false)]
    [InlineData("await Task.Delay(TimeSpan.FromSeconds(1), _host.Time);", false)]
    [InlineData("await Task.Delay(Timeout.Infinite, cancellation);", false)]
    public void Banned_code_is_found(string code, bool isBanned) => Assert.Equal(isBanned, Banned().IsMatch(code));

    [GeneratedRegex("""
        Task\.Delay\((?! Timeout\.Infinite | [^;]*,\s*[\w.()]*[tT]ime\b )
        | Thread\.Sleep | SpinWait | Stopwatch
        | Process\.Start | ProductProcess | InstalledTool | PostgresServer
        | InProcessEnvironment | DemoHost\.Start | GeoTestCluster(;|\.Start)
        | Config\.(Quick|Verbose|Default)(?![^;]*WithReplay)
        """, RegexOptions.IgnorePatternWhitespace | RegexOptions.ExplicitCapture)]
    private static partial Regex Banned();
}
