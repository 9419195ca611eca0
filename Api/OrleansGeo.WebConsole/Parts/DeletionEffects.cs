namespace OrleansGeo.WebConsole.Parts;

/// <summary>Finds the tables that the deletion of a row can reach through foreign keys. It reads no rows. Pure.</summary>
internal static class DeletionEffects
{
    private static readonly (ForeignKeyAction Action, string Heading)[] s_headings =
    [
        (ForeignKeyAction.Cascade, "Rows that refer to it are deleted too, in:"),
        (ForeignKeyAction.SetNull, "References become null in:"),
        (ForeignKeyAction.Restrict, "The deletion is refused if a reference remains in:"),
    ];

    /// <summary>Returns the question that the viewer must confirm.</summary>
    public static string Question(TableSpec table, IEnumerable<TableSpec> tables)
    {
        var effects = Find(table, Reference.ByParent(tables)).Distinct().ToLookup(static one => one.Action, static one => one.Place);
        var parts = s_headings.Where(one => effects.Contains(one.Action))
            .Select(one => string.Join("\n• ", effects[one.Action].Prepend(one.Heading)));
        return string.Join("\n\n", parts.Prepend("Delete this row?"));
    }

    // A step has the columns that become null, or none for deleted rows. Each key is followed once for each kind, so cycles end.
    private static IEnumerable<(ForeignKeyAction Action, string Place)> Find(TableSpec table, ILookup<string, Reference> references)
    {
        var steps = new Queue<(TableSpec Table, ImmutableArray<string> Nulled, bool IsFirst)>([(table, [], true)]);
        var followed = new HashSet<(string Table, string Key, bool IsDeleted)>();
        while (steps.TryDequeue(out var step))
        {
            var (parent, nulled, isFirst) = step;
            foreach (var reference in references[parent.Name])
            {
                var (child, key) = reference;
                var isReached = nulled.IsEmpty || reference.ColumnsOf(parent).Intersect(nulled, StringComparer.Ordinal).Any();
                if (!isReached || !followed.Add((child.Name, key.Name, nulled.IsEmpty)))
                {
                    continue;
                }

                var action = ActionOf(reference, isDeleted: nulled.IsEmpty);
                var columns = action == ForeignKeyAction.SetNull ? $" ({string.Join(", ", key.Columns)})" : "";
                yield return (action, $"{child.Name}{columns}{(isFirst ? "" : $", through {parent.Name}")}");
                if (action != ForeignKeyAction.Restrict)
                {
                    steps.Enqueue((child, action == ForeignKeyAction.SetNull ? key.Columns : [], false));
                }
            }
        }
    }

    // ON UPDATE CASCADE passes a null on. A column that cannot be null refuses it. Disabled triggers run no action.
    private static ForeignKeyAction ActionOf(Reference reference, bool isDeleted)
    {
        var (child, key) = reference;
        var takesNull = child.Columns.Where(column => key.Columns.Contains(column.Name, StringComparer.Ordinal))
            .All(column => column.Nullable && !child.PrimaryKey.Contains(column.Name, StringComparer.Ordinal));
        return (isDeleted ? key.OnDelete : key.OnUpdate) switch
        {
            _ when key.IsParentDisabled => ForeignKeyAction.Restrict,
            ForeignKeyAction.Cascade when isDeleted => ForeignKeyAction.Cascade,
            ForeignKeyAction.Cascade or ForeignKeyAction.SetNull when takesNull => ForeignKeyAction.SetNull,
            _ => ForeignKeyAction.Restrict,
        };
    }
}
