using System.Globalization;

namespace OrleansGeo.Benchmarks.Peers;

/// <summary>Writes the results as a markdown table.</summary>
internal static class PeerReport
{
    public static void Write(IReadOnlyList<PeerRow> rows, TextWriter output)
    {
        output.WriteLine();
        output.WriteLine("| system | through | operation | clients | per second | min–max | p50 ms | p99 ms | server CPU us each "
            + "| client CPU us each | × etcd | × PostgreSQL | on the nodes' threads | on the gateways' |");
        output.WriteLine("|---|---|---|---:|---:|---:|---:|---:|---:|---:|---:|---:|---:|---:|");
        foreach (var row in rows)
        {
            var (etcd, postgres) = (Ratio(PeerInterface.Etcd), Ratio(PeerInterface.PostgreSql));
            var (min, max) = (row.Rounds.Min(static round => round.PerSecond), row.Rounds.Max(static round => round.PerSecond));
            var (node, gateway) = (row.Median(static round => round.ThreadShare), row.Median(static round => round.GatewayShare));
            output.WriteLine(string.Create(
                CultureInfo.InvariantCulture,
                $"| {row.Interface.System} | {row.Interface.Protocol} | {row.Load} | {row.Clients:N0} | {row.PerSecond:N0} "
                + $"| {min:N0}–{max:N0} | {row.Median(static round => round.P50Ms):F2} | {row.Median(static round => round.P99Ms):F2} "
                + $"| {row.Median(static round => round.ServerCpuMicros):F0} | {row.Median(static round => round.ClientCpuMicros):F0} "
                + $"| {etcd:F2} | {postgres:F2} | {(node > 0 ? node : null):P0} | {(gateway > 0 ? gateway : null):P0} |"));

            double? Ratio(string system) => PeerResults.Ratio(rows, row, system);
        }
    }
}
