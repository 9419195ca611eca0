using OrleansGeo.Sql.Catalog;
using OrleansGeo.Sql.Planning.Binding;
using OrleansGeo.Sql.Planning.Catalog;
using OrleansGeo.Sql.Planning.Plans;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Running;

/// <summary>
/// Predicts the needs of code from its outline, because its statements are bound only when they are reached. A need that is missed costs
/// a restart of the calling statement, and the sequence values that the statement has taken until then. Pure.
/// </summary>
internal static class CodeNeeds
{
    // Triggers often have the words of DDL in their strings. A wrong prediction of DDL would keep each write from moving to its rows.
    private const CodeEffects OfTriggers = CodeEffects.UsesAdvisoryLocks | CodeEffects.ReadsCurrentValues;

    /// <summary>Returns the needs of the code of a query or write.</summary>
    /// <param name="called">The routines that it calls itself.</param>
    /// <param name="reached">These with the functions of its triggers; null if there are none.</param>
    /// <param name="catalog">The catalog.</param>
    public static StatementNeeds Of(IEnumerable<SqlRoutine> called, CalledRoutines? reached, StoreCatalog catalog) =>
        reached is null ? StatementNeeds.None
            : NeedsOf((CalledRoutines.Of(called, catalog)?.Effects ?? CodeEffects.None) | (reached.Effects & OfTriggers)
                | EffectsOfTriggers(WrittenBy(reached), catalog.View));

    /// <summary>Returns the needs of a DO.</summary>
    public static StatementNeeds Of(DoStatement code, StoreCatalog catalog)
    {
        var outline = code.Outline;
        var called = CalledRoutines.Of(outline.Calls.SelectMany(name => RoutineBinder.Find(name, catalog, catalog.Path)), catalog);
        var written = (outline.Effects.HasFlag(CodeEffects.Writes) ? outline.Tables : [])
            .Select(name => CalledRoutines.Find(name, catalog.Path, catalog)).OfType<TableDescriptor>()
            .SelectMany(found => StoredViews.TablesOf(found, catalog).Append(found));
        var effects = outline.Effects | (called?.Effects ?? CodeEffects.None)
            | EffectsOfTriggers(written.Concat(WrittenBy(called)), catalog.View);

        // A DO always has an open transaction.
        return NeedsOf(effects) & ~StatementNeeds.ChangesSchema;
    }

    /// <summary>Returns the needs that the words of a query or write suggest, for a node that cannot bind it.</summary>
    public static StatementNeeds OfUnbound(string text)
    {
        var effects = CodeOutline.Of(text).Effects;
        return NeedsOf(effects & OfTriggers) | (effects.HasFlag(CodeEffects.ChangesSettings) ? StatementNeeds.ChangesSettings : default);
    }

    private static StatementNeeds NeedsOf(CodeEffects effects)
    {
        return If(CodeEffects.ReadsCurrentValues, StatementNeeds.CurrentValues)
            | If(CodeEffects.UsesAdvisoryLocks, StatementNeeds.TakesLocks)
            | If(CodeEffects.ChangesSchema, StatementNeeds.ChangesSchema)
            | If(CodeEffects.ChangesSchema | CodeEffects.CreatesTemporaryTables, StatementNeeds.TemporarySchema);

        StatementNeeds If(CodeEffects all, StatementNeeds needs) => effects.HasFlag(all) ? needs : StatementNeeds.None;
    }

    // Follows the triggers of some tables to those that they may fire.
    private static CodeEffects EffectsOfTriggers(IEnumerable<TableDescriptor> written, SystemView view)
    {
        var (tables, seen, effects) = (new Queue<TableDescriptor>(written), new HashSet<long>(), CodeEffects.None);
        while (tables.TryDequeue(out var table))
        {
            if (!table.Spec.Triggers.IsEmpty && seen.Add(table.Id) && RoutinesOf(table, view) is { } called)
            {
                effects |= called.Effects & OfTriggers;
                WrittenBy(called).ToList().ForEach(tables.Enqueue);
            }
        }

        return effects;
    }

    private static ImmutableArray<TableDescriptor> WrittenBy(CalledRoutines? called) => called is { Writes: true } ? called.Tables : [];

    private static CalledRoutines? RoutinesOf(TableDescriptor table, SystemView view)
    {
        var (objects, catalog) = (ObjectGraph.Of(view, table.Database), StoreCatalog.OfNames(view, table.Database, connection: null));
        var functions = table.Spec.Triggers.Select(one => StoredTriggers.FindFunction(table, one, objects)).OfType<SqlRoutine>();
        return CalledRoutines.Of(functions.Concat(table.Spec.Triggers.SelectMany(one => StoredTriggers.CalledBy(one, catalog))), catalog);
    }
}
