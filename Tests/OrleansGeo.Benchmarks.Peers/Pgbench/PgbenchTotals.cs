using Npgsql;

namespace OrleansGeo.Benchmarks.Peers.Pgbench;

/// <summary>The sums of pgbench's tables. Each transaction of TPC-B adds one amount to all four, and one row to the history.</summary>
internal sealed record PgbenchTotals(long Accounts, long Tellers, long Branches, long History, long HistoryRows)
{
    public static async Task<PgbenchTotals> ReadAsync(string connectionString, CancellationToken cancellation)
    {
        await using var source = NpgsqlDataSource.Create(connectionString);
        await using var command = source.CreateCommand("""
            SELECT (SELECT sum(abalance) FROM pgbench_accounts), (SELECT sum(tbalance) FROM pgbench_tellers),
                (SELECT sum(bbalance) FROM pgbench_branches), coalesce(sum(delta), 0), count(*)
            FROM pgbench_history
            """);
        await using var row = await command.ExecuteReaderAsync(cancellation);
        await row.ReadAsync(cancellation);
        return new(row.GetInt64(0), row.GetInt64(1), row.GetInt64(2), row.GetInt64(3), row.GetInt64(4));
    }

    /// <summary>Fails unless the sums agree, and the history has a row for each transaction that pgbench has counted.</summary>
    public void Check(string system, long transactions)
    {
        if (this != new PgbenchTotals(History, History, History, History, transactions))
        {
            throw new BenchFailedException($"the tables of {system} disagree after {transactions} transactions of TPC-B: {this}");
        }
    }
}
