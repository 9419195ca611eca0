using OrleansGeo.Sql.Planning.Binding;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql;

/// <summary>
/// Finds what the routines and triggers of a statement may do, so that its session can prepare a block, its advisory locks or a temporary
/// schema. Used on the gateway's thread.
/// </summary>
internal sealed class KeptEffects(GatewayServices core, PlanningThreads threads)
{
    private const int GenerationSize = 1_000;

    private const CodeEffects Any = CodeEffects.ReadsRows | CodeEffects.Writes | CodeEffects.ChangesSchema
        | CodeEffects.CreatesTemporaryTables | CodeEffects.UsesAdvisoryLocks | CodeEffects.ReadsCurrentValues;

    private RecentItems<(ImmutableArray<RoutineName> Calls, string Database, string Path), CodeEffects> _kept = new(GenerationSize);
    private RecentItems<long, CodeEffects> _ofTriggers = new(GenerationSize);
    private object? _tables;

    /// <summary>Returns a statement with its <see cref="ScriptPart.Effects"/>.</summary>
    public async Task<ScriptPart> AddToAsync(RequestState scope, ScriptPart part, string database, SessionState session)
    {
        var (statement, view) = (part.Statements[0], core.View);
        var connection = new SqlConnection(session.Session.User, session.Changed, NowUnixMs: 0, ParameterTypes: [], BinaryColumns: []);
        var catalog = StoreCatalog.OfNames(view, database, connection);
        scope = SessionSettings.StatementTimeoutOf(session.Changed) is { } timeout ? scope.Fork(timeout) : scope;

        // Only the node of the block knows the routines of its draft.
        var effects = CodeEffects.None;
        if (part.CallsRoutines && session.Session.MayHaveDraft && statement is not DoStatement)
        {
            effects = Any;
        }
        else if (part.CallsRoutines)
        {
            effects = await FindAsync(scope, Script.CallsOf(statement), database, catalog);
        }

        effects |= (statement as DoStatement)?.Outline.Effects ?? CodeEffects.None;
        foreach (var table in WrittenBy(part, catalog).Where(static table => !table.Spec.Triggers.IsEmpty))
        {
            effects |= await FindNeedsAsync(scope, table, view);
        }

        var mayDefine = !session.IsReadOnly && session.SystemTime is null && session.Session.Block is not { IsOptimistic: true }
            && statement is not QueryStatement { Cursor: not null } and not QueryStatement { Copy: not null };
        return part with
        {
            Effects = mayDefine ? effects : effects & ~CodeEffects.ChangesSchema,
            AdvisoryUse = effects.HasFlag(CodeEffects.UsesAdvisoryLocks) && part.Cursor is null ? AdvisoryUse.Takes : part.AdvisoryUse,
        };
    }

    private static IEnumerable<TableInfo> WrittenBy(ScriptPart part, StoreCatalog catalog)
    {
        IEnumerable<TableSyntax> names = part.Statements[0] switch
        {
            DoStatement { Outline: var outline } => outline.Effects.HasFlag(CodeEffects.Writes) ? outline.Tables : [],
            QueryStatement query => query.Writes.Select(static write => write.Table),
            _ => part.FirstWritten is { } first ? [first] : [],
        };
        return names.Select(name => CalledRoutines.Find(name, catalog.Path, catalog)).OfType<TableInfo>()
            .SelectMany(found => StoredViews.TablesOf(found, catalog).Append(found));
    }

    private void Follow(SystemView view)
    {
        if (!ReferenceEquals(_tables, view.Tables))
        {
            (_kept, _ofTriggers, _tables) = (new(GenerationSize), new(GenerationSize), view.Tables);
        }
    }

    private async ValueTask<CodeEffects> FindNeedsAsync(RequestState scope, TableInfo table, SystemView view)
    {
        Follow(view);
        var kept = _ofTriggers;
        if (!kept.TryGet(table.Id, out var needs))
        {
            needs = await threads.RunAsync(scope, () => TriggerNeeds.Of([table], view));
            kept.Set(table.Id, needs);
        }

        return needs;
    }

    private async ValueTask<CodeEffects> FindAsync(
        RequestState scope, ImmutableArray<RoutineName> calls, string database, StoreCatalog catalog)
    {
        Follow(catalog.View);
        var (kept, key) = (_kept, (calls, database, catalog.Path.KeyWithTemporary));
        if (!kept.TryGet(key, out var effects))
        {
            var routines = calls.SelectMany(name => RoutineBinder.Find(name, catalog, catalog.Path));
            effects = await threads.RunAsync(scope, () => CalledRoutines.Of(routines, catalog) is { } called
                ? called.Effects | TriggerNeeds.Of(TriggerNeeds.WrittenBy(called), catalog.View)
                : default);
            kept.Set(key, effects);
        }

        return effects;
    }
}
