namespace OrleansGeo.Benchmarks.Peers.Pgbench;

/// <summary>The options that both systems give to pgbench.</summary>
/// <param name="Mode">The value of <c>-M</c>.</param>
/// <param name="Scale">The value of <c>-s</c>: the number of branches, each with 100,000 accounts.</param>
internal sealed record PgbenchOptions(string Mode = "prepared", int Scale = 1)
{
    /// <summary>The most clients for which PostgreSQL has connections.</summary>
    public const int ClientsMax = 100;

    public const string SelectOnly = "select-only";
    public const string TpcB = "tpcb-like";

    public static ImmutableArray<int> DefaultClients { get; } = [8, 64];

    /// <summary>The values of <c>-b</c>.</summary>
    public ImmutableArray<string> Scripts { get; init; } = [SelectOnly, TpcB];
}
