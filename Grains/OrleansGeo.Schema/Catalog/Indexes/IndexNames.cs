namespace OrleansGeo.Schema;

/// <summary>
/// Gives free names to the indexes of tables that are copied, restored or brought back. For SQL, the tables and indexes of a schema share
/// their names. REST and the SDK find an index by its table and its name, so the indexes that they have made keep theirs. Pure.
/// </summary>
internal sealed class IndexNames(SystemView view, string database, params IEnumerable<string> newTables)
{
    private readonly HashSet<string> _taken = view.Tables.Values.Select(static table => table.Info)
        .Where(table => table.Database == database && !UnfinishedTables.IsName(table.Spec.Name))
        .SelectMany(static table => NamesOf(table.Spec)).Concat(newTables).ToHashSet(StringComparer.Ordinal);

    // Indexes that shared a name in a backup share it again.
    private readonly HashSet<string> _returned = new(StringComparer.Ordinal);

    /// <summary>Returns a table in which each name that is taken has the first number that makes it free, as in PostgreSQL.</summary>
    /// <param name="table">The table.</param>
    /// <param name="keepsIndexes">Only constraints get numbers, because programs know the table with its indexes.</param>
    public TableSpec Take(TableSpec table, bool keepsIndexes = false)
    {
        var isOfSql = table.PrimaryKeyName is not null || table.Columns.Any(one => one.Hidden && table.PrimaryKey.Contains(one.Name));
        string[] own = [.. NamesOf(table).Select(QualifiedNames.LocalOf), .. table.Checks.Select(static check => check.Name),
            .. table.ForeignKeys.Select(static key => key.Name)];
        var named = table with
        {
            PrimaryKeyName = table.PrimaryKeyName is { Length: > 0 } name ? Free(name) : table.PrimaryKeyName,
            Indexes = [.. table.Indexes.Select(index => MayChange(index) ? index with { Name = Free(index.Name) } : index)],
        };
        _taken.UnionWith(NamesOf(named));
        _returned.UnionWith(NamesOf(named).Intersect(NamesOf(table)));
        return named;

        bool MayChange(IndexSpec index) => index.Role != IndexRole.Index
            || (isOfSql && !keepsIndexes && !_returned.Contains(QualifiedNames.Beside(table.Name, index.Name)));

        string Free(string wanted) => Enumerable.Range(0, int.MaxValue).Select(number => Numbered(wanted, number == 0 ? "" : $"{number}"))
            .First(one => (one == wanted || !own.Contains(one)) && _taken.Add(QualifiedNames.Beside(table.Name, one)));
    }

    private static string Numbered(string name, string number) => NameLength.Truncate(name, NameLength.BytesMax - number.Length) + number;

    private static IEnumerable<string> NamesOf(TableSpec table) => table.Indexes.Select(static index => index.Name).Append(table.KeyName())
        .Select(name => QualifiedNames.Beside(table.Name, name)).Append(table.Name);
}
