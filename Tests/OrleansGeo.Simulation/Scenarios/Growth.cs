using System.Globalization;

namespace OrleansGeo.Simulation.Scenarios;

/// <summary>
/// Measures the throughput of one <see cref="HotTable"/> on clusters of several sizes, each after the table has spread. Odd seeds send
/// selects, and even ones updates.
/// </summary>
internal sealed class Growth(SimWorld world) : ISimulation
{
    /// <summary>Counts the ranges into which the tables were split.</summary>
    public const string Ranges = "ranges of hot tables";

    private const int MeasuredSeconds = 60;

    private static readonly (int Nodes, int SpreadSeconds)[] s_sizes = [(3, 80), (9, 120), (30, 180)];

    private readonly List<(int Nodes, long PerSecond, int Ranges, int Leaders)> _results = [];

    private HotLoad Load => world.Seed % 2 == 1 ? HotLoad.Selects : HotLoad.Updates;

    // The share of its throughput among three that each node must keep. There it leads a third of the rows itself, and its messages to
    // one peer share more envelopes, above all those of consensus. Without splits, each of 30 nodes keeps at most an eighth.
    private double EfficiencyMin => Load == HotLoad.Selects ? 0.4 : 0.25;

    public string? Execute()
    {
        foreach (var (nodes, spreadSeconds) in s_sizes)
        {
            var own = new SimWorld(world.Seed);
            var table = new HotTable(own, nodes);
            table.Begin(Load);
            table.Measure(spreadSeconds);
            _results.Add((nodes, table.Measure(MeasuredSeconds), table.Ranges.Count, table.Leaders.Count));
            world.Count(Ranges, table.Ranges.Count);
            world.Trace(own.Digest);
        }

        var ofNode = (double)_results[0].PerSecond / _results[0].Nodes;
        return _results.TrueForAll(one => one.PerSecond >= EfficiencyMin * ofNode * one.Nodes) ? null
            : $"the throughput does not grow with the nodes\n{Describe()}";
    }

    public string Describe() => string.Join('\n', _results.Select(one => string.Create(
        CultureInfo.InvariantCulture,
        $"{Load} on {one.Nodes} nodes: {one.PerSecond:N0} a second, in {one.Ranges} ranges with {one.Leaders} leaders")));
}
