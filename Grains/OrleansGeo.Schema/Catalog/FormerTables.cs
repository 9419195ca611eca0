namespace OrleansGeo.Schema;

/// <summary>
/// Closes dropped tables before their names are given again. A region that is cut off may have missed the drop. As long as the ranges of
/// the table accept its requests, it would acknowledge writes that nobody finds under that name.
/// </summary>
internal sealed class FormerTables(GatewayServices core)
{
    /// <summary>Test builds only: a name is given again while the ranges of its dropped table still accept writes.</summary>
    public const string BugReusesName = "dropping.reuses-name-early";

    /// <summary>Test builds only: the same for the tables of a dropped database.</summary>
    public const string BugReusesDatabaseName = "dropping.reuses-database-name-early";

    /// <summary>Test builds only: the tables of a purged database are removed while their ranges still accept writes.</summary>
    public const string BugForgetsPurged = "dropping.forgets-purged-database";

    private const int TablesAtOnce = 64;

    /// <summary>
    /// Returns null when the writes of a change may give their names. Such writes require that the record of the database is unchanged, and
    /// every drop changes that record. So a view that has it also has the dropped tables.
    /// </summary>
    public async Task<GeoError?> CloseForAsync(RequestState scope, ImmutableArray<KeyWrite> writes)
    {
        TableDescriptor[] named =
        [
            .. writes.Where(static write => write.Precondition.IfAbsent && SystemKeys.IsOfTable(write.Key))
                .Select(ForeignKeyRecords.TableOf).OfType<TableDescriptor>(),
        ];
        foreach (var tables in named.GroupBy(static table => table.Database))
        {
            var (key, known) = (SystemKeys.Database(tables.Key), core.View.Databases.GetValueOrDefault(tables.Key));
            var isBehind = writes.Any(write => write.Key == key && write.Precondition.IfMatch is [var read] && read != known?.Version);
            if (isBehind && await core.RefreshSystemAsync(scope) is { } late)
            {
                return late;
            }

            var (names, returning) = (tables.SelectMany(NamesOf).ToHashSet(), tables.Select(static table => table.Id).ToHashSet());
            if (await CloseAsync(scope, Find(tables.Key, names, returning)) is { } error)
            {
                return error;
            }
        }

        return null;
    }

    /// <summary>
    /// Returns the dropped tables that had some names, also in dropped or purged databases of the same name. Those that an undo brings back
    /// are left out.
    /// </summary>
    public IEnumerable<TableDescriptor> Find(string database, IReadOnlySet<string> names, IReadOnlySet<long>? returning = null)
    {
        TableDescriptor[] all =
        [
            .. core.View.Dropped.Values.Select(static record => record.Info).Where(table =>
                DroppedTables.PlainName(table.Database) == database && returning?.Contains(table.Id) != true
                && !PlantedBug.Is(table.Database == database ? BugReusesName : BugReusesDatabaseName)),
        ];

        // A view asks no range of its own. The drop of a whole database has not closed the tables that it reads.
        var withView = all.Where(table => table.Database != database && table.Spec.Kind != RecordKind.Table && HadName(table))
            .Select(static table => table.Database).ToHashSet();
        return all.Where(table => HadName(table) || withView.Contains(table.Database));

        bool HadName(TableDescriptor table) => NamesOf(table).Any(names.Contains);
    }

    /// <summary>Returns null when the ranges of dropped tables reject every version that these had in use, or are gone.</summary>
    public async Task<GeoError?> CloseAsync(RequestState scope, IEnumerable<TableDescriptor> dropped)
    {
        foreach (var some in dropped.Chunk(TablesAtOnce))
        {
            if (Array.Find(await scope.InParallelAsync(some, CloseOneAsync), static error => error is not null) is { } late)
            {
                return late;
            }
        }

        return null;
    }

    private static IEnumerable<string> NamesOf(TableDescriptor table) => table.FormerNames.Append(DroppedTables.PlainName(table.Spec.Name));

    private async Task<GeoError?> CloseOneAsync(RequestState scope, TableDescriptor dropped)
    {
        var closed = DroppedTables.IsKeptName(dropped.Spec.Name) ? dropped : DroppedTables.Kept(dropped);
        scope.Schema.ForgetTables();
        for (var round = 0; core.View.Dropped.ContainsKey(dropped.Id); round++)
        {
            var error = await SchemaFences.FenceAsync(core, scope, closed, OpenSpansOf(closed), closed.MinSchemaVersion);
            if (error is null or { Kind: GeoErrorKind.NotFound })
            {
                break;
            }

            if (error.Kind != GeoErrorKind.DeadlineExceeded || scope.IsOver)
            {
                return error with
                {
                    Detail = $"nodes that are cut off may still use the dropped table {DroppedTables.PlainName(dropped.Spec.Name)}; wait "
                        + $"for them, or decommission them if they will not come back: {error.Detail}",
                };
            }

            await core.BackOffAsync(scope, round);
        }

        return null;
    }

    private IEnumerable<KeySpan> OpenSpansOf(
        TableDescriptor closed) => closed.Partitions.Select(static one => TableKeys.Span(one.Id)).SelectMany(
        span => core.Router.TryCover(core.View, span, out var ranges)
            ? ranges.Where(range => range.MinSchemaVersion < closed.MinSchemaVersion && !IsGivenUp(range)).Select(static one => one.Span)
            : [span]);

    // The majority of its voters is silent, and an operator has stated that they will not come back.
    private bool IsGivenUp(RangeDescriptor range) => range.Configuration.Voters is var voters && voters.Count(
        voter => core.Host.IsLive(voter) || (core.View.Nodes.ContainsKey(voter) && !core.View.IsLeaving(voter))) <= voters.Length / 2;
}
