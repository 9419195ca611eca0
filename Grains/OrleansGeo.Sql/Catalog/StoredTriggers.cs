using OrleansGeo.Schema;
using OrleansGeo.Sql.Planning.Binding;
using OrleansGeo.Sql.Planning.Catalog;

namespace OrleansGeo.Sql.Catalog;

/// <summary>Reads the triggers in the record of a table. Pure.</summary>
internal static class StoredTriggers
{
    public static string WordOf(TriggerEvent kind) => $"{kind}".ToUpperInvariant();

    public static string TimingOf(TableDescriptor table, TriggerSpec trigger) =>
        table.Spec.View is not null && trigger.IsForRows ? "INSTEAD OF" : trigger.IsBefore ? "BEFORE" : "AFTER";

    public static string LevelOf(TriggerSpec trigger) => trigger.IsForRows ? "ROW" : "STATEMENT";

    /// <summary>True if it needs each changed row, by itself or in a transition table.</summary>
    public static bool NeedsRows(TriggerSpec trigger) => trigger.IsForRows || trigger.HasTransitionTables();

    /// <summary>Returns the value for <see cref="SqlTable.Triggers"/>.</summary>
    public static ImmutableArray<(TriggerEvent, bool, bool)> KindsOf(TableDescriptor table) => table.Spec.Triggers.IsEmpty ? []
        : [.. table.Spec.Triggers.SelectMany(one => one.Events.Where(one.IsFiredBy).Select(kind => (kind, one.IsBefore, NeedsRows(one))))];

    /// <summary>Returns the triggers that a change fires if their conditions hold, in their order.</summary>
    public static IEnumerable<TriggerSpec> FiredBy(TableEvent change) => change.Table.Spec.Triggers.Where(one => one.IsFiredBy(change.Kind)
        && (change.Kind != TriggerEvent.Update || one.ColumnIds.IsEmpty
            || ColumnsOf(change).Any(position => one.ColumnIds.Contains(IdOf(change.Table, position)))));

    /// <summary>Returns the id of a column of a table or view.</summary>
    public static int IdOf(TableDescriptor table, int position) => table.Spec.View is null ? table.ColumnIds[position] : position + 1;

    /// <summary>Returns the columns that an update names, and the generated ones that it computes again.</summary>
    public static IEnumerable<int> ColumnsOf(TableEvent update) => RowLayout.Of(update.Table).Constraints.Generated is { } generated
        ? update.Columns.Concat(AssignableBy(update).SelectMany(position => generated.DependentsOf(position)))
        : update.Columns;

    /// <summary>Returns the columns that an update or its triggers may assign.</summary>
    public static IEnumerable<int> AssignableBy(TableEvent update) =>
        update.Table.Spec.Triggers.Any(static one => one is { IsBefore: true, IsForRows: true } && one.IsFiredBy(TriggerEvent.Update))
            ? Enumerable.Range(0, update.Table.ColumnIds.Length)
            : update.Columns;

    public static ObjectUse UseOfFunction(TableDescriptor table, TriggerSpec trigger) =>
        table.Spec.Uses.First(use => (use.User, use.UserId) == (UserKind.Trigger, trigger.Id) && use.Record != table.Identity);

    /// <summary>Returns the function of a trigger.</summary>
    /// <exception cref="StoreFailedException">The table is older than the catalog, in which the function is dropped.</exception>
    public static SqlRoutine FunctionOf(TableDescriptor table, TriggerSpec trigger, ObjectGraph objects) =>
        FindFunction(table, trigger, objects) ?? throw new StoreFailedException(GatewayServices.Outdated);

    /// <summary>Does the same, but returns null if it is dropped.</summary>
    public static SqlRoutine? FindFunction(TableDescriptor table, TriggerSpec trigger, ObjectGraph objects)
    {
        var use = UseOfFunction(table, trigger);
        return StoredRoutines.In(objects.FindRecord(use.Record)?.Spec).FirstOrDefault(one => one.Id == use.Part);
    }

    /// <summary>Returns the functions that the condition of a trigger calls.</summary>
    public static IEnumerable<SqlRoutine> CalledBy(TriggerSpec trigger, StoreCatalog catalog) =>
        (trigger.Tree?.Links ?? []).Select(TableExpression.LinkOf).Where(static link => link.Kind == LinkKind.Function)
            .Select(catalog.FindRoutine).OfType<SqlRoutine>();

    /// <summary>Returns the columns of a table as its triggers see them.</summary>
    public static SqlTable Describe(TableDescriptor table) =>
        new(table.Spec.Name, TableExpression.ColumnsOf(table.Spec, PlaceKind.Condition), [], []);

    /// <summary>True for a column that gets its value only after the BEFORE triggers.</summary>
    public static bool IsComputed(TableDescriptor table, int position) => RowLayout.Of(table) is var layout
        && (layout.IsGenerated(position) || (layout.Regions is { IsComputed: true } regions && regions.Position == position));
}
