using OrleansGeo.Sql.Planning.Catalog;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql;

/// <summary>Finds the tables whose triggers need something from the session of a write: its advisory locks, or currval. Pure.</summary>
internal static class TriggerNeeds
{
    private const CodeEffects OfSession = CodeEffects.UsesAdvisoryLocks | CodeEffects.ReadsCurrentValues;

    /// <summary>Returns these tables by their ids. A table also has the needs of those that its triggers may write.</summary>
    public static Dictionary<long, CodeEffects> Of(SystemView view)
    {
        var all = view.Tables.Values.Select(static record => record.Info)
            .Where(static table => !table.Spec.Triggers.IsEmpty && !DroppedTables.IsKeptName(table.Spec.Name))
            .Select(table => (table.Id, Called: RoutinesOf(table, view))).ToList();
        var needs = new Dictionary<long, CodeEffects>();
        for (var hasGrown = true; hasGrown;)
        {
            hasGrown = false;
            foreach (var (table, called) in all)
            {
                var effects = ((called?.Effects ?? CodeEffects.None) & OfSession) | Of(called, needs);
                if (effects != needs.GetValueOrDefault(table))
                {
                    (needs[table], hasGrown) = (effects, true);
                }
            }
        }

        return needs;
    }

    /// <summary>Returns the needs of the triggers that some routines may fire.</summary>
    public static CodeEffects Of(CalledRoutines? called, Dictionary<long, CodeEffects> needs) =>
        called is { Writes: true } ? Of(called.Tables, needs) : CodeEffects.None;

    public static CodeEffects Of(IEnumerable<TableInfo> written, Dictionary<long, CodeEffects> needs) =>
        written.Aggregate(CodeEffects.None, (effects, table) => effects | needs.GetValueOrDefault(table.Id));

    private static CalledRoutines? RoutinesOf(TableInfo table, SystemView view)
    {
        var objects = ObjectGraph.Of(view, table.Database);
        var functions = table.Spec.Triggers.Select(one => StoredTriggers.FindFunction(table, one, objects)).OfType<SqlRoutine>();
        return CalledRoutines.Of(functions, StoreCatalog.OfNames(view, table.Database, connection: null));
    }
}
