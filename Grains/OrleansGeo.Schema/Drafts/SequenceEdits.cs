using OrleansGeo.Expressions;

namespace OrleansGeo.Schema.Drafts;

/// <summary>Computes the tables after a change of a sequence: itself, and those that refer to it. Pure.</summary>
internal static class SequenceEdits
{
    /// <summary>Returns the tables that a change writes, or the error that refuses it.</summary>
    public static (TableDescriptor[] Tables, GeoError? Error) Apply(SystemView view, TableDescriptor sequence, SequenceChange change) =>
        change switch
        {
            SequenceChange.RenameSerial rename => RenameSerial(sequence, rename),
            SequenceChange.WidenSerial widen => WidenSerial(sequence, widen),
            SequenceChange.SetOptions set when set.Planned.SequenceLimits is null => SetIdentity(sequence, set),
            _ when !SequenceObjects.Is(sequence.Spec) => ([], Successors.Changed),
            SequenceChange.Drop drop when sequence.Id != drop.Planned.Id => ([], Successors.Changed),
            SequenceChange.SetOptions set when sequence.Spec.Columns[0] != set.Planned => ([], Successors.Changed),
            SequenceChange.SetOptions set => ([WithOptions(sequence, set.Counter)], null),
            SequenceChange.SetOwner set => WithOwner(view, sequence, set),
            _ => Drop(ObjectGraph.Of(view, sequence.Database), sequence, ((SequenceChange.Drop)change).Cascades),
        };

    private static (TableDescriptor[], GeoError?) Drop(ObjectGraph objects, TableDescriptor sequence, bool cascades)
    {
        Dependency[] defaults = [.. objects.DependentsOf(ObjectId.Of(sequence))];
        if (defaults is [var first, ..] && !cascades)
        {
            var refusal = first.RefusalOf($"sequence {sequence.Spec.Name}");
            return ([], DefinitionErrors.Of(SqlStates.DependentObjects, "sequence-in-use", refusal, "sql"));
        }

        return ([.. Without(defaults.Concat(objects.OwnersOf(ObjectId.Of(sequence)))), DroppedTables.Kept(sequence)], null);
    }

    // Returns the tables that declare some defaults and owners, without them.
    private static IEnumerable<TableDescriptor> Without(IEnumerable<Dependency> dependencies) => dependencies
        .GroupBy(static one => one.Record.Id).Select(static all => all.Aggregate(HeldTables.WithoutHold(all.First().Record), Without));

    private static TableDescriptor Without(TableDescriptor table, Dependency dependency) => dependency.Dependent.Kind == ObjectKind.Default
        ? ColumnChanges.Apply(table, new TableAlteration.SetDefault(dependency.Column.Name, Datum.Null, null))
        : Owning(table, dependency.Position, owned => owned.Remove(dependency.Dependent.Id));

    private static (TableDescriptor[], GeoError?) RenameSerial(TableDescriptor table, SequenceChange.RenameSerial rename) =>
        table.IndexOf(rename.Column) is >= 0 and var position && table.Spec.Columns[position] is { Sequence: not null } column
            ? ([WithColumn(table, position, SerialNames.With(table.Spec, column, rename.Name))], null)
            : ([], Successors.Changed);

    private static (TableDescriptor[], GeoError?) WidenSerial(TableDescriptor table, SequenceChange.WidenSerial widen) =>
        table.Spec.Columns.IndexOf(widen.Planned) is >= 0 and var position
        && ColumnDefinitions.Check(widen.Planned with { SequenceType = widen.Type }, out var column) is null
            ? ([WithColumn(table, position, column)], null)
            : ([], Successors.Changed);

    // Earlier steps of the statement may have changed other parts of the column.
    private static (TableDescriptor[], GeoError?) SetIdentity(TableDescriptor table, SequenceChange.SetOptions set)
    {
        var (position, next) = (table.IndexOf(set.Planned.Name), set.Counter);
        if (table.Spec.Columns.ElementAtOrDefault(position) is not { } column
            || (column.Sequence, column.IdentityLimits) != (set.Planned.Sequence, set.Planned.IdentityLimits))
        {
            return ([], Successors.Changed);
        }

        column = column with
        {
            Sequence = next.Sequence,
            IdentityLimits = next.IdentityLimits,
            SequenceType = next.SequenceType,
            SequenceRestart = next.SequenceRestart,
            SequenceGeneration = column.SequenceGeneration + 1,
        };
        return ([WithColumn(table, position, column)], null);
    }

    private static TableDescriptor WithOptions(TableDescriptor sequence, ColumnSpec counter) =>
        WithColumn(sequence, 0, counter with { SequenceGeneration = counter.SequenceGeneration + 1 });

    // The sequence gets a new version too, so that two transactions cannot each give it an owner.
    private static (TableDescriptor[], GeoError?) WithOwner(SystemView view, TableDescriptor sequence, SequenceChange.SetOwner set)
    {
        var objects = ObjectGraph.Of(view, sequence.Database);
        var tables = Without(objects.OwnersOf(ObjectId.Of(sequence))).ToList();
        if (set.Owner is var (name, columnName))
        {
            var table = tables.Find(one => one.Spec.Name == name) ?? view.Tables.GetValueOrDefault((sequence.Database, name))?.Info;
            if (table?.IndexOf(columnName) is not (>= 0 and var position))
            {
                return ([], Successors.Changed);
            }

            tables.RemoveAll(one => one.Id == table.Id);
            tables.Add(Owning(HeldTables.WithoutHold(table), position, WithNew));
        }

        return ([.. tables, IndexSteps.Newer(sequence)], null);

        ImmutableArray<long> WithNew(ImmutableArray<long> owned)
        {
            var others = owned.RemoveAll(id => objects.FindSequence(id) is null);
            return others.Insert(set.IsFirst ? 0 : others.Length, sequence.Id);
        }
    }

    private static TableDescriptor Owning(TableDescriptor table, int position, Func<ImmutableArray<long>, ImmutableArray<long>> change) =>
        WithColumn(table, position, table.Spec.Columns[position].Owning(change(table.Spec.Columns[position].OwnedSequences)));

    private static TableDescriptor WithColumn(TableDescriptor table, int position, ColumnSpec column) =>
        IndexSteps.Newer(table) with { Spec = table.Spec with { Columns = table.Spec.Columns.SetItem(position, column) } };
}
