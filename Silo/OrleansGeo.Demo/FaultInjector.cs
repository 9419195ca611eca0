using System.Text.Json;
using OrleansGeo.Api.Answers;
using OrleansGeo.Api.Requests;
using OrleansGeo.Api.Watching;
using OrleansGeo.Hosting;
using OrleansGeo.WebConsole;

namespace OrleansGeo.Demo;

/// <summary>Injects faults, keeps a list of them, and repairs them. Every call returns after the change has taken effect.</summary>
internal sealed class FaultInjector(DemoCluster cluster)
{
    /// <summary>The path of the endpoints, on every running node and the load balancer.</summary>
    public const string Path = "/v1/demo/faults";

    private readonly Lock _lock = new();
    private readonly List<Fault.Partition> _partitions = [];
    private readonly SortedDictionary<int, TimeSpan> _jumps = [];
    private readonly List<Sleep> _sleeps = [];
    private DateTimeOffset? _since;
    private DateTimeOffset? _healed;

    /// <summary>The faults that are in effect, and when they began.</summary>
    public Faults Current
    {
        get
        {
            lock (_lock)
            {
                return new(
                    [.. cluster.Nodes.Where(static node => node.IsCrashed).Select(static node => node.Record.Name)],
                    [.. _sleeps.Select(static sleep => sleep.Node.Record.Name)],
                    [.. _partitions.SelectMany(static cut => cut.Regions).Distinct(StringComparer.Ordinal)],
                    [.. _jumps.Where(static jump => jump.Value != TimeSpan.Zero).Select(jump => cluster.Nodes[jump.Key - 1].Record.Name)],
                    _since,
                    _healed);
            }
        }
    }

    /// <summary>Maps the endpoints. They are not part of the product's interface, so the OpenAPI description leaves them out.</summary>
    public void Map(IEndpointRouteBuilder routes)
    {
        routes.MapPost(Path, (Delegate)PostAsync).ExcludeFromDescription();
        routes.MapGet(Path, () => new FaultsResult(this)).ExcludeFromDescription();
        routes.MapDelete(Path, (Delegate)DeleteAsync).ExcludeFromDescription();
    }

    /// <summary>Injects a fault.</summary>
    public async Task ApplyAsync(Fault fault, string? spared = null)
    {
        var now = DateTimeOffset.UtcNow;
        if (fault is not Fault.Restart)
        {
            var isFirst = !Current.Any;
            if (isFirst)
            {
                cluster.Console.BeginFault();
            }

            lock (_lock)
            {
                (_since, _healed) = (isFirst ? now : _since, null);
            }
        }

        cluster.Watch.Add(new ClusterEvent(now, "fault", Describe(fault)));
        switch (fault)
        {
            case Fault.Crash crash:
                Wake(crash.Nodes);
                await cluster.CrashAsync(crash.Nodes, spared);
                break;
            case Fault.Restart restart:
                await cluster.RestartAsync(restart.Nodes);
                break;
            case Fault.Pause pause:
                await PauseAsync(pause);
                break;
            case Fault.Partition partition:
                Cut(partition);
                break;
            case Fault.Clock clock:
                Jump(clock.Node, clock.By);
                break;
        }
    }

    /// <summary>Repairs everything: removes network cuts, restarts and resumes all nodes, and corrects the clocks.</summary>
    public async Task HealAsync()
    {
        if (Current.Any)
        {
            cluster.Watch.Add(new ClusterEvent(DateTimeOffset.UtcNow, "fault", "Everything was repaired"));
        }

        lock (_lock)
        {
            cluster.ChangeNetwork(static network => network.HealAll());
            _partitions.Clear();
            _healed = _since is null ? null : DateTimeOffset.UtcNow;
        }

        Wake();
        lock (_lock)
        {
            foreach (var node in cluster.Nodes)
            {
                Jump(node, -_jumps.GetValueOrDefault(node.Record.Id.Value));
            }
        }

        await cluster.RestartAsync(cluster.Nodes);
    }

    /// <summary>Ends every pause.</summary>
    public void Wake() => Wake(cluster.Nodes);

    private string Describe(Fault fault) => fault switch
    {
        Fault.Crash crash => $"{Names(crash.Nodes)} crashed",
        Fault.Restart restart => $"{Names(restart.Nodes)} started again",
        Fault.Pause pause => $"{pause.Node.Record.Name} was paused",
        Fault.Partition partition => $"{Display.List(partition.Regions)} lost the connection to the other regions",
        Fault.Clock clock => $"The clock of {clock.Node.Record.Name} was changed",
        _ => "A fault was injected",
    };

    // Names a whole region instead of its nodes.
    private string Names(IReadOnlyList<DemoNode> nodes)
    {
        var regions = nodes.Select(static node => node.Record.Region).Distinct(StringComparer.Ordinal).ToArray();
        var isWhole = cluster.Nodes.Count(node => regions.Contains(node.Record.Region, StringComparer.Ordinal)) == nodes.Count;
        return Display.List(isWhole ? regions : nodes.Select(static node => node.Record.Name));
    }

    private void Wake(IReadOnlyList<DemoNode> nodes)
    {
        lock (_lock)
        {
            foreach (var sleep in _sleeps.Where(sleep => nodes.Contains(sleep.Node)))
            {
                sleep.End.Set();
                cluster.ChangeNetwork(network => network.Heal(sleep.Cut));
            }

            _sleeps.RemoveAll(sleep => nodes.Contains(sleep.Node));
        }
    }

    // Blocks the node's scheduler and all traffic of its silo. Its clocks continue, as with a process that is stopped.
    private async Task PauseAsync(Fault.Pause pause)
    {
        if (pause.Node.Silo.Node is not { } node)
        {
            return;
        }

        var sleep = new Sleep(pause.Node, pause.For, new(false), new(TaskCreationOptions.RunContinuationsAsynchronously));
        lock (_lock)
        {
            _sleeps.Add(sleep);
            cluster.ChangeNetwork(network =>
                sleep.Cut = network.Partition(WanSide.Nodes(pause.Node.Record.Id), CutDirection.Both));
        }

        node.PostAlone(() => Block(sleep));
        await Task.WhenAny(sleep.Begun.Task, Task.Delay(TimeSpan.FromSeconds(1)));
    }

    private void Block(Sleep sleep)
    {
        sleep.Begun.TrySetResult();
        sleep.End.Wait(sleep.For);
        lock (_lock)
        {
            _sleeps.Remove(sleep);
            cluster.ChangeNetwork(network => network.Heal(sleep.Cut));
        }
    }

    private void Cut(Fault.Partition partition)
    {
        lock (_lock)
        {
            _partitions.Add(partition);
            cluster.ChangeNetwork(network => network.Partition(WanSide.Regions([.. partition.Regions]), partition.Direction));
        }
    }

    private void Jump(DemoNode node, TimeSpan by)
    {
        lock (_lock)
        {
            _jumps[node.Record.Id.Value] = _jumps.GetValueOrDefault(node.Record.Id.Value) + by;
            cluster.JumpClock(node, by);
        }
    }

    private Task<IResult> PostAsync(HttpContext http) => JsonBody.ExecuteAsync(http, members => Fault.Read(members, cluster), async fault =>
    {
        // A node that crashes itself through its own port still sends the reply. Then the connection closes too.
        http.Response.Headers.Connection = fault is Fault.Crash ? "close" : default;
        await ApplyAsync(fault, http.Connection.Id);
        return new FaultsResult(this);
    });

    private async Task<IResult> DeleteAsync()
    {
        await HealAsync();
        return new FaultsResult(this);
    }

    private void Write(Utf8JsonWriter writer)
    {
        lock (_lock)
        {
            JsonSerializer.Serialize(writer, new
            {
                crashed = cluster.Nodes.Where(static node => node.IsCrashed).Select(static node => node.Record.Name),
                paused = _sleeps.Select(static sleep => sleep.Node.Record.Name).Distinct(StringComparer.Ordinal),
                partitions = _partitions.Select(static cut => new
                {
                    regions = cut.Regions,
                    direction = cut.Direction switch { CutDirection.In => "in", CutDirection.Out => "out", _ => "both" },
                }),
                clocks = _jumps.Where(static jump => jump.Value != TimeSpan.Zero)
                    .ToDictionary(static jump => $"n{jump.Key}", static jump => (long)jump.Value.TotalMilliseconds),
            });
        }
    }

    private sealed record Sleep(DemoNode Node, TimeSpan For, ManualResetEventSlim End, TaskCompletionSource Begun)
    {
        /// <summary>The number of the network cut that blocks the node's traffic.</summary>
        public int Cut { get; set; }
    }

    private sealed class FaultsResult(FaultInjector faults) : IResult
    {
        public Task ExecuteAsync(HttpContext httpContext)
        {
            httpContext.Response.Headers.CacheControl = "no-store";
            return JsonBuffer.SendAsync(httpContext.Response, "application/json", faults, static (writer, faults) => faults.Write(writer));
        }
    }
}
