using System.Net;
using System.Net.Http.Json;
using OrleansGeo.Silo.Hooks;

namespace OrleansGeo.Tests.Deployment.Kubernetes;

/// <summary>A pod of <see cref="ModelRegion"/>.</summary>
internal sealed class ModelPod(string set, int ordinal)
{
    public string Set => set;

    public string Name => $"{set}-{ordinal}";

    public int Uid { get; set; }

    public string Revision { get; set; } = "old";

    public TimeSpan ReadyAt { get; set; }

    public TimeSpan GoneAt { get; set; }
}

/// <summary>A model of the Kubernetes API of a region, and the calls to its nodes. Time passes only while a hook waits.</summary>
internal sealed class ModelRegion(params ModelPod[] pods) : HttpMessageHandler
{
    private readonly SkippingTime _time = new();

    public TimeSpan Now => _time.Passed;

    public ModelPod[] Pods => pods;

    /// <summary>The revision of the StatefulSets. Pods of the revision "bad" never become ready.</summary>
    public string Revision { get; set; } = "new";

    /// <summary>Until this time, the StatefulSets report their previous revision.</summary>
    public TimeSpan ObservedAt { get; set; }

    /// <summary>Whether the StatefulSets were deleted without their pods.</summary>
    public bool AreOrphans { get; set; }

    /// <summary>Answers a request to a node, given as METHOD PATH.</summary>
    public Func<string, (int Status, object Body)> Nodes { get; set; } = static _ => (200, new { });

    /// <summary>The requests that change something, in order.</summary>
    public List<string> Changes { get; } = [];

    public Task RollAsync() => RunAsync(static (kubernetes, nodes, waiter) => new Roll(kubernetes, nodes, waiter).RunAsync());

    public Task ShrinkAsync(params string[] keep) =>
        RunAsync((kubernetes, nodes, waiter) => new Shrink(kubernetes, nodes, waiter).RunAsync(HookCommands.ParseKept(keep)));

    public void Replace(ModelPod pod)
    {
        (pod.Uid, pod.Revision, pod.GoneAt) = (pod.Uid + 1, Revision, Now + TimeSpan.FromSeconds(10));
        pod.ReadyAt = Revision == "bad" ? TimeSpan.MaxValue : Now + TimeSpan.FromSeconds(30);
    }

    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        var path = request.RequestUri!.AbsolutePath.Replace("/api/v1/namespaces/geo/", "", StringComparison.Ordinal);
        var (status, body) = request.RequestUri.Port == 7100 ? Nodes($"{request.Method} {path}")
            : path.EndsWith("statefulsets", StringComparison.Ordinal) ? (200, Sets())
            : path == "pods" ? (200, new { items = pods.Select(Describe) })
            : (Delete(path, await request.Content!.ReadAsStringAsync(cancellationToken)), (object)new { });
        if (request.Method != HttpMethod.Get && status == 200)
        {
            Changes.Add($"{request.Method} {path}");
        }

        return new((HttpStatusCode)status) { Content = JsonContent.Create(body) };
    }

    private async Task RunAsync(Func<KubernetesNamespace, RegionNodes, Waiter, Task> hook)
    {
        using var http = new HttpClient(this, disposeHandler: false) { BaseAddress = new("https://127.0.0.1") };
        await hook(new(http, "geo", static () => "token"), new(http), new(_time, TimeSpan.FromMinutes(5), TextWriter.Null));
    }

    private int Delete(string path, string options)
    {
        if (Array.Find(pods, pod => path == $"pods/{pod.Name}") is { } pod)
        {
            if (!options.Contains($"\"uid\":\"{pod.Uid}\"", StringComparison.Ordinal))
            {
                return 409;
            }

            Assert.True(Now < pod.ReadyAt || pods.All(other => other.ReadyAt <= Now), $"{pod.Name} is deleted while another pod is down");
            Replace(pod);
        }

        return 200;
    }

    private object Sets() => new
    {
        items = pods.Where(_ => !AreOrphans).GroupBy(static pod => pod.Set).Select(set => new
        {
            metadata = new { name = set.Key, generation = 2 },
            spec = new { replicas = set.Count() },
            status = new { observedGeneration = Now < ObservedAt ? 1 : 2, updateRevision = Now < ObservedAt ? "old" : Revision },
        }),
    };

    // A pod that is being deleted is still ready for a while.
    private object Describe(ModelPod pod) => new
    {
        metadata = new
        {
            name = pod.Name,
            uid = $"{pod.Uid}",
            deletionTimestamp = Now < pod.GoneAt ? "soon" : null,
            labels = new Dictionary<string, string>(StringComparer.Ordinal) { ["controller-revision-hash"] = pod.Revision },
        },
        spec = new { containers = new[] { new { name = "geo-silo", ports = new[] { new { name = "https", containerPort = 7100 } } } } },
        status = new
        {
            podIP = "127.0.0.1",
            conditions = new[] { new { type = "Ready", status = $"{Now < pod.GoneAt || Now >= pod.ReadyAt}" } },
        },
    };

    private sealed class SkippingTime : TimeProvider
    {
        public TimeSpan Passed { get; private set; }

        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        public override long GetTimestamp() => Passed.Ticks;

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            Passed += dueTime;
            return System.CreateTimer(callback, state, TimeSpan.Zero, period);
        }
    }
}
