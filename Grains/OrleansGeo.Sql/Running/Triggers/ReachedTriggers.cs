using OrleansGeo.Sql.Catalog;
using OrleansGeo.Sql.Execution;
using OrleansGeo.Sql.Planning.Catalog;
using OrleansGeo.Sql.Planning.Plans;

namespace OrleansGeo.Sql.Running;

/// <summary>Finds the triggers that statements may fire, also through the actions of foreign keys. Pure.</summary>
internal static class ReachedTriggers
{
    /// <summary>Returns their functions. The catalog notes the children, so that no kept plan misses a new trigger of one.</summary>
    /// <returns>The functions, whether each runs before a stored row, and whether an action fires one.</returns>
    public static (List<SqlRoutine> Functions, bool PrecedeRows, bool FollowActions) FunctionsOf(
        IEnumerable<PreparedQuery> queries, StoreCatalog catalog)
    {
        var changes = queries.Where(static query => !query.WrittenTables.IsEmpty).SelectMany(ChangesOf)
            .Concat(queries.SelectMany(static query => query.ViewWrites).Select(StatementTriggers.ChangeOf)).ToList();
        var seen = new HashSet<(ForeignKeyName, TriggerEvent)>();
        for (var i = 0; i < changes.Count; i++)
        {
            foreach (var key in ForeignKey.To(catalog.View, changes[i].Table))
            {
                if (ActionOf(key, changes[i]) is { } action && seen.Add((ForeignKeyName.Of(key), action.Kind)))
                {
                    catalog.Named[key.Child.Spec.Name] = catalog.View.FindTable(new(key.Child.Database, key.Child.Spec.Name))?.Info;
                    changes.Add(action);
                }
            }
        }

        var (functions, precedeRows, followActions) = (new List<SqlRoutine>(), true, false);
        foreach (var change in changes)
        {
            // The plan has the checks of its own tables.
            var called = change.IsOfAction && change.Kind == TriggerEvent.Update
                ? DefinitionCalls.FunctionsOf(change.Table, catalog) : [];
            functions.AddRange(called);
            followActions |= called.Any();
            foreach (var trigger in change.Table.Spec.Triggers.Where(one => one.IsFiredBy(change.Kind)))
            {
                functions.Add(StoredTriggers.FunctionOf(change.Table, trigger, ObjectGraph.Of(catalog.View, change.Table.Database)));
                functions.AddRange(StoredTriggers.CalledBy(trigger, catalog));
                precedeRows &= trigger is { IsBefore: true, IsForRows: true } && change.Table.Spec.View is null;
                followActions |= change.IsOfAction;
            }
        }

        return (functions, precedeRows, followActions);
    }

    private static TableEvent? ActionOf(ForeignKey key, TableEvent change) => change.Kind switch
    {
        TriggerEvent.Delete => key.ChangeOfChildren(isParentDeleted: true),
        TriggerEvent.Update when StoredTriggers.ColumnsOf(change).Concat(StoredTriggers.AssignableBy(change))
            .Intersect(key.ParentColumns).Any() => key.ChangeOfChildren(isParentDeleted: false),
        _ => null,
    };

    private static IEnumerable<TableEvent> ChangesOf(PreparedQuery query)
    {
        var writes = MergeNode.Expand(query.Plan.Descendants()).OfType<WriteNode>();
        foreach (var write in writes.Where(write => !query.Truncates || !write.Triggered.IsEmpty))
        {
            var table = StoreCatalog.InfoOf(write.Table);
            yield return write switch
            {
                InsertNode => new(table, TriggerEvent.Insert, []),
                UpdateNode update => new(table, TriggerEvent.Update, update.Update.Columns),
                _ => new(table, query.Truncates ? TriggerEvent.Truncate : TriggerEvent.Delete, []),
            };
            if (write is InsertNode { OnConflict: { } conflict })
            {
                yield return new(table, TriggerEvent.Update, conflict.Update.Columns);
            }
        }
    }
}
