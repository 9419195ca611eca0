using OrleansGeo.Placement;

namespace OrleansGeo.Schema.Explain;

/// <summary>The ranges that a request would access, as this node knows them, and the work of accessing them from here.</summary>
internal sealed class ExplainedRanges(GatewayServices core, RegionRtts rtts)
{
    private SortedDictionary<RangeId, (RangeDescriptor Range, CostedRange Costed)> Ranges { get; init; } = [];

    private string Caller { get; init; } = core.Host.Self.Region;

    /// <summary>Measured round trips between regions.</summary>
    public RegionRtts Rtts => rtts;

    /// <summary>All ranges that were looked up.</summary>
    public IEnumerable<ExplainedRange> All => Ranges.Values.Select(asked => Describe(asked.Range, asked.Costed));

    /// <summary>Why one of the ranges accepts no writes and no strong reads now; null when no problem is known.</summary>
    public string? Loss => Ranges.Values.Select(asked => core.Availability.KnownLoss(asked.Range)?.Detail)
        .FirstOrDefault(static loss => loss is not null);

    /// <summary>Plans a request on the node that would execute it: at its home if it has one, or else here.</summary>
    public async Task<Planned> PlanAsync(RequestHome? home, Func<ExplainedRanges, Task<Planned>> plan)
    {
        if (home is not { } there)
        {
            return await plan(this);
        }

        var planned = await plan(new(core, rtts) { Ranges = Ranges, Caller = there.Region });
        var trip = new RequestWork.Trip(
            there.Range.Value, $"send the whole request to {core.View.NameOf(there.Node)}",
            $"the leaseholders of its rows are in {there.Region}, so a node there executes it", Caller, there.Region);
        return planned.Work is { } work ? planned with { Work = RequestWork.Then(trip, work) } : planned;
    }

    /// <summary>The work of strong reads of keys, sent to all their ranges at once.</summary>
    public RequestWork Read(IEnumerable<Key> keys) => Read(Holding(keys));

    /// <summary>The work of strong reads of ranges, sent to all at once.</summary>
    public RequestWork Read(IEnumerable<RangeDescriptor> ranges) =>
        RequestWork.Together(ranges.Select(range => Of(range).Read(Caller)));

    /// <summary>The same for keys that only leaseholders read, also in a global table.</summary>
    public RequestWork ReadAtLeaseholder(IEnumerable<Key> keys) =>
        RequestWork.Together(Holding(keys).Select(range => (Of(range) with { Responders = [] }).Read(Caller)));

    /// <summary>
    /// The work of reading ranges at a fixed timestamp, each at a replica that can serve it. Null when only replicas in this region may
    /// answer and one of the ranges has none that can.
    /// </summary>
    public RequestWork? ReadAt(IEnumerable<RangeDescriptor> ranges, FixedTimestampReads pins, FixedReadTimestamp pin)
    {
        var parts = ranges.Select(range => (Range: Of(range), Server: pins.LikelyServer(range, pin))).ToArray();
        return pin.LocalOnly && Array.Exists(parts, static part => !part.Server.IsSome) ? null
            : RequestWork.Together(parts.Select(part => core.View.Nodes.TryGetValue(part.Server, out var node)
                ? part.Range.ReadStale(Caller, node.Name, node.Region)
                : part.Range.Read(Caller)));
    }

    /// <summary>The work of writing keys, sent to all their ranges at once.</summary>
    public RequestWork Write(IEnumerable<Key> keys) =>
        RequestWork.Together(Holding(keys).Select(range => Of(range).Write(Caller, rtts)));

    /// <summary>The work of writing the keys of a large plan. Its parts follow each other as in <see cref="KeysByRange"/>.</summary>
    public RequestWork WriteInParts(ImmutableArray<Key> keys, LargePlan large)
    {
        if (KeysByRange.TryPart(core, keys, [.. Enumerable.Range(0, keys.Length)]) is not { } groups)
        {
            return Write(keys);
        }

        var parts = groups.SelectMany(large.Divide).ToList();
        var atOnce = large.CallsAtOnce(parts.Count);
        return RequestWork.Together(parts.Index().GroupBy(part => part.Index % atOnce, part => Of(part.Item.Range).Write(Caller, rtts))
            .Select(static writes => RequestWork.Then([.. writes])));
    }

    /// <summary>Returns the ranges that hold the keys, each once. Ranges that this node does not know yet are left out.</summary>
    public ImmutableArray<RangeDescriptor> Holding(IEnumerable<Key> keys) =>
        [.. keys.Select(key => core.Router.Find(core.View, key)).OfType<RangeDescriptor>().DistinctBy(static range => range.Id)];

    private CostedRange Of(RangeDescriptor range)
    {
        if (!Ranges.TryGetValue(range.Id, out var known))
        {
            Ranges.Add(range.Id, known = (range, Cost(range)));
        }

        return known.Costed;
    }

    private CostedRange Cost(RangeDescriptor range)
    {
        var leader = core.LeaseholderHint(range.Id) is { IsSome: true } known ? known
            : LeaseOrder.FirstChoice(core.View.Nodes.ToDictionary(static node => node.Key, static node => node.Value.Region), range);
        var home = RegionOf(leader);
        var others = core.View.Nodes.Values.Select(static node => node.Region).Distinct(StringComparer.Ordinal)
            .Where(region => range.IsGlobal && region != home
                && GlobalReadLeaseRules.ResponderOf(core.View, range, region, core.Host.IsLive, core.Host.IsDraining).IsSome);
        var outgoing = range.Configuration.IsJoint ? core.Availability.Places(range.Configuration.OutgoingVoters) : [];
        return new(
            range.Id.Value, core.View.OwnerNameOf(range), core.View.NameOf(leader), home,
            core.Availability.Places(range.Configuration.Voters),
            outgoing, [.. others.Order(StringComparer.Ordinal)]);
    }

    private ExplainedRange Describe(RangeDescriptor range, CostedRange costed)
    {
        var nearest = range.Configuration.Members().Where(member => !range.Configuration.IsWitness(member) && core.Host.IsLive(member))
            .OrderBy(member => core.Host.RttMicros(member) ?? long.MaxValue).FirstOrDefault(NodeId.None);
        return new(
            range.Id.Value, costed.Table, costed.Leaseholder, costed.Home, nearest.IsSome ? core.View.NameOf(nearest) : null,
            nearest.IsSome ? RegionOf(nearest) : null);
    }

    private string RegionOf(NodeId node) => core.RegionOf(node) ?? "?";
}
