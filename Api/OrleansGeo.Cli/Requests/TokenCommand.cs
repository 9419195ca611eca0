using System.ComponentModel;
using System.Diagnostics;

namespace OrleansGeo.Cli.Requests;

/// <summary>Gets a token from a command of the user, such as the client of an identity provider.</summary>
internal static class TokenCommand
{
    /// <summary>Runs a line of the shell, and returns the token that it prints. Its messages reach the terminal.</summary>
    public static ApiKey Run(string command)
    {
        var start = OperatingSystem.IsWindows() ? new ProcessStartInfo("cmd", $"/c {command}") : new("/bin/sh", ["-c", command]);

        // The input of geo can be the rows of an import, which the command must not read.
        (start.RedirectStandardInput, start.RedirectStandardOutput) = (true, true);
        try
        {
            using var process = Process.Start(start)!;
            process.StandardInput.Close();
            var text = process.StandardOutput.ReadToEnd().Trim();
            process.WaitForExit();
            if (process.ExitCode != 0)
            {
                throw Failed(command, $"ended with the exit code {process.ExitCode}");
            }

            if (!ApiKey.IsValid(text))
            {
                throw Failed(command, "must print only the token");
            }

            return new(text, $"$({command})") { Renew = () => Run(command) };
        }
        catch (Win32Exception failed)
        {
            throw Failed(command, $"cannot be started: {failed.Message}");
        }
    }

    private static CommandFailedException Failed(string command, string reason) =>
        CommandFailedException.Usage($"the token command '{command}' {reason}");
}
