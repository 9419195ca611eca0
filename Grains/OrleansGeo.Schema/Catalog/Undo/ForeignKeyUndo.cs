namespace OrleansGeo.Schema;

/// <summary>Gives other tables the foreign keys back that the drop of a table removed, and reports all keys of an undo.</summary>
internal static class ForeignKeyUndo
{
    /// <summary>Returns the writes that restore the keys that still fit. The rows were unchecked meanwhile, so they are tested.</summary>
    public static List<KeyWrite> Restore(GatewayServices core, ImmutableArray<RemovedForeignKey> removed, TableDescriptor parent)
    {
        var writes = new List<KeyWrite>();
        foreach (var keys in removed.GroupBy(static one => one.Table, static one => one.Key))
        {
            if (InUse(core.View, keys.Key) is not { } child)
            {
                continue;
            }

            var next = keys.Aggregate(
                child.Info, (table, key) => ObstacleOf(key, table, parent) is null ? With(table, key, parent) : table);
            if (!ReferenceEquals(next, child.Info))
            {
                (next, var validation) = ForeignKeyValidations.OfRestored(core, IndexSteps.Newer(next), parent.Id);
                writes.AddRange([IndexRequests.Write(child, next), .. validation]);
            }
        }

        return writes;
    }

    /// <summary>Returns a table without its keys to other tables. See <see cref="DetachedTables"/>.</summary>
    public static TableDescriptor WithOnlyOwnKeys(TableDescriptor table) =>
        ForeignKeyStates.With(table, table.Spec.ForeignKeys.Where(key => key.Link!.Parent == table.Id));

    /// <summary>Compares the keys of a dropped table, and those that referred to it, with the keys after its undo.</summary>
    /// <remarks>A client that reads only the fields of an earlier version could not decode the reason for another name.</remarks>
    public static ImmutableArray<UndroppedForeignKey> Report(
        SystemView view, TableDescriptor kept, TableDescriptor table, byte fieldVersion)
    {
        var keys = kept.Spec.ForeignKeys.Where(static key => !key.IsTentative).Select(key => ReportOwn(view, key, table))
            .Concat(kept.RemovedForeignKeys.Select(removed => ReportReferrer(view, removed, table)));
        var keepsName = DroppedTables.PlainName(kept.Spec.Name) == table.Spec.Name;
        var otherName = fieldVersion >= (byte)ClusterVersion.Fourth ? ForeignKeyOutcome.OtherName : ForeignKeyOutcome.TableChanged;
        return [.. keys.Select(key => keepsName || key.Outcome == ForeignKeyOutcome.Restored ? key : key with { Outcome = otherName })];
    }

    private static UndroppedForeignKey ReportOwn(SystemView view, ForeignKeySpec key, TableDescriptor table)
    {
        if (Find(view, table, key) is { } restored)
        {
            return new(table.Spec.Name, restored, ForeignKeyOutcome.Restored);
        }

        var hasParent = InUse(view, key.Link!.Parent) is not null;
        return new(table.Spec.Name, key, hasParent ? ForeignKeyOutcome.TableChanged : ForeignKeyOutcome.TableDropped);
    }

    private static UndroppedForeignKey ReportReferrer(SystemView view, RemovedForeignKey removed, TableDescriptor parent)
    {
        if (InUse(view, removed.Table)?.Info is not { } child)
        {
            return new(removed.TableName, removed.Key, ForeignKeyOutcome.TableDropped);
        }

        return Find(view, child, removed.Key) is { } restored
            ? new(child.Spec.Name, restored, ForeignKeyOutcome.Restored)
            : new(child.Spec.Name, removed.Key, ObstacleOf(removed.Key, child, parent) ?? ForeignKeyOutcome.TableChanged);
    }

    private static ForeignKeyOutcome? ObstacleOf(ForeignKeySpec key, TableDescriptor child, TableDescriptor parent)
    {
        var all = ConstraintRules.WithPending(child);
        if (all.ForeignKeys.Any(other => other.Name == key.Name) || all.Checks.Any(check => check.Name == key.Name))
        {
            return ForeignKeyOutcome.NameTaken;
        }

        var fits = ForeignKeyRules.Fits(key, child, parent) && ConstraintRules.Check(With(child, key, parent)) is null;
        return fits ? null : ForeignKeyOutcome.TableChanged;
    }

    private static TableDescriptor With(TableDescriptor child, ForeignKeySpec key, TableDescriptor parent) =>
        ForeignKeyStates.With(child, child.Spec.ForeignKeys.Add(ForeignKeyRecords.WithNames(key, child, parent)));

    private static ForeignKeySpec? Find(SystemView view, TableDescriptor table, ForeignKeySpec key) => table.Spec.ForeignKeys
        .FirstOrDefault(one => one.Name == key.Name && one.Link!.Parent == TableSuccession.NewestOf(view, key.Link!.Parent));

    private static TableRecord? InUse(SystemView view, long table) =>
        TableSuccession.NewestOf(view, table) is var newest && view.Dropped.ContainsKey(newest) ? null : view.TableOf(newest);
}
