using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using k8s.Models;
using OrleansGeo.Tests.Deployment.Kubernetes;
using OrleansGeo.Tests.Orleans.Clustering;

namespace OrleansGeo.Tests.Deployment.Lab;

/// <summary>
/// The only container of a pod as a command of this machine. Every image without a command is the geo-silo of this build. Under root, it
/// has the user of the pod and can write only to its volumes.
/// </summary>
internal sealed class Container(V1Pod pod, IPAddress address, PodVolumes volumes, Uri apiServer)
{
    // Probes of Kubernetes accept every certificate, and open a new connection each time.
    private static readonly HttpClient s_probes = new(new SocketsHttpHandler
    {
        UseProxy = false,
        PooledConnectionLifetime = TimeSpan.Zero,
        SslOptions = { RemoteCertificateValidationCallback = static (_, shown, _, _) => shown is not null },
    });

    public V1Container Spec { get; } = pod.Spec.Containers.Single();

    private long MemoryBytes => Spec.Resources.Limits["memory"].ToInt64();

    public ProcessStartInfo Command()
    {
        string[] command = [.. Spec.Command ?? [GeoSiloProcess.Program], .. (Spec.Args ?? []).Select(volumes.Here)];
        if (Environment.IsPrivilegedProcess)
        {
            var user = pod.Spec.SecurityContext;
            command = ["setpriv", $"--reuid={user.RunAsUser}", $"--regid={user.RunAsGroup}", $"--groups={user.FsGroup}", .. command];
            command = Spec.SecurityContext.ReadOnlyRootFilesystem == true && ReadOnlyRoot.IsPossible
                ? ReadOnlyRoot.Around(command, volumes.Writable)
                : command;
        }

        var start = new ProcessStartInfo(command[0], command[1..]);
        start.Environment.Clear();
        start.Environment["PATH"] = $"{Path.GetDirectoryName(PostgresServer.Binary("initdb"))}:/usr/bin:/bin";
        start.Environment["HOME"] = "/nonexistent";
        start.Environment["DOTNET_ROOT"] = Path.GetFullPath(Path.Combine(RuntimeEnvironment.GetRuntimeDirectory(), "../../.."));
        start.Environment["DOTNET_GCTotalPhysicalMemory"] = $"{MemoryBytes:x}"; // In place of the limit of a control group.
        start.Environment["KUBERNETES_SERVICE_HOST"] = apiServer.Host;
        start.Environment["KUBERNETES_SERVICE_PORT"] = $"{apiServer.Port}";
        foreach (var variable in Spec.Env ?? [])
        {
            start.Environment[variable.Name] = ValueOf(variable);
        }

        return start;
    }

    /// <summary>Returns the address of a port with a name.</summary>
    public IPEndPoint EndPointOf(string port) => new(address, Spec.Ports.Single(one => one.Name == port).ContainerPort);

    /// <summary>Runs the readiness probe once.</summary>
    public async Task<bool> ProbeAsync()
    {
        if (Spec.ReadinessProbe is not { } probe)
        {
            return true;
        }

        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(probe.TimeoutSeconds!.Value));
        try
        {
            if (probe.HttpGet is { } get)
            {
                var url = new Uri($"{get.Scheme}://{EndPointOf(get.Port.Value)}{get.Path}");
                using var answer = await s_probes.GetAsync(url, timeout.Token);
                return answer.IsSuccessStatusCode;
            }

            using var connection = new TcpClient();
            await connection.ConnectAsync(EndPointOf(probe.TcpSocket.Port.Value), timeout.Token);
            return true;
        }
        catch (Exception failure) when (failure is HttpRequestException or SocketException or OperationCanceledException)
        {
            return false;
        }
    }

    private string ValueOf(V1EnvVar variable) => variable switch
    {
        // The pods of one machine cannot all listen on every address.
        { Value: "0.0.0.0" } or { ValueFrom.FieldRef.FieldPath: "status.podIP" } => address.ToString(),
        { ValueFrom: null } => volumes.Here(variable.Value ?? ""),
        { ValueFrom.FieldRef.FieldPath: "metadata.name" } => pod.Name(),
        { ValueFrom.FieldRef.FieldPath: { } path } when path.Split('\'') is ["metadata.labels[", var label, "]"] => pod.GetLabel(label),
        { ValueFrom.ResourceFieldRef: { Resource: "limits.memory" } field } => $"{MemoryBytes / field.Divisor.ToInt64()}",
        _ => throw new NotSupportedException($"the laboratory has no value for {variable.Name} of {pod.Name()}"),
    };
}
