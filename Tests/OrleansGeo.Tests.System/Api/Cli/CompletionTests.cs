using System.Diagnostics;

namespace OrleansGeo.Tests.Api.Cli;

/// <summary>The completion scripts of geo, in the shells that are installed.</summary>
public sealed class CompletionTests
{
    private static readonly string s_geo = $"dotnet '{Path.Combine(AppContext.BaseDirectory, "OrleansGeo.Cli.dll")}'";

    // Only an interactive zsh has the functions that its script calls.
    [Theory]
    [InlineData(
        "bash", "geo() { GEO \"$@\"; }",
        "source <(geo completion bash); COMP_LINE='geo db cr' COMP_POINT=9 COMP_WORDS=(geo db cr) COMP_CWORD=2; _geo geo; echo $COMPREPLY")]
    [InlineData("fish", "function geo; GEO $argv; end", "geo completion fish | source; complete -C 'geo db cr'")]
    [InlineData(
        "zsh", "geo() { GEO \"$@\"; }; compdef() { }; compadd() { print -l -- ${(P)2}; }",
        "source <(geo completion zsh); words=(geo db cr) CURRENT=3; _geo")]
    public async Task Command_is_completed_in_a_shell(string shell, string functions, string script)
    {
        var isInstalled = Environment.GetEnvironmentVariable("PATH")!.Split(':').Any(path => File.Exists(Path.Combine(path, shell)));
        Assert.SkipUnless(isInstalled, $"NOT TESTED: {shell} is not installed");
        var command = $"{functions.Replace("GEO", s_geo, StringComparison.Ordinal)}\n{script}";
        using var process = Process.Start(new ProcessStartInfo(shell, ["-c", command])
        {
            RedirectStandardOutput = true,
            UseShellExecute = false,
        })!;
        Assert.Equal("create\n", await process.StandardOutput.ReadToEndAsync(TestContext.Current.CancellationToken));
    }
}
