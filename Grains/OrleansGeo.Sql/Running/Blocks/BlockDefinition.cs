using OrleansGeo.Requests;
using OrleansGeo.Rights;
using OrleansGeo.Schema.Drafts;
using OrleansGeo.Sql.Definitions;
using OrleansGeo.Sql.Planning.Plans;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Running;

/// <summary>
/// Executes one statement about the catalog in an <see cref="OpenBlock"/>. The first change begins the draft of the block.
/// </summary>
internal sealed class BlockDefinition(SqlServices sql, OpenBlock block, PartRequest request)
{
    private DraftRun? _run;

    /// <inheritdoc cref="DraftRun.Changes"/>
    public ImmutableArray<AuditName> Changes => _run?.Changes ?? [];

    /// <summary>Returns the result.</summary>
    /// <exception cref="SqlException">The statement is wrong, or rows violate it.</exception>
    /// <exception cref="StoreFailedException">The store has refused or failed.</exception>
    public async Task<SqlResult> RunAsync(DefinitionStatement statement)
    {
        var (core, text) = (sql.Core, request.Whole.Sql);
        if (!statement.Changes)
        {
            var shown = await sql.DefineAsync(request, statement);
            return text.Connection is null ? shown : ConnectionRows.Of(shown, text.Connection.BinaryColumns, text.Connection.Settings);
        }

        var draft = await BeginAsync(statement);
        var now = DefinitionRunner.NowOf(text.Connection, block.Now ?? core.Defaults.Clock.Read());
        var context = DefinitionRunner.ContextOf(
            now, text.GatewayRegion ?? core.Host.Self.Region, SessionTimes.Of(text.Connection),
            user: request.Scope.Options.SignedIn ?? text.Connection?.User);
        _run = new(sql, draft);
        var changed = DefinitionRunner.DatabaseOf(sql.DefinitionOf(request), statement);
        var (mayDefine, isAllowed, needsCatalog) = (text.Rights.Include(block.Database, new(RightLevel.Admin, changed)), true, false);
        var creates = TemporaryStatements.Creates(statement, PathOf());
        TemporarySchema.CheckKept(request.Scope, block.Database, text.Connection);
        var earlier = request.Scope.Whole.Sequences;
        var notices = await _run.RunAsync(request.Scope, Plan);
        if (needsCatalog)
        {
            await block.DraftAsync(request.Scope);
            notices = await _run.RunAsync(request.Scope, Plan);
        }

        SqlErrors.ThrowIf(isAllowed ? null : DefinitionRunner.RefusalOf(sql.DefinitionOf(request), statement));
        var taken = ReferenceEquals(request.Scope.Whole.Sequences, earlier) ? null : request.Scope.Whole.Sequences;
        return new([], []) { Command = statement.Command, Notices = [.. notices], Sequences = taken };

        // Only a change of temporary objects may rely on the catalog that this node happens to have.
        DefinitionPlan Plan(SystemView view)
        {
            try
            {
                var database = statement is DatabaseStatement ? view.Databases.GetValueOrDefault(changed) : DatabaseIn(view, draft);
                var plan = DefinitionPlanner.Plan(statement, database, view, context, view.Version, text.Connection);
                var isOwn = TemporaryStatements.ChangesOnlyOwn(plan, text.Connection);
                isAllowed = mayDefine || isOwn;
                needsCatalog = !block.HasCurrentCatalog && !(isOwn && (creates || plan.Subcommands.Count > 0));
                return isAllowed && !needsCatalog ? plan : new();
            }
            catch (SqlException failure) when (!block.HasCurrentCatalog && !(creates && failure.State == SqlStates.DuplicateTable))
            {
                needsCatalog = true;
                return new();
            }
        }
    }

    /// <summary>Returns the draft in which a change is made.</summary>
    /// <inheritdoc cref="RunAsync" path="/exception"/>
    public async Task<CatalogDraft> BeginAsync(DefinitionStatement statement)
    {
        await CheckAsync(statement);
        return await block.DraftAsync(request.Scope, mayBeTemporary: statement is not DatabaseStatement);
    }

    private SearchPath PathOf() =>
        SessionSettings.PathOf(request.Whole.Sql.Connection, DatabaseSchemas.In(request.Scope.View, block.Database));

    // The regions and goals stay those with which the draft has begun.
    private DatabaseRecord DatabaseIn(SystemView view, CatalogDraft draft) =>
        draft.Database with { Spec = DatabaseSchemas.As(draft.Database.Spec, view.Databases.GetValueOrDefault(block.Database)?.Spec) };

    // The node of the connection has checked most of this, but any client can send a step.
    private async Task CheckAsync(DefinitionStatement statement)
    {
        if (!DdlRules.IsTransactional(statement))
        {
            throw new SqlException(SqlStates.ProtocolViolation, $"{statement.Command} cannot be a step of this transaction");
        }

        // Only the plan shows whether a caller that may write rows changes just its temporary tables.
        var mayBeAllowed = statement is not DatabaseStatement && request.Whole.Sql.Connection is not null
            && CallerStore.RefusalOfWrites(request.Whole) is null;
        SqlErrors.ThrowIf(mayBeAllowed ? null : DefinitionRunner.RefusalOf(sql.DefinitionOf(request), statement));
        if (request.Part.IsReadOnly || block.State.Nearby is not null)
        {
            throw request.Part.IsReadOnly ? SqlErrors.ReadOnly(statement.Offset) : SessionSettings.NotOptimistic(statement.Command);
        }

        var path = PathOf();
        if (request.Part.Inner is not null && path.Temporary is null && TemporaryStatements.Creates(statement, path))
        {
            throw StatementRestart.For(StatementNeeds.TemporarySchema, TemporaryStatements.NeedsConnection(0).Message);
        }

        if (statement is DatabaseStatement && !await DraftSettings.ArePossibleAsync(sql.Core, request.Scope, block.Database))
        {
            throw BlockErrors.NotAlone(statement.Command, statement.Offset);
        }
    }
}
