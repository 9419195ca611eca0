using OrleansGeo.Files;
using OrleansGeo.Files.Values;

namespace OrleansGeo.Api.Files;

/// <summary>Describes tables as the readers and writers of files need them.</summary>
internal static class FileTables
{
    public static FileTable Of(TableInfo table) =>
        new(table.Spec.Name, [.. table.ColumnIds.Select((_, at) => ColumnAt(table, at))], [.. table.Spec.PrimaryKey.Select(table.IndexOf)])
        {
            SelfReferences =
            [
                .. table.Spec.ForeignKeys.Where(key => key.ReferencedTable == table.Spec.Name).Select(key =>
                    new SelfReference([.. key.Columns.Select(table.IndexOf)], [.. key.ReferencedColumns.Select(table.IndexOf)])),
            ],
            HasConstraints = !table.Spec.Checks.IsEmpty || table.Spec.Indexes.Any(static index => index.Unique)
                || table.Spec.Columns.Any(static column => DeclaredType.IsDefined(column.SqlType)),
        };

    /// <summary>Returns the column at a position. The store fills in the region of a row, like a default.</summary>
    public static FileColumn ColumnAt(TableInfo table, int position)
    {
        var column = table.Spec.Columns[position];
        var isMaintained = column.GeneratedAs is not null || column.Name == (table.Spec.Locality as TableLocality.RegionalByRow)?.Column;
        var hasDefault = isMaintained || DeclaredType.HasDefault(column.SqlType)
            || column.Default is not null || column.DefaultFunction is not null || column.Sequence is not null;
        return new(column.Name, column.Type, column.Nullable && !table.IsKey(column.Name), hasDefault)
        {
            IsMaintained = isMaintained,
            FormerNames = table.HistoryOf(position)?.FormerNames ?? [],
            Declared = column.SqlType is { } declared ? DeclaredType.Parse(declared) : null,
            SequenceIncrement = column.Sequence?.Increment ?? 0,
            MayOwnSequence = column.OwnDefaultSequence is not null,
        };
    }
}
