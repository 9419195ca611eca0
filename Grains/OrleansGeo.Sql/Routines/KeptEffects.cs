using OrleansGeo.Sql.Planning.Binding;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql;

/// <summary>
/// Finds what the routines of a statement may do, so that its session can prepare a block, its advisory locks or a temporary schema. Used
/// on the node's thread.
/// </summary>
internal sealed class KeptEffects(GatewayServices core)
{
    private const int GenerationSize = 1_000;

    private const CodeEffects Any = CodeEffects.ReadsRows | CodeEffects.Writes | CodeEffects.ChangesSchema
        | CodeEffects.CreatesTemporaryTables | CodeEffects.UsesAdvisoryLocks | CodeEffects.ReadsCurrentValues;

    private RecentItems<(ImmutableArray<RoutineName> Calls, string Database, string Path), CodeEffects> _kept = new(GenerationSize);
    private object? _tables;

    /// <summary>Returns a statement with its <see cref="ScriptPart.Effects"/>.</summary>
    public async Task<ScriptPart> AddToAsync(ScriptPart part, string database, SessionState session)
    {
        var (statement, view) = (part.Statements[0], core.View);
        var connection = new SqlConnection(session.Session.User, session.Changed, NowUnixMs: 0, ParameterTypes: [], BinaryColumns: []);

        // Only the node of the block knows the routines of its draft.
        var effects = session.Session.MayHaveDraft && statement is not DoStatement ? Any
            : await FindAsync(Script.CallsOf(statement), database, StoreCatalog.OfNames(view, database, connection));
        effects |= (statement as DoStatement)?.Outline.Effects ?? CodeEffects.None;
        var mayDefine = !session.IsReadOnly && session.SystemTime is null && session.Session.Block is not { IsOptimistic: true }
            && statement is not QueryStatement { Cursor: not null } and not QueryStatement { Copy: not null };
        return part with
        {
            Effects = mayDefine ? effects : effects & ~CodeEffects.ChangesSchema,
            AdvisoryUse = effects.HasFlag(CodeEffects.UsesAdvisoryLocks) && part.Cursor is null ? AdvisoryUse.Takes : part.AdvisoryUse,
        };
    }

    private async ValueTask<CodeEffects> FindAsync(ImmutableArray<RoutineName> calls, string database, StoreCatalog catalog)
    {
        if (!ReferenceEquals(_tables, catalog.View.Tables))
        {
            (_kept, _tables) = (new(GenerationSize), catalog.View.Tables);
        }

        var (kept, key) = (_kept, (calls, database, catalog.Path.KeyWithTemporary));
        if (!kept.TryGet(key, out var effects))
        {
            var routines = calls.SelectMany(name => RoutineBinder.Find(name, catalog, catalog.Path));
            effects = await core.Host.ScanBesideAsync(() => CalledRoutines.Of(routines, catalog)?.Effects ?? CodeEffects.None);
            kept.Set(key, effects);
        }

        return effects;
    }
}
