using OrleansGeo.Expressions;

namespace OrleansGeo.Schema.Drafts;

/// <summary>Computes the record of the table that replaces another one. Columns keep their ids, and all else gets new ones. Pure.</summary>
internal static class Successors
{
    /// <summary>The error if a table is not as it was when its replacement was planned. The statement can be planned again.</summary>
    public static GeoError Changed { get; } = DefinitionErrors.Of(
        SqlStates.SerializationFailure, "table-changed", "another statement has changed the table; nothing was done", "table");

    /// <summary>Returns the most ids that a replacement takes: for partitions, indexes, and the numbers of rows.</summary>
    public static int IdsOf(TableReplacement change, DatabaseSpec database) => database.Regions.Length + change.Planned.Partitions.Length
        + ((change as TableReplacement.Rewrite)?.Spec ?? change.Planned.Spec).Indexes.Length + 1;

    /// <summary>Returns the work that fills the successor of a table, or the reason why it cannot have one.</summary>
    public static (RowWork.Replace? Work, GeoError? Error) Plan(
        SystemView view, DatabaseSpec database, TableDescriptor table, TableReplacement change, ref long nextId)
    {
        if (!IsAsPlanned(view, table, change))
        {
            return (null, Changed);
        }

        var (spec, origins) = change is TableReplacement.Rewrite rewrite
            ? (TableLocalityChanges.Apply(SpecOf(table, rewrite), rewrite.Move), rewrite.Origins)
            : (table.Spec, OriginsOf(table, (TableReplacement.Truncate)change));
        if (change is TableReplacement.Rewrite && CatalogRules.Check(spec, database, out spec) is { } invalid)
        {
            return (null, invalid);
        }

        var empty = TableGoals.Raise(view, database, Empty(database, table, spec, ref nextId));
        var successor = ColumnChanges.NoteHiddenDrops(table, WithColumns(empty, table, origins));
        return (new(successor, table, origins, NumberIndex: nextId++) { CopiesRows = change is TableReplacement.Rewrite }, null);
    }

    /// <summary>Returns the valid foreign keys from or to the converted columns of a successor that a view has.</summary>
    public static (long Table, string Name)[] ConvertedKeysOf(SystemView view, RowWork.Replace work)
    {
        var table = view.TableOf(work.Table.Id)!.Info;
        var converted = table.ColumnIds.Where((_, i) => work.Origins[i].Conversion is not null).ToHashSet();
        var own = table.Spec.ForeignKeys.Where(key => key.Valid && converted.Overlaps(key.Link!.ColumnIds));
        var others = ForeignKey.AllTo(view, table).Where(key => key.Spec.Valid && converted.Overlaps(key.Spec.Link!.ParentColumnIds));
        return [.. own.Select(key => (table.Id, key.Name)).Union(others.Select(static key => (key.Child.Id, key.Spec.Name)))];
    }

    private static bool IsAsPlanned(SystemView view, TableDescriptor table, TableReplacement change)
    {
        var (planned, along) = (change.Planned, (change as TableReplacement.Truncate)?.Along);
        return (table.Id, table.Spec.PrimaryKeyName, table.Partitions.Length)
                == (planned.Id, planned.Spec.PrimaryKeyName, planned.Partitions.Length)
            && table.Spec.Columns.SequenceEqual(planned.Spec.Columns) && table.ColumnIds.SequenceEqual(planned.ColumnIds)
            && ConstraintRules.WithPending(table).Checks.SequenceEqual(ConstraintRules.WithPending(planned).Checks)
            && IndexesOf(table).SequenceEqual(IndexesOf(planned))
            && (along is null || ForeignKey.To(view, table).All(key => along.Contains(key.Child.Identity)));

        static IEnumerable<(string, long)> IndexesOf(TableDescriptor one) =>
            one.Spec.Indexes.Zip(one.IndexStates, static (index, state) => (index.Name, state.Id));
    }

    private static TableSpec SpecOf(TableDescriptor table, TableReplacement.Rewrite rewrite) => rewrite.RenamesLabel
        ? SpecOf(table, rewrite.Spec) with { Triggers = rewrite.Spec.Triggers, Locality = rewrite.Spec.Locality }
        : SpecOf(table, rewrite.Spec);

    private static TableSpec SpecOf(TableDescriptor table, TableSpec next) => table.Spec with
    {
        Columns = next.Columns,
        PrimaryKey = next.PrimaryKey,
        PrimaryKeyName = next.PrimaryKeyName,
        Indexes = next.Indexes,
        Checks = next.Checks,

        // An earlier step may have dropped a trigger. The conditions of the others follow the columns.
        Triggers = [.. table.Spec.Triggers.Select(one => next.Triggers.FirstOrDefault(other => other.Id == one.Id, one))],

        // The statement may have renamed a hidden region column.
        Locality = table.Spec.Locality is TableLocality.RegionalByRow byRow && next.Locality is TableLocality.RegionalByRow named
            ? byRow with { Column = named.Column }
            : table.Spec.Locality,
    };

    private static ImmutableArray<ColumnOrigin> OriginsOf(TableDescriptor table, TableReplacement.Truncate truncate) =>
        [.. table.ColumnIds.Select((_, position) => new ColumnOrigin(position) { KeepsCounter = !truncate.RestartsSequences })];

    // Rows of a region that the database has dropped stay in a partition that accepts no new ones.
    private static TableDescriptor Empty(DatabaseSpec database, TableDescriptor table, TableSpec spec, ref long nextId)
    {
        var empty = CatalogChanges.NewTable(nextId, database, spec);
        var next = nextId + empty.Partitions.Length;
        var left = spec.Locality is not TableLocality.RegionalByRow ? []
            : table.Partitions.Select(static one => one.Region).Where(static region => region.Length > 0).Except(database.Regions);
        var successor = empty with
        {
            Partitions = [.. empty.Partitions, .. left.Select(region => new TablePartition(next++, region) { TakesRows = false })],
            IndexStates = [.. spec.Indexes.Select(_ => new IndexState(next++, IndexPhase.Ready))],
            FormerNames = table.FormerNames,
            Origins = table.Origins,
            SchemaVersion = table.SchemaVersion + 1,

            // Others never see a successor that its own transaction replaces.
            Lineage = table.Lineage?.FilledAt == HlcTimestamp.Zero ? table.Lineage : new(table.Identity, table.Id, HlcTimestamp.Zero),
        };
        nextId = next;
        return TableSuccession.Relinked(successor, table.Id, successor.Id);
    }

    private static TableDescriptor WithColumns(TableDescriptor successor, TableDescriptor table, ImmutableArray<ColumnOrigin> origins)
    {
        var nextId = table.NextColumnId();
        ImmutableArray<int> ids = [.. origins.Select(origin => origin.Position < 0 ? nextId++ : table.ColumnIds[origin.Position])];
        return successor with
        {
            Spec = successor.Spec with { Columns = [.. successor.Spec.Columns.Zip(origins, WithCounter)] },
            ColumnIds = ids,
            HighestDroppedColumnId = ids.Contains(nextId - 1) ? 0 : nextId - 1,
            ColumnHistories = [.. successor.Spec.Columns.Zip(origins, HistoryOf).OfType<ColumnHistory>()],
        };

        static ColumnSpec WithCounter(ColumnSpec column, ColumnOrigin origin) => column.Sequence is not null && origin.KeepsCounter ? column
            : column with { SequenceGeneration = column.SequenceGeneration + (column.Sequence is null ? 0 : 1), SequenceRestart = null };

        // Clients of REST may still use former names and types. A key accepts only its own type.
        ColumnHistory? HistoryOf(ColumnSpec column, ColumnOrigin origin) =>
            (origin.Position < 0 ? null : table.HistoryOf(origin.Position)) is not { } history ? null
            : origin.KeepsValues && !successor.IsKey(column.Name) ? history
            : history.FirstName is null ? null
            : history with { FormerType = null, ReturnsFormerType = false };
    }
}
