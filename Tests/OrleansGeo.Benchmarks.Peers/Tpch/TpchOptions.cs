using System.Globalization;

namespace OrleansGeo.Benchmarks.Peers.Tpch;

/// <summary>The size of the data that is derived from TPC-H.</summary>
/// <param name="Scale">At 1, there are 1.5 million orders with 6 million lines.</param>
internal sealed record TpchOptions(decimal Scale = 0.1m)
{
    /// <summary>How often each query is measured, after one run that warms up.</summary>
    public int Runs { get; init; } = 3;

    /// <summary>The folder for the data and the queries as files; null to measure.</summary>
    public string? Files { get; init; }

    public int Suppliers => (int)(10_000 * Scale);

    public int Customers => 15 * Suppliers;

    public int Parts => 20 * Suppliers;

    public int Orders => 10 * Customers;

    /// <summary>Returns the options with one more of the command line; null if it is unknown or invalid.</summary>
    public TpchOptions? With(string name, string value) => name switch
    {
        "--tpch-scale" when decimal.TryParse(value, CultureInfo.InvariantCulture, out var scale) && scale is >= 0.001m and <= 100 =>
            this with { Scale = scale },
        "--tpch-runs" when int.TryParse(value, out var runs) && runs > 0 => this with { Runs = runs },
        "--tpch-files" when Directory.Exists(value) => this with { Files = value },
        _ => null,
    };
}
