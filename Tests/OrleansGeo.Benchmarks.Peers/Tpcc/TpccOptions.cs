using System.Data;

namespace OrleansGeo.Benchmarks.Peers.Tpcc;

/// <summary>The size of the load that is derived from TPC-C, and the settings of its connections.</summary>
/// <param name="Warehouses">The number of warehouses.</param>
/// <param name="Percent">The share of TPC-C's items, customers and orders that is loaded.</param>
internal sealed record TpccOptions(int Warehouses = 6, int Percent = 5)
{
    public const int Districts = 10;

    /// <summary>At SERIALIZABLE, PostgreSQL repeats most transactions on small tables, since it notes reads by page or table.</summary>
    public IsolationLevel Isolation { get; init; } = IsolationLevel.ReadCommitted;

    /// <summary>True if the clients ask for optimistic transactions, which only OrleansGeo has. They are serializable.</summary>
    public bool IsOptimistic { get; init; }

    public string IsolationName => IsOptimistic ? "Optimistic" : $"{Isolation}";

    /// <summary>A SQL port of each region of a running demo; empty to start servers.</summary>
    public ImmutableArray<int> DemoPorts { get; init; } = [];

    public int Items => 1_000 * Percent;

    /// <summary>The customers of a district. Each has one order at first.</summary>
    public int Customers => 30 * Percent;

    /// <summary>The orders of a district that are delivered at first.</summary>
    public int Delivered => Customers * 7 / 10;

    public int LastNames => Customers / 3;

    /// <summary>Returns the options with one more of the command line; null if it is unknown or invalid.</summary>
    public TpccOptions? With(string name, string value) => name switch
    {
        "--tpcc-warehouses" when int.TryParse(value, out var count) && count is > 0 and <= 1_000 => this with { Warehouses = count },
        "--tpcc-percent" when int.TryParse(value, out var percent) && percent is > 0 and <= 100 => this with { Percent = percent },
        "--tpcc-isolation" when value is "read-committed" or "serializable" or "optimistic" => this with
        {
            Isolation = value == "read-committed" ? IsolationLevel.ReadCommitted : IsolationLevel.Serializable,
            IsOptimistic = value == "optimistic",
        },
        "--tpcc-demo" when Array.ConvertAll(value.Split(','), PortOf) is [_, _, ..] ports && !ports.Contains(0) =>
            this with { DemoPorts = [.. ports] },
        _ => null,
    };

    private static int PortOf(string text) => ushort.TryParse(text, out var port) ? port : 0;
}
