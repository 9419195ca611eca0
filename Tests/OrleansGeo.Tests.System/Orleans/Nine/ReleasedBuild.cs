using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using OrleansGeo.Tests.Orleans.Documentation;

namespace OrleansGeo.Tests.Orleans.Nine;

/// <summary>
/// Builds programs of an earlier version from the git history, unless an earlier run did. Skips the test if the history or the packages of
/// that version are not available.
/// </summary>
internal sealed class ReleasedBuild(string commit)
{
    // These versions are for .NET 10. The current SDK builds them, each with a copy of that runtime.
    private const string WithCurrentSdk = "--use-current-runtime -p:SelfContained=true -p:AppendRuntimeIdentifierToOutputPath=false"
        + " -p:RunAnalyzers=false -p:TreatWarningsAsErrors=false";

    private readonly string _folder = Path.Combine(SourceTree.Root, "artifacts", "released", commit);

    /// <summary>The first commit with data format 1. Its messages and data must stay readable.</summary>
    public static ReleasedBuild First { get; } = new("143bd136");

    /// <summary>Version 0.1.0, the first with backups.</summary>
    public static ReleasedBuild WithBackups { get; } = new("7e57b83");

    /// <summary>The last commit with cluster version 2, which has SQL.</summary>
    public static ReleasedBuild WithSql { get; } = new("024f5eb6");

    /// <summary>The previous release, from which a rolling upgrade starts. It has cluster version 3.</summary>
    public static ReleasedBuild Previous { get; } = new("d7f134ba");

    public SiloVersion Silo()
    {
        // The first version loads RocksDB from the system. The library of the current version is the same.
        var architecture = RuntimeInformation.OSArchitecture == Architecture.Arm64 ? "arm64" : "x64";
        var native = Path.Combine(Path.GetDirectoryName(SiloVersion.Current.Program)!, "runtimes", $"linux-{architecture}", "native");
        return new(Build("Silo/OrleansGeo.Silo"), new Dictionary<string, string> { ["LD_LIBRARY_PATH"] = native });
    }

    /// <summary>Runs <see cref="ReleasedClient"/> with the libraries of this version, and returns its result.</summary>
    public string RunClient(IEnumerable<string> arguments)
    {
        Extract();
        var project = Directory.CreateDirectory(Path.Combine(_folder, "samples", "Released")).FullName;
        var (result, call) = (Path.Combine(project, "result.txt"), $"await {typeof(ReleasedClient).FullName}.RunAsync(args[1..])");
        File.WriteAllText(Path.Combine(project, "Program.cs"), $"File.WriteAllText(args[0], {call});");
        File.WriteAllText(Path.Combine(project, "Released.csproj"), $"""
            <Project Sdk="Microsoft.NET.Sdk.Web">
              <ItemGroup>
                <Compile Include="{Path.Combine(Here(), $"{nameof(ReleasedClient)}.cs")}" />
                <ProjectReference Include="../../GrainInterfaces/OrleansGeo.Client/OrleansGeo.Client.csproj" />
                <ProjectReference Include="../../GrainInterfaces/OrleansGeo.Sdk/OrleansGeo.Sdk.csproj" />
                <ProjectReference Include="../../Silo/OrleansGeo.Clustering/OrleansGeo.Clustering.csproj" />
              </ItemGroup>
            </Project>
            """);
        Posix.Run([Build("samples/Released", isKept: false), result, .. arguments]);
        return File.ReadAllText(result);
    }

    private static string Here([CallerFilePath] string file = "") => Path.GetDirectoryName(file)!;

    private void Extract()
    {
        if (File.Exists(Path.Combine(_folder, "OrleansGeo.sln")))
        {
            return;
        }

        RunOrSkip($"git -C '{SourceTree.Root}' rev-parse --quiet --verify '{commit}^{{commit}}'", "this folder has no git history with it");
        Directory.CreateDirectory(_folder);
        Posix.Run(["sh", "-c", $"git -C '{SourceTree.Root}' archive {commit} | tar -x --exclude=global.json -C '{_folder}'"]);
    }

    // The commands report their errors on the standard output.
    private string Build(string path, bool isKept = true)
    {
        var project = Path.Combine(_folder, path);
        var program = Path.Combine(project, "bin", "Release", "net10.0", Path.GetFileName(path));
        if (!isKept || !File.Exists(program))
        {
            Extract();
            RunOrSkip($"dotnet restore '{project}' -v q {WithCurrentSdk} >&2", "its packages cannot be restored");
            Posix.Run(["sh", "-c", $"dotnet build '{project}' -c Release -v q --no-restore {WithCurrentSdk} >&2"]);
        }

        return program;
    }

    private void RunOrSkip(string command, string reason)
    {
        try
        {
            Posix.Run(["sh", "-c", command]);
        }
        catch (InvalidOperationException failure)
        {
            Assert.Skip($"commit {commit} cannot be built, because {reason}: {failure.Message}");
        }
    }
}
