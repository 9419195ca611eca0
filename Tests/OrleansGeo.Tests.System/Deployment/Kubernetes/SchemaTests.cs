using k8s;
using YamlDotNet.RepresentationModel;

namespace OrleansGeo.Tests.Deployment.Kubernetes;

/// <summary>Compares all manifests with the types of a current Kubernetes API, which the official client has.</summary>
public sealed class SchemaTests
{
    public static TheoryData<string> Everything =>
        [.. OverlayTests.Everything.Select(static row => row.Data), "three:load-balancer", "three:disks/europe-west1"];

    [Theory]
    [MemberData(nameof(Everything))]
    public void Manifests_have_only_fields_and_types_of_the_Kubernetes_API(string overlay)
    {
        var resources = Manifests.Render(overlay);
        var typed = KubernetesYaml.LoadAllFromString(TextOf(resources), strict: true);
        Assert.Equal(resources.Count, typed.Count);
        Assert.All(resources.Zip(typed), static pair =>
            Assert.Equal(pair.First.Text("kind"), Assert.IsType<IKubernetesObject>(pair.Second, exactMatch: false).Kind));
    }

    [Theory]
    [InlineData("replica: 1")]
    [InlineData("replicas: many")]
    [InlineData("template: {spec: {containers: [{name: a, ports: [{containerport: 1}]}]}}")]
    public void Wrong_fields_and_types_are_found(string spec) => Assert.ThrowsAny<Exception>(() => KubernetesYaml.LoadAllFromString(
        $"apiVersion: apps/v1\nkind: StatefulSet\nmetadata: {{name: a}}\nspec: {{{spec}}}", strict: true));

    private static string TextOf(IEnumerable<YamlNode> resources)
    {
        using var text = new StringWriter();
        new YamlStream(resources.Select(static resource => new YamlDocument(resource))).Save(text, assignAnchors: false);
        return text.ToString();
    }
}
