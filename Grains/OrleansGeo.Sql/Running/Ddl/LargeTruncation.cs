using OrleansGeo.Schema.Drafts;
using OrleansGeo.Sql.Definitions;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Running;

/// <summary>
/// Executes a TRUNCATE by giving its tables empty successors, which takes the same time for any number of rows. Few rows are deleted
/// instead: that is faster than new ranges, and a suite of tests would leave thousands of them. Errors are thrown.
/// </summary>
internal sealed class LargeTruncation(SqlServices sql, PartRequest request, PartPlan plan)
{
    /// <summary>Test builds only: every TRUNCATE counts as large. This must change no result.</summary>
    public const string Always = "sql.truncates-by-replacing";

    /// <summary>Test builds only: an attempt that finds its tables large does not tell the attempts that find them small.</summary>
    public const string BugLeavesNoMark = "sql.truncation-leaves-no-mark";

    /// <summary>The most rows of all its tables that a TRUNCATE deletes.</summary>
    public const int DeletedRowsMax = 5_000;

    private readonly RequestState _scope = request.Scope;

    private static SqlResult Result { get; } = new([], []) { Command = "TRUNCATE TABLE" };

    private IEnumerable<TruncateSyntax> Statements => request.Part.Queries.Select(SyntaxOf).OfType<TruncateSyntax>();

    private bool RestartsIdentity => Statements.Any(static one => one.RestartsIdentity);

    private bool WasReplaced => plan.Truncated.Any(static table => table.Lineage is not null);

    /// <summary>
    /// Executes a whole transaction if its tables are small, and else returns <see cref="RequestRecords.BlockMark"/>. Attempts of one
    /// request may find different sizes, so the record of the request decides: it holds either the outcome of the deletion, or the mark.
    /// </summary>
    public async Task<GeoResult<SqlResults>> TryDeleteAsync(PartRun run)
    {
        if (!await IsLargeAsync())
        {
            // The mark may have gone with the former rows of a table, which can be purged.
            if (WasReplaced && await new RequestBlock(sql, request).FindEarlierAsync() is { } earlier)
            {
                return earlier;
            }

            return await new WriteAttempts(run).RunAsync();
        }

        if (request.Name.IsSome && !PlantedBug.Is(BugLeavesNoMark))
        {
            return await new WriteAttempts(run).MarkAsBlockAsync();
        }

        return _scope.Fail<SqlResults>(RequestRecords.BlockMark);
    }

    /// <summary>Executes the statement in a block. Returns null if its rows are to be deleted.</summary>
    public async Task<SqlResult?> TryInBlockAsync(OpenBlock block)
    {
        if (!await IsLargeAsync())
        {
            return null;
        }

        // After this error, the session takes locks until a block commits.
        if (block.State.Nearby is not null)
        {
            throw new SqlException(SqlStates.SerializationFailure, "a large TRUNCATE cannot be optimistic; begin the transaction again");
        }

        var run = new DraftRun(sql, await block.DraftAsync(_scope, mayBeTemporary: true));
        await ReplanningAsync(run.RunAsync(_scope, view => new() { Subcommands = [.. Subcommands(), .. Restarts(view)] }));
        return Result;
    }

    private static TruncateSyntax? SyntaxOf(SqlStatement statement) => (statement as QueryStatement)?.Query as TruncateSyntax;

    // The callers bind a statement again whose tables are outdated.
    private static async Task ReplanningAsync(Task run)
    {
        try
        {
            await run;
        }
        catch (SqlException changed) when (changed.State is SqlStates.SerializationFailure or SqlStates.UndefinedTable)
        {
            throw new StoreFailedException(GatewayServices.Outdated);
        }
    }

    private Subcommand[] Subcommands()
    {
        var along = plan.Truncated.Select(static table => table.Identity).ToImmutableHashSet();
        return
        [
            .. plan.Truncated.Select(table =>
                new Subcommand.Replace(new TableReplacement.Truncate(HeldTables.WithoutHold(table), RestartsIdentity, along))),
        ];
    }

    private IEnumerable<Subcommand> Restarts(SystemView view) =>
        from table in RestartsIdentity ? plan.Truncated : []
        from sequence in ObjectGraph.Of(view, table.Database).OwnedBy(table.Spec.Columns)
        let counter = sequence.Spec.Columns[0]
        select new Subcommand.OnSequence(new SequenceChange.SetOptions(
            new(table.Database, sequence.Spec.Name), counter, counter with { SequenceRestart = counter.Sequence!.Start }));

    private async Task<bool> IsLargeAsync()
    {
        var needsNewCounters = RestartsIdentity && plan.Truncated.Any(NeedsNewCounter);
        if (!Statements.Any(static one => one.SkipsTriggers)
            && plan.Truncated.Any(static table => table.HasTriggersFor(TriggerEvent.Truncate)))
        {
            if (needsNewCounters)
            {
                throw SqlException.Unsupported("RESTART IDENTITY of a cached or owned sequence, in a TRUNCATE that fires triggers,");
            }

            return false;
        }

        if (PlantedBug.Is(Always) || needsNewCounters)
        {
            return true;
        }

        var part = _scope.Fork();
        part.Schema.RelyOn(new());
        plan.Truncated.ToList().ForEach(part.AddTable);
        var rows = await new RowEstimates(sql.Core, sql.Rows.Catalog).EstimateAsync(part, plan.Truncated.SelectMany(TableChanges.SpansOf));
        _scope.Join([part]);
        SqlErrors.ThrowIf(rows.Error);
        return rows.Value!.Rows > DeletedRowsMax;
    }

    // Nodes keep cached values of a sequence until it has another counter. An owned sequence is restarted by DDL.
    private bool NeedsNewCounter(TableDescriptor table) => table.Spec.Columns.Index().Any(one => one.Item.OwnedSequence is not null
        || (one.Item.Sequence is not null && new SequenceCounter(sql.Core, table, one.Index).Block > 1));
}
