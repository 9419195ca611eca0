using System.Diagnostics;
using System.Text.RegularExpressions;
using OrleansGeo.Tests.Api.Demo;
using OrleansGeo.Tests.Api.Metrics;

namespace OrleansGeo.Tests.Api.Client;

/// <summary>The way from an empty folder to a row that <c>docs/getting-started.md</c> describes.</summary>
[Long]
public sealed partial class EmptyFolderTests(DemoFixture demo) : IClassFixture<DemoFixture>, IDisposable
{
    private const string Clone = "../OrleansGeo/";

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("geo-empty-");

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public async Task Three_commands_and_ten_lines_read_a_row()
    {
        var page = await File.ReadAllTextAsync(Path.Combine(SourceTree.Root, "docs", "getting-started.md"), Cancellation);
        var section = page.Split("\n## From an empty folder to a row\n")[1].Split("\n## ")[0];
        var commands = Commands().Match(section).Groups[1].Value.Split('\n', StringSplitOptions.RemoveEmptyEntries);
        var program = Program().Match(section).Groups[1].Value;
        Assert.Equal(3, commands.Length);
        Assert.InRange(program.Split('\n', StringSplitOptions.RemoveEmptyEntries).Length, 1, 10);

        await RunAsync(commands[0]);
        await RunAsync(commands[1].Replace(Clone, SourceTree.Root + "/", StringComparison.Ordinal));
        await File.WriteAllTextAsync(Path.Combine(_folder.FullName, "Program.cs"), program, Cancellation);
        Assert.Contains("tea costs 4", await RunAsync($"{commands[2]} -- {demo.Host.Url}"), StringComparison.Ordinal);
    }

    private async Task<string> RunAsync(string command)
    {
        var words = command.Split(' ');
        var start = new ProcessStartInfo(words[0], words[1..])
        {
            WorkingDirectory = _folder.FullName,
            RedirectStandardOutput = true,
            UseShellExecute = false,
        };

        // Leave no build server behind, which would keep the output open.
        start.Environment["DOTNET_CLI_USE_MSBUILD_SERVER"] = "0";
        start.Environment["MSBUILDDISABLENODEREUSE"] = "1";
        start.Environment["UseSharedCompilation"] = "false";
        using var process = Process.Start(start)!;
        var output = await process.StandardOutput.ReadToEndAsync(Cancellation);
        await process.WaitForExitAsync(Cancellation);
        Assert.True(process.ExitCode == 0, $"{command}\n{output}");
        return output;
    }

    [GeneratedRegex("```sh\n((?:.|\n)*?)```")]
    private static partial Regex Commands();

    [GeneratedRegex("```csharp\n((?:.|\n)*?)```")]
    private static partial Regex Program();
}
