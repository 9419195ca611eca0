using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using OrleansGeo.Api.Access;
using OrleansGeo.Requests;
using OrleansGeo.Rights;
using OrleansGeo.Sql;
using OrleansGeo.Tables;
using OrleansGeo.Tests.Api.Client;
using OrleansGeo.Tests.Api.Model;
using OrleansGeo.Wire;

namespace OrleansGeo.Tests.Api.Access;

/// <summary>The rights that operations need when a client library calls them.</summary>
public sealed class StoreRightTests : IDisposable
{
    private const string Database = "shop";

    private static readonly TableRef s_table = new(Database, "orders");
    private static readonly RowWrite s_write = new(WriteKind.Put, [Datum.FromString("a")], [], Precondition.None);
    private static readonly TransactionRequest s_reading = new(TransactionIsolation.Serializable, [new("orders", s_write.Key)], [], []);
    private static readonly TransactionRequest s_writing = s_reading with { Writes = [new("orders", s_write)] };

    /// <summary>Each operation, and the name of the REST endpoint with the same effect.</summary>
    private static readonly Operation[] s_operations =
    [
        Of(new GetCluster(), "getCluster"),
        Of(new ListNodes(), "listNodes"),
        Of(new ListRanges(null), "listRanges"),
        Of(new ListLatencies(), "listLatencies"),
        Of(new GetReadiness(), "getClusterHealth"),
        Of(new SplitRange(1, null), "splitRange"),
        Of(new TransferLeader(1, "n1"), "transferLeader"),
        Of(new VerifyReplicas(null, null), "verifyReplicas"),
        Of(new ChangeNode("n1", NodeLifecycleAction.Drain, true), "drainNode"),
        Of(new ChangeRestartPermit("n1", true), "takeRestartPermit"),
        Of(new GetSurvival(), "getSurvival"),
        Of(new ListNodeReports(true), "listSlowRequests"),
        Of(new GetNodeReport(false), "getUsage"),
        Of(new GetNodeDiagnostics("n1"), "getNodeDiagnostics"),
        Of(new ListSessions(null), "listSessions"),
        Of(new ListSessions(Database), "listDatabaseSessions"),
        Of(new EndSession(null, 1, Terminates: false), "cancelSession"),
        Of(new EndSession(null, 1, Terminates: true), "terminateSession"),
        Of(new EndSession(Database, 1, Terminates: false), "cancelDatabaseSession"),
        Of(new EndSession(Database, 1, Terminates: true), "terminateDatabaseSession"),
        Of(new GetNodeSessions(null), "listSessions"),
        Of(new SignalSession(default, Terminates: true), "listSessions"),
        Of(new CancelRequests([]), "listSessions"),
        Of(new SurveyRanges(), "getStatus"),
        Of(new ListScheduleStatistics(), "getStatus"),
        Of(new BackUp(new(new("l", "b"), new(Database))), "createBackup"),
        Of(new ListBackups("l"), "listBackups"),
        Of(new VerifyBackup(new("l", "b")), "verifyBackup"),
        Of(new DeleteBackup(new("l", "b")), "deleteBackup"),
        Of(new RestoreBackup(new(new("l", "b"), Database)), "restoreBackup"),
        Of(new CopyTable(s_table, "copy", null), "copyTable"),
        Of(new SetBackupSchedule(new("s", "* * * * *", "l", new(Database), 1)), "setBackupSchedule"),
        Of(new ListBackupSchedules(), "listBackupSchedules"),
        Of(new DropBackupSchedule("s"), "dropBackupSchedule"),
        Of(new CreateDatabase(new(Database, "us-east1", ["us-east1"])), "createDatabase"),
        Of(new GetDatabase(Database), "getDatabase"),
        Of(new ListDatabases(), "listDatabases"),
        Of(new DropDatabase(Database), "dropDatabase"),
        Of(new DropDatabaseWithTables(Database, Force: true), "dropDatabase"),
        Of(new ListDroppedDatabases(), "listDroppedDatabases"),
        Of(new UndropDatabase(Database, null), "undropDatabase"),
        Of(new PurgeDatabase(Database), "purgeDatabase"),
        Of(new GetDatabaseUsage(1), "listDatabases"),
        Of(new ChangeDatabase(Database, new DatabaseChange.AddRegion("us-west1")), "addRegion"),
        Of(new SetSessionDefault(Database, "lock_timeout", "1s"), "addRegion") with { AuditedAs = "setSessionDefault" },
        Of(new CreateTable(Database, new("orders", [], [], new TableLocality.Regional())), "createTable"),
        Of(new GetTable(s_table, ReadBound.Strong), "getTable"),
        Of(new ListTables(Database), "listTables"),
        Of(new ChangeTable(s_table, new([])), "changeTable"),
        Of(new MoveTable(s_table, new(new TableLocality.Global())), "changeTable"),
        Of(new DropTable(s_table), "dropTable"),
        Of(new AlterTable(s_table, new TableAlteration.DropColumn("total")), "dropColumn"),
        Of(new AlterTable(s_table, new TableAlteration.AllowNull("total")), "changeColumn"),
        Of(new AlterTable(s_table, new TableAlteration.DropFormerType("total")), "dropFormerColumnType"),
        Of(new AlterTable(s_table, new TableAlteration.DropFormerColumnName("sum")), "dropFormerColumnName"),
        Of(new AlterTable(s_table, new TableAlteration.Rename("sales")), "renameTable"),
        Of(new AlterTable(s_table, new TableAlteration.DropFormerName("sales")), "dropFormerTableName"),
        Of(new AlterTable(s_table, new TableAlteration.KeepVersions(TimeSpan.FromHours(1))), "setKeepVersions"),
        Of(new AlterTable(s_table, new TableAlteration.KeepVersions(Time: null)), "resetKeepVersions"),
        Of(new ForbidNull(s_table, "total"), "changeColumn"),
        Of(new SetSqlType(s_table, "total", "integer"), "changeColumn"),
        Of(new AlterTable(s_table, new TableAlteration.SetSequence("total", null)), "changeColumn"),
        Of(new AddCheck(s_table, new("positive", "total > 0")), "addCheck"),
        Of(new AlterTable(s_table, new TableAlteration.DropCheck("positive")), "dropCheck"),
        Of(new AddForeignKey(s_table, new("owner", ["total"], "people", [])), "addForeignKey"),
        Of(new ValidateForeignKey(s_table, "owner"), "validateForeignKey"),
        Of(new AlterTable(s_table, new TableAlteration.DropForeignKey("owner")), "dropForeignKey"),
        Of(new GetTableHistory(s_table, ReadBound.Strong), "getTable"),
        Of(new ListDroppedTables(Database), "listDroppedTables"),
        Of(new UndropTable(s_table, null), "undropTable"),
        Of(new UndropTableWithReport(s_table, null), "undropTable"),
        Of(new PurgeTable(s_table), "purgeTable"),
        Of(new WorkOnIndex(s_table, new IndexWork.Drop("byTotal")), "dropIndex"),
        Of(new GetExpiry(s_table), "getExpiry"),
        Of(new SetExpiry(s_table, TableExpiry.At("until")), "setExpiry"),
        Of(new SetExpiry(s_table, null), "removeExpiry"),
        Of(new DeleteRows(s_table, RowSelection.All), "deleteRows"),
        Of(new DescribeTenant(s_table, s_write.Key), "getTenant"),
        Of(new ReadTenant(s_table, s_write.Key, null, []), "exportTenant"),
        Of(new ReadTenantChanges(s_table, s_write.Key, ChangeStart.Now), "streamTenantChanges"),
        Of(new RestoreTenant(s_table, s_write.Key, default), "restoreTenant"),
        Of(new EraseRows(s_table, [s_write.Key]), "eraseRows"),
        Of(new ReadRow(s_table, s_write.Key, ReadBound.Strong), "getRow"),
        Of(new ReadRows(s_table, [s_write.Key], ReadBound.Strong), "getRow"),
        Of(new Scan(s_table, new([], null, null, [], false, 1, null), ReadBound.Strong), "listRows"),
        Of(new ReadChanges(new(Database, null, ChangeStart.Now)), "streamDatabaseChanges"),
        Of(new ExecuteSql(Database, new("SELECT 1", []), ReadBound.Strong), "executeSql"),
        Of(new ExecuteSqlBatch(Database, new(new("", ImmutableSortedDictionary<string, string>.Empty), [])), "executeSql"),
        Of(new StepSqlBlock(Database, [new("SELECT 1", [])], new([], 0, 1, SqlStepEnd.None)), "executeSql"),
        Of(new StepSqlBlockWithReads(Database, [], new([], 0, 1, SqlStepEnd.None), null, false, false, false, null, false), "executeSql"),
        Of(new FetchSqlRows(Database, [], Ends: false), "executeSql"),
        Of(new DescribeSql(Database, new("", ImmutableSortedDictionary<string, string>.Empty), "SELECT 1", []), "executeSql"),
        Of(new CancelSql(1, 2), "getCluster"),
        Of(new ListStatements(Database), "listStatements"),
        Of(new ResetStatements(Database), "resetStatements"),
        Of(new ListAdvice(Database), "listAdvice"),
        Of(new ListSizes(Database), "listSizes"),
        Of(new GetNodeStatements(null), "getNodeDiagnostics"),
        Of(new ResetNodeStatements(null, null), "drainNode") with { AuditedAs = "resetNodeStatements" },
        Of(new GetNodeTableUse(Database), "getNodeDiagnostics"),
        Of(new GetReplicaSizes([]), "getNodeDiagnostics"),
        Of(new CountRows(s_table, new([], null, null, [], false, 1, null), ReadBound.Strong), "countRows"),
        Of(new EstimateRows(s_table, new([], null, null, [], false, 1, null)), "estimateRows"),
        Of(new WriteRow(s_table, s_write), "putRow"),
        Of(new WriteRows(s_table, [s_write]), "writeRows"),
        Of(new ImportRows(s_table, [s_write]), "importRows"),
        Of(new AdvanceSequence(s_table, "id", 1), "advanceSequence"),
        Of(new Transact(Database, s_reading), "transact"),
        Of(new BeginTransaction(Database, new()), "beginTransaction"),
        Of(new StepTransaction(Database, "t", new TransactionStep.Read([])), "readInTransaction"),
        Of(new StepTransaction(Database, "t", new TransactionStep.Write([])), "writeInTransaction"),
        Of(new StepTransaction(Database, "t", new TransactionStep.Savepoint("s")), "markInTransaction"),
        Of(new StepTransaction(Database, "t", new TransactionStep.RollbackTo("s")), "rollbackTransaction"),
        Of(new StepTransaction(Database, "t", new TransactionStep.Commit()), "commitTransaction"),
        Of(new Explain(new ExplainRequest.Transact(Database, s_writing)), "explain"),
        Of(new ListOperations(), "listOperations"),
        Of(new GetOperation("o"), "getOperation"),
        Of(new SteerOperation("o", OperationCommand.Pause), "pauseOperation"),
        Of(new ListLeftBehind("o", null, 1), "listLeftBehind"),
    ];

    private readonly KeyFile _keys = new();

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public void Dispose() => _keys.Dispose();

    [Fact]
    public async Task Each_operation_needs_the_right_of_its_REST_endpoint()
    {
        await using var api = await ApiFixture.StartAsync();
        var endpoints = api.Services.GetRequiredService<EndpointDataSource>().Endpoints
            .Where(static endpoint => endpoint.Metadata.GetMetadata<IEndpointNameMetadata>() is not null)
            .ToDictionary(
                static endpoint => endpoint.Metadata.GetMetadata<IEndpointNameMetadata>()!.EndpointName,
                static endpoint => endpoint.Metadata.GetMetadata<EndpointRight>());
        foreach (var operation in s_operations)
        {
            var (type, needed, audit, name) = operation;
            var (right, database) = (EndpointRight.Of(needed), needed.Database);
            Assert.True(endpoints[name] == right, $"{type} needs {right.Describe("its database")}, unlike {name}");
            Assert.Equal(right.IsOfDatabase ? Database : null, database);

            // The audit log has the requests that need the right of an administrator.
            var logged = right.Right == Right.Admin ? (operation.AuditedAs, true) : ("", false);
            Assert.Equal(logged, (audit?.Operation ?? "", audit?.Target.Length > 0));
        }

        // REST checks this when it has read the body.
        Assert.Equal(new StoreRight(RightLevel.Write, Database), new Transact(Database, s_writing).Right);
    }

    [Fact]
    public void Every_operation_has_a_right()
    {
        var all = typeof(IGeoStore).Assembly.GetTypes().Where(static type => !type.IsAbstract && IsRequest(type));
        Assert.Equal(
            all.Select(static type => type.Name).Order(StringComparer.Ordinal),
            s_operations.Select(static operation => operation.Type).Distinct().Order(StringComparer.Ordinal));
    }

    [Fact]
    public async Task Key_works_only_for_its_database_and_its_right()
    {
        string[] keys = [_keys.Add("admin", "admin:*"), _keys.Add("writer", $"write:{Database}"), _keys.Add("reader", $"read:{Database}")];
        await using var node = await LoopbackNode.StartAsync(new ModelGeoStore(), _keys.Path);
        using var admin = node.Connect(keys[0]);
        using var writer = node.Connect(keys[1]);
        using var reader = node.Connect(keys[2]);
        using var stranger = node.Connect("geo_none.x");
        foreach (var name in new[] { Database, "other" })
        {
            await new GeoClient(admin).EnsureDatabaseAsync(new(name, "us-east1", ["us-east1"]), Cancellation);
            await new GeoClient(admin).Database(name).EnsureTableAsync<Order>("orders", cancellation: Cancellation);
        }

        Assert.Null(await TryWriteAsync(writer, Database));
        Assert.Equal("not-allowed", await TryWriteAsync(writer, "other"));
        Assert.Equal("not-allowed", await TryWriteAsync(reader, Database));
        Assert.Equal("key-unknown", await TryWriteAsync(stranger, Database));

        Assert.Null(await TryTransactAsync(reader, s_reading));
        Assert.Equal("not-allowed", await TryTransactAsync(reader, s_writing));
        Assert.Null(await TryTransactAsync(writer, s_writing));
    }

    [Fact]
    public async Task Open_transactions_count_for_the_key_that_began_them()
    {
        var key = _keys.Add("reader", $"read:{Database}");
        var model = new ModelGeoStore();
        await using var node = await LoopbackNode.StartAsync(model, _keys.Path);
        using var store = node.Connect(key);
        await ((IGeoStore)store).BeginTransactionAsync(Database, new(), RequestOptions.Default, Cancellation);
        Assert.Equal("the key reader", model.LastOpen.Begin?.Caller);
    }

    [Fact]
    public async Task Operations_name_rows_only_to_keys_that_may_read_all_rows()
    {
        string[] keys = [_keys.Add("observer", "observe"), _keys.Add("reader", "read:*")];
        var model = new ModelGeoStore();
        var orders = await (await new GeoClient(model).EnsureDatabaseAsync(new(Database, "us-east1", ["us-east1"]), Cancellation))
            .EnsureTableAsync<Noted>("orders", cancellation: Cancellation);
        await orders.PutAsync(new("a", "same"), cancellation: Cancellation);
        await orders.PutAsync(new("b", "same"), cancellation: Cancellation);
        var unique = new IndexWork.Add(new("by-note", ["note"], Unique: true));
        var failed = (await model.WorkOnIndexAsync(s_table, unique, RequestOptions.Default, Cancellation)).Value!;
        Assert.Single(failed.Findings);

        await using var node = await LoopbackNode.StartAsync(model, _keys.Path);
        using var observer = node.Connect(keys[0]);
        using var reader = node.Connect(keys[1]);
        foreach (var seen in await OperationAsync(observer, failed.Id))
        {
            Assert.Empty(seen.Findings);
            Assert.Equal((failed.State, failed.Faults), (seen.State, seen.Faults));
            Assert.StartsWith("hidden, ", seen.Failure, StringComparison.Ordinal);
        }

        foreach (var seen in await OperationAsync(reader, failed.Id))
        {
            Assert.Single(seen.Findings);
            Assert.Equal(failed.Failure, seen.Failure);
        }
    }

    // Returns the operation as both requests show it.
    private static async Task<OperationInfo[]> OperationAsync(IGeoStore store, string id) =>
    [
        (await store.GetOperationAsync(id, RequestOptions.Default, Cancellation)).Value!,
        Assert.Single((await store.ListOperationsAsync(RequestOptions.Default, Cancellation)).Value!.Items),
    ];

    private static async Task<string?> TryWriteAsync(IGeoStore store, string database) =>
        (await store.WriteRowsAsync(new(database, "orders"), [s_write], RequestOptions.Default, Cancellation)).Error?.Code;

    private static async Task<string?> TryTransactAsync(IGeoStore store, TransactionRequest transaction) =>
        (await store.TransactAsync(Database, transaction, RequestOptions.Default, Cancellation)).Error?.Code;

    [Fact]
    public async Task Bytes_that_are_no_request_are_refused()
    {
        await using var api = await ApiFixture.StartAsync();
        const string Path = "/v1/store/read";
        var type = ("Content-Type", StoreWire.MediaType);
        (await api.SendAsync("POST", Path, [], type)).IsProblem(400, "unknown-request", "body");
        (await api.SendAsync("POST", Path, [99, 1], type)).IsProblem(400, "unknown-request", "body");
        (await api.SendAsync("POST", Path, [1, 17, 0], type)).IsProblem(400, "unknown-request", "body");
        (await api.SendAsync("POST", Path, "{}")).IsProblem(415, "unsupported-media-type", "Content-Type");
        (await api.SendAsync("POST", "/v1/store/elsewhere", [1], type)).IsProblem(404, "unknown-path", null);
        (await api.SendAsync("POST", Path, new byte[(17 * 1024 * 1024) + 1], type)).IsProblem(413, "body-too-large", "body");
    }

    private static bool IsRequest(Type type) => type.BaseType is { IsGenericType: true } parent
        && (parent.GetGenericTypeDefinition() == typeof(StoreRequest<>) || IsRequest(parent));

    private static Operation Of<T>(StoreRequest<T> request, string endpoint)
        where T : class => new(request.GetType().Name, request.Right, request.Audited, endpoint);

    private sealed record Operation(string Type, StoreRight Right, AuditName? Audit, string Endpoint)
    {
        /// <summary>Differs from the endpoint only for an operation that REST lacks.</summary>
        public string AuditedAs { get; init; } = Endpoint;
    }

    private sealed record Order(string Id);

    private sealed record Noted(string Id, string Note);
}
