using OrleansGeo.Placement;

namespace OrleansGeo.Localities;

/// <summary>Round-trip times between regions, as measured by this node and by nodes of other regions.</summary>
internal sealed class MeasuredDistances(GatewayServices core)
{
    private static readonly TimeSpan s_cacheTime = TimeSpan.FromMinutes(1);
    private readonly Dictionary<string, (RangeOutcome.Rtts Measured, long At)> _known = [];

    /// <summary>Returns the round-trip times from this node's region to all others.</summary>
    public RegionRtts FromHere()
    {
        var rtts = RegionRtts.Unknown;
        foreach (var (id, node) in core.View.Nodes)
        {
            if (core.Host.RttMicros(id) is { } micros)
            {
                rtts = rtts.With(core.Host.Self.Region, node.Region, micros);
            }
        }

        return rtts;
    }

    /// <summary>Returns the same, with those from one other region, which is asked now.</summary>
    public async Task<RegionRtts> WithAsync(RequestState scope, string region)
    {
        var here = FromHere();
        if (IsHere(region))
        {
            return Add(here, region, null);
        }

        return Add(here, region, await AskAsync(scope, region));
    }

    /// <summary>Returns the round-trip times between all regions. Answers of other regions are cached for a minute.</summary>
    public async Task<RegionRtts> AllAsync(RequestState scope)
    {
        string[] unknown =
        [
            .. core.View.Nodes.Values.Select(static node => node.Region).Distinct(StringComparer.Ordinal)
                .Where(region => !IsHere(region) && (!_known.TryGetValue(region, out var known) || IsOld(known.At))),
        ];
        await scope.InParallelAsync(unknown, AskAsync);
        return _known.OrderBy(static known => known.Key, StringComparer.Ordinal)
            .Aggregate(FromHere(), (rtts, known) => Add(rtts, known.Key, known.Value.Measured));
    }

    private async Task<RangeOutcome.Rtts?> AskAsync(RequestState scope, string region)
    {
        foreach (var (id, node) in core.View.Nodes)
        {
            if (!string.Equals(node.Region, region, StringComparison.Ordinal) || !core.Host.IsLive(id))
            {
                continue;
            }

            var timeout = TimeSpan.FromMilliseconds(Math.Min(1000, Math.Max(1, scope.Remaining.TotalMilliseconds)));
            var result = await core.Host.CallAsync(id, SystemKeys.RangeId, new RangeOperation.MeasuredRtts(), timeout, scope.Cancellation);
            scope.Cost.AddHops(result.Path);
            if (result.Outcome is RangeOutcome.Rtts measured)
            {
                _known[region] = (measured, core.Host.Time.GetTimestamp());
                return measured;
            }
        }

        return null;
    }

    private RegionRtts Add(RegionRtts rtts, string region, RangeOutcome.Rtts? measured)
    {
        foreach (var (other, micros) in measured?.Micros ?? [])
        {
            rtts = core.View.Nodes.TryGetValue(other, out var record) ? rtts.With(region, record.Region, micros) : rtts;
        }

        return rtts;
    }

    private bool IsHere(string region) => string.Equals(region, core.Host.Self.Region, StringComparison.Ordinal);

    private bool IsOld(long at) => core.Host.Time.GetElapsedTime(at) > s_cacheTime;
}
