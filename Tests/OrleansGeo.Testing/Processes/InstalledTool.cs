using System.ComponentModel;
using System.Diagnostics;

namespace OrleansGeo.Testing;

/// <summary>An external program that a test needs.</summary>
public static class InstalledTool
{
    /// <summary>Runs the program to its end. Skips the test if the program is not installed.</summary>
    public static (int Code, string Output, string Errors) Run(string program, string[] arguments, string notTested)
    {
        var start = new ProcessStartInfo(program, arguments)
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            UseShellExecute = false,
        };
        try
        {
            using var process = Process.Start(start)!;
            var errors = process.StandardError.ReadToEndAsync();
            var output = process.StandardOutput.ReadToEnd();
            process.WaitForExit();
            return (process.ExitCode, output, errors.Result);
        }
        catch (Win32Exception)
        {
            Assert.Skip($"NOT TESTED: {program} is not installed, so {notTested}.");
            throw;
        }
    }
}
