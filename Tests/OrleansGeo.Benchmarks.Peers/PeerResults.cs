namespace OrleansGeo.Benchmarks.Peers;

/// <summary>The result of a load in one round. Processor times are those for one operation.</summary>
internal sealed record PeerResult(
    string Load, int Clients, double PerSecond, double P50Ms, double P99Ms, double ServerCpuMicros, double ClientCpuMicros)
{
    /// <summary>The share of the servers' processor time that the threads of the nodes have used; zero if it is not known.</summary>
    public double ThreadShare { get; init; }

    /// <summary>The same for the threads of their gateways.</summary>
    public double GatewayShare { get; init; }

    public static PeerResult Of(string load, int clients, LoadResult result) => new(
        load, clients, result.PerSecond, result.Micros(0.5) / 1000, result.Micros(0.99) / 1000,
        MicrosOfEach(result.ServerCpuSeconds, result), MicrosOfEach(result.CpuSeconds, result));

    // On a very busy machine a short measurement may end before the first answer.
    private static double MicrosOfEach(double seconds, LoadResult result) => seconds * 1e6 / Math.Max(1, result.Operations);
}

/// <summary>The results of a load on an interface in all rounds.</summary>
internal sealed record PeerRow(PeerInterface Interface, string Load, int Clients, ImmutableArray<PeerResult> Rounds)
{
    /// <summary>The median of the operations per second.</summary>
    public double PerSecond => Median(static round => round.PerSecond);

    /// <summary>Returns the median of a figure. With an even number of rounds it is the mean of the two in the middle.</summary>
    public double Median(Func<PeerResult, double> figure)
    {
        var sorted = Rounds.Select(figure).Order().ToList();
        return (sorted[(sorted.Count - 1) / 2] + sorted[sorted.Count / 2]) / 2;
    }
}

/// <summary>The results of all systems.</summary>
internal sealed class PeerResults
{
    private readonly List<(PeerInterface Interface, PeerResult Result)> _results = [];

    /// <summary>The rows of the table, sorted by load, number of clients and interface.</summary>
    public IReadOnlyList<PeerRow> Rows =>
    [
        .. _results.GroupBy(static one => (one.Interface, one.Result.Load, one.Result.Clients))
            .Select(static one => new PeerRow(one.Key.Interface, one.Key.Load, one.Key.Clients, [.. one.Select(result => result.Result)]))
            .OrderBy(static row => PeerLoad.Names.IndexOf(row.Load)).ThenBy(static row => row.Clients)
            .ThenBy(static row => PeerInterface.All.IndexOf(row.Interface)),
    ];

    public void Add(PeerInterface one, IEnumerable<PeerResult> results) => _results.AddRange(results.Select(result => (one, result)));

    /// <summary>
    /// Returns the operations per second of a row of OrleansGeo, divided by those of another system; null if there are none. Interfaces
    /// with JSON are compared with each other if both systems have one.
    /// </summary>
    public static double? Ratio(IReadOnlyList<PeerRow> rows, PeerRow row, string system)
    {
        if (row.Interface.System != PeerInterface.OrleansGeo)
        {
            return null;
        }

        var other = PeerInterface.All.Where(one => one.System == system).MaxBy(one => one.IsJson == row.Interface.IsJson);
        var against = rows.SingleOrDefault(one => (one.Interface, one.Load, one.Clients) == (other, row.Load, row.Clients));
        return row.PerSecond / against?.PerSecond;
    }
}
