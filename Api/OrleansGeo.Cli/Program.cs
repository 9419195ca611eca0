using System.Text;
using Microsoft.Win32.SafeHandles;
using OrleansGeo.Cli;
using OrleansGeo.Cli.Editing;

var plain = new UTF8Encoding(encoderShouldEmitUTF8Identifier: false);
await using var output = new StreamWriter(OpenOutput(), plain, bufferSize: 64 * 1024);
await using var error = new StreamWriter(Console.OpenStandardError(), plain) { AutoFlush = true };
await using var input = Console.OpenStandardInput();
using var terminal = Console.IsInputRedirected || Console.IsErrorRedirected ? null : new ConsoleTerminal();
return await GeoCli.RunAsync(args, new()
{
    Input = input,
    Output = output,
    Error = error,
    ShowsProgress = !Console.IsErrorRedirected,
    Terminal = terminal,
    ConfigurationDirectory = Path.Combine(
        Environment.GetFolderPath(Environment.SpecialFolder.ApplicationData, Environment.SpecialFolderOption.DoNotVerify), "geo"),
    Variable = Environment.GetEnvironmentVariable,
});

// The stream of the console ignores a broken pipe, so an export would read on. Files keep this stream, because a FileStream writes at a
// position of its own and would overwrite the output of other processes in the same file.
static Stream OpenOutput()
{
    if (!OperatingSystem.IsWindows() && Console.IsOutputRedirected)
    {
        var pipe = new FileStream(new SafeFileHandle(1, ownsHandle: false), FileAccess.Write, bufferSize: 0);
        if (!pipe.CanSeek)
        {
            return pipe;
        }
    }

    return Console.OpenStandardOutput();
}
