namespace OrleansGeo.Localities;

/// <summary>
/// Finds tables and databases by name. If this node's own view has the name, it is used. Otherwise a strong read of the system range
/// decides whether the name exists. A stale read skips that if the view is as fresh as the read must be.
/// </summary>
internal sealed class CatalogReader(GatewayServices core)
{
    /// <summary>Test builds only: a table is read at timestamps before it has replaced its predecessor.</summary>
    public const string BugReadsPastInSuccessor = "rewrites.reads-past-in-successor";

    /// <summary>Test builds only: a request that has waited for a rewrite continues although the key has changed.</summary>
    public const string BugReusesKey = "rewrites.reuses-key";

    /// <summary>
    /// Returns a table, or the reason why there is none. From then on, the request depends on the table's schema version.
    /// </summary>
    public ValueTask<(TableRecord? Table, GeoError? Error)> TableAsync(RequestState scope, TableRef name) =>
        UnfinishedTables.Check(name) is { } unfinished ? new((null, unfinished)) : FindAsync(scope, name, ReadBound.Strong);

    /// <summary>Does the same for a request that only reads. It may also name a dropped table that is kept.</summary>
    public ValueTask<(TableRecord? Table, GeoError? Error)> TableToReadAsync(RequestState scope, TableRef name, ReadBound bound) =>
        UnfinishedTables.Check(name) is { } unfinished ? new((null, unfinished))
        : DroppedTables.IdIn(name.Table) is null ? FindAsync(scope, name, bound)
        : FindDroppedAsync(scope, name, bound);

    /// <summary>Does the same for a request that uses no rows. It may also name a table that is being restored.</summary>
    public ValueTask<(TableRecord? Table, GeoError? Error)> TableToDescribeAsync(RequestState scope, TableRef name, ReadBound bound) =>
        UnfinishedTables.IsName(name.Table) ? FindAsync(scope, name, bound) : TableToReadAsync(scope, name, bound);

    /// <summary>Returns the table that had the rows of a table at a timestamp: itself, or one that it has replaced.</summary>
    public (TableRecord? Table, GeoError? Error) AsOf(RequestState scope, TableRecord table, HlcTimestamp? at)
    {
        var (view, oldest) = (core.View, HlcTimestamp.Zero);
        if (table.Info.Lineage is null || at is null || PlantedBug.Is(BugReadsPastInSuccessor))
        {
            return (table, null);
        }

        foreach (var one in TableSuccession.LineOf(view, table, former => DroppedTables.MayBeKept(view, former.Info)))
        {
            if ((oldest = TableSuccession.BeganAt(view, one.Info)) <= at)
            {
                scope.AddTable(one.Info);
                return (one, null);
            }
        }

        return (null, TooOldErrors.Of(oldest) with
        {
            Detail = $"the rows from before {table.Info.Spec.Name} was rewritten or truncated are not kept any more; "
                + $"the oldest timestamp that can be read is {oldest}",
        });
    }

    /// <summary>
    /// Does the same for a request whose keys and rows have the form of today. It fails if they would mean something else then.
    /// </summary>
    public (TableRecord? Table, GeoError? Error) AsOfInPresentForm(RequestState scope, TableRecord table, HlcTimestamp? at)
    {
        var (former, error) = AsOf(scope, table, at);
        return former is null || former.Info.Id == table.Info.Id || IsAlike(former.Info, table.Info) ? (former, error)
            : (null, PastCatalog.OtherForm(table.Info, former.Info, at!.Value));

        static bool IsAlike(TableDescriptor then, TableDescriptor now) => TableSuccession.HaveSameKey(then, now)
            && now.Spec.Columns.Zip(now.ColumnIds).All(one => then.IndexOf(one.First.Name) == then.ColumnIds.IndexOf(one.Second));
    }

    /// <summary>Returns a database, or the reason why there is none.</summary>
    public ValueTask<(DatabaseRecord? Database, GeoError? Error)> DatabaseAsync(RequestState scope, string name) =>
        core.View.Databases.TryGetValue(name, out var known) ? new((known, null)) : AskForDatabaseAsync(scope, name);

    /// <summary>Does the same for a request that takes the tables of the database from the view. The view then has the database.</summary>
    public async ValueTask<(DatabaseRecord? Database, GeoError? Error)> DatabaseInViewAsync(RequestState scope, string name)
    {
        var found = await DatabaseAsync(scope, name);
        if (found.Database is not null && !core.View.Databases.ContainsKey(name) && await core.RefreshSystemAsync(scope) is { } late)
        {
            return (null, late);
        }

        return found;
    }

    /// <summary>Reads keys of the system range strongly.</summary>
    public async Task<(RangeOutcome.Found? Found, GeoError? Error)> ReadAsync(RequestState scope, params Key[] keys)
    {
        var end = await core.AskAsync(scope, keys[0], new RangeOperation.Get([.. keys], null));
        return end.Outcome is RangeOutcome.Found found ? (found, null) : (null, end.Error ?? Unexpected(end.Outcome));
    }

    /// <summary>
    /// Reads a table strongly in order to change it. The values are those of the table, its database, and the other keys; none if nothing
    /// was read.
    /// </summary>
    public async Task<(TableRecord? Table, ImmutableArray<FoundValue> Found, GeoError? Error)> ReadTableAsync(
        RequestState scope, TableRef name, params Key[] others)
    {
        if (UnfinishedTables.Check(name) is { } unfinished)
        {
            return (null, [], unfinished);
        }

        var (found, error) = await ReadAsync(
            scope, [SystemKeys.Table(name.Database, name.Table), SystemKeys.Database(name.Database), .. others]);
        if (found?.Values[0].Value is { } bytes)
        {
            var table = SystemRecords.DecodeTable(bytes, found.Values[0].Version);
            return RowlessObjects.CheckIsTable(table.Info.Spec) is { } other ? (null, found.Values, other) : (table, found.Values, null);
        }

        return found is null ? (null, [], error)
            : (null, found.Values, found.Values[1].Value is null ? NoDatabase(name.Database) : NoTable(name));
    }

    /// <summary>
    /// Checks an unbound token (see <see cref="TokenKeys"/>). This installation of the cluster can have issued it only if it had the
    /// database at the timestamp of the token. Returns null if so, else the given refusal or the error that prevents the check.
    /// </summary>
    public async Task<GeoError?> CheckUnboundAsync(RequestState scope, string database, HlcTimestamp at, GeoError refusal)
    {
        if (core.View.Databases.GetValueOrDefault(database)?.Version <= at)
        {
            return null;
        }

        var key = SystemKeys.Database(database);
        var end = await core.AskAsync(scope, key, new RangeOperation.Get([key], HlcTimestamp.Earlier(at, core.Host.Clock)));
        return end.Outcome is not RangeOutcome.Found found ? end.Error ?? Unexpected(end.Outcome)
            : found.Values[0].Value is null ? refusal
            : null;
    }

    /// <summary>Reads a span of the system range in pages: at a timestamp, or else strongly.</summary>
    public async Task<(List<FoundValue> Rows, GeoError? Error)> ScanAsync(RequestState scope, KeySpan span, HlcTimestamp? at = null)
    {
        var rows = new List<FoundValue>();
        KeySpan? rest = span;
        while (rest is { IsEmpty: false } todo)
        {
            var end = await core.AskAsync(
                scope, todo.Start, new RangeOperation.Scan(todo, at, false, GeoLimits.PageRowsMax, GeoLimits.PageBytesMax));
            if (end.Outcome is not RangeOutcome.Scanned scanned)
            {
                return (rows, end.Error ?? Unexpected(end.Outcome));
            }

            rows.AddRange(scanned.Rows);
            (rest, at) = (scanned.Resume, scanned.ReadAt);
        }

        return (rows, null);
    }

    public static GeoError NoTable(TableRef name) => new(
        GeoErrorKind.NotFound,
        "table-not-found",
        $"there is no table {name.Table} in the database {name.Database}"
        + (DroppedTables.IdIn(name.Table) is null ? "" : "; a dropped table can only be read, and only while it is kept"),
        "table");

    public static GeoError NoDatabase(string name) => new(
        GeoErrorKind.NotFound,
        "database-not-found",
        $"there is no database {name}"
        + (name.AsSpan().ContainsAny('.', '/') && name[0] != '"' ? "; outside of SQL, such a name stands in double quotes" : ""),
        "database");

    public static GeoError Unexpected(RangeOutcome? outcome) => outcome switch
    {
        RangeOutcome.Unsuitable unsuitable => new(GeoErrorKind.Unprocessable, "unsuitable", unsuitable.Why),
        RangeOutcome.TooOld tooOld => TooOldErrors.Of(tooOld.Oldest),
        _ => new(
            GeoErrorKind.Conflict, "unexpected-answer", $"the range answered {outcome?.GetType().Name ?? "nothing"}; retry",
            RetryAfterMs: 100),
    };

    private ValueTask<(TableRecord? Table, GeoError? Error)> FindAsync(RequestState scope, TableRef name, ReadBound bound) =>
        core.View.FindTable(name) is { } known ? new(Use(scope, name, known))
        : ErrorWithoutAsking(scope, name, bound) is { } error ? new((null, error))
        : AskForTableAsync(scope, name);

    private async ValueTask<(TableRecord? Table, GeoError? Error)> FindDroppedAsync(RequestState scope, TableRef name, ReadBound bound)
    {
        if (DroppedTables.Find(core.View, name) is { } known)
        {
            return Use(scope, name, known);
        }

        var error = ErrorWithoutAsking(scope, name, bound) ?? await core.RefreshSystemAsync(scope);
        return error is null ? Use(scope, name, DroppedTables.Find(core.View, name)) : (null, error);
    }

    private (TableRecord? Table, GeoError? Error) Use(RequestState scope, TableRef name, TableRecord? table)
    {
        if (table is not { Info.Spec.Kind: RecordKind.Table })
        {
            return (null, table is null ? NoTable(name) : RowlessObjects.CheckIsTable(table.Info.Spec));
        }

        // A request that has waited for its table must not name another row with its key. SQL is planned again instead.
        if ((scope.Whole.Names.First ??= core.View.Tables) is var first && table.Info.Lineage is not null && !scope.Whole.Names.AreChecked
            && first.GetValueOrDefault((name.Database, name.Table))?.Info is { } then && then.Id != table.Info.Id
            && then.Identity == table.Info.Identity && !TableSuccession.HaveSameKey(then, table.Info) && !PlantedBug.Is(BugReusesKey))
        {
            return (null, new(
                GeoErrorKind.Unprocessable, "key-changed",
                $"the key of {name.Table} became ({string.Join(", ", table.Info.Spec.PrimaryKey)}) while the request waited", "key"));
        }

        scope.Whole.Names.OfAttempt ??= core.View.Tables;
        scope.AddTable(table.Info);
        return (table, null);
    }

    // The answer to a read of a table that the view lacks; null if the system range must be asked. A node that has just joined, or was
    // away, cannot tell that the table does not exist.
    private GeoError? ErrorWithoutAsking(RequestState scope, TableRef name, ReadBound bound)
    {
        var oldest = bound switch
        {
            ReadBound.Bounded bounded => Ago(bounded.MaxStalenessMs),
            ReadBound.Exact exact => Ago(exact.StalenessMs),
            ReadBound.At at => at.Timestamp,
            _ => HlcTimestamp.Max,
        };
        var known = core.Host.LocalReplica(SystemKeys.RangeId)?.Resolved ?? HlcTimestamp.Zero;
        var isComplete = known > HlcTimestamp.Zero && core.View.AnnouncedDraftIn(name.Database) is null;
        return isComplete && known >= HlcTimestamp.Later(oldest, scope.Whole.Session) ? NoTable(name)
            : FixedTimestampReads.IsLocalOnly(bound) ? new FixedTimestampReads(core).TooFresh(known)
            : null;

        HlcTimestamp Ago(long ms) => core.Host.ClockAgo(Math.Clamp(ms, 0, FixedTimestampReads.StalenessMsMax));
    }

    private async ValueTask<(TableRecord? Table, GeoError? Error)> AskForTableAsync(RequestState scope, TableRef name)
    {
        var (found, error) = await ReadAsync(
            scope, SystemKeys.Database(name.Database), SystemKeys.Table(name.Database, name.Table),
            SystemKeys.FormerTableName(name.Database, name.Table));
        if (found is null)
        {
            return (null, error);
        }

        // An announcement writes the record of the database. If the view has that, it shows whether the table may exist after all.
        if (found.Values is [{ Value: not null } database, { Value: null }, _] && (!core.View.Drafts.IsEmpty
            || core.View.Databases.GetValueOrDefault(name.Database)?.Version != database.Version))
        {
            error = await core.RefreshSystemAsync(scope) ?? await TableWait.AwaitPublicationAsync(core, scope, name.Database);
            return error is null ? Use(scope, name, core.View.FindTable(name)) : (null, error);
        }

        if (found.Values[1].Value is null && found.Values[2].Value is not null)
        {
            var behind = await core.RefreshSystemAsync(scope);
            return behind is null ? Use(scope, name, core.View.FindTable(name)) : (null, behind);
        }

        if (found.Values[1].Value is not { } bytes)
        {
            return (null, found.Values[0].Value is null ? NoDatabase(name.Database) : NoTable(name));
        }

        // This node does not know the table's ranges yet either, so refresh its directory before continuing.
        var table = SystemRecords.DecodeTable(bytes, found.Values[1].Version);
        scope.AddTable(table.Info);
        error = RowlessObjects.CheckIsTable(table.Info.Spec) ?? await core.RefreshSystemAsync(scope);
        return error is not null ? (null, error) : (table, null);
    }

    private async ValueTask<(DatabaseRecord? Database, GeoError? Error)> AskForDatabaseAsync(RequestState scope, string name)
    {
        var (found, error) = await ReadAsync(scope, SystemKeys.Database(name));
        return found is null ? (null, error)
            : found.Values[0].Value is { } bytes ? (SystemRecords.DecodeDatabase(bytes, found.Values[0].Version), null)
            : (null, NoDatabase(name));
    }
}
