using OrleansGeo.Hosting;

namespace OrleansGeo.Patterns;

/// <summary>A pattern that runs in the simulator, with the users of three regions and a person on call. Use it on one thread.</summary>
internal sealed class Lab
{
    private static readonly TimeSpan s_startTime = TimeSpan.FromSeconds(1);
    private readonly SortedDictionary<NodeId, Machine> _machines = [];
    private readonly long _zeroMicros;

    /// <summary>Starts the servers and the load balancers. Time zero is when they are ready.</summary>
    public Lab(Pattern pattern, ulong seed)
    {
        Pattern = pattern;
        World = new(seed);
        Network = pattern.SetUp(World);
        History = new(() => NowMicros);
        _zeroMicros = World.NowMicros + (long)s_startTime.TotalMicroseconds;
        foreach (var id in pattern.Machines.Concat(Places.Users.Select(static users => users.Id)))
        {
            Network.AddNode(Places.Of(id));
            _machines[id] = new(this, id);
        }

        Start(pattern.Machines);
        Balancers = [.. Places.Users.Select(users => new LoadBalancer(_machines[users.Id]))];
        RunFor(s_startTime);
    }

    public Pattern Pattern { get; }

    public SimWorld World { get; }

    public WanNetwork Network { get; }

    public History History { get; }

    public IReadOnlyDictionary<NodeId, Machine> Machines => _machines;

    /// <summary>The load balancer of each region, in the order of <see cref="Places.Regions"/>.</summary>
    public ImmutableArray<LoadBalancer> Balancers { get; }

    public long NowMicros => World.NowMicros - _zeroMicros;

    public void RunFor(TimeSpan time) => World.RunFor((long)time.TotalMicroseconds);

    /// <summary>Starts work on a machine, and runs the laboratory until it has ended.</summary>
    public T Run<T>(Machine machine, Func<Task<T>> work)
        where T : class
    {
        T? result = null;
        machine.Begin(async () => result = await work());
        return World.RunUntil(() => result is not null, World.NowMicros + 60_000_000)
            ? result!
            : throw new SimFailureException($"work on {machine.Id} did not end within a minute");
    }

    public void Start(IEnumerable<NodeId> machines)
    {
        foreach (var id in machines)
        {
            _machines[id].Boot(Pattern.Start);
        }
    }

    public void Crash(IEnumerable<NodeId> machines)
    {
        foreach (var id in machines)
        {
            _machines[id].Crash();
            Pattern.Crash(id);
        }
    }

    /// <summary>The servers that run now.</summary>
    public IEnumerable<T> Servers<T>()
        where T : Server => _machines.Values.Select(static machine => machine.Server).OfType<T>();

    /// <summary>Records a step that the person takes, and starts it at a server.</summary>
    public void TakeStep(string text, Server server, Func<Task> step)
    {
        History.Steps.Add(new(NowMicros, text));
        _machines[server.Id].Begin(step);
    }
}
