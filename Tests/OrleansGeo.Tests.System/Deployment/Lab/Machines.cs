using k8s;
using k8s.Models;

namespace OrleansGeo.Tests.Deployment.Lab;

/// <summary>What a cloud gives a region: two machines in each zone, and disks, which are folders.</summary>
internal sealed class Machines(IKubernetes api, string folder)
{
    private const string ZoneLabel = "topology.kubernetes.io/zone";
    private const string Cordoned = "node.kubernetes.io/unschedulable";

    public async Task CreateAsync(IEnumerable<string> zones)
    {
        var size = new Dictionary<string, ResourceQuantity> { ["cpu"] = new("16"), ["memory"] = new("64Gi"), ["pods"] = new("100") };
        foreach (var (zone, name) in zones.SelectMany(static zone => new[] { (zone, $"{zone}.1"), (zone, $"{zone}.2") }))
        {
            var labels = new Dictionary<string, string> { ["kubernetes.io/hostname"] = name, [ZoneLabel] = zone };
            await api.CoreV1.CreateNodeAsync(new()
            {
                Metadata = new() { Name = name, Labels = labels },
                Status = new() { Capacity = size, Allocatable = size, Conditions = [new() { Type = "Ready", Status = "True" }] },
            });
        }

        await api.StorageV1.CreateStorageClassAsync(new()
        {
            Metadata = new()
            {
                Name = "standard",
                Annotations = new Dictionary<string, string> { ["storageclass.kubernetes.io/is-default-class"] = "true" },
            },
            Provisioner = "orleansgeo.dev/folders",
            VolumeBindingMode = "WaitForFirstConsumer",
        });
    }

    /// <summary>Returns the folder of a claim.</summary>
    public async Task<string> DiskOfAsync(string space, string claim) =>
        DiskOf(await api.CoreV1.ReadNamespacedPersistentVolumeClaimAsync(claim, space));

    /// <summary>Creates a disk for each claim whose pod has a machine, and taints the machines that are cordoned.</summary>
    public async Task SyncAsync()
    {
        foreach (var claim in (await api.CoreV1.ListPersistentVolumeClaimForAllNamespacesAsync()).Items)
        {
            if (claim.GetAnnotation("volume.kubernetes.io/selected-node") is { } machine && !Directory.Exists(DiskOf(claim)))
            {
                await api.CoreV1.CreatePersistentVolumeAsync(VolumeOf(claim, Path.GetFileNameWithoutExtension(machine)));
                Directory.CreateDirectory(DiskOf(claim));
            }
        }

        foreach (var machine in (await api.CoreV1.ListNodeAsync()).Items)
        {
            var isCordoned = machine.Spec.Unschedulable == true;
            if (isCordoned != (machine.Spec.Taints?.Count > 0))
            {
                machine.Spec.Taints = isCordoned ? [new() { Key = Cordoned, Effect = "NoSchedule" }] : null;
                await api.CoreV1.ReplaceNodeAsync(machine, machine.Name());
            }
        }
    }

    private static V1NodeSelectorTerm In(string zone) =>
        new() { MatchExpressions = [new() { Key = ZoneLabel, OperatorProperty = "In", Values = [zone] }] };

    private string DiskOf(V1PersistentVolumeClaim claim) => Path.Combine(folder, claim.Uid());

    private V1PersistentVolume VolumeOf(V1PersistentVolumeClaim claim, string zone) => new()
    {
        Metadata = new() { Name = claim.Uid() },
        Spec = new()
        {
            Capacity = claim.Spec.Resources.Requests,
            AccessModes = claim.Spec.AccessModes,
            StorageClassName = claim.Spec.StorageClassName,
            HostPath = new() { Path = DiskOf(claim) },
            ClaimRef = new() { NamespaceProperty = claim.Namespace(), Name = claim.Name(), Uid = claim.Uid() },
            NodeAffinity = new() { Required = new() { NodeSelectorTerms = [In(zone)] } },
        },
    };
}
