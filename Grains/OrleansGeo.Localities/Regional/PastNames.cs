namespace OrleansGeo.Localities;

/// <summary>A read of rows, with the table that its name means now.</summary>
/// <param name="Name">The name in the request.</param>
/// <param name="Table">The table.</param>
/// <param name="Bound">The consistency.</param>
/// <param name="Scan">The scan, if the read is one.</param>
internal sealed record NamedRead(TableRef Name, TableRecord Table, ReadBound Bound, ScanRequest? Scan = null);

/// <summary>
/// Refuses a read of the past whose names meant something else at its timestamp: another table, or another column. A name that meant no
/// table had no rows, so only that answer passes. Rows have the columns of today, but a read cannot select by one that did not exist. A
/// bounded read is repeated at a later timestamp instead.
/// </summary>
internal sealed class PastNames(GatewayServices core, FixedTimestampReads fixedReads)
{
    /// <summary>Test builds only: a read of the past takes names for what they mean today.</summary>
    public const string BugTrustsNames = "past.trusts-names-of-today";

    /// <summary>Test builds only: a bounded read keeps a timestamp at which its names meant something else.</summary>
    public const string BugKeepsTimestamp = "past.keeps-bounded-timestamp";

    private readonly PastCatalog _catalog = new(core, fixedReads);

    /// <summary>True if a result must pass <see cref="CheckAsync"/>. It may also be that a row was not found.</summary>
    public static bool AreInDoubt<T>(RequestState scope, TableRecord table, ReadBound bound, GeoResult<T> result)
        where T : class =>
        bound is not ReadBound.StrongRead && result.Meta.ReadTimestamp < table.NamedSince && !scope.Whole.Names.AreChecked
        && result.Error is null or { Kind: GeoErrorKind.NotFound } && !PlantedBug.Is(BugTrustsNames);

    /// <summary>Returns the result of a read, or what replaces it.</summary>
    public async Task<GeoResult<T>> CheckAsync<T>(
        RequestState scope, NamedRead read, GeoResult<T> result, Func<ReadBound, Task<GeoResult<T>>> readAgain)
        where T : class
    {
        var (meta, isLocal) = (result.Meta, FixedTimestampReads.IsLocalOnly(read.Bound));
        var at = meta.ReadTimestamp!.Value;
        if (read.Bound is ReadBound.Exact && at < TableSuccession.BeganAt(core.View, read.Table.Info))
        {
            var former = await readAgain(new ReadBound.At(at, isLocal));
            return former with { Meta = former.Meta with { Consistency = meta.Consistency, StalenessMs = meta.StalenessMs } };
        }

        var past = await _catalog.FindAsync(scope, read.Name, read.Table.Info, new ReadBound.At(at, isLocal));
        var error = past.WasUnused && HasNoRows(result.Value) ? null : past.Error ?? CheckColumns(read, past.Then!, at);
        if (error is null || PlantedBug.Is(BugKeepsTimestamp))
        {
            return result with { Meta = scope.Meta(meta.Consistency, at, meta.StalenessMs) };
        }

        if (read.Bound is not ReadBound.Bounded)
        {
            return scope.Fail<T>(error, meta.Consistency, at);
        }

        core.Host.TryObserve(read.Table.NamedSince);
        var again = await readAgain(new ReadBound.At(read.Table.NamedSince, isLocal));

        // The staleness counts from the first choice of a timestamp, however long the look at the catalog has taken.
        var stalenessMs = Math.Min(meta.StalenessMs, again.Meta.StalenessMs);
        return again with { Meta = again.Meta with { Consistency = meta.Consistency, StalenessMs = stalenessMs } };
    }

    private static bool HasNoRows(object? value) => value is null or ScanPage { Rows.IsEmpty: true } or RowCount { Rows: 0 }
        || (value is Listing<VersionedRow?> rows && rows.Items.All(static row => row is null));

    private static GeoError? CheckColumns(NamedRead read, TableDescriptor then, HlcTimestamp at)
    {
        var now = read.Table.Info;
        var names = now.Spec.Columns.Select(static column => column.Name)
            .Concat(now.ColumnHistories.SelectMany(static history => history.FormerNames));
        if (names.FirstOrDefault(name => IdOf(then, name) is { } id && id != IdOf(now, name)) is { } reused)
        {
            return PastCatalog.OtherColumn(read.Name.Table, reused, at, "took the name of another column");
        }

        var used = read.Scan is { } scan ? ColumnsOf(scan.Where).Concat(scan.Columns.IsDefault ? [] : scan.Columns) : [];
        return used.FirstOrDefault(name => IdOf(now, name) is { } id && !then.ColumnIds.Contains(id)) is { } added
            ? PastCatalog.OtherColumn(read.Name.Table, added, at, "was added")
            : null;
    }

    private static int? IdOf(TableDescriptor table, string column) => table.IndexOf(column) is >= 0 and var at ? table.ColumnIds[at] : null;

    private static IEnumerable<string> ColumnsOf(ImmutableArray<ScanCondition> conditions) =>
        conditions.IsDefault ? [] : conditions.SelectMany(static one => one.IsGroup ? ColumnsOf(one.Operands) : [one.Column]);
}
