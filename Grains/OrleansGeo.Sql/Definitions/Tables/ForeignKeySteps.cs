using OrleansGeo.Requests;
using OrleansGeo.Schema.Drafts;

namespace OrleansGeo.Sql.Definitions;

/// <summary>Plans the steps that add and drop foreign keys, also those that are in the way of other drops.</summary>
internal static class ForeignKeySteps
{
    /// <summary>Adds the step for a key that the draft has already.</summary>
    public static void Add(TableSteps steps, ForeignKeySpec key) =>
        steps.Plan.Add(steps.StepOf(
            new AddForeignKey(steps.Table.Name, key),
            now => now.Spec.ForeignKeys.Any(one => one.Name == key.Name && one.Valid == key.Valid)));

    public static void Validate(TableSteps steps, string name) => steps.Plan.Add(ValidationOf(steps.Before, name));

    /// <summary>Adds the step that changes when a key is checked.</summary>
    public static void Change(TableSteps steps, ForeignKeyChange change) => steps.Plan.Add(new DefinitionStep.OnForeignKey(change));

    /// <summary>Disables or enables the side that a table has in each key from or to it.</summary>
    public static void SetTriggers(TableSteps steps, bool isDisabled)
    {
        foreach (var key in steps.Table.Spec.ForeignKeys)
        {
            Change(steps, new ForeignKeyChange.SetTriggers(steps.Table.Name, key.Name, IsOfParent: false, isDisabled));
        }

        foreach (var (child, key) in ReferrersOf(steps))
        {
            Change(steps, new ForeignKeyChange.SetTriggers(NameOf(child), key.Name, IsOfParent: true, isDisabled));
        }
    }

    /// <summary>PostgreSQL creates the keys from and to a column again when it sets its type. That enables both their sides.</summary>
    public static void Recreate(TableSteps steps, string column)
    {
        var own = steps.Table.Spec.ForeignKeys.Where(key => key.Columns.Contains(column)).Select(key => (Child: steps.Before, Key: key));
        foreach (var (child, key) in own.Concat(ReferrersOf(steps).Where(one => one.Key.ReferencedColumns.Contains(column))))
        {
            steps.Plan.RecreatedKeys.Add(new(child.Identity, key.Name));
            if (key.IsChildDisabled)
            {
                Change(steps, new ForeignKeyChange.SetTriggers(NameOf(child), key.Name, IsOfParent: false, IsDisabled: false));
            }

            if (key.IsParentDisabled)
            {
                Change(steps, new ForeignKeyChange.SetTriggers(NameOf(child), key.Name, IsOfParent: true, IsDisabled: false));
            }
        }
    }

    /// <summary>Tests the valid keys that refer to a column again, if its new type has taken their validity.</summary>
    public static void ValidateReferrers(TableSteps steps, string column)
    {
        foreach (var (child, key) in KeysTo(steps.Before, steps.Table.Catalog.Objects).Select(static one => (one.Record, one.Key)))
        {
            if (key.Valid && key.ReferencedColumns.Contains(column) && !steps.Plan.DroppedKeys.Contains((child.Id, key.Name)))
            {
                steps.Plan.Add(ValidationOf(child, key.Name));
            }
        }
    }

    /// <summary>Drops some keys of the draft.</summary>
    public static void Drop(TableSteps steps, Predicate<ForeignKeySpec> isDropped)
    {
        foreach (var key in steps.Table.Spec.ForeignKeys.Where(key => isDropped(key)))
        {
            Drop(steps.Plan, steps.Before, key);
        }

        steps.Table.Spec = steps.Table.Spec with { ForeignKeys = steps.Table.Spec.ForeignKeys.RemoveAll(isDropped) };
    }

    /// <summary>Drops the foreign keys that lose their referenced key when the draft changes; or fails, without CASCADE.</summary>
    /// <param name="steps">The table.</param>
    /// <param name="after">The draft after the change.</param>
    /// <param name="what">The object that the change drops.</param>
    /// <param name="cascades">The statement has CASCADE.</param>
    public static void DropDependents(TableSteps steps, TableSpec after, string what, bool cascades)
    {
        var before = steps.Table.Spec;
        foreach (var dependency in KeysTo(steps.Before, steps.Table.Catalog.Objects).Where(one => IsLost(one.Key)))
        {
            DropDependent(steps.Plan, dependency, what, cascades);
        }

        steps.Table.Spec = before with { ForeignKeys = before.ForeignKeys.RemoveAll(IsLost) };

        bool IsLost(ForeignKeySpec key) => key.ReferencedTable == before.Name
            && ForeignKeySpecs.HasKey(before, key.ReferencedColumns) && !ForeignKeySpecs.HasKey(after, key.ReferencedColumns);
    }

    /// <summary>
    /// Drops the foreign keys that prevent the drop of some tables. Returns the tables in an order in which they can be dropped: children
    /// come first, so that they keep their keys for an undo, unless they are in a cycle.
    /// </summary>
    public static List<TableDescriptor> ReleaseTables(
        DefinitionPlan plan, ObjectGraph objects, List<TableDescriptor> dropped, bool cascades)
    {
        var (left, ordered) = (dropped.ToList(), new List<TableDescriptor>());
        var leftIds = dropped.Select(static table => table.Id).ToHashSet();
        foreach (var table in dropped)
        {
            foreach (var dependency in KeysTo(table, objects).Where(one => !leftIds.Contains(one.Record.Id)))
            {
                DropDependent(plan, dependency, $"table {table.Spec.Name}", cascades);
            }
        }

        while (left.Count > 0)
        {
            var next = left.Find(table => !KeysOfOthersTo(table).Any()) ?? left[0];
            left.RemoveAll(table => table.Id == next.Id);
            leftIds.Remove(next.Id);
            ordered.Add(next);
            foreach (var dependency in KeysOfOthersTo(next))
            {
                Drop(plan, dependency.Record, dependency.Key);
            }
        }

        return ordered;

        IEnumerable<Dependency> KeysOfOthersTo(TableDescriptor table) =>
            KeysTo(table, objects).Where(one => one.Record.Id != table.Id && leftIds.Contains(one.Record.Id));
    }

    /// <summary>Returns the foreign keys to a table that a plan drops, without those that were still being added.</summary>
    public static RemovedForeignKey[] RemovedFor(DefinitionPlan plan, ObjectGraph objects, TableDescriptor parent) =>
    [
        .. KeysTo(parent, objects).Where(one => plan.DroppedKeys.Contains((one.Record.Id, one.Key.Name)) && !one.Key.IsTentative)
            .Select(static one => new RemovedForeignKey(one.Record.Id, one.Record.Spec.Name, one.Key)),
    ];

    private static IEnumerable<Dependency> KeysTo(TableDescriptor parent, ObjectGraph objects) =>
        objects.DependentsOf(ObjectId.Of(parent)).Where(static one => one.Dependent.Kind == ObjectKind.ForeignKey);

    // The keys to a table after the steps so far.
    private static IEnumerable<(TableDescriptor Child, ForeignKeySpec Key)> ReferrersOf(TableSteps steps) =>
        KeysTo(steps.Before, steps.Table.Catalog.Objects)
            .Where(one => one.Record.Id != steps.Before.Id && !steps.Plan.DroppedKeys.Contains((one.Record.Id, one.Key.Name)))
            .Select(static one => (one.Record, one.Key))
            .Concat(steps.Table.Spec.ForeignKeys.Where(key => key.ReferencedTable == steps.Table.Name.Table)
                .Select(key => (steps.Before, key)));

    private static TableRef NameOf(TableDescriptor table) => new(table.Database, table.Spec.Name);

    private static void DropDependent(DefinitionPlan plan, Dependency dependency, string what, bool cascades)
    {
        if (!plan.DroppedKeys.Contains((dependency.Record.Id, dependency.Key.Name)))
        {
            plan.Cascade(dependency, what, cascades, plan.Offset);
            Drop(plan, dependency.Record, dependency.Key);
        }
    }

    private static void Drop(DefinitionPlan plan, TableDescriptor child, ForeignKeySpec key)
    {
        if (plan.DroppedKeys.Add((child.Id, key.Name)))
        {
            var call = new AlterTable(NameOf(child), new TableAlteration.DropForeignKey(key.Name));
            plan.Add(new DefinitionStep.OnTable(call));
        }
    }

    private static DefinitionStep.Operation ValidationOf(TableDescriptor child, string name) => new(
        new ValidateForeignKey(NameOf(child), name),
        view => view.TableOf(child.Id)?.Info.Spec.ForeignKeys.Any(key => key.Name == name && key.Valid) is true);
}
