using System.Text;
using k8s;
using k8s.Models;

namespace OrleansGeo.Tests.Deployment.Lab;

/// <summary>The volumes of a pod as folders: its disks, its Secrets, and the token of its service account.</summary>
internal sealed class PodVolumes(V1Pod pod, LabRegion region, string folder)
{
    private const int OwnerOnly = 0b111_000_000;

    private readonly Dictionary<string, string> _folders = [];
    private readonly Dictionary<string, string> _versions = [];

    /// <summary>The folders that the container may change.</summary>
    public IEnumerable<string> Writable =>
        Mounts.Where(static mount => mount.ReadOnlyProperty != true).Select(mount => _folders[mount.MountPath]);

    private IEnumerable<V1VolumeMount> Mounts => pod.Spec.Containers.Single().VolumeMounts ?? [];

    /// <summary>Replaces the paths of the container in a text by those of this machine.</summary>
    public string Here(string text) =>
        _folders.Aggregate(text, static (changed, mount) => changed.Replace(mount.Key, mount.Value, StringComparison.Ordinal));

    /// <summary>Creates the folders, or updates the files of changed Secrets. Returns false while a Secret is missing.</summary>
    public async Task<bool> SyncAsync(IReadOnlyList<V1Secret> secrets)
    {
        foreach (var mount in Mounts)
        {
            var volume = pod.Spec.Volumes.Single(one => one.Name == mount.Name);
            if (!_folders.TryGetValue(mount.MountPath, out var path))
            {
                _folders[mount.MountPath] = path = await CreateAsync(volume);
            }

            if (volume.Secret is { } source && !Deliver(source, secrets, path))
            {
                return false;
            }
        }

        return true;
    }

    private async Task<string> CreateAsync(V1Volume volume)
    {
        if (volume.PersistentVolumeClaim is { } claim)
        {
            var disk = await region.Machines.DiskOfAsync(pod.Namespace(), claim.ClaimName);
            Own(disk, Convert.ToInt32("2770", 8));
            return disk;
        }

        var path = Directory.CreateDirectory(Path.Combine(folder, volume.Name)).FullName;
        if (volume.Projected is { } account && account.Sources.Any(static source => source.ServiceAccountToken is not null))
        {
            var token = await region.Api.CoreV1.CreateNamespacedServiceAccountTokenAsync(
                new() { Spec = new() { Audiences = [] } }, pod.Spec.ServiceAccountName, pod.Namespace());
            var files = new Dictionary<string, byte[]>
            {
                ["token"] = Encoding.UTF8.GetBytes(token.Status.Token),
                ["namespace"] = Encoding.UTF8.GetBytes(pod.Namespace()),
                ["ca.crt"] = await File.ReadAllBytesAsync(region.ApiCertificate),
            };
            Write(path, files, account.DefaultMode!.Value);
        }
        else if (volume.Secret is null)
        {
            throw new NotSupportedException($"the laboratory has no volume like {volume.Name} of {pod.Name()}");
        }

        return path;
    }

    private bool Deliver(V1SecretVolumeSource source, IReadOnlyList<V1Secret> secrets, string path)
    {
        if (secrets.FirstOrDefault(one => one.Name() == source.SecretName && one.Namespace() == pod.Namespace()) is not { } secret)
        {
            return source.Optional == true || _versions.ContainsKey(path);
        }

        if (_versions.GetValueOrDefault(path) != secret.ResourceVersion())
        {
            var files = source.Items?.ToDictionary(static item => item.Path, item => secret.Data[item.Key] ?? []) ?? secret.Data;
            Write(path, files, source.DefaultMode!.Value);
            _versions[path] = secret.ResourceVersion();
        }

        return true;
    }

    // All files change in one step, as with a kubelet: they are links through '..data', and only that link is replaced.
    private void Write(string path, IDictionary<string, byte[]> files, int mode)
    {
        var version = Directory.CreateDirectory(Path.Combine(path, $"..{Guid.NewGuid():N}"));
        foreach (var (name, bytes) in files)
        {
            File.WriteAllBytes(Path.Combine(version.FullName, name), bytes);
            Own(Path.Combine(version.FullName, name), mode);
            if (new FileInfo(Path.Combine(path, name)).LinkTarget is null)
            {
                File.CreateSymbolicLink(Path.Combine(path, name), $"..data/{name}");
            }
        }

        Directory.CreateSymbolicLink(Path.Combine(path, "..next"), version.Name);
        Posix.Run(["mv", "--no-target-directory", Path.Combine(path, "..next"), Path.Combine(path, "..data")]);
    }

    // Only root can run pods as their users. Otherwise a pod owns its files, and PostgreSQL then refuses a key that a group can read.
    private void Own(string path, int mode)
    {
        if (Environment.IsPrivilegedProcess)
        {
            Posix.Run(["chgrp", $"{pod.Spec.SecurityContext.FsGroup}", path]);
        }

        Posix.Run(["chmod", Convert.ToString(Environment.IsPrivilegedProcess ? mode : mode & OwnerOnly, 8), path]);
    }
}
