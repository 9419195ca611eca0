namespace OrleansGeo.Tests.Architecture;

public sealed class ReferenceTests
{
    /// <summary>Allowed uses of banned symbols, and the file in which the analyzer is disabled for each.</summary>
    private static readonly Dictionary<string, string[]> s_allowedUses = new()
    {
        ["OrleansGeo.Hosting uses System.Threading.Thread"] = ["LowPriorityThreads.cs", "PreciseTimers.cs"],
    };

    private static IEnumerable<ProjectFile> Product => Repository.Current.Projects.Where(project => !project.IsTest);

    [Fact]
    public void Project_files_have_only_allowed_references() =>
        Expect.Nothing(Product.SelectMany(project => AllowedReferences.Check(project.Name, ReferencesOf(project))));

    [Fact]
    public void Built_assemblies_have_only_allowed_references() =>
        Expect.Nothing(Product.SelectMany(project => Built(project, use => AllowedReferences.Check(project.Name, use.Assemblies))));

    [Fact]
    public void Pure_assemblies_use_no_banned_symbols() =>
        Expect.Nothing(OfKind("Pure").SelectMany(project => Built(project, use => Bans("Pure").Check(project.Name, use))));

    [Fact]
    public void Engine_assemblies_use_only_listed_banned_symbols() =>
        Assert.Equal(
            s_allowedUses.Keys.Order(StringComparer.Ordinal),
            OfKind("Engine").SelectMany(project => Built(project, use => Bans("Engine").Check(project.Name, use)))
                .Order(StringComparer.Ordinal));

    [Fact]
    public void The_ban_analyzer_is_disabled_only_in_listed_files() =>
        Assert.Equal(
            s_allowedUses.Values.SelectMany(files => files).Order(StringComparer.Ordinal),
            Repository.Current.Sources
                .Where(file => file.Path.StartsWith("Grains/", StringComparison.Ordinal))
                .Where(file => file.Text.Contains("disable RS0030", StringComparison.Ordinal))
                .Select(file => Path.GetFileName(file.Path)).Order(StringComparer.Ordinal));

    [Fact]
    public void Projects_that_make_decisions_are_pure() =>
        Assert.Equal(
            [
                "OrleansGeo.Consensus", "OrleansGeo.Expressions", "OrleansGeo.Placement", "OrleansGeo.Primitives",
                "OrleansGeo.Sql.Planning", "OrleansGeo.Transactions",
            ],
            OfKind("Pure").Select(project => project.Name).Order(StringComparer.Ordinal));

    [Fact]
    public void Every_ban_names_its_replacement() =>
        Expect.Nothing(new[] { "Pure", "Engine" }.SelectMany(kind => Bans(kind).WithoutReplacement));

    [Theory]
    [InlineData("OrleansGeo.Consensus", "OrleansGeo.Transactions")]
    [InlineData("OrleansGeo.Transactions", "OrleansGeo.Placement")]
    [InlineData("OrleansGeo.Placement", "OrleansGeo.Consensus")]
    [InlineData("OrleansGeo.Consensus", "OrleansGeo.Storage")]
    [InlineData("OrleansGeo.Placement", "OrleansGeo.Protocol")]
    [InlineData("OrleansGeo.Ranges", "OrleansGeo.Localities")]
    [InlineData("OrleansGeo.Localities", "OrleansGeo.Ranges")]
    [InlineData("OrleansGeo.Localities", "OrleansGeo.Schema")]
    [InlineData("OrleansGeo.Schema", "OrleansGeo.Storage")]
    [InlineData("OrleansGeo.Api", "OrleansGeo.Protocol")]
    [InlineData("OrleansGeo.Primitives", "OrleansGeo.Abstractions")]
    [InlineData("OrleansGeo.Storage", "OrleansGeo.Abstractions")]
    [InlineData("OrleansGeo.Abstractions", "OrleansGeo.Hosting")]
    [InlineData("OrleansGeo.Api", "OrleansGeo.Consensus")]
    [InlineData("OrleansGeo.Api", "Microsoft.Orleans.Server")]
    [InlineData("OrleansGeo.Hosting", "Orleans.Core.Abstractions")]
    [InlineData("OrleansGeo.Membership", "Orleans.Core.Abstractions")]
    [InlineData("OrleansGeo.Membership", "OrleansGeo.Hosting")]
    [InlineData("OrleansGeo.Hosting", "OrleansGeo.Membership")]
    [InlineData("OrleansGeo.Membership", "OrleansGeo.Clustering")]
    [InlineData("OrleansGeo.Clustering", "OrleansGeo.Hosting")]
    public void A_forbidden_reference_is_reported(string from, string to) =>
        Expect.One(AllowedReferences.Check(from, ["System.Runtime", to]), $"{from} must not reference {to}");

    [Fact]
    public void A_project_without_an_entry_is_reported() =>
        Expect.One(AllowedReferences.Check("OrleansGeo.Fresh", []), "has no entry in AllowedReferences");

    [Fact]
    public void References_in_a_project_file_are_found()
    {
        var project = ProjectFile.Parse("Grains/OrleansGeo.Consensus/OrleansGeo.Consensus.csproj", """
            <Project><ItemGroup><ProjectReference Include="..\OrleansGeo.Storage\OrleansGeo.Storage.csproj" />
            <PackageReference Include="Microsoft.Orleans.Sdk" /></ItemGroup></Project>
            """);
        Assert.Equal(
            ["OrleansGeo.Consensus must not reference OrleansGeo.Storage", "OrleansGeo.Consensus must not reference Microsoft.Orleans.Sdk"],
            AllowedReferences.Check(project.Name, ReferencesOf(project)));
    }

    [Fact]
    public void Banned_types_and_members_are_found_in_metadata()
    {
        // This assembly reads files.
        var use = AssemblyUse.Read(typeof(ReferenceTests).Assembly.Location);
        Assert.Contains("X uses System.IO.File", new BanList("N:System.IO; take bytes instead").Check("X", use));
        Assert.Contains("X uses System.IO.File", new BanList("T:System.IO.File; take bytes instead").Check("X", use));
        Assert.Contains("X uses System.IO.File.OpenRead", new BanList("M:System.IO.File.OpenRead(System.String); bytes").Check("X", use));
        Assert.Contains("X uses System.Lazy`1", new BanList("T:System.Lazy`1; compute it on demand").Check("X", use));
        Assert.Contains(
            "X uses System.StringComparer.get_Ordinal", new BanList("P:System.StringComparer.Ordinal; compare bytes").Check("X", use));
        Expect.Nothing(new BanList("N:System.Net.Sockets; no network").Check("X", use));
    }

    [Fact]
    public void A_ban_without_a_replacement_is_reported() =>
        Expect.One(new BanList("T:System.Random; use Prng\nT:System.DateTime").WithoutReplacement, "System.DateTime");

    private static IEnumerable<ProjectFile> OfKind(string kind) => Product.Where(project => project.Kind == kind);

    private static IEnumerable<string> ReferencesOf(ProjectFile project) =>
        project.References.Concat(project.Packages.Select(package => (string?)package.Attribute("Include") ?? ""));

    private static BanList Bans(string kind) => new(Repository.Current.Read($"eng/BannedSymbols.{kind}.txt"));

    // The default tier does not build all samples. './geo verify' does.
    private static IEnumerable<string> Built(ProjectFile project, Func<AssemblyUse, IEnumerable<string>> check) =>
        Repository.AssemblyOf(project) is { } path
            ? check(AssemblyUse.Read(path))
            : project.Path.StartsWith("samples/", StringComparison.Ordinal) ? [] : [$"{project.Name} is not built"];
}
