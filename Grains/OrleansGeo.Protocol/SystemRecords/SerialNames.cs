namespace OrleansGeo.Protocol;

/// <summary>
/// The names of the sequences of serial and identity columns, without their schema. A name is stored only if it is not
/// <c>table_column_seq</c>. Pure.
/// </summary>
internal static class SerialNames
{
    public static string Of(TableSpec table, ColumnSpec column) => column.SequenceName ?? UsualOf(table, column);

    public static string UsualOf(TableSpec table, ColumnSpec column) => $"{QualifiedNames.LocalOf(table.Name)}_{column.Name}_seq";

    /// <summary>Returns a column of a table whose sequence has a name.</summary>
    public static ColumnSpec With(TableSpec table, ColumnSpec column, string name) =>
        column with { SequenceName = name == UsualOf(table, column) ? null : name };

    /// <summary>Returns a changed table whose sequences have the names that they had before.</summary>
    public static TableDescriptor Kept(TableDescriptor before, TableDescriptor after)
    {
        return SequenceObjects.Is(after.Spec) || !before.Spec.Columns.Any(static one => one.Sequence is not null) ? after
            : after with { Spec = after.Spec with { Columns = [.. after.Spec.Columns.Zip(after.ColumnIds, Named)] } };

        ColumnSpec Named(ColumnSpec column, int id) =>
            column.Sequence is not null && before.ColumnIds.IndexOf(id) is >= 0 and var position
            && before.Spec.Columns[position] is { Sequence: not null } earlier
                ? With(after.Spec, column, Of(before.Spec, earlier))
                : column with { SequenceName = null };
    }
}
