using System.Text.RegularExpressions;

namespace OrleansGeo.Tests.Orleans.Documentation;

/// <summary>A command that is not run as a page shows it.</summary>
/// <param name="Text">The command, or its beginning.</param>
/// <param name="Why">The reason.</param>
/// <param name="File">The file below <c>Tests</c> that runs or checks the same; null if there is none.</param>
/// <param name="Proof">The text in this file that does it.</param>
public sealed record CommandNotRun(string Text, string Why, string? File = null, string Proof = "");

/// <summary>The pages with commands, and the commands that <see cref="DocumentationTests"/> does not run.</summary>
public static partial class DocumentedCommands
{
    private const string NoCluster = "needs a Kubernetes cluster";
    private const string Long = "measures for minutes";
    private const string Builds = "builds the repository";
    private const string Installs = "installs packages";
    private const string Demo = "runs until Ctrl-C, or for minutes";
    private const string SystemTier = "OrleansGeo.Tests.System";
    private const string BenchOptions = "OrleansGeo.Benchmarks/BenchOptions.cs";
    private const string Packages = $"{SystemTier}/Deployment/Packages/PackageTests.cs";
    private const string Chart = $"{SystemTier}/Deployment/Kubernetes/ChartTests.cs";
    private const string Server = $"{SystemTier}/Deployment/Packages/ServerToolTests.cs";
    private const string Written = $"{SystemTier}/Deployment/Kubernetes/DeployedProcessTests.cs";
    private const string Psql = $"{SystemTier}/Api/Postgres/PsqlTests.cs";
    private const string Optional = $"{SystemTier}/Deployment/Kubernetes/OptionalManifestTests.cs";

    /// <summary>All commands that are not run. If several match a command, the first counts.</summary>
    public static IReadOnlyList<CommandNotRun> NotRun { get; } =
    [
        new("./geo demo --script tour", Demo, $"{SystemTier}/Api/Demo/TourTests.cs", "new TourScript("),
        new("./geo demo --script regions", Demo, $"{SystemTier}/Api/Demo/ScriptTests.cs", "new RegionsScript("),
        new("./geo demo --otlp-endpoint", Demo, $"{SystemTier}/Api/Metrics/OtlpExportTests.cs", "OtlpEndpoint = "),
        new("./geo demo", Demo, $"{SystemTier}/Api/Demo/DemoProcess.cs", "\"demo\", \"--http-port\""),
        new("./geo cluster", "starts twelve processes; NineSiloTests start the same ones in their own way"),
        new("./geo sample", Demo, $"{SystemTier}/Orleans/Clustering/OwnSiloSampleTests.cs", "\"run.sh\""),
        new("./geo trial", Demo, $"{SystemTier}/Api/Demo/TrialTests.cs", "TrialRun.ExecuteAsync("),
        new("./geo sim", Builds, "OrleansGeo.Tests.Simulation/Seeds/SeedTests.cs", "\"--seeds\", \"1\", \"--from\""),
        new("./geo compare", Builds, "OrleansGeo.Tests.Simulation/Patterns/CompareCommandTests.cs", "CompareCommand.RunAsync("),
        new("./geo key", Builds, "OrleansGeo.Tests.Api/Access/KeyCommandTests.cs", "KeyCommand.Run("),
        new("./geo bench warm", Long, "OrleansGeo.Benchmarks.Peers/WarmBench.cs", "usage: bench warm"),
        new("./geo bench tenants", Long, "OrleansGeo.Benchmarks.Peers/Tenants/TenantBenchOptions.cs", "usage: bench tenants"),
        new("./geo bench orleans", Long, "OrleansGeo.Benchmarks.Peers/Providers/ProviderBenchOptions.cs", "usage: bench orleans"),
        new("./geo bench", Long, BenchOptions, "usage: bench kv|bank|idle|scale"),
        new("./geo help", Builds, "OrleansGeo.Tests.Deployment/CommandTests.cs", "Commands_of_geo_and_their_options_are_in_its_help"),
        new("./geo test", "runs this test"),
        new("./geo check", Builds),
        new("./geo verify", Builds),
        new("./geo packages", Installs),
        new("dotnet test", Builds),
        new("dotnet restore", Installs),
        new("psql -h pg.", "needs the servers of a cluster", Written, "[\"-h\", \"127.0.0.1\""),
        new("psql -h geo.example", "needs a cluster", $"{SystemTier}/Api/Postgres/PgDumpTests.cs", "ON_ERROR_STOP=1"),
        new("psql -h localhost -p 7500", "in a sentence, it opens a shell", Psql, "DemoBanner.Print("),
        new("helm ", NoCluster, Chart, "Documented_values_render"),
        new("kubectl --context us-east1", NoCluster),
        new("kubectl -n geo delete statefulset -l app.kubernetes.io/name=orleansgeo --cascade=orphan", NoCluster),
        new("kubectl -n geo get secret", NoCluster, Chart, "FileOf(\"geo-admin\", \"key\")"),
        new("kubectl -n geo get pvc", NoCluster),
        new("kubectl -n geo delete pvc", NoCluster),
        new("kubectl -n geo logs", NoCluster),
        new("kubectl -n geo port-forward", NoCluster),
        new("kubectl -n geo exec", NoCluster, $"{SystemTier}/Orleans/Clustering/SystemRecoveryProcessTests.cs", "kubectl() {"),
        new("kubectl -n geo patch statefulset", NoCluster),
        new("kubectl -n geo delete pod", NoCluster),
        new("kubectl -n geo get service geo-public", NoCluster, Optional, "Load_balancer_selects_the_nodes"),
        new("kubectl drain NODE", NoCluster),
        new("docker build -f infra/docker/Dockerfile -t orleansgeo .", "downloads images"),
        new("dotnet publish Silo/OrleansGeo.Silo/OrleansGeo.Silo.csproj -c Release -o ~/.local/lib/geo-silo", Builds),
        new("dotnet pack OrleansGeo.sln -c Release -o ~/orleansgeo-packages", Builds),
        new("dotnet pack Api/OrleansGeo.Cli -c Release -o ~/orleansgeo-packages", Builds),
        new("dotnet pack Silo/OrleansGeo.Silo -c Release -o ~/orleansgeo-packages", Builds, Server, "new(\"Silo/OrleansGeo.Silo\")"),
        new("dotnet nuget add source ~/orleansgeo-packages --name orleansgeo", "changes the user's package sources"),
        new("dotnet new console", Installs, Packages, "Commands().Match(section)"),
        new("dotnet add package OrleansGeo.Client", Installs, Packages, "\"dotnet add package OrleansGeo.Client\""),
        new("dotnet add reference ../OrleansGeo/GrainInterfaces/OrleansGeo.Client", "needs a project beside the clone",
            $"{SystemTier}/Api/Client/EmptyFolderTests.cs", "Clone = \"../OrleansGeo/\""),
        new("dotnet tool install --global OrleansGeo.Cli --source ~/orleansgeo-packages", "changes the user's tools"),
        new("dotnet tool install --global OrleansGeo.Silo --source ~/orleansgeo-packages", "changes the user's tools", Server,
            "\"install\", \"OrleansGeo.Silo\""),
        new("dotnet run --project samples/client", Builds, "OrleansGeo.Tests.Api/Client/RegistrationTests.cs",
            "Load(\"OrleansGeo.Samples.Client\")"),
        new("dotnet run", Installs, Packages, "Commands().Match(section)"),
        new("dotnet sln OrleansGeo.sln add", "changes the solution"),
        new("promtool test rules infra/prometheus/alerts-test.yaml", "may be missing",
            $"{SystemTier}/Deployment/Monitoring/AlertTests.cs", "[\"test\", \"rules\", Path.Combine(s_folder, \"alerts-test.yaml\")]"),
        new("java -jar elle-cli-VERSION-standalone.jar", "is a program of others"),
    ];

    /// <summary>The pages for users and contributors, as paths in the repository.</summary>
    public static IReadOnlyList<string> Pages { get; } =
    [
        "README.md", "CONTRIBUTING.md",
        .. Directory.GetFiles(SourceTree.PathOf("docs"), "*.md").Select(static path => $"docs/{Path.GetFileName(path)}")
            .Order(StringComparer.Ordinal),
    ];

    /// <summary>Returns the commands of a page that begin with a program that is not run.</summary>
    public static IEnumerable<string> OfPrograms(string page) =>
        Command().Matches(SourceTree.Read(page).Replace("\\\n", " ")).Select(static match => match.Value);

    // A command begins a line, a code span or the next part of a pipe, or follows 'until' or the value of a variable.
    // A line with psql for the demo is run.
    [GeneratedRegex("(?m)(?<=^ *|`|\\| |until |[A-Z]=[0-9]+ )(?!^psql -h localhost -p 750[0-9] )"
        + "(\\./geo|psql|kubectl|helm|docker|dotnet|promtool|java) [^\n`|#]+")]
    private static partial Regex Command();
}
