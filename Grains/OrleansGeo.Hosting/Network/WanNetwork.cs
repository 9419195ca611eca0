namespace OrleansGeo.Hosting;

/// <summary>Faults of the whole network, in addition to its topology. By default there are none.</summary>
public sealed record WanConditions
{
    public static WanConditions None { get; } = new();

    /// <summary>The probability that an envelope is lost, in addition to that of the topology.</summary>
    public double Loss { get; init; }

    /// <summary>The probability that an envelope arrives twice.</summary>
    public double Duplicate { get; init; }

    /// <summary>The probability that an envelope is delayed so that later ones of its lane overtake it.</summary>
    public double Reorder { get; init; }

    /// <summary>The maximum delay of a duplicate or reordered envelope, in microseconds.</summary>
    public long LateMicrosMax { get; init; } = 50_000;

    /// <summary>The maximum random delay of every envelope, in microseconds. It keeps the order within a lane.</summary>
    public long DelayMicrosMax { get; init; }
}

/// <summary>The fate of one envelope.</summary>
/// <param name="IsLost">True if it never arrives.</param>
/// <param name="At">When it arrives.</param>
/// <param name="DuplicateAt">When it arrives a second time, or null.</param>
public readonly record struct WanDelivery(bool IsLost, MonoTime At, MonoTime? DuplicateAt)
{
    public static WanDelivery Lost => new(true, MonoTime.Never, null);
}

/// <summary>
/// A model of a wide-area network. It decides when an envelope arrives, from seed and time alone, and carries nothing itself. Envelopes of
/// one lane between two nodes keep their order, except with <see cref="WanConditions.Reorder"/>. Lanes share the bandwidth between two
/// regions by strict priority: liveness first, bulk last. Not thread-safe.
/// </summary>
public sealed class WanNetwork
{
    private readonly Dictionary<NodeId, WanNode> _nodes = [];
    private readonly Dictionary<(NodeId From, NodeId To), WanRoute> _routes = [];
    private readonly Dictionary<(string From, string To), WanPipe> _pipes = [];
    private readonly List<(int Id, WanSide From, WanSide To, MonoTime Until)> _clogs = [];
    private readonly List<(int Id, WanSide From, WanSide To)> _cuts = [];
    private int _rules;
    private int _version = 1;

    public WanNetwork(WanTopology topology)
    {
        Topology = topology;
        foreach (var node in topology.Nodes)
        {
            AddNode(node);
        }
    }

    /// <summary>The locations and links.</summary>
    public WanTopology Topology { get; }

    /// <summary>The current faults of the whole network.</summary>
    public WanConditions Conditions { get; set; } = WanConditions.None;

    /// <summary>True while there is any cut or clog.</summary>
    public bool HasRules => _cuts.Count + _clogs.Count > 0;

    /// <summary>Adds a node, or moves it.</summary>
    public void AddNode(WanNode node)
    {
        if (!_nodes.TryAdd(node.Id, node))
        {
            _nodes[node.Id] = node;
            _routes.Clear();
        }
    }

    /// <summary>Returns the location of a node. Throws <see cref="ArgumentException"/> if the node was never added.</summary>
    public WanNode NodeAt(NodeId id)
    {
        if (!_nodes.TryGetValue(id, out var node))
        {
            throw new ArgumentException($"{id} is not in the network", nameof(id));
        }

        return node;
    }

    public bool CrossesRegions(NodeId from, NodeId to) => RouteBetween(from, to).CrossesRegions;

    /// <summary>True while a cut stops messages from one node to the other. A cut also loses messages in flight.</summary>
    public bool IsCut(NodeId from, NodeId to) => RouteBetween(from, to).IsCut;

    /// <summary>Cuts the network in one direction and returns the number of the cut. A node always reaches itself.</summary>
    public int Cut(WanSide from, WanSide to)
    {
        _cuts.Add((++_rules, from, to));
        _version++;
        return _rules;
    }

    /// <summary>Cuts a side off from all other nodes, and returns the number of the cut.</summary>
    public int Partition(WanSide side, CutDirection direction)
    {
        var id = ++_rules;
        var others = WanSide.Everyone;
        if (direction is CutDirection.Both or CutDirection.In)
        {
            _cuts.Add((id, others, side));
        }

        if (direction is CutDirection.Both or CutDirection.Out)
        {
            _cuts.Add((id, side, others));
        }

        _version++;
        return id;
    }

    /// <summary>Delays messages in one direction until a time, keeping their order. Returns the number of the clog.</summary>
    public int Clog(WanSide from, WanSide to, MonoTime until)
    {
        _clogs.Add((++_rules, from, to, until));
        _version++;
        return _rules;
    }

    /// <summary>Ends one cut or clog. Envelopes that a clog has already delayed keep their arrival time.</summary>
    public void Heal(int rule)
    {
        _cuts.RemoveAll(c => c.Id == rule);
        _clogs.RemoveAll(c => c.Id == rule);
        _version++;
    }

    /// <summary>Ends all cuts, clogs and other faults.</summary>
    public void HealAll()
    {
        _cuts.Clear();
        _clogs.Clear();
        Conditions = WanConditions.None;
        _version++;
    }

    /// <summary>
    /// Decides when an envelope of a given size arrives, or that it is lost. The same calls with the same seed have the same results.
    /// Envelopes to a node that was never added are lost.
    /// </summary>
    public WanDelivery Decide(NodeId from, NodeId to, Lane lane, int bytes, MonoTime now, Prng prng)
    {
        if (!_nodes.ContainsKey(to))
        {
            return WanDelivery.Lost;
        }

        var route = RouteBetween(from, to);
        if (from == to)
        {
            return new(false, now, null);
        }

        if (route.IsCut || Happens(Topology.Loss, prng) || Happens(Conditions.Loss, prng))
        {
            return WanDelivery.Lost;
        }

        var leaves = route.Pipe?.Take(lane, bytes, now) ?? now;
        var jitter = (long)(route.OneWayMicros * Topology.JitterFraction);
        var extra = jitter + Conditions.DelayMicrosMax;
        var at = leaves.AddMicros(route.OneWayMicros + (extra > 0 ? prng.Between(0, extra) : 0));
        at = MonoTime.Max(at, route.ClogUntil);
        ref var last = ref route.Last[(int)lane];
        at = MonoTime.Max(at, last);
        if (Happens(Conditions.Reorder, prng))
        {
            at = at.AddMicros(prng.Between(0, Conditions.LateMicrosMax));
        }
        else
        {
            last = at;
        }

        return new(false, at, Happens(Conditions.Duplicate, prng) ? at.AddMicros(prng.Between(0, Conditions.LateMicrosMax)) : null);
    }

    // Draw no random number if the probability is 0. A fault that is switched on then changes the simulation only from there on.
    private static bool Happens(double probability, Prng prng) => probability > 0 && prng.Chance(probability);

    private WanRoute RouteBetween(NodeId from, NodeId to)
    {
        if (!_routes.TryGetValue((from, to), out var route))
        {
            _routes[(from, to)] = route = NewRoute(NodeAt(from), NodeAt(to));
        }

        if (route.Version != _version)
        {
            route.Version = _version;
            route.IsCut = from != to && _cuts.Exists(c => Applies(c.From, c.To, route));
            route.ClogUntil = MonoTime.Never;
            foreach (var clog in _clogs)
            {
                if (Applies(clog.From, clog.To, route))
                {
                    route.ClogUntil = MonoTime.Max(route.ClogUntil, clog.Until);
                }
            }
        }

        return route;
    }

    private static bool Applies(WanSide from, WanSide to, WanRoute route) =>
        from.Contains(route.From) && to.Contains(route.To) && !Inside(from, to, route);

    // A cut from a side to everyone does not apply within the side.
    private static bool Inside(WanSide from, WanSide to, WanRoute route) =>
        (ReferenceEquals(to, WanSide.Everyone) && from.Contains(route.To) && !ReferenceEquals(from, to))
        || (ReferenceEquals(from, WanSide.Everyone) && to.Contains(route.From) && !ReferenceEquals(from, to));

    private WanRoute NewRoute(WanNode from, WanNode to)
    {
        var crosses = from.Region != to.Region;
        return new(from, to, crosses, (long)(Topology.RttMsBetween(from, to) * 500), crosses ? PipeBetween(from.Region, to.Region) : null);
    }

    private WanPipe? PipeBetween(string from, string to)
    {
        var limit = Topology.LinkBetween(from, to)?.BytesPerSecond ?? Topology.RegionBytesPerSecond;
        if (!_pipes.TryGetValue((from, to), out var pipe) && limit is { } rate)
        {
            _pipes[(from, to)] = pipe = new(rate);
        }

        return pipe;
    }

    private sealed record WanRoute(WanNode From, WanNode To, bool CrossesRegions, long OneWayMicros, WanPipe? Pipe)
    {
        public MonoTime[] Last { get; } = [MonoTime.Never, MonoTime.Never, MonoTime.Never, MonoTime.Never];

        public int Version { get; set; }

        public bool IsCut { get; set; }

        public MonoTime ClogUntil { get; set; } = MonoTime.Never;
    }

    /// <summary>The bandwidth of one direction between two regions: when it is free again, for each priority.</summary>
    private sealed class WanPipe(long bytesPerSecond)
    {
        private MonoTime _normalFree = MonoTime.Never;
        private MonoTime _bulkFree = MonoTime.Never;

        public MonoTime Take(Lane lane, int bytes, MonoTime now)
        {
            var micros = (long)((Int128)bytes * 1_000_000 / bytesPerSecond);
            switch (lane)
            {
                case Lane.Liveness:
                    return now.AddMicros(micros);
                case Lane.Normal:
                    // Normal messages also delay bulk messages.
                    var free = MonoTime.Max(now, _normalFree).AddMicros(micros);
                    _bulkFree = MonoTime.Max(now, _bulkFree).AddMicros(micros);
                    return _normalFree = free;
                default:
                    return _bulkFree = MonoTime.Max(MonoTime.Max(now, _bulkFree), _normalFree).AddMicros(micros);
            }
        }
    }
}
