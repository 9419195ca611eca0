using System.Diagnostics;
using System.Runtime.CompilerServices;
using OrleansGeo.Tests.Api.Processes;

namespace OrleansGeo.Tests.Api.Demo;

/// <summary>The script of <c>samples/shop</c>, with a build that never ends.</summary>
public sealed class ShopScriptTests : IDisposable
{
    private readonly DirectoryInfo _programs = Directory.CreateTempSubdirectory("geo-shop-");

    public void Dispose() => _programs.Delete(recursive: true);

    [Theory]
    [InlineData("INT")]
    [InlineData("TERM")]
    public async Task Interrupted_script_does_not_wait_for_the_build(string signal)
    {
        var dotnet = Path.Combine(_programs.FullName, "dotnet");
        await File.WriteAllTextAsync(dotnet, "#!/bin/sh\necho building >&2\nexec sleep infinity\n", TestContext.Current.CancellationToken);
        using (var chmod = Process.Start("chmod", ["+x", dotnet]))
        {
            await chmod.WaitForExitAsync(TestContext.Current.CancellationToken);
        }

        using var script = new ScriptProcess(_programs.FullName);
        await script.UntilAsync("the build begins", () => Task.FromResult(
            script.Output.Split('\n').Contains("building", StringComparer.Ordinal)));
        using var kill = Process.Start("kill", [$"-{signal}", $"{script.Id}"]);
        Assert.Equal(0, await script.EndAsync());
    }

    private sealed class ScriptProcess(string programs) : ProductProcess("script", Start(programs), TimeSpan.FromSeconds(60))
    {
        private static ProcessStartInfo Start(string programs, [CallerFilePath] string here = "")
        {
            // Tests that run in the background of a shell ignore SIGINT, and a script cannot trap a signal that it inherits as ignored.
            var script = Path.GetFullPath(Path.Combine(here, "../../../../samples/shop/run.sh"));
            var start = new ProcessStartInfo("env", ["--default-signal=INT", script]);
            start.Environment["PATH"] = $"{programs}:{Environment.GetEnvironmentVariable("PATH")}";
            return start;
        }
    }
}
