using System.Runtime.InteropServices;
using OrleansGeo.Tests.Orleans.Clustering;
using OrleansGeo.Tests.Orleans.Documentation;

namespace OrleansGeo.Tests.Orleans.Nine;

/// <summary>A version of the program <c>geo-silo</c>, and the environment variables that it needs on this machine.</summary>
internal sealed record SiloVersion(string Program, IReadOnlyDictionary<string, string> Environment)
{
    // The first commit with data format 1. Its messages and data must stay readable.
    private const string FirstCommit = "143bd136";

    private static readonly string s_folder = Path.Combine(SourceTree.Root, "artifacts", "released", FirstCommit);

    /// <summary>The version that these tests belong to.</summary>
    public static SiloVersion Current { get; } = new(GeoSiloProcess.Program, new Dictionary<string, string>());

    /// <summary>The reason why the first version cannot be built; null if it can.</summary>
    public static string? FirstMissing
    {
        get
        {
            try
            {
                Posix.Run(["git", "-C", SourceTree.Root, "rev-parse", "--quiet", "--verify", $"{FirstCommit}^{{commit}}"]);
                return null;
            }
            catch (Exception failure) when (failure is InvalidOperationException or System.ComponentModel.Win32Exception)
            {
                return $"the first version cannot be built, because this folder has no git history with commit {FirstCommit}";
            }
        }
    }

    /// <summary>
    /// Builds the first version from the git history, unless an earlier run did. Skips the test if its packages are not available.
    /// </summary>
    public static SiloVersion First()
    {
        var output = Path.Combine(s_folder, "Silo", "OrleansGeo.Silo", "bin", "Release", "net10.0");
        var program = Path.Combine(output, "OrleansGeo.Silo");
        if (!File.Exists(program))
        {
            Directory.CreateDirectory(s_folder);
            Posix.Run(["sh", "-c", $"git -C '{SourceTree.Root}' archive {FirstCommit} | tar -x -C '{s_folder}'"]);

            // The commands report their errors on the standard output.
            var project = $"'{s_folder}/Silo/OrleansGeo.Silo'";
            try
            {
                Posix.Run(["sh", "-c", $"dotnet restore {project} -v q >&2"]);
            }
            catch (InvalidOperationException failure)
            {
                Assert.Skip($"the packages of the first version cannot be restored: {failure.Message}");
            }

            Posix.Run(["sh", "-c", $"dotnet build {project} -c Release -v q -p:RunAnalyzers=false --no-restore >&2"]);
        }

        // It loads RocksDB from the system. The library of the current version is the same.
        var architecture = RuntimeInformation.OSArchitecture == Architecture.Arm64 ? "arm64" : "x64";
        var native = Path.Combine(Path.GetDirectoryName(Current.Program)!, "runtimes", $"linux-{architecture}", "native");
        return new(program, new Dictionary<string, string> { ["LD_LIBRARY_PATH"] = native });
    }
}
