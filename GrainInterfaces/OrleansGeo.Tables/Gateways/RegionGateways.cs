namespace OrleansGeo.Tables.Gateways;

/// <summary>
/// Opens a connection to a gateway. Returns how long that took, or null if the gateway did not accept it before the token was cancelled.
/// </summary>
internal delegate Task<TimeSpan?> GatewayProbe(Uri gateway, CancellationToken cancellation);

/// <summary>The gateways that a client uses, and their region. The region is null if none is known or none answers.</summary>
internal sealed record GatewayChoice(IReadOnlyList<Uri> Gateways, string? Region);

/// <summary>
/// Selects the gateways that a client uses: those of the first region, in the client's order, of which any gateway accepts a connection.
/// <para>
/// <b>A client always gets gateways.</b> A selection takes at most four times the answer timeout, and is repeated at every check. If no
/// gateway of a region answers, the next check skips the region. The first check at which a gateway answers again uses it again. If no
/// region answers, the client gets all gateways, like a client without regions.
/// </para>
/// <para>
/// <b>Few connections.</b> While the client's region answers, a check opens at most <see cref="ProbesMax"/> connections, all to that
/// region. Other gateways and regions are tried only if none of these is accepted. The distance of a region is measured a few times and
/// then remembered.
/// </para>
/// Only one selection may run at a time. Regions that are learned meanwhile are used by the next one.
/// </summary>
internal sealed class RegionGateways(RegionGatewayOptions options, GatewayProbe probe, TimeProvider time)
{
    /// <summary>The number of gateways of a region that are tried first. All others are tried only if these fail.</summary>
    public const int ProbesMax = 3;

    // The minimum of a few measurements is close to the real distance, even if the machine was busy. After that the order stays fixed, so
    // that clients do not switch back and forth between regions at equal distance.
    private const int MeasurementsMax = 3;

    private readonly Dictionary<string, (int Count, TimeSpan Minimum)> _distances = new(StringComparer.Ordinal);
    private volatile IReadOnlyDictionary<string, string>? _regions;
    private Uri? _nearest;

    /// <summary>Returns the name of a gateway, which must be unique. By default it is the authority, HOST:PORT.</summary>
    public Func<Uri, string> NameOf { get; init; } = static gateway => gateway.Authority;

    /// <summary>Sets the region of each gateway, by the gateway's name.</summary>
    public void Learn(IReadOnlyDictionary<string, string> regions) => _regions = regions;

    /// <summary>Returns the gateways whose region is unknown.</summary>
    public IEnumerable<Uri> Unknown(IEnumerable<Uri> gateways) =>
        gateways.Where(gateway => _regions?.ContainsKey(NameOf(gateway)) != true);

    /// <summary>Selects from these gateways.</summary>
    public async Task<GatewayChoice> ChooseAsync(IReadOnlyList<Uri> gateways)
    {
        if (_regions is not { } known)
        {
            // One gateway is enough to ask for the regions. The nearest one is most likely in the client's region. The client keeps
            // this gateway while it answers. If it chose another one, Orleans would close the connection, and pending requests would get no
            // response.
            var current = gateways.Where(gateway => gateway == _nearest).ToList();
            _nearest = (await FirstAsync(current) ?? await FirstAsync(gateways))?.Gateway;
            return _nearest is null ? new(gateways, null) : new([_nearest], null);
        }

        var regions = gateways
            .Where(gateway => known.ContainsKey(NameOf(gateway)))
            .GroupBy(gateway => known[NameOf(gateway)], StringComparer.Ordinal)
            .ToDictionary(static region => region.Key, static region => region.ToList(), StringComparer.Ordinal);
        await MeasureAsync(regions);
        var ordered = regions.Keys
            .OrderBy(PositionOf)
            .ThenBy(region => _distances.TryGetValue(region, out var distance) ? distance.Minimum : TimeSpan.MaxValue)
            .ThenBy(static region => region, StringComparer.Ordinal)
            .ToList();
        var chosen = await AnsweringAsync(ordered, regions);
        return chosen is null ? new(gateways, null) : new(regions[chosen], chosen);
    }

    // All regions after the first are tried concurrently. Otherwise each lost region would add its timeout.
    private async Task<string?> AnsweringAsync(List<string> ordered, Dictionary<string, List<Uri>> regions)
    {
        if (ordered.Count == 0)
        {
            return null;
        }

        if (await AnyAsync(regions[ordered[0]]) is not null)
        {
            return ordered[0];
        }

        var others = ordered.Skip(1).ToList();
        var answers = await Task.WhenAll(others.Select(region => FirstAsync(regions[region])));
        return others.Where((_, i) => answers[i] is not null).FirstOrDefault();
    }

    private async Task MeasureAsync(Dictionary<string, List<Uri>> regions)
    {
        if (regions.Count < 2)
        {
            return;
        }

        var asked = regions.Keys
            .Where(region => !options.Regions.Contains(region) && _distances.GetValueOrDefault(region).Count < MeasurementsMax)
            .ToList();
        var answers = await Task.WhenAll(asked.Select(region => FirstAsync(Some(regions[region]))));
        foreach (var (region, answer) in asked.Zip(answers))
        {
            if (answer is { } measured)
            {
                var (times, least) = _distances.GetValueOrDefault(region, (0, TimeSpan.MaxValue));
                _distances[region] = (times + 1, measured.Took < least ? measured.Took : least);
            }
        }
    }

    private async Task<(Uri Gateway, TimeSpan Took)?> AnyAsync(List<Uri> gateways)
    {
        var some = Some(gateways).ToList();
        var first = await FirstAsync(some);
        if (first is not null || some.Count >= gateways.Count)
        {
            return first;
        }

        return await FirstAsync(gateways.Skip(ProbesMax));
    }

    private static IEnumerable<Uri> Some(List<Uri> gateways) => gateways.Take(ProbesMax);

    // Returns the first gateway that answers, and cancels the other attempts.
    private async Task<(Uri Gateway, TimeSpan Took)?> FirstAsync(IEnumerable<Uri> gateways)
    {
        using var timeout = new CancellationTokenSource(options.AnswerTimeout, time);
        (Uri, TimeSpan)? first = null;
        await foreach (var answered in Task.WhenEach(gateways.Select(gateway => ProbeAsync(gateway, timeout.Token))))
        {
            if (first is null && await answered is (var gateway, { } took))
            {
                first = (gateway, took);
                await timeout.CancelAsync();
            }
        }

        return first;
    }

    // The result names the gateway, because probes that complete synchronously can return the same task.
    private async Task<(Uri Gateway, TimeSpan? Took)> ProbeAsync(Uri gateway, CancellationToken cancellation) =>
        (gateway, await probe(gateway, cancellation));

    private int PositionOf(string region) => options.Regions.IndexOf(region) is >= 0 and var at ? at : int.MaxValue;
}
