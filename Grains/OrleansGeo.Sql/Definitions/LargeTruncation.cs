using OrleansGeo.Schema.Drafts;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql;

/// <summary>
/// Executes a TRUNCATE by giving its tables empty successors, which takes the same time for any number of rows. Few rows are deleted
/// instead: that is faster than new ranges, and a suite of tests would leave thousands of them. Errors are thrown.
/// </summary>
internal sealed class LargeTruncation(SqlServices sql, PartRequest request, PartPlan plan)
{
    /// <summary>Test builds only: every TRUNCATE counts as large. This must change no result.</summary>
    public const string Always = "sql.truncates-by-replacing";

    /// <summary>The most rows of all its tables that a TRUNCATE deletes.</summary>
    public const int DeletedRowsMax = 5_000;

    private readonly RequestState _scope = request.Scope;

    private static SqlResult Result { get; } = new([], []) { Command = "TRUNCATE TABLE" };

    private TruncateSyntax Syntax => (TruncateSyntax)((QueryStatement)request.Part.Statements[0]).Query;

    /// <summary>True for a part that is only a TRUNCATE, in a cluster that can replace tables.</summary>
    public static bool MayApply(GatewayServices core, PartRequest request) =>
        request.Part.Statements is [QueryStatement { Query: TruncateSyntax }] && core.View.Version >= ClusterVersion.Third;

    /// <summary>Executes the statement as a transaction of its own. Returns null if its rows are to be deleted.</summary>
    public async Task<GeoResult<SqlResults>?> TryAloneAsync(RequestRecords records)
    {
        // An earlier attempt may have taken the other way.
        var definition = sql.DefinitionOf(request);
        var (wasReplaced, error) = definition.IdempotencyKey is { } key && plan.Truncated.Any(static table => table.Lineage is not null)
            ? await sql.Drafts.FindPublicationAsync(_scope, definition.Database, key)
            : default;
        StepErrors.Require(error);
        if (!wasReplaced && !await IsLargeAsync())
        {
            return null;
        }

        if (!wasReplaced && request.Name.IsSome && await records.FindAsync(request, plan.FirstWritten!) is { } known)
        {
            return known;
        }

        var draft = new StatementDraft(sql, definition, Steps(), definition.IdempotencyKey);
        await (wasReplaced ? Task.CompletedTask : ReplanningAsync(draft.RunAsync()));
        return _scope.Ok(new SqlResults([Result]));
    }

    /// <summary>Executes the statement in a block. Returns null if its rows are to be deleted.</summary>
    public async Task<SqlResult?> TryInBlockAsync(OpenBlock block)
    {
        if (block.State.Nearby is not null || !await IsLargeAsync())
        {
            return null;
        }

        await ReplanningAsync(new DraftRun(sql, await block.DraftAsync(_scope)).RunAsync(_scope, _ => new() { Steps = [.. Steps()] }));
        return Result;
    }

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

    private DefinitionStep[] Steps()
    {
        var along = plan.Truncated.Select(static table => table.Identity).ToImmutableHashSet();
        return
        [
            .. plan.Truncated.Select(table =>
                new DefinitionStep.Replace(new TableReplacement.Truncate(HeldTables.WithoutHold(table), Syntax.RestartsIdentity, along))),
        ];
    }

    // Nodes keep cached values of a sequence until it has another counter.
    private async Task<bool> IsLargeAsync()
    {
        if (PlantedBug.Is(Always) || (Syntax.RestartsIdentity && plan.Truncated.Any(CachesValues)))
        {
            return true;
        }

        var part = _scope.Fork();
        (part.Tables, part.ReliesOnSchema) = (new(), true);
        plan.Truncated.ToList().ForEach(part.AddTable);
        var rows = await new RowEstimates(sql.Core, sql.Rows.Catalog).EstimateAsync(part, plan.Truncated.SelectMany(TableChanges.SpansOf));
        _scope.Join([part]);
        return rows.IsOk ? rows.Value.Rows > DeletedRowsMax : throw new StoreFailedException(rows.Error);
    }

    private bool CachesValues(TableInfo table) => table.Spec.Columns.Index()
        .Any(one => one.Item.Sequence is not null && new SequenceCounter(sql.Core, table, one.Index).Block > 1);
}
