using OrleansGeo.Localities;
using OrleansGeo.Simulation.Cluster;
using OrleansGeo.Sql;

namespace OrleansGeo.Simulation.Swarm;

/// <summary>
/// Clients insert children while others delete, change and move their parents, over SQL, blocks, single writes, batches and transactions.
/// The foreign key of the grandchildren is dropped and added meanwhile. No row may lack its parent while its key is valid. In some runs,
/// the key of the children is deferred, or its triggers are disabled.
/// </summary>
internal sealed class ForeignKeys : SwarmFeature
{
    private const string Database = "family";
    private const string Inserted = "children inserted";
    private const string Refused = "writes refused by a foreign key";
    private const string Added = "foreign keys added";
    private const string Deferred = "foreign keys deferred";
    private const int Parents = 4;
    private const int Children = 8;

    private const string Orphans = """
        SELECT (SELECT count(*) FROM children c WHERE up IS NOT NULL AND NOT EXISTS (SELECT 1 FROM parents p WHERE p.{0} = c.up)),
               (SELECT count(*) FROM grandchildren g WHERE up IS NOT NULL AND NOT EXISTS (SELECT 1 FROM children c WHERE c.id = g.up))
        """;

    private static readonly TableRef s_grandchildren = new(Database, "grandchildren");

    private string _referenced = "id";

    // Only then do deletions cascade through several tables that are regional by row, which chance alone would rarely give.
    private bool _cascadesByRow;

    public override IEnumerable<string> Events => [Inserted, Refused, Added, Deferred];

    // With a generator of its own, the other runs keep their draws. The constant leaves all kept seeds among those.
    private bool Defers => new Prng(Run.World.Seed ^ 0xDEFB4).Chance(0.4);

    public override async Task SetUpAsync()
    {
        await MustAsync((store, options) => store.CreateDatabaseAsync(new(Database, Run.Regions[0], [.. Run.Regions]), options, default));
        (_referenced, _cascadesByRow) = (Pick(["id", "u"]), Prng.Chance(0.25));
        TableSpec[] specs =
        [
            SpecOf("parents") with { Indexes = [new("byU", ["u"], Unique: true)] },
            SpecOf("children") with { ForeignKeys = [new("to-parent", ["up"], "parents", [_referenced], Action(), Action())] },
            SpecOf(s_grandchildren.Table),
        ];
        foreach (var spec in specs)
        {
            await MustAsync((store, options) => store.CreateTableAsync(Database, spec, options, default));
        }

        while (!RecordOf(new(Database, "children")).Spec.ForeignKeys[0].Valid)
        {
            await DelayAsync(100, 200);
        }
    }

    public override Task RunAsync() => Task.WhenAll(
        RepeatAsync(400, () => ChangeAsync("parents", Parents, 0)),
        RepeatAsync(600, () => ChangeAsync("parents", Parents, 0)),
        RepeatAsync(300, () => ChangeAsync("children", Children, Parents)),
        RepeatAsync(500, () => ChangeAsync("children", Children, Parents)),
        RepeatAsync(500, () => ChangeAsync(s_grandchildren.Table, Children, Children)),
        RepeatAsync(400, () => AuditAsync(hasSecondKey: false)),
        RepeatAsync(1_500, ToggleKeyAsync),
        Defers ? RepeatAsync(6_000, ChangeTimingAsync) : Task.CompletedTask);

    public override Task CheckAsync() => AuditAsync(hasSecondKey: false);

    private ForeignKeyAction Action() => _cascadesByRow ? ForeignKeyAction.Cascade : Pick(Enum.GetValues<ForeignKeyAction>());

    private TableSpec SpecOf(string name) => new(
        name,
        [new("id", DatumType.Int64), new("u", DatumType.Int64), new("up", DatumType.Int64), new("region", DatumType.String)],
        ["id"],
        _cascadesByRow ? new TableLocality.RegionalByRow("region") : Pick<TableLocality>(
            [new TableLocality.Regional(Pick(Run.Regions)), new TableLocality.Global(), new TableLocality.RegionalByRow("region")]))
    {
        Indexes = Prng.Chance(0.7) ? [new("byUp", ["up"])] : [],
    };

    private async Task ChangeAsync(string table, int rows, int parents)
    {
        var (id, other) = (Prng.Between(1, rows), Prng.Between(1, parents == 0 ? rows : parents));
        var (column, region) = (parents == 0 ? "u" : "up", Pick(Run.Regions));
        var (kind, name, value, sql) = Prng.Below(10) switch
        {
            < 3 => (WriteKind.Delete, null, Datum.Null, $"DELETE FROM {table} WHERE id = {id}"),
            3 => (WriteKind.Merge, "region", Datum.FromString(region), $"UPDATE {table} SET region = '{region}' WHERE id = {id}"),
            4 => (WriteKind.Merge, column, Datum.FromInt64(other), $"UPDATE {table} SET {Pick([column, "id"])} = {other} WHERE id = {id}"),
            _ => (WriteKind.Put, (string?)column, Datum.FromInt64(other), $"UPSERT INTO {table} (id, {column}) VALUES ({id}, {other})"),
        };
        var write = new RowWrite(kind, [Datum.FromInt64(id)], name is null ? [] : [new(name, value)], Precondition.None);
        var error = await SendAsync(new(Database, table), write, sql);
        Run.World.Count(Inserted, error is null && kind == WriteKind.Put && parents > 0 ? 1 : 0);
        Run.World.Count(Refused, error?.Facts?.GetValueOrDefault(SqlFacts.State) == "23503" ? 1 : 0);
    }

    private async Task<GeoError?> SendAsync(TableRef table, RowWrite write, string sql) => Prng.Below(8) switch
    {
        0 => (await AskAsync((store, options) => store.WriteRowAsync(table, write, options, default))).Error,
        1 => (await AskAsync(
            (store, options) => store.ImportRowsAsync(table, [write], options, default))).Value?.Failures.FirstOrDefault()?.Error,
        2 => (await AskAsync((store, options) => store.TransactAsync(
            Database, new(TransactionIsolation.Serializable, [], [], [new(table.Table, write)]), options, default))).Error,
        3 => await SendInOpenTransactionAsync(table, write),
        4 or 5 => await SendInBlockAsync(sql),
        _ => (await AskAsync((store, options) => store.ExecuteSqlAsync(Database, new(sql, []), ReadBound.Strong, options, default))).Error,
    };

    // Some blocks keep their locks for so long that faults take them away.
    private async Task<GeoError?> SendInBlockAsync(string sql)
    {
        if (Pick([.. Cluster.Cluster.Nodes.Values]).Store is not { } store)
        {
            return RequestState.UnknownOutcome;
        }

        var connection = new SimSqlConnection(store, Database) { Options = new(TimeSpan.FromSeconds(3)) };
        var locking = $"SELECT FROM parents WHERE id = {Prng.Between(1, Parents)} {Pick(Enum.GetValues<LockStrength>()).Clause()}";
        var (level, statements) = Defers ? (Pick(["READ COMMITTED", "SERIALIZABLE"]), WithDeferral(sql)) : ("READ COMMITTED", sql);
        var reply = await connection.QueryAsync($"BEGIN ISOLATION LEVEL {level}; {(Prng.Chance(0.3) ? locking : "")}; {statements}");
        await (Prng.Chance(0.1) ? DelayAsync(2_000, 4_000) : DelayAsync(1, 300));
        var commit = await connection.QueryAsync("COMMIT");
        await connection.QueryAsync("ROLLBACK");
        return reply.Error ?? commit.Error;
    }

    private string WithDeferral(string sql)
    {
        var (parent, child) = (Prng.Between(1, Parents), Prng.Between(1, Children));
        string[] later =
        [
            "", $"UPSERT INTO parents (id, u) VALUES ({parent}, {parent})", $"DELETE FROM children WHERE up = {parent}",
            $"UPDATE children SET id = {child} WHERE id = {Prng.Between(1, Children)}", "SET CONSTRAINTS ALL IMMEDIATE",
            "SAVEPOINT s; DELETE FROM children; SET CONSTRAINTS ALL IMMEDIATE; ROLLBACK TO s",
        ];
        return $"{Pick(["", "SET CONSTRAINTS ALL DEFERRED"])}; {sql}; {Pick(later)}";
    }

    // It is refused until the cluster has the newest version.
    private async Task ChangeTimingAsync()
    {
        var change = Prng.Chance(0.7)
            ? $"ALTER TABLE children ALTER CONSTRAINT \"to-parent\" {(Prng.Chance(0.8) ? "INITIALLY DEFERRED" : "DEFERRABLE")}"
            : $"ALTER TABLE {Pick(["parents", "children"])} {(Prng.Chance(0.7) ? "DISABLE" : "ENABLE")} TRIGGER ALL";
        var done = await TryAsync(
            change, (store, options) => store.ExecuteSqlAsync(Database, new(change, []), ReadBound.Strong, options, default));
        Run.World.Count(Deferred, done is null ? 0 : 1);
    }

    // The pause gives others the time to change what the step has found.
    private async Task<GeoError?> SendInOpenTransactionAsync(TableRef table, RowWrite write)
    {
        var (node, options) = (Pick([.. Cluster.Cluster.Nodes.Values]), new RequestOptions(TimeSpan.FromSeconds(3)));
        if (node.Store is not { } store || await store.BeginTransactionAsync(Database, new(), options, default) is not { IsOk: true } begun)
        {
            return RequestState.UnknownOutcome;
        }

        var written = await StepAsync(new TransactionStep.Write([new(table.Table, write)]));
        await DelayAsync(1, 600);
        return await StepAsync(new TransactionStep.Commit()) ?? written;

        async Task<GeoError?> StepAsync(TransactionStep step) => node.Store is { } same
            ? (await same.StepTransactionAsync(Database, begun.Value.Id, step, options, default)).Error
            : RequestState.UnknownOutcome;
    }

    private async Task AuditAsync(bool hasSecondKey)
    {
        var query = new SqlText(Orphans.Replace("{0}", _referenced, StringComparison.Ordinal), []);
        var answer = await AskAsync((store, options) => store.ExecuteSqlAsync(Database, query, ReadBound.Strong, options, default));
        if (answer.IsOk
            ? answer.Value.Items[0].Rows[0] is var counts && (counts[0].AsInt64() > 0 || (hasSecondKey && counts[1].AsInt64() > 0))
            : answer.Error.Kind != GeoErrorKind.TooOld)
        {
            Fail($"rows have no parent: {(answer.IsOk ? string.Join(' ', answer.Value.Items[0].Rows[0]) : answer.Error)}");
        }
    }

    private async Task ToggleKeyAsync()
    {
        var cleanUp = new SqlText("DELETE FROM grandchildren WHERE up NOT IN (SELECT id FROM children)", []);
        await AskAsync((store, options) => store.ExecuteSqlAsync(Database, cleanUp, ReadBound.Strong, options, default));
        var key = new ForeignKeySpec("to-child", ["up"], "children", [], Action(), Action());
        var begun =
            await TryAsync("add a foreign key", (store, options) => store.AddForeignKeyAsync(s_grandchildren, key, options, default));
        if (begun is not null && (await EndOfAsync(begun)).State == OperationState.Done)
        {
            Run.World.Count(Added);
            for (var i = 0; i < 8; i++, await DelayAsync(1, 800))
            {
                await AuditAsync(hasSecondKey: true);
            }

            await TryAsync("drop the foreign key", (store, options) => store.AlterTableAsync(
                s_grandchildren, new TableAlteration.DropForeignKey(key.Name), options, default));
        }
    }
}
