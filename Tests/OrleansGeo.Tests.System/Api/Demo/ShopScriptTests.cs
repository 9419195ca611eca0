using System.Diagnostics;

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
        private static ProcessStartInfo Start(string programs)
        {
            var start = new ProcessStartInfo(SourceTree.PathOf("samples/shop/run.sh"));
            start.Environment["PATH"] = $"{programs}:{Environment.GetEnvironmentVariable("PATH")}";
            return start;
        }
    }
}
