using System.Diagnostics;
using OrleansGeo.Cli;

namespace OrleansGeo.Tests.Api.Cli.Moving;

/// <summary><c>geo move</c> in a process of its own, which a test can kill.</summary>
internal sealed class MoveProcess(ProcessStartInfo start) : ProductProcess("geo move", start, TimeSpan.FromMinutes(20))
{
    public const string Following = "Following the source";

    /// <summary>Starts the command in a folder.</summary>
    public static MoveProcess Start(string folder, IEnumerable<string> arguments)
    {
        // The copy of the program beside the tests lacks the libraries that these take from ASP.NET Core.
        var runtime = Path.ChangeExtension(typeof(MoveProcess).Assembly.Location, "runtimeconfig.json");
        string[] program = ["exec", "--runtimeconfig", runtime, typeof(GeoCli).Assembly.Location];
        return new(new("dotnet", [.. program, "move", .. arguments])
        {
            WorkingDirectory = folder,
            Environment = { ["PGCLIENTENCODING"] = "LATIN1" },
        });
    }

    /// <summary>Waits until the command has printed a text.</summary>
    public Task SaysAsync(string text) =>
        UntilAsync($"it says '{text}'", () => Task.FromResult(Output.Contains(text, StringComparison.Ordinal)));

    /// <summary>Waits for the end, which must have an exit code. Returns all that was printed. A failure names the next step.</summary>
    public async Task<string> EndsWithAsync(int code)
    {
        Assert.True(await EndAsync() == code, $"geo move has not ended with {code}:\n{Output}");
        Assert.True(code == ExitCodes.Done || Output.Contains("\nnext: ", StringComparison.Ordinal), $"no next step is named:\n{Output}");
        return Output.TrimEnd() + "\n";
    }
}
