using OrleansGeo.Requests;
using OrleansGeo.Schema.Drafts;

namespace OrleansGeo.Sql.Definitions;

/// <summary>Plans the subcommands that add and drop foreign keys, also those that are in the way of other drops.</summary>
internal static class ForeignKeyEditor
{
    /// <summary>Adds the subcommand for a key that the draft has already.</summary>
    public static void Add(TableEditor editor, ForeignKeySpec key) =>
        editor.Plan.Add(editor.SubcommandOf(
            new AddForeignKey(editor.Table.Name, key),
            now => now.Spec.ForeignKeys.Any(one => one.Name == key.Name && one.Valid == key.Valid)));

    public static void Validate(TableEditor editor, string name) => editor.Plan.Add(ValidationOf(editor.Before, name));

    /// <summary>Adds the subcommand that changes when a key is checked.</summary>
    public static void Change(TableEditor editor, ForeignKeyChange change) => editor.Plan.Add(new Subcommand.OnForeignKey(change));

    /// <summary>Disables or enables the side that a table has in each key from or to it.</summary>
    public static void SetTriggers(TableEditor editor, bool isDisabled)
    {
        foreach (var key in editor.Table.Spec.ForeignKeys.Where(static key => !key.IsFollowing))
        {
            Change(editor, new ForeignKeyChange.SetTriggers(editor.Table.Name, key.Name, IsOfParent: false, isDisabled));
        }

        foreach (var (child, key) in ReferrersOf(editor).Where(static one => !one.Key.IsFollowing))
        {
            Change(editor, new ForeignKeyChange.SetTriggers(NameOf(child), key.Name, IsOfParent: true, isDisabled));
        }
    }

    /// <summary>PostgreSQL creates the keys from and to a column again when it sets its type. That enables both their sides.</summary>
    public static void Recreate(TableEditor editor, string column)
    {
        var own = editor.Table.Spec.ForeignKeys.Where(key => key.Columns.Contains(column)).Select(key => (Child: editor.Before, Key: key));
        foreach (var (child, key) in own.Concat(ReferrersOf(editor).Where(one => one.Key.ReferencedColumns.Contains(column))))
        {
            editor.Plan.RecreatedKeys.Add(new(child.Identity, key.Name));
            if (key.IsChildDisabled)
            {
                Change(editor, new ForeignKeyChange.SetTriggers(NameOf(child), key.Name, IsOfParent: false, IsDisabled: false));
            }

            if (key.IsParentDisabled)
            {
                Change(editor, new ForeignKeyChange.SetTriggers(NameOf(child), key.Name, IsOfParent: true, IsDisabled: false));
            }
        }
    }

    /// <summary>Tests the valid keys that refer to a column again, if its new type has taken their validity.</summary>
    public static void ValidateReferrers(TableEditor editor, string column)
    {
        foreach (var (child, key) in KeysTo(editor.Before, editor.Table.Catalog.Objects).Select(static one => (one.Record, one.Key)))
        {
            if (key.Valid && key.ReferencedColumns.Contains(column) && !editor.Plan.DroppedKeys.Contains((child.Id, key.Name)))
            {
                editor.Plan.Add(ValidationOf(child, key.Name));
            }
        }
    }

    /// <summary>Drops some keys of the draft.</summary>
    public static void Drop(TableEditor editor, Predicate<ForeignKeySpec> isDropped)
    {
        foreach (var key in editor.Table.Spec.ForeignKeys.Where(key => isDropped(key)))
        {
            Drop(editor.Plan, editor.Before, key);
        }

        editor.Table.Spec = editor.Table.Spec with { ForeignKeys = editor.Table.Spec.ForeignKeys.RemoveAll(isDropped) };
    }

    /// <summary>Drops the foreign keys that lose their referenced key when the draft changes; or fails, without CASCADE.</summary>
    /// <param name="editor">The table.</param>
    /// <param name="after">The draft after the change.</param>
    /// <param name="what">The object that the change drops.</param>
    /// <param name="cascades">The statement has CASCADE.</param>
    public static void DropDependents(TableEditor editor, TableSpec after, string what, bool cascades)
    {
        var before = editor.Table.Spec;
        foreach (var dependency in KeysTo(editor.Before, editor.Table.Catalog.Objects).Where(one => IsLost(one.Key)))
        {
            DropDependent(editor.Plan, dependency, what, cascades);
        }

        editor.Table.Spec = before with { ForeignKeys = before.ForeignKeys.RemoveAll(IsLost) };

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

    // The keys to a table after the subcommands so far.
    private static IEnumerable<(TableDescriptor Child, ForeignKeySpec Key)> ReferrersOf(TableEditor editor) =>
        KeysTo(editor.Before, editor.Table.Catalog.Objects)
            .Where(one => one.Record.Id != editor.Before.Id && !editor.Plan.DroppedKeys.Contains((one.Record.Id, one.Key.Name)))
            .Select(static one => (one.Record, one.Key))
            .Concat(editor.Table.Spec.ForeignKeys.Where(key => key.ReferencedTable == editor.Table.Name.Table)
                .Select(key => (editor.Before, key)));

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
            plan.Add(new Subcommand.OnTable(call));
        }
    }

    private static Subcommand.Operation ValidationOf(TableDescriptor child, string name) => new(
        new ValidateForeignKey(NameOf(child), name),
        view => view.TableOf(child.Id)?.Info.Spec.ForeignKeys.Any(key => key.Name == name && key.Valid) is true);
}
