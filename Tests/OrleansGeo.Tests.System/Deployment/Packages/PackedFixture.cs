using System.Diagnostics;
using System.Runtime.InteropServices;
using OrleansGeo.Tests.Deployment.Kubernetes;

namespace OrleansGeo.Tests.Deployment.Packages;

/// <summary>
/// All packages of the repository, and a folder for programs that install them. The packages of others come from the folder into which
/// NuGet restored them for this repository, so nothing is downloaded. Each run installs into its own folder, because the packages of an
/// earlier run have the same version.
/// </summary>
public sealed class PackedFixture : IDisposable
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromMinutes(8);

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("geo-packages-");

    public PackedFixture()
        : this("OrleansGeo.sln")
    {
    }

    /// <summary>Packs only one project.</summary>
    internal PackedFixture(string project)
    {
        var restored = Run(SourceTree.Root, "dotnet", "nuget", "locals", "global-packages", "--list").Split(": ", 2)[1].Trim();
        Run(SourceTree.Root, "dotnet", "pack", project, "-c", "Release", "-o", Packages, "--no-restore");
        File.WriteAllText(PathOf("nuget.config"), $"""
            <configuration>
              <packageSources>
                <clear />
                <add key="packed" value="{Packages}" />
                <add key="restored" value="{restored}" />
              </packageSources>
              <packageSourceMapping>
                <packageSource key="packed"><package pattern="OrleansGeo.*" /></packageSource>
                <packageSource key="restored"><package pattern="*" /></packageSource>
              </packageSourceMapping>
            </configuration>
            """);
    }

    /// <summary>The folder of the packages.</summary>
    public string Packages => PathOf("packed");

    /// <summary>Returns the path of a file or folder beside the packages.</summary>
    public string PathOf(string name) => Path.Combine(_folder.FullName, name);

    /// <summary>Runs a program in a folder, and returns its output. Fails if the program fails.</summary>
    public string Run(string folder, string program, params string[] arguments)
    {
        using var process = Process.Start(StartOf(folder, program, arguments))!;
        var output = process.StandardOutput.ReadToEndAsync();
        var errors = process.StandardError.ReadToEndAsync();
        if (!process.WaitForExit(s_timeout))
        {
            process.Kill(entireProcessTree: true);
            Assert.Fail($"{s_timeout.TotalSeconds} s have passed while waiting until '{program} {arguments[0]}' ends:\n{output.Result}");
        }

        process.WaitForExit();
        Assert.True(process.ExitCode == 0, $"{program} {string.Join(' ', arguments)}\n{output.Result}\n{errors.Result}");
        return output.Result;
    }

    /// <summary>Describes the start of a program that leaves no build server behind.</summary>
    public ProcessStartInfo StartOf(string folder, string program, params string[] arguments)
    {
        var start = new ProcessStartInfo(program, arguments)
        {
            WorkingDirectory = folder,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            UseShellExecute = false,
        };
        foreach (var (name, value) in new[]
        {
            ("DOTNET_CLI_TELEMETRY_OPTOUT", "1"),
            ("DOTNET_CLI_UI_LANGUAGE", "en"),
            ("DOTNET_CLI_USE_MSBUILD_SERVER", "0"),
            ("DOTNET_NOLOGO", "1"),
            ("DOTNET_ROOT", Path.GetFullPath(Path.Combine(RuntimeEnvironment.GetRuntimeDirectory(), "../../.."))),
            ("MSBUILDDISABLENODEREUSE", "1"),
            ("UseSharedCompilation", "false"),
        })
        {
            start.Environment[name] = value;
        }

        if (folder != SourceTree.Root)
        {
            start.Environment["NUGET_PACKAGES"] = PathOf("installed");
        }

        return start;
    }

    public void Dispose() => _folder.Delete(recursive: true);
}
