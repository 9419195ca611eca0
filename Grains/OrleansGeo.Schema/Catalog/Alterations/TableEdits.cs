using OrleansGeo.Expressions;

namespace OrleansGeo.Schema;

/// <summary>
/// Computes the record of a table after one change that needs no look at its rows. Each method returns null, or the error that refuses the
/// change. Pure.
/// </summary>
internal static class TableEdits
{
    /// <summary>Returns a new table with a valid definition. It takes the ids of its partitions and indexes from a counter.</summary>
    public static TableDescriptor Create(DatabaseSpec database, TableSpec spec, ref long nextId)
    {
        var table = CatalogChanges.NewTable(nextId, database, spec);
        var firstIndex = table.Id + table.Partitions.Length;
        nextId = firstIndex + spec.Indexes.Length;
        return table with { IndexStates = [.. spec.Indexes.Select((_, i) => new IndexState(firstIndex + i, IndexPhase.Ready))] };
    }

    /// <summary>Adds columns. The inputs give the existing rows their values.</summary>
    public static GeoError? TryAddColumns(TableChange change, DefaultInputs inputs, ref TableDescriptor table)
    {
        if ((CatalogRules.Check(change, table, out var added) ?? CheckNoSequence(table)) is { } invalid)
        {
            return invalid;
        }

        var (firstId, defaults) = (table.NextColumnId(), table.AddedDefaults);
        foreach (var (i, column) in added.Index())
        {
            if (ColumnDefinitions.TryValueOfExistingRows(column, inputs, out var value) is { } unknown)
            {
                return unknown;
            }

            // Without an entry, a column that is not nullable has its constant default.
            var needsEntry = !value.IsNull && (column.Nullable || column.DefaultFunction is not null);
            defaults = needsEntry ? defaults.Add(new(firstId + i, value)) : defaults;
        }

        table = IndexSteps.Newer(table) with
        {
            Spec = table.Spec with { Columns = table.Spec.Columns.AddRange(added) },
            ColumnIds = table.ColumnIds.AddRange(Enumerable.Range(firstId, added.Length)),
            AddedDefaults = defaults,
        };
        return ConstraintRules.Check(table);
    }

    /// <summary>Makes an alteration. For a rename, the caller must check that the name is valid and free.</summary>
    public static GeoError? TryAlter(TableAlteration alteration, ref TableDescriptor table)
    {
        var before = table;
        var error = TryApply(alteration, ref table);
        table = error is null ? ColumnChanges.NoteHiddenDrops(before, SerialNames.Kept(before, table)) : table;
        return error;
    }

    /// <summary>Returns null unless a table is a sequence to which others refer. Only a draft changes these together with it.</summary>
    public static GeoError? CheckNoUsedSequence(SystemView view, TableDescriptor table)
    {
        var (objects, sequence) = (ObjectGraph.Of(view, table.Database), ObjectId.OfSequence(table.Id));
        return objects.DependentsOf(sequence).Concat(objects.OwnersOf(sequence)).FirstOrDefault() is not { } use ? null
            : DefinitionErrors.Of(
                SqlStates.DependentObjects, "sequence-in-use",
                $"the table {use.Record.Spec.Name} uses the sequence {table.Spec.Name}; use DROP SEQUENCE or ALTER SEQUENCE of SQL",
                "table");
    }

    private static GeoError? TryApply(TableAlteration alteration, ref TableDescriptor table) => alteration switch
    {
        TableAlteration.Rename rename => TryRename(rename.Name, ref table),
        TableAlteration.KeepVersions keep => TryKeepVersions(keep.Time, ref table),
        TableAlteration.DropFormerName drop => TryDropFormerName(drop.Name, ref table),
        _ when CheckNoSequence(table) is { } fixedForm => fixedForm,
        TableAlteration.DropCheck drop => TryDropCheck(drop.Name, ref table),
        TableAlteration.DropForeignKey drop => TryDropForeignKey(drop.Name, ref table),
        _ when ConstraintNames.IsRename(alteration) =>
            ConstraintNames.TryApply(table, alteration, out table) ?? ConstraintRules.Check(table),
        _ => ColumnRules.Check(table, alteration) ?? ConstraintRules.Check(table = ColumnChanges.Apply(table, alteration)),
    };

    private static GeoError? CheckNoSequence(TableDescriptor table) => !SequenceObjects.Is(table.Spec) ? null : DefinitionErrors.Of(
        Expressions.SqlStates.WrongObjectType, "bad-sequence", $"{table.Spec.Name} is a sequence; change it with ALTER SEQUENCE", "table");

    private static GeoError? TryRename(string name, ref TableDescriptor table)
    {
        var former = table.Spec.Name;
        table = IndexSteps.Newer(table) with
        {
            Spec = table.Spec with { Name = name },
            FormerNames = table.FormerNames.Remove(name).Add(former),
        };
        return table.FormerNames.Length > GeoLimits.FormerNamesMax ? ColumnRules.TooManyNames($"the table {former}") : null;
    }

    // No request depends on the setting, so the ranges need not reject the earlier definition.
    private static GeoError? TryKeepVersions(TimeSpan? time, ref TableDescriptor table)
    {
        table = table.Spec.KeepVersions == time ? table
            : table with { Spec = table.Spec with { KeepVersions = time }, SchemaVersion = table.SchemaVersion + 1 };
        return KeepVersionsRules.Check(time);
    }

    private static GeoError? TryDropFormerName(string name, ref TableDescriptor table)
    {
        if (!table.FormerNames.Contains(name))
        {
            return new(
                GeoErrorKind.NotFound, "former-name-not-found", $"{table.Spec.Name} has no former name {DatumText.Quote(name)}", "name");
        }

        table = IndexSteps.Newer(table) with { FormerNames = table.FormerNames.Remove(name) };
        return null;
    }

    private static GeoError? TryDropCheck(string name, ref TableDescriptor table)
    {
        if (!ConstraintRules.WithPending(table).Checks.Any(check => check.Name == name))
        {
            return new GeoError(GeoErrorKind.NotFound, "check-not-found", $"{table.Spec.Name} has no check {DatumText.Quote(name)}", "name")
                .WithState(SqlStates.UndefinedObject);
        }

        table = ConstraintRules.Without(IndexSteps.Newer(table), check => check.Name == name);
        return null;
    }

    private static GeoError? TryDropForeignKey(string name, ref TableDescriptor table)
    {
        var rest = table.Spec.ForeignKeys.RemoveAll(key => key.Name == name);
        if (rest.Length == table.Spec.ForeignKeys.Length)
        {
            return ForeignKeyRules.Missing(table, name);
        }

        table = ForeignKeyStates.With(IndexSteps.Newer(table), rest);
        return null;
    }
}
