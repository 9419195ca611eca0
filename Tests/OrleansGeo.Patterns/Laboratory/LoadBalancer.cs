namespace OrleansGeo.Patterns;

/// <summary>
/// The load balancer of the users of a region, which is the same for all patterns. It sends each request to the nearest server
/// whose health check offers it, in turns if several are equally near. If there is none, the request waits until its timeout, as it
/// does at a node of OrleansGeo during an election. No request is repeated.
/// </summary>
internal sealed class LoadBalancer
{
    private static readonly TimeSpan s_checkInterval = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan s_checkTimeout = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan s_waitInterval = TimeSpan.FromMilliseconds(20);
    private readonly ImmutableArray<ImmutableArray<NodeId>> _byDistance;
    private readonly Dictionary<NodeId, Service> _health = [];
    private readonly int[] _turns = new int[Enum.GetValues<Service>().Length];

    public LoadBalancer(Machine machine)
    {
        Machine = machine;
        var servers = machine.Lab.Pattern.Machines;
        _byDistance =
        [
            .. servers.GroupBy(server => Places.Topology.RttMsBetween(Places.Of(machine.Id), Places.Of(server)))
                .OrderBy(static group => group.Key).Select(static group => group.ToImmutableArray()),
        ];
        machine.Boot();
        foreach (var server in servers)
        {
            machine.Begin(() => CheckAsync(server));
        }
    }

    public Machine Machine { get; }

    /// <summary>Sends a request, and returns the answer and the server that was asked, if there was one.</summary>
    public async Task<(Answer Answer, NodeId Server)> SendAsync(Request request)
    {
        for (var left = Server.CallTimeout; left > TimeSpan.Zero; left -= s_waitInterval)
        {
            if (Choose(request.IsWrite ? Service.ReadsAndWrites : Service.Reads) is { } server)
            {
                return (await SendAsync(server, request, left), server);
            }

            await Task.Delay(s_waitInterval, Machine.Time);
        }

        return (Answer.Refused, NodeId.None);
    }

    /// <summary>Sends a request to a given server.</summary>
    public async Task<Answer> SendAsync(NodeId server, Request request, TimeSpan timeout) =>
        await Machine.CallAsync(server, target => target.HandleAsync(request), timeout) ?? Answer.Refused;

    private NodeId? Choose(Service needed)
    {
        var nearest = _byDistance.Select(servers => servers.Where(server => _health.GetValueOrDefault(server) >= needed).ToList())
            .FirstOrDefault(static servers => servers.Count > 0);
        return nearest?[_turns[(int)needed]++ % nearest.Count];
    }

    private async Task CheckAsync(NodeId server)
    {
        while (true)
        {
            var health = await Machine.CallAsync(server, static target => Task.FromResult(new Health(target.Service)), s_checkTimeout);
            _health[server] = health?.Service ?? Service.None;
            await Task.Delay(s_checkInterval, Machine.Time);
        }
    }

    private sealed record Health(Service Service);
}
