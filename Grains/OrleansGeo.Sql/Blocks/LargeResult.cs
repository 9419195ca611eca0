using OrleansGeo.Sql.Planning.Plans;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql;

/// <summary>
/// Returns the result of a query of a block in pieces. The query first runs to its end in the block, which drops its rows. So its reads
/// are checked and locked like any others, and it can still begin again or fail. It then runs as a stream on a copy of the transaction.
/// </summary>
internal static class LargeResult
{
    /// <summary>Test builds only: the block knows only the reads for the first 16 MiB.</summary>
    public const string BugSkipsReads = "large-results.skip-reads";

    /// <summary>False if the statement changes something, or if its second run could show rows that the first has not locked.</summary>
    public static bool CanRunTwice(PartPlan plan) => plan is { FirstWritten: null, UsesSequences: false }
        && !(plan.LocksRows && plan.Queries.Any(static query => MayReadOtherRows(query.Plan)));

    /// <summary>Returns the first piece.</summary>
    /// <exception cref="SqlException">The query has failed.</exception>
    /// <exception cref="StoreFailedException">Rows could not be read, or the node sends too many such results.</exception>
    public static async Task<SqlResult> BeginAsync(SqlServices sql, OpenBlock block, PartRun run)
    {
        var state = block.State;
        if (!PlantedBug.Is(BugSkipsReads))
        {
            var dry = run with { MayLeave = false, Emit = static _ => Task.FromResult<GeoError?>(null) };
            await new RequestRun(dry, new SqlTransaction(dry, state) { Locks = block.Locks }).RunAsync();
        }

        // The second run may read other rows: it draws other random values, and a limit may get the rows of several spans in another order.
        var plan = run.Prepared.Plan;
        if (!block.IsReadCommitted && plan.Queries.Any(static query => MayReadOtherRows(query.Plan)))
        {
            foreach (var partition in plan.Tables.SelectMany(static table => table.Partitions).Where(static one => one.Region.Length > 0))
            {
                state.AddSpan(TableKeys.Span(partition.Id), rows: 0);
            }
        }

        var copy = SqlTransaction.Begin(sql.Core, block.Database, mayAssume: false);
        (copy.ReadAt, copy.Writes, copy.Stamp) = (state.ReadAt, state.Writes, state.Stamp);
        copy.Nearby = new(sql.Core, sql.Rows, state.Nearby?.Kept ?? KeptWrites.None) { IsRepetition = true };
        var timeout = SessionSettings.DurationOf(run.Request.Whole.Sql.Connection!.Settings, SessionSettings.StatementTimeout);
        var first = await sql.Streams.BeginAsync(run.Request, run.Prepared, timeout, new(copy, block.OnUsed));
        return first.Value ?? throw new StoreFailedException(first.Error!);
    }

    private static bool MayReadOtherRows(PlanNode plan) => plan.Descendants().Any(static node =>
        node is (LimitNode and not LimitNode { Count: null, Offset: null }) or LockNode { Locking: RowLocking.SkipLocked }
        || node.Expressions().Any(static value => value.IsVolatile));
}
