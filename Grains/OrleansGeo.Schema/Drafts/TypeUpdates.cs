namespace OrleansGeo.Schema.Drafts;

/// <summary>Ends a statement by giving all users of its enums and domains their present definitions. Pure.</summary>
/// <param name="edits">The changes of the statement.</param>
/// <param name="database">Their database.</param>
internal sealed class TypeUpdates(CatalogEdits edits, string database)
{
    /// <summary>Test builds only: the existing rows are not tested for a new constraint of a domain.</summary>
    public const string BugTrustsRows = "types.trusts-rows";

    private ObjectGraph Objects => ObjectGraph.Of(edits.View, database);

    /// <summary>Returns null, or the error that refuses the statement.</summary>
    public GeoError? Apply()
    {
        var identities = edits.Changed.Values.Select(static record => record.Identity).Distinct().ToList();
        var seen = identities.ToHashSet();
        for (var i = 0; i < identities.Count; i++)
        {
            if (Objects.FindRecord(identities[i]) is not { } record)
            {
                continue;
            }

            if (Update(record) is { } error)
            {
                return error;
            }

            var uses = record.Spec.Kind == RecordKind.Type ? Objects.UsesOf(record.Identity) : [];
            identities.AddRange(uses.Select(static one => one.User.Identity).Where(seen.Add));
        }

        return null;
    }

    private GeoError? Update(TableDescriptor record)
    {
        var copies = new TypeCopies(Objects.FindRecord);
        var (changes, steps) = (copies.ChangesOf(record), new List<TableEdit>());
        for (var i = 0; i < changes.Length; i++)
        {
            var column = record.Spec.Columns[i];
            if (changes[i] is not { } next || TypeRecords.In(column) is not { } copy)
            {
                continue;
            }

            if (!TypeCopies.KeepsValues(copy, next))
            {
                return TypeLinks.Changed(record, column);
            }

            if (record.Spec.Kind == RecordKind.Table && !TypeCopies.MeetsConstraints(copy, next) && !PlantedBug.Is(BugTrustsRows))
            {
                steps.Add(new(TypeChanges.RequestFor(new(database, record.Spec.Name), column.WithType(next))));
                changes[i] = null;
            }
        }

        // A statement that was planned on an earlier catalog has not renamed the label in this record.
        var inExpressions = copies.ChangesInExpressions(record).ToList();
        if (inExpressions.Exists(static one => !TypeCopies.KeepsValues(one.Copy, one.Next)))
        {
            return Successors.Changed;
        }

        if (Array.Exists(changes, static type => type is not null) || inExpressions.Count > 0)
        {
            steps.Insert(0, new(new DefinitionChange(record, copies.Updated(record, changes))));
        }

        return steps.Select(edits.Apply).FirstOrDefault(static error => error is not null);
    }
}
