using OrleansGeo.Reports;

namespace OrleansGeo.Sql.Running;

/// <summary>Computes the <see cref="TenantFunctions"/> that return rows. Each row has the form that <c>to_json</c> gives it.</summary>
internal sealed class TenantRowCalls(PartRun run, TableRef root, ImmutableArray<Datum> key)
{
    private readonly IGeoStore _store = run.Sql.StoreOf(run.Request);
    private readonly EvaluationContext _context = new() { Times = run.Prepared.Context.Times };

    private RequestOptions Options => new(run.Scope.Remaining);

    /// <summary>Returns an array with all rows of the tenant, now or at a timestamp.</summary>
    public async Task<SqlValue> ExportAsync(HlcTimestamp? at)
    {
        using var memory = run.Core.Memory.Open(run.Scope);
        var (lines, length, page) = (new List<SqlValue>(), 0L, default(TenantPage));
        do
        {
            page = TenantCalls.ValueOf(
                await _store.ReadTenantAsync(root, key, page?.At ?? at, page?.Pending ?? [], Options, run.Scope.Cancellation));
            var (name, layout) = (JsonText.Quote(page.Table), LayoutOf(page.Table));
            var texts = await run.Core.RunAsync(IsLarge(page.Rows.Length), page.Rows, rows =>
                rows.Select(one => ObjectOf(("table", name), ("row", ToJson(layout, one.Row)))).ToList());
            length += texts.Sum(static text => (long)text.Length);
            if (length > RequestRun.ResultBytesMax)
            {
                throw new SqlException(
                    SqlStates.LimitExceeded,
                    $"the tenant is larger than {RequestRun.ResultBytesMax >> 20} MiB; export it with 'geo tenant export' or over REST");
            }

            SqlErrors.ThrowIf(memory.Set(length * sizeof(char)));
            lines.AddRange(texts.Select(static text => SqlValue.Text(text)));
        }
        while (!page.Pending.IsEmpty);

        if (lines.Count == 0)
        {
            throw new SqlException(SqlStates.NoDataFound, $"{root.Table} has no row or follower with this key");
        }

        return SqlValue.Array([.. lines]);
    }

    /// <summary>Returns the next page of the feed of the tenant.</summary>
    /// <param name="start">The word now or rows, or the cursor of the previous page.</param>
    public async Task<SqlValue> ReadChangesAsync(string start)
    {
        var from = start switch
        {
            "now" => ChangeStart.Now,
            "rows" => ChangeStart.Rows,
            _ => new ChangeStart.After(start),
        };
        var page = TenantCalls.ValueOf(await _store.ReadTenantChangesAsync(root, key, from, Options, run.Scope.Cancellation));
        var layouts = page.Changes.Select(static change => change.Table).Distinct().ToDictionary(static name => name, LayoutOf);
        var changes = await run.Core.RunAsync(
            IsLarge(page.Changes.Length), () => string.Join(',', page.Changes.Select(change => ToJson(layouts[change.Table], change))));
        return SqlValue.Text(ObjectOf(
            ("changes", $"[{changes}]"), ("resolved", JsonText.Quote($"{page.Resolved}")), ("cursor", JsonText.Quote(page.Cursor))));
    }

    private static bool IsLarge(int rows) => rows > KeySteps.RowsOnThreadMax;

    private static string ObjectOf(params IEnumerable<(string Name, string Json)> members) =>
        $"{{{string.Join(',', members.Select(static member => $"{JsonText.Quote(member.Name)}:{member.Json}"))}}}";

    // A table or column may have been dropped or changed since the read.
    private static StoredType TypeOf(RowLayout? layout, string column, Datum value) =>
        layout?.PositionOf(column) is >= 0 and var position && layout.Types[position].Storage == value.Type
            ? layout.Types[position]
            : StoredType.Of(value.Type);

    private RowLayout? LayoutOf(string table) =>
        run.Core.View.FindTable(root with { Table = table }) is { } found ? RowLayout.Of(found.Info) : null;

    private string ToJson(RowLayout? layout, CommittedChange change) => ObjectOf(
        ("table", JsonText.Quote(change.Table)), ("operation", JsonText.Quote(change.Kind.ToString().ToLowerInvariant())),
        ("version", JsonText.Quote($"{change.Version}")), ("row", ToJson(layout, change.Row)), ("before", ToJson(layout, change.Before)));

    private string ToJson(RowLayout? layout, Row? row) => row is null ? "null" : ObjectOf(row.Values.Select(member =>
    {
        var type = TypeOf(layout, member.Key, member.Value);
        return (member.Key, VerbatimJsonBuilding.ToJson(type.ToSql(member.Value, _context), type.Sql, _context));
    }));
}
