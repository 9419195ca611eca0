using System.Collections.Concurrent;
using YamlDotNet.RepresentationModel;

namespace OrleansGeo.Tests.Deployment.Kubernetes;

/// <summary>
/// The Kubernetes resources of a folder in <c>infra/k8s</c>, or in a tree that 'geo-silo deploy' wrote, rendered by kubectl. The name of a
/// written tree and a colon precede the folder.
/// </summary>
public static class Manifests
{
    private static readonly ConcurrentDictionary<string, IReadOnlyList<YamlNode>> s_rendered = new(StringComparer.Ordinal);

    /// <summary>The beginning of folders of each tree.</summary>
    public static IReadOnlyList<string> Trees { get; } = ["", .. DeployedTrees.Names.Select(static name => $"{name}:")];

    /// <summary>Returns the regions of a tree.</summary>
    public static IReadOnlyList<string> Regions(string tree = "") =>
        [.. Directory.GetDirectories(PathOf($"{tree}overlays")).Select(Path.GetFileName).Order(StringComparer.Ordinal)!];

    /// <summary>Returns the beginning of a folder that names its tree.</summary>
    public static string TreeOf(string folder) => folder[..(folder.IndexOf(':', StringComparison.Ordinal) + 1)];

    /// <summary>Returns the path of a folder.</summary>
    public static string PathOf(string folder) => TreeOf(folder) is { Length: > 0 } tree
        ? Path.Combine(DeployedTrees.FolderOf(tree[..^1]), "k8s", folder[tree.Length..])
        : Path.Combine(SourceTree.Root, "infra/k8s", folder);

    /// <summary>Renders all resources of a folder. Skips the test if kubectl is not installed.</summary>
    public static IReadOnlyList<YamlNode> Render(string folder) => s_rendered.GetOrAdd(folder, static folder =>
    {
        var (code, output, errors) = InstalledTool.Run(
            "kubectl", ["kustomize", PathOf(folder)], "no Kubernetes manifest was rendered or looked at");
        Assert.True(code == 0, $"kubectl kustomize {folder}: {errors}");
        return Parse(output);
    });

    /// <summary>Parses YAML documents.</summary>
    public static IReadOnlyList<YamlNode> Parse(string text)
    {
        var stream = new YamlStream();
        stream.Load(new StringReader(text));
        return [.. stream.Documents.Select(static document => document.RootNode)];
    }

    /// <summary>Reads a file below <c>infra/k8s</c>.</summary>
    public static string Read(string path) => File.ReadAllText(Path.Combine(SourceTree.Root, "infra/k8s", path));
}

/// <summary>Finds YAML nodes by paths such as <c>spec.template.spec</c>.</summary>
public static class YamlPaths
{
    private static readonly YamlMappingNode s_nothing = [];

    /// <summary>Returns the node at a path, or null.</summary>
    public static YamlNode? At(this YamlNode node, string path)
    {
        var at = node;
        foreach (var name in path.Split('.'))
        {
            if (at is not YamlMappingNode map || !map.Children.TryGetValue(new YamlScalarNode(name), out var next))
            {
                return null;
            }

            at = next;
        }

        return at;
    }

    /// <summary>Returns the text at a path.</summary>
    public static string? Text(this YamlNode node, string path) => (node.At(path) as YamlScalarNode)?.Value;

    /// <summary>Returns the items of the list at a path; empty if there is no list.</summary>
    public static IReadOnlyList<YamlNode> Items(this YamlNode node, string path) =>
        node.At(path) is YamlSequenceNode list ? [.. list.Children] : [];

    /// <summary>Returns the names and texts of the map at a path; empty if there is no map.</summary>
    public static IReadOnlyDictionary<string, string> Map(this YamlNode node, string path) => (node.At(path) ?? s_nothing).Pairs();

    /// <summary>Returns the names and texts of a map.</summary>
    public static IReadOnlyDictionary<string, string> Pairs(this YamlNode map) => ((YamlMappingNode)map).Children.ToDictionary(
        static pair => ((YamlScalarNode)pair.Key).Value!, static pair => (pair.Value as YamlScalarNode)?.Value ?? "",
        StringComparer.Ordinal);

    /// <summary>Returns the resources of a kind.</summary>
    public static IEnumerable<YamlNode> Of(this IEnumerable<YamlNode> resources, string kind) =>
        resources.Where(resource => resource.Text("kind") == kind);

    /// <summary>Returns the name of a resource.</summary>
    public static string Name(this YamlNode resource) => resource.Text("metadata.name")!;
}
