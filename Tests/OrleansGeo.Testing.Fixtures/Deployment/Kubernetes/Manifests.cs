using System.Collections.Concurrent;
using System.Text;
using YamlDotNet.RepresentationModel;

namespace OrleansGeo.Tests.Deployment.Kubernetes;

/// <summary>
/// The Kubernetes resources of a folder in a tree that 'geo-silo deploy' wrote, as <c>TREE:FOLDER</c>, or those of a region of the chart,
/// as <c>chart:REGION</c>.
/// </summary>
public static class Manifests
{
    private static readonly ConcurrentDictionary<string, IReadOnlyList<YamlNode>> s_rendered = new(StringComparer.Ordinal);

    /// <summary>Returns the name of the tree of a folder.</summary>
    public static string TreeOf(string folder) => folder.Split(':')[0];

    /// <summary>Returns the path of a written folder.</summary>
    public static string PathOf(string folder) => Path.Combine(DeployedTrees.FolderOf(TreeOf(folder)), "k8s", folder.Split(':')[1]);

    /// <summary>Renders all resources of a folder. Skips the test if kubectl or helm is not installed.</summary>
    public static IReadOnlyList<YamlNode> Render(string folder) => s_rendered.GetOrAdd(
        folder, static folder => TreeOf(folder) == "chart" ? Chart.Region(folder.Split(':')[1]) : Kustomize(PathOf(folder)));

    /// <summary>Returns the Secrets that the pods of a folder find.</summary>
    public static IEnumerable<YamlNode> SecretsOf(string folder) =>
        Render(TreeOf(folder) == "chart" ? folder : $"{TreeOf(folder)}:../secrets/kubernetes").Of("Secret");

    /// <summary>Renders the folder at a path.</summary>
    public static IReadOnlyList<YamlNode> Kustomize(string path)
    {
        var (code, output, errors) = InstalledTool.Run("kubectl", ["kustomize", path], "no Kubernetes manifest was rendered or looked at");
        Assert.True(code == 0, $"kubectl kustomize {path}: {errors}");
        return Parse(output);
    }

    /// <summary>Parses YAML documents.</summary>
    public static IReadOnlyList<YamlNode> Parse(string text)
    {
        var stream = new YamlStream();
        stream.Load(new StringReader(text));
        return [.. stream.Documents.Select(static document => document.RootNode)];
    }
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

    /// <summary>Returns the only resource of a kind with a name.</summary>
    public static YamlNode One(this IEnumerable<YamlNode> resources, string kind, string name) =>
        Assert.Single(resources.Of(kind), resource => resource.Name() == name);

    /// <summary>Returns the StatefulSets of nodes.</summary>
    public static IReadOnlyList<YamlNode> NodeSets(this IEnumerable<YamlNode> resources) =>
        [.. resources.Of("StatefulSet").Where(static set => set.Map("metadata.labels")["app.kubernetes.io/name"] == "orleansgeo")];

    /// <summary>Returns the only container of a StatefulSet or a Job.</summary>
    public static YamlNode Container(this YamlNode owner) => Assert.Single(owner.Items("spec.template.spec.containers"));

    /// <summary>Returns the value of a variable of <see cref="Container"/>.</summary>
    public static string? Variable(this YamlNode owner, string name) =>
        owner.Container().Items("env").SingleOrDefault(variable => variable.Text("name") == name)?.Text("value");

    /// <summary>Returns the text of a file in a Secret.</summary>
    public static string FileOf(this IEnumerable<YamlNode> resources, string secret, string file) =>
        Encoding.UTF8.GetString(Convert.FromBase64String(resources.One("Secret", secret).Map("data")[file]));
}
