using System.Collections.Concurrent;
using System.Net;
using k8s;
using k8s.Autorest;
using k8s.Models;

namespace OrleansGeo.Tests.Deployment.Lab;

/// <summary>Runs the pods and Services that the control plane of a region asks for, in place of its kubelets and its network.</summary>
internal sealed class LabRegion : IAsyncDisposable
{
    // Pods have the numbers below it, and a new pod has a new one.
    private const int FirstService = 200;

    private readonly ConcurrentDictionary<string, LabPod> _pods = new();
    private readonly ConcurrentDictionary<(string Name, int Port), ServiceProxy> _services = new();
    private readonly ConcurrentQueue<LabPod> _history = new();
    private readonly PeriodicTimer _timer = new(TimeSpan.FromSeconds(1));
    private readonly string _network;
    private readonly string _folder;
    private readonly LabLog _log;
    private Task _running = Task.CompletedTask;

    /// <summary>Creates a region whose addresses begin with the three numbers of <paramref name="network"/>.</summary>
    public LabRegion(string name, string network, ControlPlanes planes, string folder, LabLog log)
    {
        (Name, _network, _folder, _log) = (name, network, folder, log);
        (Api, ApiCertificate) = (planes.Connect(name), planes.Certificate);
        Machines = new(Api, folder);
    }

    public string Name { get; }

    public IKubernetes Api { get; }

    public string ApiCertificate { get; }

    public Machines Machines { get; }

    /// <summary>The pods that exist now.</summary>
    public IEnumerable<LabPod> Pods => _running.IsFaulted ? throw _running.Exception : _pods.Values;

    /// <summary>All pods so far, in the order of their creation.</summary>
    public IEnumerable<LabPod> History => _history;

    /// <summary>Returns the address of a port of a Service, by its position; null if it does not exist yet.</summary>
    public IPEndPoint? AddressOf(string service, int port = 0) => _services.GetValueOrDefault((service, port))?.Address;

    public async Task StartAsync(IEnumerable<string> zones)
    {
        await Machines.CreateAsync(zones);
        _running = Task.Run(RunAsync);
    }

    public async ValueTask DisposeAsync()
    {
        _timer.Dispose();
        await _running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        foreach (var one in _pods.Values.Concat<IDisposable>(_services.Values))
        {
            one.Dispose();
        }

        Api.Dispose();
    }

    private async Task RunAsync()
    {
        IReadOnlyList<V1Secret> secrets = [];
        for (var turn = 0; await _timer.WaitForNextTickAsync(); turn++)
        {
            try
            {
                if (turn % 3 == 0)
                {
                    secrets = [.. (await Api.CoreV1.ListSecretForAllNamespacesAsync(labelSelector: "owner!=helm")).Items];
                    await Machines.SyncAsync();
                    await SyncServicesAsync();
                }

                await SyncPodsAsync(secrets);
            }
            catch (Exception failure) when (failure is HttpOperationException or HttpRequestException or TaskCanceledException)
            {
                // For example, an object has changed since it was read. The next turn reads it again.
                _log.Note($"{Name}: {failure.Message}");
            }
        }
    }

    private async Task SyncPodsAsync(IReadOnlyList<V1Secret> secrets)
    {
        var wanted = (await Api.CoreV1.ListPodForAllNamespacesAsync(fieldSelector: "spec.nodeName!=")).Items
            .ToDictionary(static pod => pod.Uid());
        foreach (var (id, gone) in _pods.Where(pod => !wanted.ContainsKey(pod.Key)))
        {
            gone.Dispose();
            _pods.TryRemove(id, out _);
        }

        foreach (var (id, pod) in wanted.Where(pod => !_pods.ContainsKey(pod.Key)))
        {
            _history.Enqueue(_pods[id] = new(pod, this, AddressOf(_history.Count + 1), Path.Combine(_folder, id), _log));
        }

        await Task.WhenAll(wanted.Select(pod => _pods[pod.Key].SyncAsync(pod.Value, secrets)));
    }

    private async Task SyncServicesAsync()
    {
        foreach (var service in (await Api.CoreV1.ListServiceForAllNamespacesAsync()).Items)
        {
            if (service.Spec is not { Selector: { } selector, ClusterIP: not "None" } || AddressOf(service.Name()) is not null)
            {
                continue;
            }

            var address = service.Spec.LoadBalancerIP is { } given ? IPAddress.Parse(given) : AddressOf(FirstService + _services.Count);
            foreach (var (position, port) in service.Spec.Ports.Index())
            {
                _services[(service.Name(), position)] = new(new(address, port.Port), () =>
                [
                    .. _pods.Values.Where(pod => pod.IsServing && selector.All(label => pod.Spec.GetLabel(label.Key) == label.Value))
                        .Select(pod => pod.Container.EndPointOf(port.TargetPort.Value)),
                ]);
            }
        }
    }

    private IPAddress AddressOf(int number) => IPAddress.Parse($"{_network}.{number}");
}
