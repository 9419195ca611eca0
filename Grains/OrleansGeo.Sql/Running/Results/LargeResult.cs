using OrleansGeo.Sql.Planning.Plans;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Running;

/// <summary>
/// Returns the result of a query of a block in pieces. The query first runs to its end in the block, which drops its rows. So its reads
/// are checked and locked like any others, and it can still begin again or fail. It then runs as a stream on a copy of the transaction.
/// A statement that cannot run twice sends a <see cref="KeptResult"/> instead.
/// </summary>
internal static class LargeResult
{
    /// <summary>Test builds only: the block knows only the reads for the first 16 MiB.</summary>
    public const string BugSkipsReads = "large-results.skip-reads";

    /// <summary>Test builds only: the second run also shows rows that the first has not locked.</summary>
    public const string BugShowsUnlocked = "large-results.show-unlocked";

    /// <summary>False if the statement changes something, or if its second run could need rows that the first has not locked.</summary>
    public static bool CanRunTwice(PartPlan plan) => plan is { FirstWritten: null, UsesSequences: false, Routines: null }
        && (plan.Needs & (StatementNeeds.ChangesSettings | StatementNeeds.AdvisoryLocks)) == StatementNeeds.None
        && (!plan.LocksRows || plan.Queries.All(static query => !MayReadOtherRows(query.Plan) || LocksLast(query.Plan)));

    /// <summary>True if a result has further pieces.</summary>
    public static bool HasRest(SqlResult result) => result.Encoded is { Rest.IsEmpty: false };

    /// <summary>True if a step that may pause stops after a result. The bytes are those of all its results so far.</summary>
    public static bool PausesStep(SqlResult result, long bytes, bool isLast) =>
        HasRest(result) || (bytes > RequestRun.ResultBytesMax && !isLast);

    /// <summary>Returns the first piece.</summary>
    /// <exception cref="SqlException">The query has failed.</exception>
    /// <exception cref="StoreFailedException">Rows could not be read, or the node sends too many such results.</exception>
    public static async Task<SqlResult> BeginAsync(SqlServices sql, OpenBlock block, PartRun run)
    {
        // The second run may read other rows: it draws other random values, and a limit may get the rows of several spans in another order.
        var (state, plan) = (block.State, run.Prepared.Plan);
        var mayDiffer = plan.Queries.Any(static query => MayReadOtherRows(query.Plan));
        HashSet<Key>? locked = mayDiffer && plan.LocksRows && !PlantedBug.Is(BugShowsUnlocked) ? [] : null;
        if (!PlantedBug.Is(BugSkipsReads))
        {
            var dry = run with { MayLeave = false, Emit = static _ => Task.FromResult<GeoError?>(null) };
            await new RequestRun(dry, block.Continue(dry, locked)).RunAsync();
        }

        // The workers of a queue must not conflict, and their results show only locked rows.
        var showsOnlyLocked = plan.LocksRows && plan.Queries.Sum(static query => query.Plan.Descendants().OfType<ScanNode>().Count()) == 1;
        if (mayDiffer && !block.IsReadCommitted && !showsOnlyLocked)
        {
            foreach (var partition in plan.Tables.SelectMany(static table => table.Partitions).Where(static one => one.Region.Length > 0))
            {
                state.Reads.AddSpan(TableKeys.Span(partition.Id), rows: 0);
            }
        }

        var copy = NewTransactions.Begin(sql.Core, block.Database, mayAssume: false);
        var readAt = await block.Snapshot.FindTimeOfRepetitionAsync(run.Scope, plan);
        (copy.ReadAt, copy.Writes, copy.Stamp, copy.Draft) = (readAt, state.Writes, state.Stamp, state.Draft);
        copy.Nearby = new(sql.Core, sql.Rows, state.Nearby?.Kept ?? KeptWrites.None) { IsRepetition = true };
        var timeout = SessionSettings.StatementTimeoutOf(run.Request.Whole.Sql.Connection!.Settings);
        var first = await sql.Streams.BeginAsync(run.Request, run.Prepared, timeout, new(copy, block.OnUsed, locked));
        return first.Value ?? throw new StoreFailedException(first.Error!);
    }

    /// <summary>Does the same for a statement that has ended with its last rows, and has kept the others.</summary>
    /// <inheritdoc cref="BeginAsync" path="/exception"/>
    public static async Task<SqlResult> BeginKeptAsync(SqlServices sql, OpenBlock block, PartRequest request, SqlResult last)
    {
        var timeout = SessionSettings.StatementTimeoutOf(request.Whole.Sql.Connection!.Settings);
        await sql.Core.Host.ScanBesideAsync(() => request.Kept!.Finish(last));
        var first = await sql.Streams.BeginAsync(request.Scope, block, timeout, request.Kept!);
        return first.Value ?? throw new StoreFailedException(first.Error!);
    }

    private static bool MayReadOtherRows(PlanNode plan) => plan.Descendants().Any(static node =>
        node is (LimitNode and not LimitNode { Count: null, Offset: null }) or LockNode { Locking: RowLocking.SkipLocked }
        || IsVolatile(node));

    // Only limits follow its locks, and both runs pass the same rows to them. So the second run can skip those that are not locked.
    private static bool LocksLast(PlanNode plan)
    {
        var (node, top) = (plan, new HashSet<PlanNode>(ReferenceEqualityComparer.Instance));
        for (; node is ProjectNode or LimitNode; node = node.Inputs[0])
        {
            top.Add(node);
        }

        for (; node is LockNode; node = node.Inputs[0])
        {
            top.Add(node);
        }

        return plan.Descendants().All(one => !IsVolatile(one) && (one is not (LimitNode or LockNode) || top.Contains(one)));
    }

    private static bool IsVolatile(PlanNode node) => node.Expressions().Exists(static value => value.IsVolatile);
}
