using OrleansGeo.Sql.Execution;
using OrleansGeo.Sql.Planning.Catalog;
using OrleansGeo.Sql.Planning.Plans;

namespace OrleansGeo.Sql.Catalog;

/// <summary>
/// Lets statements that read the past see the columns of that time. They keep the positions of today, by which rows are decoded. A column
/// that was added later gets no name. A column that was dropped later is appended, so that a statement that needs it can be refused.
/// Statements see them in the order of that time.
/// </summary>
/// <param name="bound">The consistency of the statements.</param>
/// <param name="oldest">They read at this timestamp or a later one; exactly at it once definitions are added.</param>
internal sealed class PastDefinitions(ReadBound bound, HlcTimestamp oldest)
{
    private readonly Dictionary<string, (long Id, TableRecord Stored, TableDescriptor Then)> _byName = new(StringComparer.Ordinal);

    public ReadBound Bound => bound;

    /// <summary>Returns the first column that a scan reads and that its table no longer has; null if there is none.</summary>
    public static string? DroppedIn(ScanNode scan)
    {
        var (table, stored) = (scan.Table, StoreCatalog.InfoOf(scan.Table).ColumnIds.Length);
        return stored == table.Columns.Length ? null
            : scan.Positions.Where(at => at >= stored && at < table.Columns.Length).Select(at => table.Columns[at].Name).FirstOrDefault();
    }

    /// <summary>Adds the definition of the table that a name meant.</summary>
    /// <param name="name">The name.</param>
    /// <param name="today">The table that it means now.</param>
    /// <param name="stored">The table that has the rows of that time: the same, or one that it has replaced.</param>
    /// <param name="then">The definition that this had.</param>
    public void Add(string name, TableRecord today, TableRecord stored, TableDescriptor then) =>
        _byName[name] = (today.Info.Id, stored, then);

    /// <summary>Returns the table that has the rows of a name at the timestamp, as far as that is known.</summary>
    public TableRecord StoredFor(string name, TableRecord today) =>
        _byName.TryGetValue(name, out var known) && known.Id == today.Info.Id && known.Stored.Info.Id != known.Id ? known.Stored : today;

    /// <summary>Returns the definition that a table or view had, under its present name.</summary>
    /// <exception cref="PastDefinitionNeededException">It has not been added yet.</exception>
    public TableDescriptor DefinitionOf(TableRecord today)
    {
        var name = today.Info.Spec.Name;
        var record = StoredFor(name, today);
        var then = oldest >= record.NamedSince ? record.Info : _byName.GetValueOrDefault(name).Then;
        if (then?.Id != record.Info.Id)
        {
            throw new PastDefinitionNeededException(bound, name, record);
        }

        return then with { Spec = then.Spec with { Name = name } };
    }

    /// <summary>Returns a table with the columns that it had.</summary>
    /// <exception cref="PastDefinitionNeededException">Its definition has not been added yet.</exception>
    public SqlTable Describe(string name, TableRecord record, SqlTable today)
    {
        if (oldest >= record.NamedSince || PlantedBug.Is(PastNames.BugTrustsNames))
        {
            return today;
        }

        var (now, then) = (record.Info, _byName.GetValueOrDefault(name).Then);
        if (then?.Id != now.Id)
        {
            throw new PastDefinitionNeededException(bound, name, record);
        }

        var kept = today.Columns.Zip(now.ColumnIds, (column, id) => then.ColumnIds.IndexOf(id) is >= 0 and var at
            ? column with { Name = then.Spec.Columns[at].Name, IsHidden = then.Spec.Columns[at].Hidden }
            : column with { Name = $"\0{id}", IsHidden = true });
        var dropped = then.Spec.Columns.Where((_, at) => !now.ColumnIds.Contains(then.ColumnIds[at]))
            .Select(static column => new SqlColumn(column.Name, RowLayout.TypeOf(column).Sql, true) { IsHidden = column.Hidden });
        int[] ids = [.. now.ColumnIds, .. then.ColumnIds.Except(now.ColumnIds)];
        var order = then.ColumnIds.Union(now.ColumnIds).Select(id => Array.IndexOf(ids, id));
        return today with { Columns = [.. kept, .. dropped], ColumnOrder = [.. order] };
    }

    /// <summary>Refuses plans that need a column, or a state of the system tables, that is gone.</summary>
    /// <exception cref="StoreFailedException">They need a dropped column.</exception>
    /// <exception cref="SqlException">They read definitions that have changed.</exception>
    public void Check(ImmutableArray<PreparedQuery> queries, SystemView view, string database)
    {
        foreach (var scan in queries.SelectMany(static query => query.Plan.Descendants()).OfType<ScanNode>())
        {
            if (DroppedIn(scan) is { } column)
            {
                throw new StoreFailedException(PastCatalog.OtherColumn(scan.Table.Name, column, oldest, "was dropped"));
            }
        }

        if (queries.Any(static query => query.ReadsDefinitions) && (view.Databases.GetValueOrDefault(database)?.Version > oldest
            || view.Tables.Values.Any(table => table.Info.Database == database && table.Version > oldest)))
        {
            throw new SqlException(
                SqlStates.FeatureNotSupported,
                $"the system tables show only today's definitions, which have changed after {oldest}");
        }
    }
}

/// <summary>The binder needs the definition that a table had at a timestamp, which only the gateway's thread can read.</summary>
internal sealed class PastDefinitionNeededException(ReadBound bound, string name, TableRecord table)
    : Exception("the statements need an earlier definition of a table")
{
    public string Name => name;

    public TableRecord Table => table;

    public ReadBound Bound => bound;
}
