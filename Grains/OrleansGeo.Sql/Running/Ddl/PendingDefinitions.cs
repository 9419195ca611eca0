using OrleansGeo.Requests;
using OrleansGeo.Schema.Drafts;
using OrleansGeo.Sql.Definitions;

namespace OrleansGeo.Sql.Running;

/// <summary>
/// Lets the deferred checks of a transaction follow its changes of the schema. As in PostgreSQL, a table whose writes wait for checks can
/// be renamed, but its rows and keys cannot be redefined. The other table of their key may change in any way that keeps the key. Pure.
/// </summary>
internal static class PendingDefinitions
{
    /// <summary>Refuses a change of tables whose writes wait for checks.</summary>
    /// <exception cref="SqlException">One of the tables has such writes.</exception>
    public static void RequireNone(DeferredChecks deferred, IEnumerable<TableDescriptor> tables)
    {
        if (tables.FirstOrDefault(table => deferred.Pending.Exists(one => one.AreCausedBy(table.Id))) is { } busy)
        {
            throw Refusal(busy);
        }
    }

    /// <summary>Returns the checks and modes after a plan.</summary>
    /// <exception cref="SqlException">A check could no longer be made.</exception>
    public static DeferredChecks Follow(DeferredChecks deferred, DefinitionPlan plan, SystemView before, CatalogEdits edits)
    {
        if (ReferenceEquals(deferred, DeferredChecks.None))
        {
            return deferred;
        }

        RequireNone(deferred, plan.Subcommands.Where(static one => !KeepsRows(one)).Select(TableOf).OfType<TableDescriptor>());
        var names = plan.DroppedKeys.ToDictionary(
            key => new ForeignKeyName(before.TableOf(key.Table)!.Info.Identity, key.Name), static _ => default(string));
        foreach (var subcommand in plan.Subcommands)
        {
            if (subcommand.Request is AlterTable { Alteration: TableAlteration.RenameForeignKey rename })
            {
                names[new(TableOf(subcommand)!.Identity, rename.Key)] = rename.Name;
            }
        }

        var kept = plan.RecreatedKeys.Aggregate(deferred, static (all, key) => all.WithModeMoved(key, name: null));
        return names.Aggregate(kept, static (all, one) => all.WithModeMoved(one.Key, one.Value))
            .WithPending([.. deferred.Pending.Select(one => Follow(one, names, before, edits)).OfType<PendingChecks>()]);

        TableDescriptor? TableOf(Subcommand subcommand) => subcommand.Table is { } name ? before.FindTable(name)?.Info : null;
    }

    // Returns null if one of the tables is dropped, so that no child can lack its parent.
    private static PendingChecks? Follow(
        PendingChecks pending, Dictionary<ForeignKeyName, string?> names, SystemView before, CatalogEdits edits)
    {
        // Another transaction has changed the key, so the check will have a conflict.
        if (pending.Key.In(before) is not { } key)
        {
            return pending;
        }

        if (NewestOf(edits, key.Child) is not { } child || NewestOf(edits, key.Parent.Table) is null)
        {
            return null;
        }

        var name = names.GetValueOrDefault(ForeignKeyName.Of(key), key.Spec.Name);
        if (child.Spec.ForeignKeys.FirstOrDefault(one => one.Name == name) is not { } spec
            || ForeignKey.Of(edits.View, child, spec) is not { } next || !TypesOf(next).SequenceEqual(TypesOf(key)))
        {
            throw Refusal(pending.Children.IsEmpty ? key.Parent.Table : key.Child);
        }

        return pending with { Key = next };
    }

    // A key that is dropped is judged with its checks.
    private static bool KeepsRows(Subcommand subcommand) => subcommand.Request is AlterTable alter
        ? alter.Alteration is TableAlteration.Rename or TableAlteration.DropFormerName or TableAlteration.RenameColumn
            or TableAlteration.DropFormerColumnName or TableAlteration.RenameForeignKey or TableAlteration.RenameCheck
            or TableAlteration.RenameIndex or TableAlteration.NamePrimaryKey { Name.Length: > 0 } or TableAlteration.DropForeignKey
            or TableAlteration.RestartSequence
        : subcommand.Request is CommentChange or ForeignKeyChange.SetTriggers or SequenceChange or WorkOnIndex { Work: IndexWork.Drop }
            or DefinitionChange;

    // A table names its successor only once that is published.
    private static TableDescriptor? NewestOf(CatalogEdits edits, TableDescriptor table) => !edits.Changed.ContainsKey(table.Id) ? table
        : edits.Changed.Values.FirstOrDefault(one => one.Identity == table.Identity && !DroppedTables.IsKeptName(one.Spec.Name));

    private static IEnumerable<SqlType> TypesOf(ForeignKey key) =>
        key.Columns.Select(position => RowLayout.Of(key.Child).Types[position].Sql)
            .Concat(key.ParentColumns.Select(position => RowLayout.Of(key.Parent.Table).Types[position].Sql));

    private static SqlException Refusal(TableDescriptor table) => new(
        SqlStates.ObjectInUse,
        $"table \"{QualifiedNames.LocalOf(table.Spec.Name)}\" has pending checks of foreign keys; "
        + "run SET CONSTRAINTS ALL IMMEDIATE before this change");
}
