using System.Globalization;
using OrleansGeo.Grains;
using OrleansGeo.Ranges;
using OrleansGeo.Silo;
using YamlDotNet.RepresentationModel;

namespace OrleansGeo.Tests.Deployment.Kubernetes;

/// <summary>Checks the manifests of the chart and of 'geo-silo deploy' without a real cluster.</summary>
public sealed class OverlayTests
{
    private const string Selector = "app.kubernetes.io/name";
    private const string Hostname = "kubernetes.io/hostname";
    private const string Zone = "topology.kubernetes.io/zone";

    // The runtime without its heap, and the indexes of open files.
    private const long RuntimeBytes = 512L << 20;

    public static TheoryData<string> Overlays =>
    [
        "chart:us-east1", "chart:us-west1", "one:overlays/home", "two:overlays/north", "two:overlays/south", "two:overlays/witness",
        "three:overlays/us-east1", "three:overlays/europe-west1", "three:join/europe-west1",
    ];

    public static TheoryData<string> Everything =>
        [.. Overlays.Select(static row => row.Data).Concat(DeployedTrees.Names.Select(static tree => $"{tree}:init"))];

    [Theory]
    [InlineData("chart:")]
    [InlineData("three:overlays/")]
    public void Seeds_are_exactly_the_first_nodes_with_their_labels(string tree)
    {
        string[] regions = [$"{tree}us-east1", $"{tree}us-west1", $"{tree}europe-west1"];
        var cluster = ClusterFile.Parse(Manifests.SecretsOf(regions[0]).FileOf("geo-cluster-file", "cluster.json"), tree);
        Assert.Equal(
            regions.SelectMany(Sets, static (region, set) => $"{set.Name()}-0={Setting(region, set, "GEO_REGION")}/{ZoneOf(set)}"),
            cluster.Seeds.Select(static seed => $"{seed.Name}={seed.Region}/{seed.Zone}"));
    }

    [Fact]
    public void Joining_nodes_have_unique_names_and_share_no_machine_with_seeds()
    {
        var (seeds, joining) = (Sets("three:overlays/europe-west1"), Sets("three:join/europe-west1"));
        Assert.Empty(seeds.Select(static set => set.Name()).Intersect(joining.Select(static set => set.Name())));
        Assert.Equal(seeds.Select(ZoneOf), joining.Select(ZoneOf));
        foreach (var (seed, other) in seeds.Zip(joining))
        {
            var (pod, otherPod) = (seed.At("spec.template")!, other.At("spec.template")!);
            var spread = Assert.Single(otherPod.Items("spec.topologySpreadConstraints")).At("labelSelector.matchLabels")!;
            Assert.True(Selects(spread, pod) && Selects(spread, otherPod));
            Assert.False(Selects(other.At("spec.selector.matchLabels")!, pod));
            Assert.True(Selects(other.At("spec.selector.matchLabels")!, otherPod));
        }
    }

    [Fact]
    public void Overlay_for_joining_nodes_does_not_change_the_region()
    {
        var there = Manifests.Render("three:overlays/europe-west1");
        var joining = Manifests.Render("three:join/europe-west1").Where(static one => one.Text("kind") != "StatefulSet").ToList();
        Assert.NotEmpty(joining);
        Assert.All(joining, one => Assert.Equal(there.One(one.Text("kind")!, one.Name()).ToString(), one.ToString()));
    }

    [Theory]
    [MemberData(nameof(Overlays))]
    public void Nodes_accept_the_databases_and_verify_their_certificates(string overlay)
    {
        var databases = Setting(overlay, Sets(overlay)[0], "GEO_CLUSTERING").Split('\n', StringSplitOptions.RemoveEmptyEntries);
        Assert.Equal(RegionsOf(overlay), databases.Length);
        Assert.Empty(ClusterDatabases.Wrong(databases));
        Assert.All(databases, static line =>
        {
            Assert.DoesNotContain("Password=", line, StringComparison.OrdinalIgnoreCase);
            Assert.Contains("SSL Mode=VerifyFull", line, StringComparison.Ordinal);
        });
    }

    [Theory]
    [MemberData(nameof(Overlays))]
    public void Machine_can_be_drained_and_its_pods_find_another_one(string overlay)
    {
        Assert.DoesNotContain(
            Owners(overlay).SelectMany(static owner => owner.Items("spec.template.spec.volumes")),
            static volume => volume.At("emptyDir") is not null);
        Assert.All(Sets(overlay), static set =>
        {
            Assert.Equal("Honor", Assert.Single(set.Items("spec.template.spec.topologySpreadConstraints")).Text("nodeTaintsPolicy"));
            Assert.Contains(set.Container().Items("volumeMounts"), mount =>
                mount.Text("name") == "data" && mount.Text("mountPath") == set.Variable("TMPDIR"));
        });
    }

    [Theory]
    [InlineData("chart:us-east1")]
    [InlineData("three:overlays/us-east1")]
    public void Network_policy_admits_other_regions_but_not_every_local_pod(string overlay)
    {
        var policy = Manifests.Render(overlay).One("NetworkPolicy", "geo");
        const string Others = "10.2.0.0/16 10.3.0.0/16";
        Assert.Equal(
            [$"11111: orleansgeo {Others}", $"30000: true {Others}", "7100 7500: "],
            policy.Items("spec.ingress").Select(static rule => Describe(rule, "from")));
        Assert.Equal(
            [$"11111: orleansgeo {Others}", "53 53 4317 4318 5432: "],
            policy.Items("spec.egress").Select(static rule => Describe(rule, "to")));

        static string Describe(YamlNode rule, string peers) =>
            string.Join(' ', rule.Items("ports").Select(static port => port.Text("port"))) + ": " + string.Join(
                ' ', rule.Items(peers).Select(static one => one.Text("ipBlock.cidr") ?? one.Map("podSelector.matchLabels").Single().Value));
    }

    [Theory]
    [MemberData(nameof(Overlays))]
    public void Node_stays_in_its_configured_zone_and_shares_no_machine(string overlay)
    {
        foreach (var set in Sets(overlay))
        {
            var pod = set.At("spec.template")!;
            Assert.Equal("1", set.Text("spec.replicas"));
            Assert.Equal(ZoneOf(set), pod.At("spec.nodeSelector")!.Pairs()[Zone]);
            Assert.Equal("metadata.labels['orleansgeo.dev/zone']", Variables(pod).Single(static v => v.Name == "GEO_ZONE").Field);
            var spread = Assert.Single(pod.Items("spec.topologySpreadConstraints"));
            Assert.Equal((Hostname, "DoNotSchedule", "1"), (
                spread.Text("topologyKey"), spread.Text("whenUnsatisfiable"), spread.Text("maxSkew")));
            Assert.True(Selects(spread.At("labelSelector.matchLabels")!, pod));
        }
    }

    [Theory]
    [MemberData(nameof(Overlays))]
    public void Nodes_are_probed_over_HTTPS_without_a_key(string overlay)
    {
        foreach (var container in Sets(overlay).SelectMany(static set => set.Items("spec.template.spec.containers")))
        {
            foreach (var (probe, path) in new[] { ("startupProbe", "/livez"), ("livenessProbe", "/livez"), ("readinessProbe", "/readyz") })
            {
                var get = container.At($"{probe}.httpGet")!;
                Assert.Equal((path, "https", "HTTPS"), (get.Text("path"), get.Text("port"), get.Text("scheme")));
            }
        }
    }

    [Theory]
    [MemberData(nameof(Overlays))]
    public void Only_one_node_of_a_region_may_be_disrupted_at_a_time(string overlay)
    {
        var budget = Assert.Single(Present(overlay).Of("PodDisruptionBudget"));
        Assert.Equal("1", budget.Text("spec.maxUnavailable"));
        Assert.All(Sets(overlay), set =>
        {
            Assert.True(Selects(budget.At("spec.selector.matchLabels")!, set.At("spec.template")!));

            // The stateful sets of a region are independent, so none of them may restart pods automatically.
            Assert.Equal("OnDelete", set.Text("spec.updateStrategy.type"));
        });
    }

    [Theory]
    [MemberData(nameof(Overlays))]
    public void Node_has_enough_time_to_drain_and_stop(string overlay)
    {
        foreach (var pod in Sets(overlay).Select(static set => set.At("spec.template")!))
        {
            var drain = Number(Variables(pod).Single(static variable => variable.Name == "GEO_DRAIN_SECONDS").Value);
            var wait = Number(Variables(pod).Single(static variable => variable.Name == "GEO_RESTART_WAIT_SECONDS").Value);
            Assert.True(drain > 0 && wait > 0);
            Assert.True(Number(pod.Text("spec.terminationGracePeriodSeconds")) > wait + drain + SiloOptions.StopSeconds);
        }
    }

    [Theory]
    [MemberData(nameof(Everything))]
    public void Pods_have_no_unnecessary_permissions(string overlay)
    {
        var pods = Owners(overlay).Select(static owner => owner.At("spec.template")!).ToList();
        Assert.NotEmpty(pods);
        foreach (var pod in pods)
        {
            var name = pod.Map("metadata.labels")[Selector];
            Assert.Equal(name == "orleansgeo-roll" ? "true" : "false", pod.Text("spec.automountServiceAccountToken"));
            Assert.Equal("true", pod.Text("spec.securityContext.runAsNonRoot"));
            Assert.Equal(name == "orleansgeo-postgres" ? "999" : "1654", pod.Text("spec.securityContext.runAsUser"));
            Assert.Equal("RuntimeDefault", pod.Text("spec.securityContext.seccompProfile.type"));
            Assert.DoesNotContain(pod.At("spec")!.Pairs().Keys, static key => key.StartsWith("host", StringComparison.Ordinal));
            foreach (var container in pod.Items("spec.containers"))
            {
                Assert.Equal("true", container.Text("securityContext.readOnlyRootFilesystem"));
                Assert.Equal("false", container.Text("securityContext.allowPrivilegeEscalation"));
                Assert.Equal("ALL", ((YamlScalarNode)Assert.Single(container.Items("securityContext.capabilities.drop"))).Value);
                Assert.NotNull(container.Text("resources.requests.cpu"));
                Assert.Equal(container.Text("resources.requests.memory"), container.Text("resources.limits.memory"));
                Assert.DoesNotContain("latest", container.Text("image")!, StringComparison.Ordinal);
                Assert.Contains(':', container.Text("image")!);
            }
        }

        Assert.Contains(
            "USER 1654\n", File.ReadAllText(Path.Combine(SourceTree.Root, "infra/docker/Dockerfile")), StringComparison.Ordinal);
        Assert.DoesNotContain(Manifests.Render(overlay), static resource => resource.Text("kind") is "ClusterRole" or "ClusterRoleBinding");
        Assert.All(
            Manifests.Render(overlay).Of("RoleBinding").SelectMany(static binding => binding.Items("subjects")),
            static subject => Assert.Equal("geo-roll", subject.Text("name")));
    }

    [Theory]
    [MemberData(nameof(Everything))]
    public void Every_referenced_secret_setting_and_account_exists(string overlay)
    {
        var resources = Manifests.Render(overlay);
        var secrets = Manifests.SecretsOf(overlay).ToDictionary(
            static secret => secret.Name(), static secret => secret.Map("data").Keys.ToHashSet(StringComparer.Ordinal));
        foreach (var pod in Owners(overlay).Select(static owner => owner.At("spec.template")!))
        {
            Assert.Contains(resources.Of("ServiceAccount"), account => account.Name() == pod.Text("spec.serviceAccountName"));
            var volumes = pod.Items("spec.volumes").ToDictionary(static volume => volume.Text("name")!);
            foreach (var volume in volumes.Values.Where(static volume => volume.At("secret") is not null))
            {
                var keys = secrets[volume.Text("secret.secretName")!];
                Assert.All(volume.Items("secret.items"), item => Assert.Contains(item.Text("key")!, keys));
            }

            foreach (var container in pod.Items("spec.containers"))
            {
                Assert.All(container.Items("envFrom"), from => Assert.Contains(
                    resources.Of("ConfigMap"), map => map.Name() == from.Text("configMapRef.name")));
                Assert.All(
                    container.Items("volumeMounts").Select(static mount => mount.Text("name")!).Where(static name => name != "data"),
                    name => Assert.Contains(name, volumes.Keys));
            }
        }
    }

    [Theory]
    [MemberData(nameof(Everything))]
    public void Every_referenced_file_is_mounted(string overlay)
    {
        foreach (var pod in Pods(overlay))
        {
            var mounted = MountedFiles(pod);
            var named = Settings(overlay, pod).Values.SelectMany(static value => value.Split(';', '\n', '=')).Concat(Words(pod))
                .Where(static text => text.StartsWith("/etc/geo/", StringComparison.Ordinal)).ToList();
            Assert.NotEmpty(named);
            Assert.All(named, path => Assert.Contains(path, mounted));
        }
    }

    [Theory]
    [MemberData(nameof(Everything))]
    public void Every_option_and_variable_is_known_to_geo_silo(string overlay)
    {
        foreach (var pod in Pods(overlay))
        {
            var names = Settings(overlay, pod).Keys;
            Assert.All(names.Where(static name => name != "TMPDIR" && !name.StartsWith("DOTNET_", StringComparison.Ordinal)), static name =>
                Assert.Contains(name, SiloOptions.Variables));
            Assert.DoesNotContain("GEO_INSECURE", names);
            var words = Words(pod);
            Assert.Contains(words[0], SiloOptions.Commands);
            Assert.All(words.Where(static word => word.StartsWith("--", StringComparison.Ordinal)), static word =>
                Assert.Contains(word, SiloOptions.All));

            // With one of these, a pod whose disk was lost could never start again.
            Assert.Empty(words.Intersect(["--first-start", "--join"]));
        }
    }

    [Theory]
    [MemberData(nameof(Overlays))]
    public void Memory_of_a_node_stays_below_the_limit_of_its_pod(string overlay)
    {
        foreach (var pod in Sets(overlay).Select(static set => set.At("spec.template")!))
        {
            var container = Assert.Single(pod.Items("spec.containers"));
            var resource = container.Items("env").Single(static one => one.Text("name") == "GEO_MEMORY_MB")
                .At("valueFrom.resourceFieldRef")!;
            Assert.Equal(("limits.memory", "1Mi"), (resource.Text("resource"), resource.Text("divisor")));
            var limit = (long)Quantities.Mebibytes(container.Text("resources.limits.memory")!) << 20;
            var percent = Variables(pod).Single(static variable => variable.Name == "DOTNET_GCHeapHardLimitPercent").Value!;
            var heap = limit / 100 * int.Parse(percent, NumberStyles.HexNumber, CultureInfo.InvariantCulture);
            var storage = NodeStorage.OptionsFor(limit);
            Assert.True(heap + storage.BlockCacheBytes + (3 * storage.WriteBufferBytes) + RuntimeBytes <= limit, $"{limit >> 20} MiB");
        }
    }

    [Theory]
    [MemberData(nameof(Overlays))]
    public void Every_required_setting_of_a_node_is_present(string overlay)
    {
        foreach (var pod in Sets(overlay).Select(static set => set.At("spec.template")!))
        {
            var names = Settings(overlay, pod).Keys;
            foreach (var name in new[] { "NAME", "REGION", "ZONE", "DATA", "CLUSTER_FILE", "ADDRESS", "CLUSTERING", "API_KEYS" })
            {
                Assert.Contains("GEO_" + name, names);
            }
        }
    }

    [Theory]
    [MemberData(nameof(Overlays))]
    public void Ports_match_everywhere(string overlay)
    {
        var resources = Present(overlay);
        foreach (var set in Sets(overlay))
        {
            var pod = set.At("spec.template")!;
            var ports = Assert.Single(pod.Items("spec.containers")).Items("ports")
                .ToDictionary(static port => port.Text("name")!, static port => port.Text("containerPort")!);
            foreach (var (name, variable) in new[] { ("https", "HTTP"), ("sql", "SQL"), ("silo", "SILO"), ("gateway", "GATEWAY") })
            {
                Assert.Equal(ports[name], Variables(pod).Single(one => one.Name == $"GEO_{variable}_PORT").Value);
            }

            foreach (var service in resources.Of("Service").Where(static service => service.Name() != "geo-postgres"))
            {
                Assert.True(Selects(service.At("spec.selector")!, pod));
                Assert.All(service.Items("spec.ports"), port => Assert.Equal(ports[port.Text("targetPort")!], port.Text("port")));
            }

            var policy = resources.One("NetworkPolicy", "geo");
            Assert.True(Selects(policy.At("spec.podSelector.matchLabels")!, pod));
            var open = policy.Items("spec.ingress").SelectMany(static rule => rule.Items("ports")).Select(static port => port.Text("port"));
            Assert.Equal(ports.Values.Order(StringComparer.Ordinal), open.Order(StringComparer.Ordinal)!);
            var silos = policy.Items("spec.ingress")
                .Single(rule => rule.Items("ports") is [var port] && port.Text("port") == ports["silo"]);
            var ranges = silos.Items("from").Count(static from => from.At("ipBlock") is not null);
            Assert.Equal(RegionsOf(overlay) - 1, ranges);
        }

        var headless = resources.Of("Service").Single(static service => service.Text("spec.clusterIP") == "None");
        Assert.Equal("true", headless.Text("spec.publishNotReadyAddresses"));
        Assert.All(Sets(overlay), set => Assert.Equal(headless.Name(), set.Text("spec.serviceName")));
    }

    [Theory]
    [MemberData(nameof(Everything))]
    public void All_resources_are_in_one_namespace(string overlay)
    {
        Assert.All(
            Manifests.Render(overlay).Where(static resource => resource.Text("kind") != "Namespace"),
            static resource => Assert.Equal("geo", resource.Text("metadata.namespace")));
    }

    private static IReadOnlyList<YamlNode> Sets(string overlay)
    {
        var sets = Manifests.Render(overlay).NodeSets();
        Assert.Equal(DeployedTrees.ZonesOf(Manifests.TreeOf(overlay), overlay), sets.Count);
        return sets;
    }

    private static int RegionsOf(string overlay) => Manifests.TreeOf(overlay) == "one" ? 1 : 3;

    // Returns all resources that exist after a folder was applied. Joining nodes need the services of their region.
    private static IReadOnlyList<YamlNode> Present(string overlay) =>
        Manifests.Render(overlay.Replace("join/", "overlays/", StringComparison.Ordinal));

    private static IEnumerable<YamlNode> Owners(string overlay) =>
        Manifests.Render(overlay).Where(static resource => resource.Text("kind") is "StatefulSet" or "Job");

    // Returns the pods that run geo-silo.
    private static IEnumerable<YamlNode> Pods(string overlay) =>
        Owners(overlay).Where(static owner => owner.Name() != "geo-postgres").Select(static owner => owner.At("spec.template")!);

    private static string ZoneOf(YamlNode set) => set.At("spec.template.metadata.labels")!.Pairs()["orleansgeo.dev/zone"];

    private static List<(string Name, string? Value, string? Field)> Variables(YamlNode pod) =>
    [
        .. pod.Items("spec.containers").SelectMany(static container => container.Items("env")).Select(static variable =>
            (variable.Text("name")!, variable.Text("value"), variable.Text("valueFrom.fieldRef.fieldPath"))),
    ];

    // Returns all variables, including those of referenced ConfigMaps.
    private static Dictionary<string, string> Settings(string overlay, YamlNode pod) => pod.Items("spec.containers")
        .SelectMany(static container => container.Items("envFrom"))
        .SelectMany(from => Manifests.Render(overlay).One("ConfigMap", from.Text("configMapRef.name")!).Map("data"))
        .Concat(Variables(pod).Select(static variable => KeyValuePair.Create(variable.Name, variable.Value ?? "")))
        .ToDictionary(StringComparer.Ordinal);

    private static string Setting(string overlay, YamlNode set, string name) => Settings(overlay, set.At("spec.template")!)[name];

    private static List<string> Words(YamlNode pod) =>
    [
        .. pod.Items("spec.containers").SelectMany(static container => container.Items("args"))
            .Select(static word => ((YamlScalarNode)word).Value!),
    ];

    private static HashSet<string> MountedFiles(YamlNode pod)
    {
        var volumes = pod.Items("spec.volumes").ToDictionary(static volume => volume.Text("name")!);
        return
        [
            .. pod.Items("spec.containers").SelectMany(static container => container.Items("volumeMounts"))
                .Where(mount => volumes.ContainsKey(mount.Text("name")!))
                .SelectMany(mount => volumes[mount.Text("name")!].Items("secret.items")
                    .Select(item => $"{mount.Text("mountPath")}/{item.Text("path")}")),
        ];
    }

    private static bool Selects(YamlNode labels, YamlNode pod)
    {
        var wanted = labels.Pairs();
        var has = pod.At("metadata.labels")!.Pairs();
        return wanted.ContainsKey(Selector) && wanted.All(label => has.TryGetValue(label.Key, out var value) && value == label.Value);
    }

    private static int Number(string? text) => int.Parse(text!, CultureInfo.InvariantCulture);
}
