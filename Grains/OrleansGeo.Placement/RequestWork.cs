namespace OrleansGeo.Placement;

/// <summary>
/// The calls to ranges that a request makes, and their order, from which its cost follows. Parallel calls cost as much as the slowest of
/// them. Closed; pure.
/// <para>
/// A strong read costs the round trip from the caller to the leaseholder. A write costs another round trip, from the leaseholder to the
/// nearest region that completes a quorum; with the goal to survive a zone that one stays within the region. A write to a global table
/// costs a round trip to the farthest region instead.
/// </para>
/// </summary>
internal closed record RequestWork
{
    /// <summary>No calls.</summary>
    public static RequestWork None { get; } = new InTurn([]);

    /// <summary>A round trip between two regions, or within one.</summary>
    /// <param name="Range">The range that is called.</param>
    /// <param name="What">The operation.</param>
    /// <param name="Why">The reason why the call goes to that region.</param>
    /// <param name="From">The region of the caller.</param>
    /// <param name="To">The region of the replica that answers.</param>
    public sealed record Trip(long Range, string What, string Why, string From, string To) : RequestWork
    {
        /// <summary>True if the call leaves the region.</summary>
        public bool IsWide => !string.Equals(From, To, StringComparison.Ordinal);
    }

    /// <summary>Sequential steps.</summary>
    public sealed record InTurn(ImmutableArray<RequestWork> Steps) : RequestWork;

    /// <summary>Parallel parts.</summary>
    public sealed record AtOnce(ImmutableArray<RequestWork> Parts) : RequestWork;

    /// <summary>Combines steps that run one after the other.</summary>
    public static RequestWork Then(params ReadOnlySpan<RequestWork> steps) => new InTurn([.. steps]);

    /// <summary>Combines parts that run at the same time.</summary>
    public static RequestWork Together(IEnumerable<RequestWork> parts) => new AtOnce([.. parts]);

    /// <summary>The trips on the slowest path. Of equally slow parts, that with more trips between regions counts, or the first.</summary>
    public ImmutableArray<Trip> Awaited(RegionRtts rtts) => this switch
    {
        Trip trip => [trip],
        InTurn all => [.. all.Steps.SelectMany(step => step.Awaited(rtts))],
        AtOnce { Parts.IsEmpty: false } all => all.Parts.Select(part => part.Awaited(rtts)).MaxBy(trips => Weight(trips, rtts)),
        _ => [],
    };

    // A trip without a measurement counts as farther than every measured one.
    private static (Int128 Micros, int Trips) Weight(ImmutableArray<Trip> trips, RegionRtts rtts)
    {
        Int128 micros = 0;
        foreach (var trip in trips)
        {
            micros += rtts.Between(trip.From, trip.To) ?? long.MaxValue;
        }

        return (micros, trips.Count(static trip => trip.IsWide));
    }

    /// <summary>Builds the explanation for the user.</summary>
    /// <param name="what">The operation of the request.</param>
    /// <param name="caller">The node that received the request, and its region.</param>
    /// <param name="rtts">Measured round-trip times.</param>
    /// <param name="ranges">All ranges that the request calls.</param>
    /// <param name="obstacle">Why the request would be refused; null if it would not.</param>
    public Explanation Explain(
        string what, (string Node, string Region) caller, RegionRtts rtts, IEnumerable<ExplainedRange> ranges, string? obstacle)
    {
        var trips = Awaited(rtts);
        var wide = trips.Where(static trip => trip.IsWide).ToArray();
        double? ms = 0;
        foreach (var trip in wide)
        {
            ms += MsOf(trip, rtts);
        }

        return new(
            what, WhyOf(wide.Length > 0 ? wide : [.. trips.TakeLast(1)]), caller.Node, caller.Region, wide.Length, Rounded(ms),
            [.. trips.Select(trip => new ExplainedStep(
                trip.What, trip.Range, trip.From, trip.To, trip.IsWide ? 1 : 0, Rounded(MsOf(trip, rtts))))],
            [.. ranges.OrderBy(static range => range.Id)],
            obstacle);
    }

    private static string WhyOf(Trip[] trips)
    {
        var why = string.Join("; ", trips.Select(static trip => trip.Why).Distinct(StringComparer.Ordinal));
        return why.Length == 0 ? "No range is read or written." : $"{char.ToUpperInvariant(why[0])}{why[1..]}.";
    }

    private static double? MsOf(Trip trip, RegionRtts rtts) => rtts.Between(trip.From, trip.To) / 1_000.0;

    private static double? Rounded(double? ms) => ms is { } value ? Math.Round(value, 1) : null;
}
