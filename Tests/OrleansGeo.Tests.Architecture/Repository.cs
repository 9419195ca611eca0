using System.Xml.Linq;

namespace OrleansGeo.Tests.Architecture;

/// <summary>A project file. Paths are relative to the root and use forward slashes.</summary>
public sealed record ProjectFile(string Path, XElement Xml)
{
    public string Name => System.IO.Path.GetFileNameWithoutExtension(Path);

    public string Folder => System.IO.Path.GetDirectoryName(Path)!.Replace('\\', '/');

    public bool IsTest => Path.StartsWith("Tests/", StringComparison.Ordinal);

    public string? Kind => (string?)Xml.Descendants("ProjectKind").FirstOrDefault();

    /// <summary>The target framework; null if it is that of all other projects.</summary>
    public string? Framework => (string?)Xml.Descendants("TargetFramework").FirstOrDefault();

    /// <summary>The names of the referenced projects, except those that are only built before it.</summary>
    public IReadOnlyList<string> References =>
        [.. Xml.Descendants("ProjectReference")
            .Where(reference => (string?)reference.Attribute("ReferenceOutputAssembly") != "false")
            .Select(reference => NameOf((string)reference.Attribute("Include")!))];

    public IReadOnlyList<XElement> Packages => [.. Xml.Descendants("PackageReference")];

    public static ProjectFile Parse(string path, string xml) => new(path, XElement.Parse(xml));

    private static string NameOf(string include) => System.IO.Path.GetFileNameWithoutExtension(include.Replace('\\', '/'));
}

/// <summary>A text file of the repository.</summary>
public sealed record TextFile(string Path, string Text)
{
    public IReadOnlyList<string> Lines => Text.Split('\n');
}

/// <summary>The source tree from which the tests were built, without build output.</summary>
public sealed class Repository
{
    private static readonly string[] s_skipped =
        ["bin", "obj", "artifacts", ".git", ".vs", ".idea", "TestResults", "BenchmarkDotNet.Artifacts"];

    private static readonly Lazy<Repository> s_current = new(() => new Repository(SourceTree.Root));

    private Repository(string root)
    {
        Root = root;
        Files = [.. Walk(root).Select(Relative).Order(StringComparer.Ordinal)];
        Projects = [.. TextFiles(".csproj").Select(file => ProjectFile.Parse(file.Path, file.Text))];
        Sources = [.. TextFiles(".cs")];
    }

    public static Repository Current => s_current.Value;

    public string Root { get; }

    public IReadOnlyList<string> Files { get; }

    public IReadOnlyList<ProjectFile> Projects { get; }

    public IReadOnlyList<TextFile> Sources { get; }

    public IEnumerable<TextFile> TextFiles(string extension) =>
        Files.Where(file => file.EndsWith(extension, StringComparison.Ordinal)).Select(file => new TextFile(file, Read(file)));

    public string Read(string path) => File.ReadAllText(Path.Combine(Root, path)).ReplaceLineEndings("\n");

    public bool Exists(string path) => File.Exists(Path.Combine(Root, path)) || Directory.Exists(Path.Combine(Root, path));

    /// <summary>Returns the assembly of a project, in the configuration of this test; null if it was not built.</summary>
    public static string? AssemblyOf(ProjectFile project) =>
        SourceTree.AssemblyOf(project.Folder, project.Name, project.Framework) is var path && File.Exists(path) ? path : null;

    private static IEnumerable<string> Walk(string folder) =>
        Directory.EnumerateFiles(folder)
            .Concat(Directory.EnumerateDirectories(folder).Where(child => !s_skipped.Contains(Path.GetFileName(child))).SelectMany(Walk));

    private string Relative(string path) => Path.GetRelativePath(Root, path).Replace('\\', '/');
}
