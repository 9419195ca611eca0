using System.Diagnostics;

namespace OrleansGeo.Tests.Api.Demo;

/// <summary>Tests of <c>./geo</c> where it must answer without building anything.</summary>
public sealed class GeoScriptTests
{
    private static string Script => SourceTree.PathOf("geo");

    [Theory]
    [InlineData("--help", 0, "demo [options]")]
    [InlineData("demo --help", 0, "--script NAME")]
    [InlineData("key --help", 0, "--grant G")]
    [InlineData("demo --scirpt tour", 2, "'demo' has no option '--scirpt'")]
    [InlineData("key --nam=x", 2, "'key' has no option '--nam'")]
    [InlineData("verify all", 2, "'verify' takes code, release or nothing")]
    [InlineData("cluster start", 2, "'cluster' needs up, down or status")]
    public async Task Help_and_invalid_usage_are_answered_without_a_build(string arguments, int code, string text)
    {
        var start = new ProcessStartInfo("bash", [Script, .. arguments.Split(' ')])
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            UseShellExecute = false,
        };
        using var process = Process.Start(start)!;
        var errors = process.StandardError.ReadToEndAsync(TestContext.Current.CancellationToken);
        var said = await process.StandardOutput.ReadToEndAsync(TestContext.Current.CancellationToken) + await errors;
        await process.WaitForExitAsync(TestContext.Current.CancellationToken);
        Assert.Contains(text, said, StringComparison.Ordinal);
        Assert.DoesNotContain("building", said, StringComparison.Ordinal);
        Assert.Equal(code, process.ExitCode);
    }

    [Fact]
    public async Task Every_command_of_the_client_is_listed_and_passed_on()
    {
        using var client = new Cli.Geo(url: null);
        var commands = (await client.OkAsync("--help")).Split("Commands:")[1].Split('\n')
            .Where(static line => line is [' ', ' ', not ' ', ..]).Select(static line => line.Trim().Split(' ')[0]).ToHashSet();
        var script = await File.ReadAllTextAsync(Script, TestContext.Current.CancellationToken);
        Assert.Contains("backup", commands);
        Assert.Superset(commands, WordsBetween("  db, ", "\n\n"));
        Assert.Superset(commands, WordsBetween("  db | ", ")"));

        HashSet<string> WordsBetween(string start, string end) =>
            ["db", .. script.Split(start)[1].Split(end)[0].Split([' ', ',', '|', '\\', '\n'])];
    }
}
