using Npgsql;
using OrleansGeo.Silo;
using OrleansGeo.Tests.Orleans.Clustering;

namespace OrleansGeo.Tests.Api.Postgres.Clients;

/// <summary>The silo process that all clients use, and the programs that must be installed or built first.</summary>
public sealed class ClientFixture : IAsyncLifetime
{
    private const string DotnetProject = "OrleansGeo.PostgresClients";

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("geo-clients-");
    private readonly int _port = FreePorts.Next();
    private GeoSiloProcess? _silo;

    /// <summary>The folder of the programs in Java, Python and Ruby.</summary>
    public static string Sources => SourceTree.PathOf("Tests/OrleansGeo.Tests.System/Api/Postgres/Clients");

    /// <summary>A copy of the programs for Node.js, with their packages.</summary>
    public string NodeFolder => field ??= InstallNodePackages();

    /// <summary>The program with the libraries for .NET.</summary>
    public string DotnetProgram => field ??= BuildDotnetProgram();

    /// <summary>The folder of the compiled program in Java.</summary>
    public string JavaFolder => field ??= CompileJava();

    public async ValueTask InitializeAsync()
    {
        var settings = DevCommand.Prepare(
            new() { HttpPort = FreePorts.Next(), GatewayPort = 0 }, _folder.CreateSubdirectory("data").FullName, null);
        _silo = GeoSiloProcess.Start(settings, [], new Dictionary<string, string> { ["GEO_SQL_PORT"] = $"{_port}" });
        await _silo.ReadyAsync();
    }

    public ValueTask DisposeAsync()
    {
        _silo?.Dispose();
        _folder.Delete(recursive: true);
        return default;
    }

    /// <summary>Runs a program, whose last arguments are the port and a new database. It must end with 0.</summary>
    public async Task RunAsync(string program, params string[] arguments)
    {
        var database = $"client_{Guid.NewGuid():N}";
        await using (var source = NpgsqlDataSource.Create($"Host=127.0.0.1;Port={_port};Username=postgres"))
        await using (var create = source.CreateCommand($"CREATE DATABASE {database}"))
        {
            await create.ExecuteNonQueryAsync(TestContext.Current.CancellationToken);
        }

        Run(program, [.. arguments, $"{_port}", database]);
    }

    private static void Run(string program, params string[] arguments)
    {
        var (code, output, errors) = InstalledTool.Run(program, arguments, "its clients of PostgreSQL were not run");
        Assert.True(code == 0, output + errors);
    }

    // The project is not in the solution, so its analyzers run only here.
    private static string BuildDotnetProgram()
    {
        var project = SourceTree.PathOf($"Tests/{DotnetProject}");
        Run("dotnet", "build", project, "--disable-build-servers", "-p:RestoreLockedMode=true", "-p:RunAnalyzersDuringBuild=true");
        return Path.Combine(project, "bin", "Debug", "net11.0", $"{DotnetProject}.dll");
    }

    private string InstallNodePackages()
    {
        var folder = _folder.CreateSubdirectory("node").FullName;
        foreach (var file in Directory.GetFiles(Path.Combine(Sources, "node")))
        {
            File.Copy(file, Path.Combine(folder, Path.GetFileName(file)), overwrite: true);
        }

        Run("npm", "ci", "--prefix", folder, "--ignore-scripts", "--no-audit");
        return folder;
    }

    private string CompileJava()
    {
        var folder = _folder.CreateSubdirectory("java").FullName;
        Run("javac", "-d", folder, Path.Combine(Sources, "Jdbc.java"));
        return folder;
    }
}
