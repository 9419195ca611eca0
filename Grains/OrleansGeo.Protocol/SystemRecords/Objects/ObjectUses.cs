using OrleansGeo.Expressions;

namespace OrleansGeo.Protocol;

/// <summary>The <see cref="ObjectUse"/>s of records. A new kind of part adds its cases here. See docs/adr/0077. Pure.</summary>
internal static class ObjectUses
{
    /// <summary>Returns all that a record needs. A use ends with the column that has it.</summary>
    public static IEnumerable<ObjectUse> Of(TableDescriptor record) =>
        record.Spec.Uses.Where(use => use.User != UserKind.Column || record.ColumnIds.Contains(use.UserId))
            .Concat(record.Spec.Indexes.SelectMany(static index => index.Functions)).Concat(TypesIn(record))
            .Concat(UsesInTrees(record));

    /// <summary>Returns the links of all trees in a record.</summary>
    public static IEnumerable<TreeLink> LinksIn(TableDescriptor record) => TreesIn(record).SelectMany(static one => one.Tree.Links);

    /// <summary>Returns the functions, sequences and types that the trees in a record need.</summary>
    public static IEnumerable<ObjectUse> UsesInTrees(TableDescriptor record) =>
        from one in TreesIn(record)
        from link in one.Tree.Links
        where link.Kind != (int)LinkKind.Collation
        select new ObjectUse(link.Record, link.Part, one.User, one.Id)
        {
            IsOfSerial = link is { Kind: (int)LinkKind.Sequence, Part: not ObjectUse.Whole },
        };

    /// <summary>Returns the collations of CREATE COLLATION that a record has copies of, each with the part that has it.</summary>
    public static IEnumerable<(CollationSpec Collation, UserKind User, int Id)> CollationsIn(TableDescriptor record)
    {
        var ofColumns =
            from column in record.Spec.Columns.Zip(record.ColumnIds)
            let collation = record.Spec.Kind == RecordKind.Table ? DatabaseCollations.Of(column.First) : null
            where collation is not null
            select (collation, UserKind.Column, column.Second);
        var ofTrees =
            from one in TreesIn(record)
            from link in one.Tree.Links
            where link.Kind == (int)LinkKind.Collation
            select (DatabaseCollations.SpecOf(CollatedTypes.Parse($"text COLLATE {link.Name}")!.Collation!), one.User, one.Id);
        return ofColumns.Concat(ofTrees).Concat((record.Spec.View?.Collations ?? []).Select(static one => (one, UserKind.Record, 0)));
    }

    /// <summary>Returns the use of the object whose name fills a gap in the query of a view.</summary>
    public static ObjectUse UseOf(ViewName name, TableDescriptor record) => new(name.Record, name.Part)
    {
        IsOfSerial = record.Spec.Kind == RecordKind.Table && name is { Gap: ViewGap.Name or ViewGap.Regclass }
            && name.Part is not (ObjectUse.Whole or ObjectUse.PrimaryKey),
        Index = name.Gap == ViewGap.Regclass ? name.Alias : null,
    };

    /// <summary>Returns the check with an <see cref="ObjectUse.UserId"/>.</summary>
    public static CheckSpec CheckOf(TableDescriptor record, int id) => ChecksOf(record).ElementAt(id);

    /// <summary>Returns the indexes that have a use.</summary>
    public static IEnumerable<IndexSpec> IndexesWith(TableDescriptor record, ObjectUse use) => record.Spec.Indexes.Where(index =>
        index.Functions.Contains(use) || index.Trees.Any(tree => tree.Links.Any(link => link.Record == use.Record)));

    /// <summary>Returns the types that the columns of a table need, or the one that a domain is based on.</summary>
    public static IEnumerable<ObjectUse> TypesIn(TableDescriptor record)
    {
        // The column of the record of a type has that type itself.
        var isOfType = record.Spec.Kind == RecordKind.Type;
        for (var i = 0; i < record.Spec.Columns.Length; i++)
        {
            var copy = record.Spec.Columns[i].DefinedType ?? IdsInText(record.Spec.Columns[i].SqlType);
            if ((isOfType ? copy?.Base : copy?.Record) is { } id)
            {
                yield return isOfType ? new(id) : new(id, ObjectUse.Whole, UserKind.Column, record.ColumnIds[i]);
            }
        }
    }

    /// <summary>Returns some records, and then the views, routines and types that they need, directly or through each other.</summary>
    /// <param name="records">The records.</param>
    /// <param name="find">Returns the record with an identity, or null to leave it out.</param>
    public static List<TableDescriptor> WithNeeded(IEnumerable<TableDescriptor> records, Func<long, TableDescriptor?> find)
    {
        var found = records.ToList();
        var seen = found.Select(static record => record.Identity).ToHashSet();
        for (var i = 0; i < found.Count; i++)
        {
            var needed = Of(found[i]).Select(static use => use.Record).Where(seen.Add).Select(find).OfType<TableDescriptor>();
            found.AddRange(needed.Where(static record => record.Spec.Kind != RecordKind.Table));
        }

        return found;
    }

    /// <summary>True if a record has an <see cref="ObjectUse.Part"/>.</summary>
    public static bool HasPart(TableDescriptor record, int part) => part == ObjectUse.Whole || record.Spec.Kind switch
    {
        RecordKind.Routines => record.Spec.Routines.Any(routine => routine.Id == part),
        RecordKind.View => part <= record.Spec.View!.Columns.Length,
        _ => part == ObjectUse.PrimaryKey ? KeyOf(record).Any() : record.ColumnIds.Contains(part),
    };

    /// <summary>Returns the sorted ids of the columns of a primary key; none if SQL has dropped it.</summary>
    public static IEnumerable<int> KeyOf(TableDescriptor table)
    {
        var added = table.Spec.Indexes.FirstOrDefault(static index => index.Role == IndexRole.PrimaryKey);
        var names = added?.ColumnNames() ?? (table.Spec.PrimaryKeyName is "" ? [] : table.Spec.PrimaryKey);
        return names.Select(name => table.ColumnIds[table.IndexOf(name)]).Order();
    }

    /// <summary>Returns a definition without a routine or trigger, and without the uses of that.</summary>
    public static TableSpec Without(TableSpec record, UserKind kind, int id) => record with
    {
        Uses = record.Uses.RemoveAll(use => (use.User, use.UserId) == (kind, id)),
        Routines = record.Routines.RemoveAll(routine => kind == UserKind.Routine && routine.Id == id),
        Triggers = record.Triggers.RemoveAll(trigger => kind == UserKind.Trigger && trigger.Id == id),
    };

    /// <summary>Names the part of a record that has a use, such as "column mood of table people".</summary>
    public static string DescribeUser(TableDescriptor record, ObjectUse use) => use.User switch
    {
        UserKind.Trigger =>
            $"trigger {record.Spec.Triggers.First(one => one.Id == use.UserId).Name} on {RowlessObjects.Describe(record.Spec)}",
        UserKind.Index => $"index {IndexesWith(record, use).First().Name}",
        UserKind.Check => $"constraint {CheckOf(record, use.UserId).Name} on {RowlessObjects.Describe(record.Spec)}",
        UserKind.Default => $"the default of {Describe(record, use.UserId)}",
        _ => Describe(record, use.UserId),
    };

    /// <summary>Does the same for an <see cref="ObjectUse.Part"/>.</summary>
    public static string Describe(TableDescriptor record, int part)
    {
        var whole = SequenceObjects.Is(record.Spec) ? $"sequence {record.Spec.Name}" : RowlessObjects.Describe(record.Spec);
        if (part == ObjectUse.Whole || record.Spec.Kind != RecordKind.Table)
        {
            return whole;
        }

        return part == ObjectUse.PrimaryKey ? $"the primary key of {whole}"
            : $"column {record.Spec.Columns[record.ColumnIds.IndexOf(part)].Name} of {whole}";
    }

    // A type from before cluster version 4 has only its text.
    private static TypeCopy? IdsInText(string? declaration) => TypeDeclaration.NamedIn(declaration) is [.., var last] named
        ? new((long)last.Oid - TypeIdentity.FirstOid, named is [.., var below, _] ? (long)below.Oid - TypeIdentity.FirstOid : null, [])
        : null;

    private static IEnumerable<CheckSpec> ChecksOf(TableDescriptor record) =>
        record.Spec.Checks.Concat(record.PendingChecks.Select(static pending => pending.Check));

    private static IEnumerable<(ExpressionTree Tree, UserKind User, int Id)> TreesIn(TableDescriptor record)
    {
        foreach (var (number, check) in ChecksOf(record).Index().Where(static one => one.Item.Tree is not null))
        {
            yield return (check.Tree!, UserKind.Check, number);
        }

        foreach (var (column, id) in record.Spec.Columns.Zip(record.ColumnIds).Where(static one => one.First.Tree is not null))
        {
            yield return (column.Tree!, column.GeneratedAs is null ? UserKind.Default : UserKind.Column, id);
        }

        foreach (var routine in record.Spec.Routines)
        {
            foreach (var tree in routine.Defaults)
            {
                yield return (tree, UserKind.Routine, routine.Id);
            }
        }

        foreach (var trigger in record.Spec.Triggers.Where(static one => one.Tree is not null))
        {
            yield return (trigger.Tree!, UserKind.Trigger, trigger.Id);
        }

        foreach (var tree in record.Spec.Indexes.SelectMany(static index => index.Trees))
        {
            yield return (tree, UserKind.Index, 0);
        }
    }
}
