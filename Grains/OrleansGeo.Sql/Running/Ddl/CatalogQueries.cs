using OrleansGeo.Requests;
using OrleansGeo.Sql.Catalog;
using OrleansGeo.Sql.Definitions;
using OrleansGeo.Sql.Planning.Syntax;
using OrleansGeo.Sql.Reading;

namespace OrleansGeo.Sql.Running;

/// <summary>Executes the statements that only read the catalog. The columns of SHOW have the names that CockroachDB gives them.</summary>
internal sealed class CatalogQueries(GatewayServices core, KeptSamples samples, DefinitionRequest request)
{
    private readonly StoreCalls _calls = new(core, request);

    public Task<SqlResult> RunAsync(DefinitionStatement statement) => statement switch
    {
        ShowStatement show => ShowAsync(show, show.Database is { } named ? QualifiedNames.PartOf(named.Text) : request.Database),
        ExtensionStatement { Schema: { } schema } extension =>
            CheckAsync(catalog => ObjectChecks.Check(catalog, schema), new([], []) { Notices = extension.Remarks }),
        ExtensionStatement extension => Task.FromResult(new SqlResult([], []) { Notices = extension.Remarks }),
        AccessStatement access => CheckAsync(access),
        _ => MaintainAsync((MaintenanceStatement)statement),
    };

    private static SqlResultColumn Text(string name) => new(name, SqlType.Text.Name);

    private static SqlResultColumn Texts(string name) => new(name, SqlType.Text.ToArray().Name);

    private static SqlResultColumn Flag(string name) => new(name, SqlType.Boolean.Name);

    private static Datum Of(string? text) => text is null ? Datum.Null : Datum.FromString(text);

    private static Datum Of(IEnumerable<string> texts) =>
        StoredType.Declared(SqlType.Text.ToArray()).Store(SqlValue.Array([.. texts.Order(StringComparer.Ordinal).Select(SqlValue.Text)]));

    private static Datum Of(SurvivalGoal goal) => Of(goal == SurvivalGoal.Region ? "region" : "zone");

    private static Datum NameOf(DatabaseSpec database) => Of(QualifiedNames.NameOf(database.Name));

    private static Datum ZonesOf(string region, IEnumerable<NodeRecord> nodes) =>
        Of(nodes.Where(node => node.Region == region).Select(static node => node.Zone).Distinct());

    private static SqlResult Result<T>(ImmutableArray<SqlResultColumn> columns, IEnumerable<T> items, Func<T, ImmutableArray<Datum>> rowOf)
    {
        ImmutableArray<ImmutableArray<Datum>> rows = [.. items.Select(rowOf)];
        return new(columns, rows) { RowCount = rows.Length };
    }

    private async Task<SqlResult> ShowAsync(ShowStatement show, string name)
    {
        if (show.Subject is ShowSubject.Regions or ShowSubject.ClusterRegions or ShowSubject.Databases)
        {
            return await ShowClusterAsync(show.Subject);
        }

        var spec = (await _calls.ReadAsync(new GetDatabase(name))).Spec;
        return show.Subject switch
        {
            ShowSubject.SurvivalGoal => Result(
                [Text("database"), Text("survival_goal")], [spec], static one => [NameOf(one), Of(one.Survive)]),
            ShowSubject.DatabaseRegions => Result(
                [Text("database"), Text("region"), Flag("primary"), Flag("secondary"), Texts("zones")],
                spec.Regions.OrderBy(region => region != spec.PrimaryRegion).ThenBy(static region => region, StringComparer.Ordinal),
                region =>
                [
                    NameOf(spec), Of(region), Datum.FromBool(region == spec.PrimaryRegion), Datum.FromBool(region == spec.SecondaryRegion),
                    ZonesOf(region, core.View.Nodes.Values),
                ]),
            ShowSubject.SuperRegions => Result(
                [Text("database_name"), Text("super_region_name"), Texts("regions")], spec.SuperRegions,
                group => [NameOf(spec), Of(group.Name), Of(group.Regions)]),
            _ => await ShowTablesAsync(spec, show.Table),
        };
    }

    private async Task<SqlResult> ShowClusterAsync(ShowSubject subject)
    {
        DatabaseSpec[] databases = [];
        if (subject != ShowSubject.ClusterRegions)
        {
            databases = [.. (await _calls.ReadAsync(new ListDatabases())).Items.Select(static one => one.Spec)];
        }

        if (subject == ShowSubject.Databases)
        {
            return Result(
                [Text("database_name"), Text("primary_region"), Text("secondary_region"), Texts("regions"), Text("survival_goal")],
                databases, static one => [NameOf(one), Of(one.PrimaryRegion), Of(one.SecondaryRegion), Of(one.Regions), Of(one.Survive)]);
        }

        var regions = (await _calls.ReadAsync(new GetCluster())).Regions.Order(StringComparer.Ordinal);
        var nodes = core.View.Nodes.Values;
        Datum Named(Func<DatabaseSpec, bool> matches) => Of(databases.Where(matches).Select(static one => QualifiedNames.NameOf(one.Name)));
        return subject == ShowSubject.ClusterRegions
            ? Result([Text("region"), Texts("zones")], regions, region => [Of(region), ZonesOf(region, nodes)])
            : Result(
                [Text("region"), Texts("zones"), Texts("database_names"), Texts("primary_region_of"), Texts("secondary_region_of")],
                regions,
                region =>
                [
                    Of(region), ZonesOf(region, nodes), Named(one => one.Regions.Contains(region)),
                    Named(one => one.PrimaryRegion == region), Named(one => one.SecondaryRegion == region),
                ]);
    }

    private async Task<SqlResult> ShowTablesAsync(DatabaseSpec spec, TableSyntax? name)
    {
        var view = await CurrentViewAsync(spec.Name);
        return await core.Host.ScanBesideAsync(() => name is null ? ListOf(view, spec.Name) : StatementOf(CatalogOf(spec, view), name));
    }

    private static SqlResult ListOf(SystemView view, string database) => Result(
        [Text("schema_name"), Text("table_name"), Text("type"), Text("locality")],
        view.Tables.Where(one => one.Key.Database == database).Select(static one => one.Value.Info.Spec)
            .Where(static one => one.Kind == RecordKind.Table && !SequenceObjects.Is(one) && !UnfinishedTables.IsUnlisted(one.Name))
            .OrderBy(static one => QualifiedNames.SchemaOf(one.Name), StringComparer.Ordinal),
        static one =>
        [
            Of(QualifiedNames.SchemaOf(one.Name)), Of(QualifiedNames.LocalOf(one.Name)), Of("table"),
            Of(TablePrinter.LocalityOf(FollowingKeys.ToShown(one).Locality)),
        ]);

    // The statement must name the same tables on this path.
    private static SqlResult StatementOf(DefinitionCatalog catalog, TableSyntax name) => Result(
        [Text("table_name"), Text("create_statement")], [catalog.FindTable(name) ?? throw catalog.Missing(name)],
        found => [Of(found.Name), Of(TablePrinter.Print(catalog.InfoOf(found.Name), catalog.Path.Listed is [QualifiedNames.Public, ..]))]);

    private DefinitionCatalog CatalogOf(DatabaseSpec spec, SystemView view) =>
        new(DatabaseSchemas.As(spec, view.Databases.GetValueOrDefault(spec.Name)?.Spec), view) { Connection = request.Connection };

    private async Task<SystemView> CurrentViewAsync(string database)
    {
        if (request.Scope.Schema.Draft is null)
        {
            SqlErrors.ThrowIf(await core.RefreshSystemAsync(request.Scope));
        }

        SqlErrors.ThrowIf(await TableWait.AwaitPublicationAsync(core, request.Scope, database));
        return request.Scope.View;
    }

    private async Task<SqlResult> MaintainAsync(MaintenanceStatement statement)
    {
        var named = new List<TableDescriptor>();
        var done = await CheckAsync(FindTables, new([], []));
        var tables = statement.Tables.IsEmpty ? StoredSizes.TablesOf(core.View, request.Database) : named;
        foreach (var table in statement.Analyzes ? tables : [])
        {
            samples.Outdate(table);
            await Task.Yield();
        }

        return done;

        string? FindTables(DefinitionCatalog catalog)
        {
            var notice = ObjectChecks.Check(catalog, statement);
            named.AddRange(statement.Tables.Where(one => !catalog.IsView(one.Table))
                .Select(one => catalog.InfoOf(catalog.FindTable(one.Table)!.Name)));
            return notice;
        }
    }

    private async Task<SqlResult> CheckAsync(AccessStatement statement)
    {
        if (SessionSettings.ValueOf(request.Connection?.Settings ?? SqlSession.NoSettings, SessionSettings.ReadOnly) == "on")
        {
            throw SqlErrors.ReadOnly(statement.Offset);
        }

        SqlErrors.ThrowIf(DefinitionRunner.RefusalOf(request, statement));
        foreach (var database in statement.Databases.Where(static name => name.Text != CatalogSnapshot.DefaultDatabase))
        {
            await _calls.ReadAsync(new GetDatabase(QualifiedNames.PartOf(database.Text)));
        }

        var done = new SqlResult([], []) { Warnings = [AccessStatement.Warning] };
        if (statement is { Relations.IsEmpty: true, Schemas.IsEmpty: true, Types.IsEmpty: true, Routines.IsEmpty: true, Collation: null })
        {
            return done;
        }

        return await CheckAsync(catalog => ObjectChecks.Check(catalog, statement), done);
    }

    // The check returns a notice if IF EXISTS excuses a missing object.
    private async Task<SqlResult> CheckAsync(Func<DefinitionCatalog, string?> check, SqlResult done)
    {
        var spec = (await _calls.ReadAsync(new GetDatabase(request.Database))).Spec;
        var view = await CurrentViewAsync(request.Database);
        return await core.Host.ScanBesideAsync(
            () => check(CatalogOf(spec, view)) is { } notice ? new([], []) { Notices = [notice] } : done);
    }
}
