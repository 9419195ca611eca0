namespace OrleansGeo.Schema.Drafts;

/// <summary>Makes the catalog that a transaction sees. Pure.</summary>
internal static class DraftViews
{
    /// <summary>Returns a view after the edits of a transaction in a database.</summary>
    public static SystemView With(SystemView view, string database, DatabaseEdits edits) => edits.IsEmpty ? view : view with
    {
        Databases = view.Databases.SetItems(edits.ApplyTo(view, database).Select(static one => KeyValuePair.Create(one.Spec.Name, one))),
    };

    /// <summary>Returns a view with other definitions of some tables, and with new ones. A table with a kept name is dropped.</summary>
    public static SystemView With(SystemView view, IReadOnlyCollection<TableDescriptor> tables)
    {
        var (named, dropped) = (view.Tables.ToBuilder(), view.Dropped.ToBuilder());
        var (formerNames, byPartition) = (view.FormerTableNames.ToBuilder(), view.TablesByPartition.ToBuilder());
        var dependencies = view.Dependencies;

        // Tables may exchange their names, so all of them give up their names first.
        foreach (var table in tables)
        {
            if (view.TableOf(table.Id)?.Info is { } before && !dropped.Remove(before.Id))
            {
                dependencies = dependencies.Replace(named.GetValueOrDefault((before.Database, before.Spec.Name))?.Info, after: null);
                named.Remove((before.Database, before.Spec.Name));
                formerNames.RemoveRange(before.FormerNames.Except(table.FormerNames).Select(name => (before.Database, name)));
            }
        }

        foreach (var table in tables)
        {
            var record = new TableRecord(table, view.TableOf(table.Id)?.Version ?? HlcTimestamp.Zero);
            if (DroppedTables.IsKeptName(table.Spec.Name))
            {
                dropped[table.Id] = record;
            }
            else
            {
                dependencies = dependencies.Replace(named.GetValueOrDefault((table.Database, table.Spec.Name))?.Info, table);
                named[(table.Database, table.Spec.Name)] = record;
            }

            foreach (var partition in table.Partitions)
            {
                byPartition[partition.Id] = record;
            }
        }

        return view with
        {
            Tables = named.ToImmutable(),
            Dropped = dropped.ToImmutable(),
            FormerTableNames = formerNames.ToImmutable(),
            TablesByPartition = byPartition.ToImmutable(),
            Dependencies = dependencies,
        };
    }
}
