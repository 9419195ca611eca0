namespace OrleansGeo.Schema;

/// <summary>
/// Computes the record of a table after a change of a column. No row is rewritten, so every stored version must keep its meaning: ids are
/// never reused, the value of a column in rows that do not store it stays the same, and a type only gets wider. Pure.
/// </summary>
internal static class ColumnChanges
{
    /// <summary>Test builds only: a new column gets the id of a dropped one.</summary>
    public const string BugReusesId = "columns.reuses-id";

    /// <summary>Test builds only: a restarted sequence continues with its earlier counter.</summary>
    public const string BugKeepsCounter = "sequences.restart-keeps-counter";

    /// <summary>Returns the table after an alteration that <see cref="ColumnRules"/> allows.</summary>
    public static TableDescriptor Apply(TableDescriptor table, TableAlteration alteration)
    {
        var position = table.IndexOf(ColumnRules.ColumnOf(alteration));
        var (column, next) = (table.Spec.Columns[position], IndexSteps.Newer(table));
        return alteration switch
        {
            TableAlteration.DropColumn => TableHistory.KeepColumns(table, Drop(ConstraintRules.WithoutUses(next, column.Name), position)),
            TableAlteration.DropFormerColumnName drop => TableHistory.KeepColumns(
                table, WithHistory(next, position, history => history with { FormerNames = history.FormerNames.Remove(drop.Name) })),
            TableAlteration.RenameColumn rename => rename.Name == column.Name ? next : Rename(next, position, rename.Name),
            TableAlteration.SetDefault set => TableHistory.KeepColumns(table, WithColumn(next, position, Normal(WithDefault(column, set)))),
            TableAlteration.SetSequence set => TableHistory.KeepColumns(table, WithColumn(next, position, WithSequence(column, set))),
            TableAlteration.RestartSequence restart => WithColumn(next, position, Restarted(column, restart.Value)),
            TableAlteration.SetHidden set => WithColumn(next, position, column with { Hidden = set.IsHidden }),
            TableAlteration.WidenColumn widen => widen.Type == column.Type ? next : Widen(next, position, widen.Type),
            TableAlteration.DropFormerType => WithHistory(next, position, static history => history with { ReturnsFormerType = false }),
            _ => EndNullCheck(table, position, isNullable: true),
        };
    }

    /// <summary>Returns a column with another default.</summary>
    public static ColumnSpec WithDefault(ColumnSpec column, TableAlteration.SetDefault set) => column with
    {
        Default = set.Value.IsNull ? null : DatumWidening.To(column.Type, set.Value),
        DefaultFunction = set.Function,
        UsedSequence = null,
        Tree = column.GeneratedAs is null ? set.Tree : column.Tree,
    };

    /// <summary>Returns a column with another sequence, or with none.</summary>
    public static ColumnSpec WithSequence(ColumnSpec column, TableAlteration.SetSequence set)
    {
        var next = column with
        {
            Sequence = set.Sequence,
            SequenceGeneration = column.SequenceGeneration + ((column.Sequence is null) == (set.Sequence is null) ? 0 : 1),
            SequenceRestart = set.Sequence is null ? null : column.SequenceRestart,
        };
        var isSame = set.Sequence is { Kind: var kind } && (kind == SequenceKind.Serial) == (column.Sequence?.Kind == SequenceKind.Serial);
        return isSame ? next : next with { SequenceType = null, IdentityLimits = null, SequenceComment = null };
    }

    /// <summary>Returns a changed table that remembers the hidden columns which it has lost, with this change or earlier.</summary>
    public static TableDescriptor NoteHiddenDrops(TableDescriptor before, TableDescriptor after) => after with
    {
        DroppedHiddenIds =
            before.DroppedHiddenIds.AddRange(before.ColumnIds.Where((_, i) => before.Spec.Columns[i].Hidden).Except(after.ColumnIds)),
    };

    /// <summary>Returns a table in whose column no null can be written, while an operation checks the existing rows.</summary>
    public static TableDescriptor BeginNullCheck(TableDescriptor table, int position, string operation) => TableHistory.KeepColumns(
        table, WithHistory(IndexSteps.Newer(table), position, history => history with { NullCheck = operation }));

    /// <summary>Returns a table whose column is not being checked.</summary>
    public static TableDescriptor EndNullCheck(TableDescriptor table, int position, bool isNullable) => WithColumn(
        WithHistory(IndexSteps.Newer(table), position, static history => history with { NullCheck = null }),
        position,
        table.Spec.Columns[position] with { Nullable = isNullable });

    // A new counter makes the restart one write of the catalog, which a repeated request cannot execute twice.
    private static ColumnSpec Restarted(ColumnSpec column, long value) => column with
    {
        SequenceGeneration = column.SequenceGeneration + (PlantedBug.Is(BugKeepsCounter) ? 0 : 1),
        SequenceRestart = value,
    };

    private static ColumnSpec Normal(ColumnSpec valid) => ColumnDefinitions.Check(valid, out var normal) is null ? normal : valid;

    private static TableDescriptor Drop(TableDescriptor table, int position)
    {
        var id = table.ColumnIds[position];
        return table with
        {
            Spec = table.Spec with { Columns = table.Spec.Columns.RemoveAt(position) },
            ColumnIds = table.ColumnIds.RemoveAt(position),
            AddedDefaults = table.AddedDefaults.RemoveAll(value => value.ColumnId == id),
            ColumnHistories = table.ColumnHistories.RemoveAll(history => history.ColumnId == id),
            PendingType = table.PendingType?.ColumnId == id ? null : table.PendingType,
            HighestDroppedColumnId = PlantedBug.Is(BugReusesId) ? 0 : Math.Max(table.HighestDroppedColumnId, id),
        };
    }

    private static TableDescriptor Rename(TableDescriptor table, int position, string name)
    {
        var (spec, former) = (table.Spec, table.Spec.Columns[position].Name);
        var renamed = table with
        {
            Spec = spec with
            {
                Columns = spec.Columns.SetItem(position, spec.Columns[position] with { Name = name }),
                PrimaryKey = InList(spec.PrimaryKey),
                Indexes = [.. spec.Indexes.Select(InIndex)],
                Locality = spec.Locality is TableLocality.RegionalByRow byRow ? InLocality(byRow) : spec.Locality,
            },
        };
        return WithHistory(TableExpressions.Follow(spec, renamed, static (_, tree) => tree), position, history => history with
        {
            FormerNames = history.FormerNames.Remove(name).Add(former),
            FirstName = history.FirstName ?? former,
        });

        ImmutableArray<string> InList(ImmutableArray<string> columns) => [.. columns.Select(one => one == former ? name : one)];

        IndexSpec InIndex(IndexSpec index) => index with
        {
            Columns = [.. index.Columns.Select(InPart)],
            Storing = InList(index.Storing),
        };

        string InPart(string part) =>
            !IndexSpec.IsExpression(part) && IndexSpec.ColumnOf(part) == former ? IndexSpec.WithColumn(part, name) : part;

        TableLocality InLocality(TableLocality.RegionalByRow locality) => locality with
        {
            Column = locality.Column == former ? name : locality.Column,
            As = locality.As is { } rule ? new([.. rule.Cases.Select(InCase)]) : null,
        };

        RegionCase InCase(RegionCase one) =>
            one with { When = [.. one.When.Select(test => test.Column == former ? test with { Column = name } : test)] };
    }

    /// <summary>Returns a table whose column stores a wider type, without a declared one.</summary>
    public static TableDescriptor Widen(TableDescriptor table, int position, DatumType type)
    {
        var column = table.Spec.Columns[position] with { SqlType = null };
        return WithColumn(
            WithHistory(table, position, history => history with { FormerType = column.Type, ReturnsFormerType = true }),
            position,
            column with { Type = type, Default = column.Default is { } value ? DatumWidening.To(type, value) : null });
    }

    /// <summary>Returns a table with another definition of a column. Rows that do not store the column keep their value.</summary>
    public static TableDescriptor WithColumn(TableDescriptor table, int position, ColumnSpec column)
    {
        var missing = DatumWidening.To(column.Type, RowLayout.Of(table).Missing(position));
        var entry = new ColumnValue(table.ColumnIds[position], missing, KeepsNull: missing.IsNull);
        return table with
        {
            Spec = table.Spec with { Columns = table.Spec.Columns.SetItem(position, column) },
            AddedDefaults = table.IsKey(column.Name) ? table.AddedDefaults
                : [.. table.AddedDefaults.Where(one => one.ColumnId != entry.ColumnId).Append(entry).OrderBy(static one => one.ColumnId)],
        };
    }

    private static TableDescriptor WithHistory(TableDescriptor table, int position, Func<ColumnHistory, ColumnHistory> change)
    {
        var history = change(table.HistoryOf(position) ?? new(table.ColumnIds[position]));
        var others = table.ColumnHistories.RemoveAll(one => one.ColumnId == history.ColumnId);
        return table with
        {
            ColumnHistories = history is { FirstName: null, FormerType: null, NullCheck: null } ? others : others.Add(history),
        };
    }
}
