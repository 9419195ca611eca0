using System.Text;
using System.Threading.Channels;
using OrleansGeo.Cli;
using OrleansGeo.Cli.Editing;

namespace OrleansGeo.Tests.Api.Cli;

/// <summary>The output of a command, and its exit code.</summary>
public sealed record Outcome(int Code, string Output, string Errors)
{
    public override string ToString() => $"exit code {Code}\n{Output}\n{Errors}";
}

/// <summary>Runs commands of the client in this process, with files and profiles of their own.</summary>
public sealed class Geo(string? url) : IDisposable
{
    private readonly DirectoryInfo _files = Directory.CreateTempSubdirectory("geo-cli");

    public Dictionary<string, string> Variables { get; } = url is null ? [] : new() { ["GEO_URL"] = url };

    public TimeProvider Time { get; init; } = TimeProvider.System;

    /// <summary>True if the input stands for what a user types on a terminal.</summary>
    public bool HasTerminal { get; init; }

    /// <summary>The keys that the user types after the input; null if the input ends.</summary>
    public ChannelReader<char>? LaterKeys { get; init; }

    public string Folder => _files.FullName;

    public void Dispose() => _files.Delete(recursive: true);

    /// <summary>Writes a file and returns its path.</summary>
    public string File(string name, string text) => File(name, Encoding.UTF8.GetBytes(text));

    public string File(string name, byte[] content)
    {
        var path = Path.Combine(Folder, name);
        System.IO.File.WriteAllBytes(path, content);
        return path;
    }

    /// <summary>Runs a command once.</summary>
    /// <param name="args">The arguments.</param>
    /// <param name="input">Standard input.</param>
    /// <param name="onText">Receives each text as soon as it is written, also progress for a terminal.</param>
    /// <param name="interrupt">Interrupts the command, like Ctrl-C.</param>
    public async Task<Outcome> RunAsync(
        string[] args, string input = "", Action<string>? onText = null, CancellationTokenSource? interrupt = null)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(
            interrupt?.Token ?? CancellationToken.None, TestContext.Current.CancellationToken);
        using var stdin = new MemoryStream(Encoding.UTF8.GetBytes(input));
        using var output = new Heard(onText);
        using var errors = new Heard(onText);
        var code = await GeoCli.RunAsync(args, new()
        {
            Input = stdin,
            Output = output,
            Error = errors,
            ShowsProgress = onText is not null,
            Terminal = HasTerminal ? new Typist(input, LaterKeys) : null,
            ConfigurationDirectory = Path.Combine(Folder, "configuration"),
            Variable = Variables.GetValueOrDefault,
            Time = Time,
        }, stop.Token);
        return new(code, output.ToString(), errors.ToString());
    }

    /// <summary>Runs a command that must succeed, and returns its output.</summary>
    public async Task<string> OkAsync(params string[] args)
    {
        var outcome = await RunAsync(args);
        Assert.True(outcome.Code == ExitCodes.Done, $"geo {string.Join(' ', args)}: {outcome}");
        return outcome.Output;
    }

    /// <summary>Runs a command that must fail with this exit code, and returns its messages. It must print no data.</summary>
    public async Task<string> FailAsync(int code, params string[] args)
    {
        var outcome = await RunAsync(args);
        Assert.True(outcome.Code == code && outcome.Output.Length == 0, outcome.ToString());
        return outcome.Errors;
    }

    private sealed class Typist(string input, ChannelReader<char>? later) : ITerminal
    {
        private int _next;

        public int Width => 80;

        public async Task<char?> ReadKeyAsync() => _next < input.Length ? input[_next++]
            : later is not null && await later.WaitToReadAsync() ? await later.ReadAsync() : null;
    }

    private sealed class Heard(Action<string>? onText) : StringWriter
    {
        public override void Write(string? value)
        {
            base.Write(value);
            onText?.Invoke(value ?? "");
        }

        public override void WriteLine(string? value)
        {
            base.WriteLine(value);
            onText?.Invoke(value ?? "");
        }
    }
}
