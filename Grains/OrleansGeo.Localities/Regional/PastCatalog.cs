using OrleansGeo.Expressions;
using OrleansGeo.Sql;

namespace OrleansGeo.Localities;

/// <summary>The meaning of the name of a table at an earlier timestamp.</summary>
/// <param name="Then">The definition that the table had; null if the name did not mean it.</param>
/// <param name="Error">The reason why there is no definition.</param>
internal readonly record struct PastTable(TableDescriptor? Then, GeoError? Error)
{
    /// <summary>True if the name meant no table at all.</summary>
    public bool WasUnused { get; init; }
}

/// <summary>
/// Finds out what the name of a table meant at an earlier timestamp, from the old versions of the catalog. They are kept as long as those
/// of any table, and every node has them. Only a timestamp before <see cref="TableRecord.NamedSince"/> needs this.
/// </summary>
internal sealed class PastCatalog(GatewayServices core, FixedTimestampReads fixedReads)
{
    /// <summary>Test builds only: the name of a table means none from the timestamp of its drop on.</summary>
    public const string BugFreesDroppedName = "past.frees-dropped-name";

    /// <summary>Test builds only: the rows of a draft are read with the definitions from before it.</summary>
    public const string BugIgnoresDrafts = "drafts.past-ignores-commit";

    private const int DroppedTablesMax = 64;

    /// <summary>Returns the definition that a table had then, or an error if the name did not mean this table.</summary>
    /// <param name="scope">The state of the request.</param>
    /// <param name="name">The name in the request.</param>
    /// <param name="table">The table that it means now.</param>
    /// <param name="when">The timestamp.</param>
    public async Task<PastTable> FindAsync(RequestState scope, TableRef name, TableDescriptor table, ReadBound.At when)
    {
        var part = scope.Fork();
        var pin = new FixedReadTimestamp(when.Timestamp, when.LocalOnly, string.Empty, 0, when.Timestamp.WallMillis);
        var found = await FindAsync(part, name, table.Id, pin);
        if (found.Error is not { Kind: >= GeoErrorKind.Overloaded } && DraftCommit.IsAnyBetween(core.View, pin.At)
            && !PlantedBug.Is(BugIgnoresDrafts))
        {
            found = await FindInDraftAsync(part, name, table.Id, pin) ?? found;
        }

        scope.Cost.AddHops(part.Cost.Path);
        return found;
    }

    /// <summary>The error for a read that would show a column under a name that it did not have at the timestamp.</summary>
    public static GeoError OtherColumn(string table, string column, HlcTimestamp at, string why) => new(
        GeoErrorKind.Unprocessable, "column-not-at-timestamp",
        $"the column {column} of {table} {why} after {at}; read at a later time, or copy the table as of that moment", "Geo-Consistency",
        Facts: FactsOf(table, at).Add(SqlFacts.Column, column).Add(SqlFacts.State, SqlStates.UndefinedColumn));

    /// <summary>The error for a read of the predecessor of a table, whose key or names of columns differ from those of today.</summary>
    public static GeoError OtherForm(TableDescriptor table, TableDescriptor former, HlcTimestamp at) => new(
        GeoErrorKind.Unprocessable, "table-not-at-timestamp",
        $"{table.Spec.Name} was rewritten or truncated after {at}, and its key or its columns have changed; read {former.Spec.Name}",
        "Geo-Consistency",
        Facts: FactsOf(table.Spec.Name, at).Add("nowTable", former.Spec.Name).Add("nowDatabase", former.Database));

    private static ImmutableSortedDictionary<string, string> FactsOf(string table, HlcTimestamp at) =>
        ImmutableSortedDictionary<string, string>.Empty.Add(SqlFacts.Table, table).Add("timestamp", at.ToString());

    private static TableDescriptor? Decode(FoundValue found) =>
        found.Value is { } bytes ? SystemRecords.DecodeTable(bytes, found.Version).Info : null;

    private async Task<PastTable> FindAsync(RequestState scope, TableRef name, long id, FixedReadTimestamp pin)
    {
        ImmutableArray<Key> keys =
        [
            SystemKeys.Table(name.Database, name.Table), SystemKeys.FormerTableName(name.Database, name.Table), SystemKeys.Dropped(id),
            .. DroppedWithName(name).Select(SystemKeys.Dropped),
        ];
        var end = await fixedReads.AskAsync(scope, keys[0], before: false, pin, new RangeOperation.Get(keys, pin.At));
        if (end.Outcome is not RangeOutcome.Found { Values: [var named, var former, var dropped, .. var others] })
        {
            return new(null, end.Error ?? CatalogReader.Unexpected(end.Outcome));
        }

        // The name of a dropped table has its id, so it means that table at every time.
        var (isKept, then) = (DroppedTables.IsKeptName(name.Table), Decode(named));
        then ??= isKept ? Decode(dropped) : null;
        var meant = then?.Id ?? (former.Value is { } owner ? SystemRecords.DecodeNextId(owner) : null);
        if (then is null && (isKept || meant == id))
        {
            (then, var error) = await SearchAsync(scope, name.Database, id, pin);
            if (error is not null)
            {
                return new(null, error);
            }
        }

        // The last writes of a dropped table can have later timestamps than its drop. So its name is not unused until it is given again.
        meant ??= PlantedBug.Is(BugFreesDroppedName) ? null : others.Select(Decode).FirstOrDefault(static table => table is not null)?.Id;
        return then?.Id == id ? new(then, null) : new(null, OtherTable(name, meant, pin.At)) { WasUnused = meant is null };
    }

    // Null unless a draft had committed its rows and not yet published its definition of the table.
    private async Task<PastTable?> FindInDraftAsync(RequestState scope, TableRef name, long id, FixedReadTimestamp pin)
    {
        var key = SystemKeys.Dropped(id);
        var end = await fixedReads.AskAsync(scope, key, before: false, pin, new RangeOperation.Get([key], pin.At));
        if (end.Outcome is not RangeOutcome.Found { Values: [var hidden] })
        {
            return new(null, end.Error ?? CatalogReader.Unexpected(end.Outcome));
        }

        var then = new PastTable(Decode(hidden), null);
        if (then.Then is null)
        {
            then = await SearchAsync(scope, name.Database, id, pin);
        }

        if (then.Then is not { Hold.Next: { } next } record || !ReferenceEquals(DraftCommit.DefinitionAt(core.View, record, pin.At), next))
        {
            return then.Error is null ? null : then;
        }

        var hasName = next.Spec.Name == name.Table || next.FormerNames.Contains(name.Table);
        return hasName ? new(next, null) : new(null, OtherTable(name, meant: null, pin.At));
    }

    private IEnumerable<long> DroppedWithName(TableRef name) => core.View.Dropped.Values.Select(static record => record.Info)
        .Where(table => DroppedTables.PlainName(table.Database) == name.Database && DroppedTables.PlainName(table.Spec.Name) == name.Table)
        .Select(static table => table.Id).OrderDescending().Take(DroppedTablesMax);

    private async Task<PastTable> SearchAsync(RequestState scope, string database, long id, FixedReadTimestamp pin)
    {
        for (KeySpan? rest = SystemKeys.TablesOf(database); rest is { IsEmpty: false } todo;)
        {
            var scan = new RangeOperation.Scan(todo, pin.At, false, GeoLimits.PageRowsMax, GeoLimits.PageBytesMax);
            var end = await fixedReads.AskAsync(scope, todo.Start, before: false, pin, scan);
            if (end.Outcome is not RangeOutcome.Scanned scanned)
            {
                return new(null, end.Error ?? CatalogReader.Unexpected(end.Outcome));
            }

            if (scanned.Rows.Select(Decode).FirstOrDefault(table => table!.Id == id) is { } then)
            {
                return new(UnfinishedTables.IsName(then.Spec.Name) ? null : then, null);
            }

            rest = scanned.Resume;
        }

        return new(null, null);
    }

    private GeoError OtherTable(TableRef name, long? meant, HlcTimestamp at)
    {
        var other = meant is { } id ? core.View.TableOf(id)?.Info : null;
        var error = new GeoError(
            GeoErrorKind.Unprocessable, "table-not-at-timestamp",
            meant is null
                ? $"the database {name.Database} had no table {name.Table} at {at}; the table got this name later"
                : $"{name.Table} was the name of another table at {at}",
            "Geo-Consistency", Facts: FactsOf(name.Table, at).Add(SqlFacts.State, SqlStates.UndefinedTable));
        return other is null ? error : error with
        {
            Detail = $"{error.Detail}, which is now {other.Spec.Name} in the database {other.Database}",
            Facts = error.Facts!.Add("nowTable", other.Spec.Name).Add("nowDatabase", other.Database),
        };
    }
}
