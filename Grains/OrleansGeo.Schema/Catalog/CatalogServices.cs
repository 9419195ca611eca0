using OrleansGeo.Requests;

namespace OrleansGeo.Schema;

/// <summary>The parts of a gateway that describe and change databases and tables at once, and the requests that they execute.</summary>
internal sealed class CatalogServices
{
    private readonly GatewayServices _core;

    public CatalogServices(GatewayServices core, CatalogReader reader, RequestHandlers handlers)
    {
        (_core, Reader, Commit, Fences) = (core, reader, new(core), new(core));
        Changes = new(core, Commit, Fences);
        Placement = new(core, reader, Commit, Fences);
        Alterations = new(core, reader, Commit, Fences);
        core.Advisory.CreateTable = (scope, database) => Changes.CreateTableAsync(scope, database, AdvisoryTable.Spec);
        AddQueries(handlers);
        AddChanges(handlers);
        AddDrops(handlers);
    }

    public CatalogReader Reader { get; }

    public CatalogCommit Commit { get; }

    public SchemaFences Fences { get; }

    public CatalogChanges Changes { get; }

    public PlacementChanges Placement { get; }

    public TableAlterations Alterations { get; }

    /// <summary>Answers with a description of a record, or with the error of its look-up.</summary>
    public static GeoResult<T> Describe<TRecord, T>(RequestState scope, (TRecord? Record, GeoError? Error) found, Func<TRecord, T> describe)
        where TRecord : class
        where T : class => found.Record is null ? scope.Fail<T>(found.Error!) : scope.Ok(describe(found.Record));

    private void AddQueries(RequestHandlers handlers)
    {
        handlers.AddListing("list-databases", _core, (ListDatabases _) =>
            new Listing<DatabaseInfo>([.. _core.View.Databases.Values.Select(Changes.Info)]));
        handlers.Add("get-database", async (RequestState scope, GetDatabase request) =>
            Describe(scope, await Reader.DatabaseInViewAsync(scope, request.Database), Changes.Info));
        handlers.Add("list-tables", async (RequestState scope, ListTables request) =>
            Describe(scope, await Reader.DatabaseInViewAsync(scope, request.Database), _ => TablesOf(request.Database)));
        handlers.Add("get-table", (RequestState scope, GetTable request) => GetTableAsync(scope, request.Table, request.Bound));
        handlers.Add("get-table", (RequestState scope, GetTableHistory request) => GetTableAsync(scope, request.Table, request.Bound));
        handlers.Add("get-expiry", async (RequestState scope, GetExpiry request) =>
            Describe(scope, await Reader.TableAsync(scope, request.Table), static table => new ExpiryInfo(table.Info.Spec.Expiry)));
    }

    private void AddChanges(RequestHandlers handlers)
    {
        var expiry = new ExpiryChanges(_core, Reader, Commit, Fences);
        handlers.Add("create-database", (RequestState scope, CreateDatabase request) =>
            Changes.CreateDatabaseAsync(scope, request.Spec));
        handlers.Add<SetSessionDefault, DatabaseInfo>("set-session-default", new SessionDefaultChanges(_core, Commit, Changes).SetAsync);
        handlers.Add("create-table", (RequestState scope, CreateTable request) =>
            AnswerAsync(Changes.CreateTableAsync(scope, request.Database, RequestedSpecs.Of(request.Spec, scope.Options))));
        handlers.Add("change-table", (RequestState scope, ChangeTable request) =>
            AnswerAsync(Changes.ChangeTableAsync(scope, request.Table, RequestedSpecs.Of(request.Change, scope.Options))));
        handlers.Add("alter-table", (RequestState scope, AlterTable request) =>
            AnswerAsync(Alterations.AlterAsync(scope, request.Table, request.Alteration)));
        handlers.Add<AdvanceSequence, AdvancedSequence>("advance-sequence", new SequenceAdvance(_core, Reader).RunAsync);
        handlers.Add("set-expiry", (RequestState scope, SetExpiry request) =>
            expiry.SetAsync(scope, request.Table, request.Expiry));
    }

    private void AddDrops(RequestHandlers handlers)
    {
        var drops = new DatabaseDrops(_core, Commit, Fences);
        var databases = new DroppedDatabaseRequests(_core, Changes, Commit, Fences);
        var dropped = new DroppedTableRequests(_core, Reader, Commit, Fences, Placement);
        handlers.Add("drop-database", (RequestState scope, DropDatabase request) =>
            drops.DropAsync(scope, request.Database, DropScope.Empty));
        handlers.Add("drop-database", (RequestState scope, DropDatabaseWithTables request) =>
            drops.DropAsync(scope, request.Database, request.Force ? DropScope.Any : DropScope.Idle));
        handlers.Add("get-database-usage", (RequestState scope, GetDatabaseUsage request) =>
            Task.FromResult(scope.Ok(new DatabaseUsage(_core.DatabaseUse.IsInUseHere(scope, request.DatabaseId)))));
        handlers.AddListing("list-dropped-databases", _core, (ListDroppedDatabases _) => databases.List());
        handlers.Add("undrop-database", (RequestState scope, UndropDatabase request) =>
            databases.UndropAsync(scope, request.Database, request.Name));
        handlers.Add("purge-database", (RequestState scope, PurgeDatabase request) => databases.PurgeAsync(scope, request.Database));
        handlers.Add("drop-table", (RequestState scope, DropTable request) => AnswerAsync(Changes.DropTableAsync(scope, request.Table)));
        handlers.Add("list-dropped-tables", (RequestState scope, ListDroppedTables request) => dropped.ListAsync(scope, request.Database));
        handlers.Add("undrop-table", async (RequestState scope, UndropTable request) =>
        {
            var undropped = await dropped.UndropAsync(scope, request.Table, request.Name);
            return new GeoResult<TableInfo>(undropped.Value?.Table, undropped.Error, undropped.Meta);
        });
        handlers.Add("undrop-table", (RequestState scope, UndropTableWithReport request) =>
            dropped.UndropAsync(scope, request.Table, request.Name));
        handlers.Add("purge-table", (RequestState scope, PurgeTable request) => AnswerAsync(
            DroppedTables.IdIn(request.Table.Table) is { } id
                ? dropped.PurgeAsync(scope, request.Table, id)
                : Changes.DropTableAsync(scope, request.Table, purge: true)));
    }

    private static async Task<GeoResult<TableInfo>> AnswerAsync(Task<GeoResult<TableDescriptor>> change)
    {
        var changed = await change;
        return new(changed.Value?.ToInfo(), changed.Error, changed.Meta);
    }

    private async Task<GeoResult<TableInfo>> GetTableAsync(RequestState scope, TableRef table, ReadBound bound) =>
        Describe(scope, await Reader.TableToDescribeAsync(scope, table, bound), static record => record.Info.ToInfo());

    private Listing<TableInfo> TablesOf(string database) =>
        new([.. _core.View.ListedTablesOf(database).Select(static table => table.Info.ToInfo())]);
}
