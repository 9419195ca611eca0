using System.Runtime.CompilerServices;
using OrleansGeo.Patterns;

namespace OrleansGeo.Tests.Simulation.Patterns;

/// <summary>The command, and the figures and pictures in the documentation that come from it.</summary>
public sealed class CompareCommandTests
{
    private static readonly string s_docs = Path.GetFullPath(Path.Combine(Path.GetDirectoryName(Here())!, "..", "..", "..", "docs"));
    private static readonly string s_pictures = Path.Combine(s_docs, "pictures", "patterns");

    private static string Page => File.ReadAllText(Path.Combine(s_docs, "availability-patterns.md"));

    // The figures of consensus move a little with most changes of the engine, so PatternTests checks only what they must show.
    [Fact]
    [Long]
    public void Same_seed_gives_the_documented_figures_and_pictures()
    {
        var runs = Pattern.All().Where(static pattern => pattern is not ConsensusCluster).Select(static one => PatternRuns.Of(one.Name));
        Assert.All(new Comparison([.. runs]).ToFiles(), static file => Assert.True(
            File.ReadAllText(Path.Combine(s_pictures, file.Name)).StartsWith(file.Text, StringComparison.Ordinal),
            $"{file.Name} has changed: run ./geo compare --out docs/pictures/patterns, and copy the table into the page"));
    }

    [Fact]
    [Long]
    public void Same_seed_gives_the_same_figures_for_consensus()
    {
        var again = Experiment.Run(new ConsensusCluster(SurvivalGoal.Zone), CompareCommand.DefaultSeed);
        Assert.Equal(new Comparison([PatternRuns.Of("consensus-zone")]).ToFiles(), new Comparison([again]).ToFiles());
    }

    [Fact]
    public void Page_shows_the_table_and_picture_of_each_pattern()
    {
        var rows = File.ReadAllLines(Path.Combine(s_pictures, Comparison.TableFile)).Select(static line => line.Split('\t')).ToList();
        Assert.Equal(Pattern.All().Select(static pattern => pattern.Name), rows.Skip(1).Select(static row => row[0]));
        Assert.Contains(new Table([.. rows.Select(static row => row.Skip(1).ToImmutableArray())], 1).ToMarkdown(), Page);
        Assert.All(Pattern.All(), static pattern => Assert.Contains($"(pictures/patterns/{pattern.Name}.svg)", Page));
    }

    [Fact]
    public async Task Story_ends_as_the_page_tells_it()
    {
        var (code, output, _) = await RunAsync("--story");
        Assert.Equal(0, code);
        Assert.Matches(@"B is asked for abc \| nothing +\| nothing +\| 123 +\| 123 ", output);
        Assert.Contains(output, Page);
    }

    [Fact]
    public async Task Another_seed_writes_other_figures_into_the_folder()
    {
        var folder = Directory.CreateTempSubdirectory();
        try
        {
            var (code, output, _) = await RunAsync("--only", "hot-standby", "--seed=2", "--out", folder.FullName);
            Assert.Equal(0, code);
            Assert.Contains("| Active-passive, hot standby in another region |", output);
            Assert.Equal(["hot-standby.svg", "table.tsv"], folder.GetFiles().Select(static file => file.Name).Order());
            var row = File.ReadLines(Path.Combine(folder.FullName, Comparison.TableFile)).Last();
            Assert.DoesNotContain(row, File.ReadLines(Path.Combine(s_pictures, Comparison.TableFile)));
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    [Theory]
    [InlineData("--seed", 2, "--seed needs a value")]
    [InlineData("--out --story", 2, "--out needs a value")]
    [InlineData("--seed -1", 2, "not '-1'")]
    [InlineData("--only raft", 2, "the pattern 'raft' does not exist; the patterns are hot-standby-zone, ")]
    [InlineData("--story --only replicas", 2, "cannot be combined")]
    [InlineData("everything", 2, "no option 'everything'")]
    [InlineData("--out /dev/null/pictures", 1, "cannot be written")]
    public async Task Invalid_usage_is_explained(string args, int expected, string message)
    {
        var (code, output, errors) = await RunAsync(args.Split(' '));
        Assert.Equal((expected, ""), (code, output));
        Assert.Contains(message, errors);
    }

    private static async Task<(int Code, string Output, string Errors)> RunAsync(params string[] args)
    {
        await using StringWriter output = new(), errors = new();
        return (await CompareCommand.RunAsync(args, output, errors), output.ToString(), errors.ToString());
    }

    private static string Here([CallerFilePath] string path = "") => path;
}
