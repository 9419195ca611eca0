using OrleansGeo.Reports;
using OrleansGeo.Requests;
using OrleansGeo.Rights;

namespace OrleansGeo.Sql.Catalog;

/// <summary>Computes the <see cref="StatisticsFunctions"/> for one statement, on the gateway's thread.</summary>
internal sealed class StatisticsCalls(LiveReads reads)
{
    private readonly ExecuteSql _request = reads.Request;
    private readonly Dictionary<long, TableBytes> _sizes = [];

    private CatalogSnapshot Catalog => field ??= new(reads.Scope.View, _request.Database, _request.Sql.Rights)
    {
        Path = SessionSettings.PathOf(_request.Sql.Connection, DatabaseSchemas.In(reads.Scope.View, _request.Database)),
    };

    public static async Task<SqlValue> CallAsync(LiveReads reads, GatewayFunction function, SqlValue[] arguments) =>
        await (await reads.ReadAsync(CreateAsync)).CallAsync(function, arguments);

    // As a source, it lasts for the statement.
    private static Task<StatisticsCalls> CreateAsync(LiveReads reads) => Task.FromResult(new StatisticsCalls(reads));

    private static SqlValue ValueOf(long? bytes) => bytes is { } known ? SqlValue.Int64(known) : SqlValue.Null;

    private async Task<SqlValue> CallAsync(GatewayFunction function, SqlValue[] arguments) => function.Name switch
    {
        StatisticsFunctions.Reset => await ResetAsync(arguments),
        StatisticsFunctions.DatabaseSize when function.Parameters[0] == SqlType.Oid => DatabaseWith(arguments[0].AsInt64) switch
        {
            null => SqlValue.Null,
            var database => ValueOf(await MeasureDatabaseAsync(database)),
        },
        StatisticsFunctions.DatabaseSize => ValueOf(await MeasureDatabaseAsync(QualifiedNames.PartOf(arguments[0].AsText))),
        _ => ValueOf(await MeasureRelationAsync(function.Name, arguments[0].AsInt64)),
    };

    private async Task<long?> MeasureRelationAsync(string function, long oid)
    {
        var relation = await reads.Core.Host.ScanBesideAsync(() => Catalog.Objects.RelationsByOid.GetValueOrDefault(oid));
        if ((relation as CatalogTable ?? (relation as CatalogIndex)?.Table)?.Info is not { } table)
        {
            return relation is null ? null : 0;
        }

        await MeasureAsync([table], () => StoredSizes.TablesOf(reads.Scope.View, _request.Database));
        var size = _sizes[table.Id];
        return (relation, function) switch
        {
            (CatalogIndex, StatisticsFunctions.IndexesSize) => 0,

            // The rows are stored in the order of their key, which needs no entries.
            (CatalogIndex, _) => size.Indexes.FirstOrDefault(one => one.Index == relation.Name) is { } index ? index.Bytes : 0,
            (_, StatisticsFunctions.IndexesSize) => size.OfIndexes(),
            (_, StatisticsFunctions.TotalRelationSize) => size.Total(),
            _ => size.RowBytes,
        };
    }

    private async Task<long?> MeasureDatabaseAsync(string database)
    {
        var view = reads.Scope.View;
        Require(new(RightLevel.Read, database));
        if (StatementStatistics.IdOf(view, database) is null)
        {
            throw new SqlException(SqlStates.InvalidCatalogName, $"database \"{QualifiedNames.NameOf(database)}\" does not exist");
        }

        TableDescriptor[] tables = [.. StoredSizes.TablesOf(view, database)];
        await MeasureAsync(tables, () => view.Tables.Values.Select(static table => table.Info));
        return tables.Aggregate((long?)0, (sum, table) => sum + _sizes[table.Id].Total());
    }

    // A statement that needs a second measurement probably lists all tables or databases. So that one includes the others.
    private async Task MeasureAsync(TableDescriptor[] needed, Func<IEnumerable<TableDescriptor>> others)
    {
        if (Array.TrueForAll(needed, table => _sizes.ContainsKey(table.Id)))
        {
            return;
        }

        TableDescriptor[] tables = [.. needed.Concat(_sizes.Count == 0 ? [] : others()).DistinctBy(static table => table.Id)];
        foreach (var (table, size) in tables.Zip(await StoredSizes.MeasureAsync(reads.Core, reads.Nodes, tables)))
        {
            _sizes.TryAdd(table.Id, size);
        }
    }

    // The arguments are a user, a database and a statement. Zero stands for all.
    private async Task<SqlValue> ResetAsync(SqlValue[] arguments)
    {
        long[] ids = [.. arguments.Select(static one => one.AsInt64), 0, 0, 0];
        var (user, oid, statement) = (ids[0], ids[1], ids[2]);
        var allowed = _request.Sql.Rights.Everywhere == RightLevel.Admin ? null : _request.Database;
        var database = oid == 0 ? allowed : DatabaseWith(oid);
        var needed = new StoreRight(RightLevel.Admin, database ?? allowed);
        var outcome = _request.Sql.Rights.Include(_request.Database, needed) ? ChangeEntry.Ok : StoreRight.RefusalCode;
        reads.Core.Log?.Changed(new("resetStatements", needed.Database ?? "*", outcome, reads.Scope.Options.Source));
        Require(needed);
        if (user is 0 or BuiltInObjects.RoleOid && (oid == 0 || database is not null))
        {
            await reads.Nodes.AskAllAsync(new ResetNodeStatements(database, statement == 0 ? null : statement));
        }

        return GatewayFunction.Void;
    }

    // Null also if the caller may not list the database.
    private string? DatabaseWith(long oid) =>
        Catalog.Databases.Where(one => one.Oid == oid).Select(static one => QualifiedNames.PartOf(one.Name)).FirstOrDefault();

    private void Require(StoreRight needed)
    {
        if (!_request.Sql.Rights.Include(_request.Database, needed))
        {
            throw new SqlException(
                SqlStates.InsufficientPrivilege, $"the function needs the right {needed}, which the caller does not have");
        }
    }
}
