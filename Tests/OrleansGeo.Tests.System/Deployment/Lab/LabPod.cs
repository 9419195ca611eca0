using System.Net;
using k8s;
using k8s.Models;

namespace OrleansGeo.Tests.Deployment.Lab;

/// <summary>What a kubelet does for one pod: it starts, probes, restarts and stops the container, and reports the status.</summary>
internal sealed class LabPod : IDisposable
{
    private static readonly TimeSpan s_restartDelay = TimeSpan.FromSeconds(10);

    private readonly LabRegion _region;
    private readonly PodVolumes _volumes;
    private readonly LabLog _log;
    private LoggedProcess? _process;
    private DateTime _nextStart;
    private DateTime _nextProbe;
    private DateTime? _terminatedAt;
    private int _failedProbes;
    private int? _finalCode;
    private string? _reported;

    public LabPod(V1Pod pod, LabRegion region, IPAddress address, string folder, LabLog log)
    {
        (Spec, _region, Address, _log) = (pod, region, address, log);
        _volumes = new(pod, region, folder);
        Container = new(pod, address, _volumes, region.Api.BaseUri);
    }

    public V1Pod Spec { get; private set; }

    public IPAddress Address { get; }

    public Container Container { get; }

    public int Restarts { get; private set; }

    /// <summary>When the container was first started; null if it never was.</summary>
    public DateTime? StartedAt { get; private set; }

    /// <summary>When the container of the deleted pod ended; null if it has not.</summary>
    public DateTime? EndedAt { get; private set; }

    /// <summary>True if Services send new connections to the pod.</summary>
    public bool IsServing => IsReady && Spec.Metadata.DeletionTimestamp is null;

    /// <summary>The folder of the pod's only disk.</summary>
    public string Disk => _volumes.Writable.Single();

    private bool IsReady { get; set; }

    /// <summary>Takes one step towards the state that the API server has.</summary>
    public async Task SyncAsync(V1Pod pod, IReadOnlyList<V1Secret> secrets)
    {
        Spec = pod;
        if (_process?.ExitCode is { } code)
        {
            OnExit(code);
        }

        if (pod.Metadata.DeletionTimestamp is not null && _process is null)
        {
            EndedAt ??= DateTime.UtcNow;
            await _region.Api.CoreV1.DeleteNamespacedPodAsync(
                pod.Name(), pod.Namespace(), new() { GracePeriodSeconds = 0, Preconditions = new() { Uid = pod.Uid() } });
            return;
        }

        if (pod.Metadata.DeletionGracePeriodSeconds is { } seconds)
        {
            Stop(TimeSpan.FromSeconds(seconds));
        }

        if (_finalCode is null && await _volumes.SyncAsync(secrets) && _process is null && DateTime.UtcNow >= _nextStart)
        {
            StartedAt ??= DateTime.UtcNow;
            _process = new(Container.Command(), _log.PathOf($"{_region.Name}.{pod.Name()}"));
        }

        if (_process is not null && DateTime.UtcNow >= _nextProbe)
        {
            await ProbeAsync();
        }

        await ReportAsync();
    }

    /// <summary>Asks the container to stop, and kills it when the time has passed.</summary>
    public void Stop(TimeSpan grace)
    {
        if (_terminatedAt is null)
        {
            _terminatedAt = DateTime.UtcNow;
            _process?.Terminate();
            Note("gets SIGTERM");
        }
        else if (DateTime.UtcNow - _terminatedAt >= grace)
        {
            _process?.Kill();
        }
    }

    public void Dispose()
    {
        _process?.Dispose();
        (_process, IsReady) = (null, false);
    }

    private void OnExit(int code)
    {
        Note($"exited with {code}");
        Dispose();
        if (Spec.Spec.RestartPolicy == "Never" || (Spec.Spec.RestartPolicy == "OnFailure" && code == 0))
        {
            _finalCode = code;
        }
        else if (_terminatedAt is null)
        {
            (Restarts, _nextStart) = (Restarts + 1, DateTime.UtcNow + s_restartDelay);
        }
    }

    private async Task ProbeAsync()
    {
        var probe = Container.Spec.ReadinessProbe;
        _nextProbe = DateTime.UtcNow.AddSeconds(probe?.PeriodSeconds ?? 0);
        _failedProbes = await Container.ProbeAsync() ? 0 : _failedProbes + 1;
        IsReady = _failedProbes == 0 || (IsReady && _failedProbes < probe?.FailureThreshold);
    }

    private async Task ReportAsync()
    {
        var phase = _finalCode switch
        {
            null => _process is null && Restarts == 0 ? "Pending" : "Running",
            0 => "Succeeded",
            _ => "Failed",
        };
        var summary = $"{phase}, {(IsReady ? "ready" : "not ready")}, {Restarts} restarts";
        if (summary == _reported)
        {
            return;
        }

        var status = new V1PodStatus
        {
            Phase = phase,
            PodIP = Address.ToString(),
            PodIPs = [new() { Ip = Address.ToString() }],
            Conditions = [new() { Type = "Ready", Status = $"{IsReady}", LastTransitionTime = DateTime.UtcNow }],
            ContainerStatuses =
            [
                new()
                {
                    Name = Container.Spec.Name,
                    Image = Container.Spec.Image,
                    ImageID = "",
                    Ready = IsReady,
                    RestartCount = Restarts,
                    State = _finalCode is { } code ? new() { Terminated = new() { ExitCode = code } }
                        : _process is null ? new() { Waiting = new() } : new() { Running = new() },
                },
            ],
        };
        var patch = new V1Patch(new V1Pod { Metadata = new() { Uid = Spec.Uid() }, Status = status }, V1Patch.PatchType.MergePatch);
        await _region.Api.CoreV1.PatchNamespacedPodStatusAsync(patch, Spec.Name(), Spec.Namespace());
        _reported = summary;
        Note($"on {Spec.Spec.NodeName} is {summary}");
    }

    private void Note(string text) => _log.Note($"{_region.Name}: {Spec.Name()} at {Address} {text}");
}
