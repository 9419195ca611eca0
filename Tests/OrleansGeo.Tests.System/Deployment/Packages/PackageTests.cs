using System.Diagnostics;
using System.IO.Compression;
using System.Net;
using System.Net.Sockets;
using System.Text.RegularExpressions;
using System.Xml.Linq;
using OrleansGeo.Client;
using OrleansGeo.Tables;
using OrleansGeo.Tests.Api.Demo;
using OrleansGeo.Tests.Deployment.Kubernetes;

namespace OrleansGeo.Tests.Deployment.Packages;

/// <summary>The packages are complete, and programs outside of the repository work with them as the documentation describes.</summary>
[Long]
public sealed partial class PackageTests(PackedFixture packed) : IClassFixture<PackedFixture>
{
    private const string AddPackage = "dotnet add package OrleansGeo.Client";

    private static readonly string[] s_folders = ["Api", "GrainInterfaces", "Grains", "Silo"];
    private static readonly string[] s_programs = ["OrleansGeo.Demo", "OrleansGeo.Silo"];

    private static readonly string[] s_packages =
    [
        "Abstractions", "Api", "Aspire", "Cli", "Client", "Clustering", "GrainInterfaces", "Grains", "Sdk", "Security", "Silo",
        "Tables", "WebConsole",
    ];

    [Fact]
    public void Every_library_is_in_one_package_with_its_dependencies()
    {
        var packages = Nuspecs().ToList();
        Assert.Equal(Ids(s_packages), packages.Select(static package => package.Id).Order(StringComparer.Ordinal));
        var projects = s_folders.SelectMany(static folder => Directory.GetDirectories(Path.Combine(SourceTree.Root, folder)))
            .Select(static path => (Name: Path.GetFileName(path), Folder: path));
        foreach (var (name, folder) in projects.ExceptBy([.. s_programs, "OrleansGeo.Cli"], static project => project.Name))
        {
            var (_, metadata, files) = Assert.Single(packages, package => package.Files.Contains($"lib/net11.0/{name}.dll"));
            Assert.Contains($"lib/net11.0/{name}.xml", files);
            var needed = XElement.Load(Path.Combine(folder, $"{name}.csproj")).Descendants("PackageReference")
                .Select(static package => (string)package.Attribute("Include")!);
            Assert.Empty(needed.Except(DependenciesOf(metadata)));
        }
    }

    [Fact]
    public void Program_uses_the_types_of_all_assemblies_in_its_packages() => packed.Run(
        Project("parts", Ids(["Api", "Clustering", "Grains"]), """
            using OrleansGeo.Api;
            using OrleansGeo.Api.Access;
            using OrleansGeo.Grains;
            using OrleansGeo.Primitives;

            var builder = WebApplication.CreateBuilder(args);
            builder.UseOrleans(silo => silo.AddGeoNode(node => node.Name = "n1"));
            builder.Services.AddGeoApi().AddGeoApiKeys("keys");
            builder.Services.AddSingleton(new OrleansGeo.Api.Files.ImportFolder("imports"));
            builder.Services.AddSingleton(new OrleansGeo.Api.Access.Callers.CallerLimits());
            builder.Services.AddSingleton(new OrleansGeo.Membership.RegisterOptions());
            builder.WebHost.ConfigureKestrel(kestrel => kestrel.ListenLocalhost(1, listen => listen.UseGeoHttps("a.crt", "a.key")));
            builder.Build().MapGet("/", () => $"{Datum.FromInt64(1)} {HlcTimestamp.Zero}").Needs(EndpointRight.ReadAll);
            """), "dotnet", "build");

    [Fact]
    public void Packages_have_a_description_a_readme_documentation_and_symbols()
    {
        foreach (var (id, metadata, files) in Nuspecs())
        {
            string Value(string name) => metadata.Elements().SingleOrDefault(element => element.Name.LocalName == name)?.Value ?? "";
            Assert.EndsWith(".", Value("description"), StringComparison.Ordinal);
            Assert.Equal((id, "MIT", "README.md"), (id, Value("license"), Value("readme")));
            Assert.Contains("README.md", files);
            Assert.Contains(files, file => file.EndsWith($"/{id}.xml", StringComparison.Ordinal));
            Assert.True(File.Exists(Path.Combine(packed.Packages, $"{id}.{Value("version")}.snupkg")), $"{id} has no symbols");
        }
    }

    [Fact]
    public void Tools_have_the_third_party_notices()
    {
        var tools = Nuspecs().Select(static package => package.Files)
            .Where(static files => files.Any(static file => file.StartsWith("tools/", StringComparison.Ordinal))).ToList();
        Assert.NotEmpty(tools);
        Assert.All(tools, static files => Assert.Contains("tools/net11.0/any/THIRD-PARTY-NOTICES.md", files));
    }

    [Fact]
    public void Packages_depend_on_packages_that_exist()
    {
        var existing = XElement.Load(Path.Combine(SourceTree.Root, "Directory.Packages.props")).Descendants("PackageVersion")
            .Select(static package => ((string)package.Attribute("Include")!, (string)package.Attribute("Version")!)).ToHashSet();
        var packages = Nuspecs().ToList();
        foreach (var (id, metadata, _) in packages)
        {
            existing.Add((id, $"[{metadata.Elements().Single(static element => element.Name.LocalName == "version").Value}]"));
        }

        var dependencies = packages.SelectMany(static package => package.Metadata.Descendants())
            .Where(static element => element.Name.LocalName == "dependency")
            .Select(static element => ((string)element.Attribute("id")!, (string)element.Attribute("version")!)).ToHashSet();
        Assert.NotEmpty(dependencies);
        Assert.Subset(existing, dependencies);
    }

    [Fact]
    public async Task Installed_packages_run_a_node_a_client_and_the_tool()
    {
        var (port, url) = (FreePorts.Next(), $"http://127.0.0.1:{FreePorts.Next()}");
        var folder = Silo(port);
        packed.Run(folder, "dotnet", "build");
        var program = Path.Combine(folder, "bin/Debug/net11.0/silo.dll");
        using var silo = new SiloProcess(packed.StartOf(folder, "dotnet", program, "--urls", url, "--first-start", "true"));
        using var http = new HttpClient { BaseAddress = new(url) };
        await silo.UntilAsync("a grain has written its state", () => IsWrittenAsync(http, "/visits/ann"));
        Assert.Contains("\"ann\"", await http.GetStringAsync(
            "/v1/databases/shop/tables/grain_state/rows", TestContext.Current.CancellationToken), StringComparison.Ordinal);

        Assert.Contains("tea costs 4", Client(url), StringComparison.Ordinal);

        packed.Run(folder, "dotnet", "tool", "install", "OrleansGeo.Cli", "--tool-path", packed.PathOf("tools"));
        Assert.Contains("4.5", packed.Run(folder, packed.PathOf("tools/geo"), "row", "get", "shop.products", "tea", "--url", url),
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task Installed_packages_run_the_application_of_the_sample()
    {
        var folder = Project("walks", ["OrleansGeo.Sdk", "Microsoft.Orleans.Server"], Read("samples/walks/Program.cs"));
        File.WriteAllText(Path.Combine(folder, "Walker.cs"), Read("samples/walks/Walker.cs"));
        File.WriteAllText(Path.Combine(folder, "Board.cs"), Read("samples/walks/Board.cs"));
        packed.Run(folder, "dotnet", "build");
        await using var demo = new DemoFixture();
        await demo.InitializeAsync();
        using var admin = GeoClient.Connect($"{demo.At("/")}");
        await admin.EnsureDatabaseAsync(
            new("app", "us-east1", ["us-east1", "us-west1", "europe-west1"], SurvivalGoal.Region), TestContext.Current.CancellationToken);

        var url = $"http://127.0.0.1:{FreePorts.Next()}";
        using var silo = new SiloProcess(packed.StartOf(
            folder, "dotnet", "bin/Debug/net11.0/walks.dll", $"--urls={url}", "--Orleans:Endpoints:AdvertisedIPAddress=127.0.0.1",
            $"--Orleans:Endpoints:SiloPort={FreePorts.Next()}", "--Orleans:Endpoints:GatewayPort=0",
            $"--ConnectionStrings:geo=Endpoints={demo.At("n7", "/")};Region=europe-west1;Database=app"));
        using var http = new HttpClient { BaseAddress = new(url) };
        await silo.UntilAsync("a grain has written its state", () => IsWrittenAsync(http, "/walkers/ann?steps=1"));
        await silo.UntilAsync("the event has arrived", async () =>
            (await http.GetStringAsync("/board", TestContext.Current.CancellationToken)).Contains("ann", StringComparison.Ordinal));
    }

    private static async Task<bool> IsWrittenAsync(HttpClient http, string path)
    {
        try
        {
            using var answer = await http.PostAsync(path, content: null, TestContext.Current.CancellationToken);
            return answer.IsSuccessStatusCode;
        }
        catch (HttpRequestException)
        {
            return false;
        }
    }

    // Makes the program of the node's package page. Its packages are installed at once, because each 'dotnet add package' takes seconds.
    private string Silo(int port)
    {
        var page = Read("docs/packages/node.md");
        var program = Code().Match(page).Groups[1].Value.Replace(
            "UseLocalhostClustering()", $"UseLocalhostClustering({port}, {FreePorts.Next()})", StringComparison.Ordinal);
        return Project("silo", Added().Matches(page).Select(static match => match.Groups[1].Value), program);
    }

    // Makes a web project, and returns its folder.
    private string Project(string name, IEnumerable<string> packages, string program)
    {
        var references = packages.Select(static id => $"<PackageReference Include=\"{id}\" Version=\"*\" />");
        var folder = Directory.CreateDirectory(packed.PathOf(name)).FullName;
        File.WriteAllText(Path.Combine(folder, $"{name}.csproj"), $"""
            <Project Sdk="Microsoft.NET.Sdk.Web">
              <PropertyGroup>
                <TargetFramework>net11.0</TargetFramework>
                <Nullable>enable</Nullable>
                <ImplicitUsings>enable</ImplicitUsings>
              </PropertyGroup>
              <ItemGroup>{string.Concat(references)}</ItemGroup>
            </Project>
            """);
        File.WriteAllText(Path.Combine(folder, "Program.cs"), program);
        return folder;
    }

    // Runs the commands and the program of the page with the package in place of the reference, and returns their output.
    private string Client(string url)
    {
        var section = Read("docs/getting-started.md").Split("\n## From an empty folder to a row\n")[1].Split("\n## ")[0];
        var folder = Directory.CreateDirectory(packed.PathOf("client")).FullName;
        var output = "";
        foreach (var command in Commands().Match(section).Groups[1].Value.Split('\n', StringSplitOptions.RemoveEmptyEntries))
        {
            var words = (command.StartsWith("dotnet add reference ", StringComparison.Ordinal) ? AddPackage : command).Split(' ');
            var isRun = words is ["dotnet", "run"];
            if (isRun)
            {
                File.WriteAllText(Path.Combine(folder, "Program.cs"), Code().Match(section).Groups[1].Value);
            }

            output += packed.Run(folder, words[0], [.. words[1..], .. isRun ? ["--", url] : Array.Empty<string>()]);
        }

        return output;
    }

    private IEnumerable<(string Id, XElement Metadata, IReadOnlyList<string> Files)> Nuspecs()
    {
        foreach (var path in Directory.GetFiles(packed.Packages, "*.nupkg"))
        {
            using var package = ZipFile.OpenRead(path);
            using var nuspec = package.Entries.Single(static entry => entry.Name.EndsWith(".nuspec", StringComparison.Ordinal)).Open();
            var metadata = XElement.Load(nuspec).Elements().First();
            var id = metadata.Elements().Single(static element => element.Name.LocalName == "id").Value;
            yield return (id, metadata, [.. package.Entries.Select(static entry => entry.FullName)]);
        }
    }

    private static IEnumerable<string> Ids(string[] names) => names.Select(static name => $"OrleansGeo.{name}");

    private static IEnumerable<string> DependenciesOf(XElement metadata) => metadata.Descendants()
        .Where(static element => element.Name.LocalName == "dependency").Select(static element => (string)element.Attribute("id")!);

    private static string Read(string page) => File.ReadAllText(Path.Combine(SourceTree.Root, page));

    [GeneratedRegex("(?m)^dotnet add package (.+)$")]
    private static partial Regex Added();

    [GeneratedRegex("(?s)```sh\n(.*?)```")]
    private static partial Regex Commands();

    [GeneratedRegex("(?s)```csharp\n(.*?)```")]
    private static partial Regex Code();

    private sealed class SiloProcess(ProcessStartInfo start) : ProductProcess("silo", start, TimeSpan.FromMinutes(2));
}
