using OrleansGeo.Expressions;

namespace OrleansGeo.Schema.Drafts;

/// <summary>Computes the tables after a change of a sequence of CREATE SEQUENCE: itself, and those that refer to it. Pure.</summary>
internal static class SequenceEdits
{
    /// <summary>Returns the tables that a change writes, or the error that refuses it.</summary>
    public static (TableInfo[] Tables, GeoError? Error) Apply(SystemView view, TableInfo sequence, SequenceChange change)
    {
        var name = sequence.Spec.Name;
        return change switch
        {
            SequenceChange.RenameSerial rename => RenameSerial(sequence, rename),
            _ when !SequenceObjects.Is(sequence.Spec) => ([], Successors.Changed),
            SequenceChange.Drop drop when sequence.Id != drop.Planned.Id => ([], Successors.Changed),
            SequenceChange.SetOptions set when sequence.Spec.Columns[0] != set.Planned => ([], Successors.Changed),
            SequenceChange.SetOptions set => ([WithOptions(sequence, set.Counter)], null),
            SequenceChange.SetOwner set => WithOwner(view, sequence, set.Owner),
            SequenceChange.Drop { Cascades: false } when FindUse(view, sequence) is { } use => ([], DefinitionErrors.Of(
                SqlStates.DependentObjects, "sequence-in-use",
                $"cannot drop sequence {name} because the default of {use} depends on it; use CASCADE to drop that too", "sql")),
            _ => ([.. Referring(view, sequence, name: null), DroppedTables.Kept(sequence)], null),
        };
    }

    /// <summary>Returns the tables that refer to a sequence, after it has got another name, or for null after its drop.</summary>
    public static TableInfo[] Referring(SystemView view, TableInfo sequence, string? name)
    {
        var former = sequence.Spec.Name;
        return Changed(view, sequence, (table, position) =>
        {
            var column = table.Spec.Columns[position];
            table = column.OwnedSequence == former ? Owning(table, position, name) : table;
            return SequenceObjects.UsedBy(column) != former ? table : ColumnChanges.Apply(
                table, new TableAlteration.SetDefault(column.Name, Datum.Null, name is null ? null : SequenceObjects.DefaultOf(name)));
        });
    }

    private static IEnumerable<TableInfo> TablesBeside(SystemView view, TableInfo sequence) => view.Tables.Values
        .Select(static table => table.Info).Where(table => table.Database == sequence.Database)
        .Where(static table => !UnfinishedTables.IsName(table.Spec.Name) && !DroppedTables.IsKeptName(table.Spec.Name))
        .Select(HeldTables.WithoutHold);

    private static string? FindUse(SystemView view, TableInfo sequence) => (
        from table in TablesBeside(view, sequence)
        from column in table.Spec.Columns
        where SequenceObjects.UsedBy(column) == sequence.Spec.Name
        select $"column {column.Name} of table {table.Spec.Name}").FirstOrDefault();

    private static TableInfo[] Changed(SystemView view, TableInfo sequence, Func<TableInfo, int, TableInfo> changeColumn) =>
    [
        .. from table in TablesBeside(view, sequence)
           let next = Enumerable.Range(0, table.Spec.Columns.Length).Aggregate(table, changeColumn)
           where !ReferenceEquals(next, table)
           select next,
    ];

    private static (TableInfo[], GeoError?) RenameSerial(TableInfo table, SequenceChange.RenameSerial rename) =>
        table.IndexOf(rename.Column) is >= 0 and var position && table.Spec.Columns[position] is { Sequence: not null } column
            ? ([WithColumn(table, position, SerialNames.With(table.Spec, column, rename.Name))], null)
            : ([], Successors.Changed);

    private static TableInfo WithOptions(TableInfo sequence, ColumnSpec counter) =>
        WithColumn(sequence, 0, counter with { SequenceGeneration = counter.SequenceGeneration + 1 });

    // The sequence gets a new version too, so that two transactions cannot each give it an owner.
    private static (TableInfo[], GeoError?) WithOwner(SystemView view, TableInfo sequence, (string Table, string Column)? owner)
    {
        var (name, isGiven) = (sequence.Spec.Name, owner is null);
        var tables = Changed(view, sequence, (table, position) =>
        {
            var column = table.Spec.Columns[position];
            var isOwner = owner == (table.Spec.Name, column.Name) && (column.OwnedSequence ?? name) == name;
            isGiven |= isOwner;
            return isOwner == (column.OwnedSequence == name) ? table : Owning(table, position, isOwner ? name : null);
        });
        return isGiven ? ([.. tables, IndexSteps.Newer(sequence)], null) : ([], Successors.Changed);
    }

    private static TableInfo Owning(TableInfo table, int position, string? sequence) =>
        WithColumn(table, position, table.Spec.Columns[position] with { OwnedSequence = sequence });

    private static TableInfo WithColumn(TableInfo table, int position, ColumnSpec column) =>
        IndexSteps.Newer(table) with { Spec = table.Spec with { Columns = table.Spec.Columns.SetItem(position, column) } };
}
