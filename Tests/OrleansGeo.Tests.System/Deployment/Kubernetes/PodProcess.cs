using System.Diagnostics;
using System.Net;
using OrleansGeo.Silo;
using YamlDotNet.RepresentationModel;

namespace OrleansGeo.Tests.Deployment.Kubernetes;

/// <summary>
/// The container of a pod as a process on this machine, with the arguments, variables, secrets, user and probes of its manifest. Its files
/// are below a folder of the test, and it has a loopback address of its own. Where the machine allows it, it can write only to its volumes.
/// </summary>
internal sealed class PodProcess : ProductProcess
{
    private readonly YamlNode _container;
    private readonly HttpClient _kubelet;

    private PodProcess(ProcessStartInfo start, YamlNode container, IPAddress address)
        : base("pod", start, TimeSpan.FromMinutes(2))
    {
        _container = container;

        // Probes of Kubernetes accept every certificate.
        var handler = new SocketsHttpHandler();
        handler.SslOptions.RemoteCertificateValidationCallback = static (_, shown, _, _) => shown is not null;
        _kubelet = new(handler) { BaseAddress = new($"https://{address}") };
    }

    /// <summary>Starts the first pod of a StatefulSet, or that of a Job.</summary>
    /// <param name="owner">The StatefulSet or the Job.</param>
    /// <param name="resources">All resources, with the secrets.</param>
    /// <param name="root">The folder with the files of the pod.</param>
    /// <param name="address">The address of the pod.</param>
    public static PodProcess Start(YamlNode owner, IReadOnlyList<YamlNode> resources, string root, IPAddress address)
    {
        var pod = owner.At("spec.template")!;
        var container = Assert.Single(pod.Items("spec.containers"));
        AddVolumes(pod, container, resources, root);
        var arguments = container.Items("args").Select(word => Here(((YamlScalarNode)word).Value!));
        var command = Confine([Path.ChangeExtension(typeof(SiloSettings).Assembly.Location, null), .. arguments], pod, container, root);
        var start = new ProcessStartInfo(command[0], command[1..]);
        foreach (var map in container.Items("envFrom").Select(from => from.Text("configMapRef.name")))
        {
            foreach (var (name, value) in resources.Of("ConfigMap").Single(one => one.Name() == map).Map("data"))
            {
                start.Environment[name] = Here(value);
            }
        }

        foreach (var variable in container.Items("env"))
        {
            start.Environment[variable.Text("name")!] = Here(variable.Text("value") ?? FieldOf(variable) switch
            {
                "limits.memory" => $"{Quantities.Mebibytes(container.Text("resources.limits.memory")!)}",
                "metadata.name" => $"{owner.Name()}-0",
                "status.podIP" => address.ToString(),
                "metadata.labels['orleansgeo.dev/zone']" => pod.At("metadata.labels")!.Pairs()["orleansgeo.dev/zone"],
                var other => throw new InvalidOperationException($"the field {other} has no value here"),
            });
        }

        // The pods of one machine cannot all listen on every address.
        start.Environment["GEO_HTTP_ADDRESS"] = address.ToString();
        start.Environment["HOME"] = root;
        return new(start, container, address);

        string Here(string text) => text.Replace("/etc/geo/", $"{root}/etc/geo/", StringComparison.Ordinal)
            .Replace("/var/lib/geo", $"{root}/var/lib/geo", StringComparison.Ordinal);
    }

    /// <summary>Returns whether a probe of the container succeeds.</summary>
    public async Task<bool> SucceedsAsync(string probe)
    {
        var get = _container.At($"{probe}.httpGet")!;
        var port = _container.Items("ports").Single(port => port.Text("name") == get.Text("port")).Text("containerPort");
        try
        {
            using var answer = await _kubelet.GetAsync(
                new UriBuilder(_kubelet.BaseAddress!) { Port = int.Parse(port!), Path = get.Text("path") }.Uri, Cancellation);
            return answer.IsSuccessStatusCode;
        }
        catch (HttpRequestException)
        {
            return false;
        }
    }

    /// <summary>Checks the user and the root file system of the running process, as far as the machine allows to set them.</summary>
    public void AssertIsConfined()
    {
        if (ReadOnlyRoot.IsPossible)
        {
            Assert.DoesNotMatch(@"Uid:\s+0\s", File.ReadAllText($"/proc/{Id}/status"));
            Assert.Matches(@"(?m)^\S+ / \S+ ro\b", File.ReadAllText($"/proc/{Id}/mounts"));
        }
    }

    protected override void Dispose(bool disposing)
    {
        base.Dispose(disposing);
        _kubelet.Dispose();
    }

    private static string[] Confine(string[] command, YamlNode pod, YamlNode container, string root)
    {
        if (Environment.UserName != "root")
        {
            return command;
        }

        var (user, group) = (pod.Text("spec.securityContext.runAsUser"), pod.Text("spec.securityContext.runAsGroup"));
        InstalledTool.Run("chown", ["-R", $"{user}:{group}", root], "no pod was started");
        string[] asUser = ["setpriv", $"--reuid={user}", $"--regid={group}", "--clear-groups", .. command];
        var writable = container.Items("volumeMounts").Where(static mount => mount.Text("readOnly") != "true");
        return container.Text("securityContext.readOnlyRootFilesystem") == "true" && ReadOnlyRoot.IsPossible
            ? ReadOnlyRoot.Around(asUser, writable.Select(mount => root + mount.Text("mountPath")))
            : asUser;
    }

    private static string? FieldOf(YamlNode variable) =>
        variable.Text("valueFrom.fieldRef.fieldPath") ?? variable.Text("valueFrom.resourceFieldRef.resource");

    private static void AddVolumes(YamlNode pod, YamlNode container, IReadOnlyList<YamlNode> resources, string root)
    {
        var volumes = pod.Items("spec.volumes").ToDictionary(static volume => volume.Text("name")!);
        foreach (var mount in container.Items("volumeMounts"))
        {
            var path = root + mount.Text("mountPath");
            Directory.CreateDirectory(path);
            var volume = volumes.GetValueOrDefault(mount.Text("name")!);
            foreach (var item in volume?.Items("secret.items") ?? [])
            {
                var secret = resources.Of("Secret").Single(one => one.Name() == volume!.Text("secret.secretName"));
                File.WriteAllBytes($"{path}/{item.Text("path")}", Convert.FromBase64String(secret.Map("data")[item.Text("key")!]));
            }
        }
    }
}
