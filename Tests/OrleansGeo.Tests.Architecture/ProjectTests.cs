namespace OrleansGeo.Tests.Architecture;

public sealed class ProjectTests
{
    private const string Empty = "<Project></Project>";

    // Only the long tier needs its large packages, and builds it.
    private const string Clients = "OrleansGeo.PostgresClients";

    private static Repository Here => Repository.Current;

    [Fact]
    public void Every_project_declares_its_kind() =>
        Expect.Nothing(Here.Projects.SelectMany(project => ProjectRules.Kind(project, Here.Exists)));

    [Fact]
    public void Solution_lists_every_project_except_the_clients() => Expect.Nothing(
        ProjectRules.Listed([.. Here.Projects.Where(static project => project.Name != Clients)], Here.Read("OrleansGeo.sln")));

    [Fact]
    public void Package_versions_are_exact() => Expect.Nothing(ProjectRules.InexactVersions(Here.Read("Directory.Packages.props")));

    [Fact]
    public void Project_files_contain_no_package_versions() => Expect.Nothing(Here.Projects.SelectMany(ProjectRules.OwnVersions));

    [Fact]
    public void Every_project_has_a_lock_file() =>
        Expect.Nothing(Here.Projects.SelectMany(project => ProjectRules.Unlocked(project, Here.Exists)));

    [Fact]
    public void Every_source_file_is_compiled() =>
        Expect.Nothing(ProjectRules.NotCompiled(Here.Projects, Here.Sources.Select(source => source.Path)));

    [Fact]
    public void Projects_and_source_files_are_found()
    {
        Assert.True(Here.Projects.Count >= 15, $"only {Here.Projects.Count} projects under {Here.Root}");
        Assert.True(Here.Sources.Count >= 20, $"only {Here.Sources.Count} source files under {Here.Root}");
    }

    [Theory]
    [InlineData("Grains/X/X.csproj", "", "declares no ProjectKind")]
    [InlineData("Grains/X/X.csproj", "Shell", "that is not one of")]
    [InlineData("Grains/X/X.csproj", "Test", "in this folder")]
    [InlineData("Tests/X/X.csproj", "Edge", "in this folder")]
    [InlineData("Grains/X/X.csproj", "Pure", "has no ban list")]
    public void A_wrong_kind_is_reported(string path, string kind, string words)
    {
        var xml = kind.Length == 0 ? Empty : $"<Project><PropertyGroup><ProjectKind>{kind}</ProjectKind></PropertyGroup></Project>";
        Expect.One(ProjectRules.Kind(ProjectFile.Parse(path, xml), _ => false), words);
    }

    [Fact]
    public void A_project_missing_from_the_solution_is_reported()
    {
        ProjectFile[] projects = [ProjectFile.Parse("A/X/X.csproj", Empty)];
        const string Solution = "\"A\\X\\X.csproj\"";
        Expect.Nothing(ProjectRules.Listed(projects, Solution));
        Expect.One(ProjectRules.Listed(projects, ""), "is not in the solution");
        Expect.One(ProjectRules.Listed(projects, Solution + "\"A\\Y\\Y.csproj\""), "A/Y/Y.csproj is listed and does not exist");
    }

    [Theory]
    [InlineData("1.*")]
    [InlineData("[1.0.0,2.0.0)")]
    [InlineData("1.0")]
    [InlineData("$(SomeVersion)")]
    public void A_version_that_is_not_exact_is_reported(string version) =>
        Expect.One(
            ProjectRules.InexactVersions($"<Project><PackageVersion Include=\"P\" Version=\"{version}\" /></Project>"),
            "P has a version that is not exact");

    [Theory]
    [InlineData("Version")]
    [InlineData("VersionOverride")]
    public void A_version_in_a_project_file_is_reported(string attribute) =>
        Expect.One(
            ProjectRules.OwnVersions(WithItem("A/X/X.csproj", $"<PackageReference Include=\"P\" {attribute}=\"1.0.0\" />")),
            "a version of its own");

    [Fact]
    public void A_missing_lock_file_is_reported() =>
        Expect.One(ProjectRules.Unlocked(ProjectFile.Parse("A/X/X.csproj", Empty), _ => false), "has no lock file");

    [Fact]
    public void A_source_file_that_is_not_compiled_is_reported()
    {
        ProjectFile[] projects = [ProjectFile.Parse("A/X/X.csproj", Empty)];
        Expect.Nothing(ProjectRules.NotCompiled(projects, ["A/X/F.cs"]));
        Expect.One(ProjectRules.NotCompiled(projects, ["A/F.cs"]), "A/F.cs is in no project");
        Expect.One(
            ProjectRules.NotCompiled([WithItem("A/X/X.csproj", "<Compile Remove=\"F.cs\" />")], ["A/X/F.cs"]),
            "leaves source files out");
    }

    private static ProjectFile WithItem(string path, string item) =>
        ProjectFile.Parse(path, $"<Project><ItemGroup>{item}</ItemGroup></Project>");
}
