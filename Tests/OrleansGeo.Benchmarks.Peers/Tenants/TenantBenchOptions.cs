using System.Globalization;

namespace OrleansGeo.Benchmarks.Peers.Tenants;

/// <summary>The options of <see cref="TenantBench"/>.</summary>
internal sealed record TenantBenchOptions
{
    public const string Command = "tenants";

    private const string Usage = """
        usage: bench tenants [options]
          the transactions of two tenants on a running demo: alone, among many tenants, and while the large one moves
          --rows N             rows of the large tenant, at least 2000 (1000000)
          --tenants N          further tenants, which have one row each (0)
          --seconds N          length of each phase except the move (20)
          --port N             SQL port of a node in the region of the tenants (7507)
          --to REGION          the region to which the large tenant moves (us-east1)
        """;

    public int Rows { get; init; } = 1_000_000;

    public int Tenants { get; init; }

    public int Seconds { get; init; } = 20;

    public int Port { get; init; } = 7507;

    public string To { get; init; } = "us-east1";

    /// <summary>Parses the arguments, which begin with the name. Returns null and writes the usage if they are invalid.</summary>
    public static TenantBenchOptions? Parse(string[] args, TextWriter error)
    {
        var options = new TenantBenchOptions();
        foreach (var pair in args[1..].Chunk(2))
        {
            if ((pair is [var name, var value] ? options.With(name, value) : null) is not { } next)
            {
                error.WriteLine(pair[0] is "--help" or "-h" ? Usage : $"'{string.Join(' ', pair)}' is not valid here.\n{Usage}");
                return null;
            }

            options = next;
        }

        return options;
    }

    private TenantBenchOptions? With(string name, string value) =>
        (name, int.TryParse(value, CultureInfo.InvariantCulture, out var number) ? number : -1) switch
        {
            ("--rows", >= 2_000 and <= 100_000_000) => this with { Rows = number },
            ("--tenants", >= 0 and <= 100_000_000) => this with { Tenants = number },
            ("--seconds", > 0) => this with { Seconds = number },
            ("--port", > 0 and <= ushort.MaxValue) => this with { Port = number },
            ("--to", _) when value.Length > 0 && !value.Contains('"') => this with { To = value },
            _ => null,
        };
}
