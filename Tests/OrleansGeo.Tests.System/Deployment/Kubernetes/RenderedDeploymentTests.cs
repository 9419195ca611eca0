using System.Runtime.Versioning;
using OrleansGeo.BackupLocations;
using OrleansGeo.Grains;
using OrleansGeo.Silo;
using OrleansGeo.Silo.Deploy;

namespace OrleansGeo.Tests.Deployment.Kubernetes;

/// <summary>The files of 'geo-silo deploy', as kubectl and git read them.</summary>
public sealed class RenderedDeploymentTests : DeployCommandFolder
{
    [Fact]
    [UnsupportedOSPlatform("windows")]
    public void Only_the_owner_can_read_the_secrets()
    {
        Deploy(DeployedTrees.Three, forChart: true);
        Assert.All(Directory.GetFiles(Secrets, "*", SearchOption.AllDirectories), static file =>
            Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(file)));
    }

    [Fact]
    public void Second_run_reports_changes_and_keeps_all_secrets()
    {
        Deploy(DeployedTrees.Three);
        var before = Contents();
        Assert.Contains("nothing differs", Deploy(DeployedTrees.Three), StringComparison.Ordinal);
        var output = Deploy(DeployedTrees.Three
            .Replace("orleansgeo:0.1.0", "orleansgeo:0.2.0", StringComparison.Ordinal)
            .Replace("us-west1-c]", "us-west1-c, us-west1-d]\n    nodes: 3", StringComparison.Ordinal));
        Assert.Equal(before, Contents());
        Assert.Contains("changed k8s/components/cluster/kustomization.yaml\n", output, StringComparison.Ordinal);
        Assert.Contains("\n  -     newTag: \"0.1.0\"\n  +     newTag: \"0.2.0\"\n", output, StringComparison.Ordinal);
        Assert.Contains("created k8s/join/us-west1/nodes/kustomization.yaml", output, StringComparison.Ordinal);

        // The new zone has no seed, so all of its nodes join the cluster.
        var nodes = File.ReadAllText(Path.Combine(Out, "k8s/join/us-west1/nodes/kustomization.yaml"));
        Assert.Contains("  - name: geo-us-west1-a\n    count: 2\n", nodes, StringComparison.Ordinal);
        Assert.Contains("  - name: geo-us-west1-d\n    count: 3\n", nodes, StringComparison.Ordinal);
        Assert.DoesNotContain("us-west1-d", File.ReadAllText(Path.Combine(Out, "k8s/overlays/us-west1/kustomization.yaml")));
        var (code, rendered, errors) = InstalledTool.Run(
            "kubectl", ["kustomize", Path.Combine(Out, "k8s/join/us-west1")], "joining nodes were not rendered");
        Assert.True(code == 0, errors);
        Assert.Equal(
            ["geo-us-west1-a-join 2", "geo-us-west1-b-join 2", "geo-us-west1-c-join 2", "geo-us-west1-d-join 3"],
            Manifests.Parse(rendered).Of("StatefulSet").Select(static set => $"{set.Name()} {set.Text("spec.replicas")}"));
    }

    [Fact]
    public void Claims_that_grow_disks_are_those_of_all_nodes()
    {
        Deploy(DeployedTrees.Three + "storageClass: fast\n");
        var sets = new[] { "overlays", "join" }.SelectMany(folder => Manifests.Kustomize($"{Out}/k8s/{folder}/europe-west1").NodeSets())
            .ToList();
        var claims = Manifests.Kustomize($"{Out}/k8s/disks/europe-west1");
        Assert.Equal(
            sets.Select(static set => $"data-{set.Name()}-0").Order(StringComparer.Ordinal),
            claims.Select(static claim => claim.Name()).Order(StringComparer.Ordinal));
        Assert.All(sets, set => Assert.Equal(
            claims[0].At("spec")!.ToString(), Assert.Single(set.Items("spec.volumeClaimTemplates")).At("spec")!.ToString()));
        Assert.Equal(("200Gi", "fast"), (claims[0].Text("spec.resources.requests.storage"), claims[0].Text("spec.storageClassName")));
    }

    [Theory]
    [InlineData("overlays/us-east1", "main", "geo-backup-main", "443")]
    [InlineData("overlays/europe-west1", "main eu", "geo-backup-main store", "443 9000")]
    public void Nodes_get_the_backup_locations_of_cluster_and_region(string overlay, string names, string secrets, string ports)
    {
        Deploy(WithBackups);
        var (code, output, errors) = InstalledTool.Run("kubectl", ["kustomize", $"{Out}/k8s/{overlay}"], "no node was rendered");
        Assert.True(code == 0, errors);
        var resources = Manifests.Parse(output);
        var pod = resources.Of("StatefulSet").Last().At("spec.template.spec")!;
        var container = Assert.Single(pod.Items("containers"));
        var settings = container.Items("env").Single(static one => one.Text("name") == "GEO_BACKUP_LOCATION").Text("value")!.Split('\n');
        Assert.Contains("GEO_BACKUP_LOCATION", SiloOptions.Variables);
        Assert.Empty(BackupLocationSettings.Wrong(settings));
        Assert.Equal(names.Split(' '), settings.Select(static setting => setting.Split('=')[0]));
        Assert.StartsWith("main=s3://company/backups/geo?endpoint=https://s3.example&region=us-east-2&keys=", settings[0]);
        foreach (var (setting, secret) in settings.Zip(secrets.Split(' ')))
        {
            var mount = container.Items("volumeMounts").Single(one => setting.Split("&keys=")[1] == $"{one.Text("mountPath")}/keys");
            var volume = pod.Items("volumes").Single(one => one.Text("name") == mount.Text("name"));
            Assert.Equal((secret, "true"), (volume.Text("secret.secretName"), volume.Text("secret.optional")));
            Assert.Contains(
                $"--context {overlay.Split('/')[1]} -n geo create secret generic {secret} --from-file=keys=",
                File.ReadAllText($"{Out}/README.md"));
        }

        var open = Assert.Single(resources.Of("NetworkPolicy")).Items("spec.egress")[1].Items("ports");
        Assert.EndsWith($"5432 {ports}", string.Join(' ', open.Select(static port => port.Text("port"))));
    }

    [Fact]
    public void Folder_in_a_repository_is_refused_unless_it_is_ignored()
    {
        InstalledTool.Run("git", ["init", "-q", Folder.FullName], "no folder in a repository was used");
        var refused = Assert.ThrowsAny<NodeRefusedException>(() => Deploy(DeployedTrees.Three));
        Assert.Contains("would be in the git repository", refused.Message, StringComparison.Ordinal);
        Assert.False(Directory.Exists(Out));
        File.WriteAllText(Path.Combine(Folder.FullName, ".gitignore"), "/out/secrets/\n");
        Deploy(DeployedTrees.Three);
    }
}
