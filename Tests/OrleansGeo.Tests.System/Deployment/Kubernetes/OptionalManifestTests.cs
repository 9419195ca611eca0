using YamlDotNet.RepresentationModel;

namespace OrleansGeo.Tests.Deployment.Kubernetes;

/// <summary>Checks the manifests that can be added to a region: the load balancer, and how Prometheus finds the nodes.</summary>
public sealed class OptionalManifestTests
{
    private const string Overlay = "three:overlays/us-east1";

    private static readonly YamlNode s_pod = Manifests.Render(Overlay).Of("StatefulSet").First().At("spec.template")!;

    [Fact]
    public void Load_balancer_selects_the_nodes_and_shows_them_the_addresses_of_clients()
    {
        var service = Assert.Single(Manifests.Render("three:load-balancer"));
        Assert.Equal(("geo", "LoadBalancer", "Local"), (
            service.Text("metadata.namespace"), service.Text("spec.type"), service.Text("spec.externalTrafficPolicy")));
        Assert.Subset(s_pod.Map("metadata.labels").ToHashSet(), service.Map("spec.selector").ToHashSet());
        Assert.Equal([PortOf("https"), PortOf("sql")], service.Items("spec.ports").Select(static port => port.Text("port")));
    }

    [Fact]
    public void Service_monitor_selects_the_service_of_all_nodes_and_has_a_key()
    {
        var monitor = Assert.Single(Manifests.Render("three:monitoring"));
        var wanted = monitor.Map("spec.selector.matchLabels").ToHashSet();
        var service = Assert.Single(
            Manifests.Render(Overlay).Of("Service"), service => wanted.IsSubsetOf(service.Map("metadata.labels")));
        Assert.Equal("geo-silos", service.Name());
        Assert.Equal(service.Text("metadata.namespace"), monitor.Text("metadata.namespace"));
        var endpoint = Assert.Single(monitor.Items("spec.endpoints"));
        Assert.Contains(service.Items("spec.ports"), port => port.Text("name") == endpoint.Text("port"));
        AssertSecret(endpoint.At("authorization.credentials")!);
        AssertSecret(endpoint.At("tlsConfig.ca.secret")!);
    }

    [Fact]
    public void Scrape_configuration_finds_the_service_of_all_nodes_and_has_a_key()
    {
        var job = Manifests.Parse(File.ReadAllText(Path.Combine(SourceTree.Root, "infra/prometheus/scrape.yaml")))
            .Single().Items("scrape_configs").Single();
        var found = Assert.Single(job.Items("dns_sd_configs"));
        Assert.Equal("geo-silos.geo.svc", ((YamlScalarNode)Assert.Single(found.Items("names"))).Value);
        Assert.Equal(PortOf("https"), found.Text("port"));
        var keys = Manifests.SecretsOf(Overlay).Single(static secret => secret.Name() == "geo-metrics").Map("data").Keys;
        Assert.All(
            new[] { job.Text("authorization.credentials_file"), job.Text("tls_config.ca_file") },
            path => Assert.Contains(Path.GetFileName(path)!, keys));
    }

    private static void AssertSecret(YamlNode reference) => Assert.Contains(
        Manifests.SecretsOf(Overlay),
        secret => secret.Name() == reference.Text("name") && secret.Map("data").ContainsKey(reference.Text("key")!));

    private static string? PortOf(string name) => s_pod.Items("spec.containers").Single().Items("ports")
        .Single(port => port.Text("name") == name).Text("containerPort");
}
