using OrleansGeo.Expressions;
using OrleansGeo.Simulation.Cluster;
using OrleansGeo.Sql;
using OrleansGeo.Sql.Running;

namespace OrleansGeo.Simulation.Swarm;

/// <summary>
/// Transactions create a table and load it, with its keys before the rows or after them, as a dump does. The replicas get these rows as
/// the bulk puts of which RocksDB makes sorted files. A table has all its rows and index entries if it was committed, and else is absent.
/// </summary>
internal sealed class NewTableLoads : SwarmFeature
{
    private const string Loaded = "new tables loaded in bulk";
    private const string Database = "newtables";
    private const int Rows = 24;

    // For each load, whether it was committed; null if that is not known.
    private readonly List<bool?> _loads = [];

    public override double Chance => 0.1;

    public override IEnumerable<string> Events => [Loaded];

    public override Task SetUpAsync() =>
        MustAsync((store, options) => store.CreateDatabaseAsync(new(Database, Run.Regions[0], [.. Run.Regions]), options, default));

    public override Task RunAsync() => Task.WhenAll(
        RepeatAsync(4_000, LoadAsync), RepeatAsync(1_000, () => _loads.Count == 0 ? Task.CompletedTask : ReadAsync(_loads.Count - 1)));

    public override string? FirstUnsettled() => Cluster.View.Drafts.Keys.FirstOrDefault() is { } id ? $"the draft {id} stays" : null;

    public override async Task CheckAsync()
    {
        for (var load = 0; load < _loads.Count; load++)
        {
            await ReadAsync(load);
        }
    }

    private async Task LoadAsync()
    {
        if (ConnectToAnyNode(Database) is not { } connection)
        {
            return;
        }

        var (load, bulkPuts) = (_loads.Count, Cluster.BulkPuts);
        _loads.Add(null);
        var reply = await FillAsync(connection, $"t{load}");
        var commits = reply.Error is null && Prng.Chance(0.8);
        reply = commits ? await connection.QueryAsync("COMMIT") : reply;
        Run.Note($"the load of t{load}, {(commits ? "COMMIT" : "ROLLBACK")}: {reply.State}");
        if (!reply.IsDoneOrDisturbed)
        {
            Fail($"the load of t{load} was refused: {reply.Error}");
        }

        _loads[load] = !commits || reply.State == SqlStates.SerializationFailure ? false : reply.Error is null ? true : null;
        Run.World.Count(Loaded, _loads[load] == true && Cluster.BulkPuts >= bulkPuts + Rows - 1 ? 1 : 0);
        await connection.QueryAsync("ROLLBACK");
    }

    private async Task<SimSqlAnswer> FillAsync(SimSqlConnection connection, string table)
    {
        var locality = Pick(["REGIONAL", $"REGIONAL IN \"{Run.Regions[^1]}\"", "GLOBAL", "REGIONAL BY ROW"]);
        var addKeys = $"ALTER TABLE {table} ADD PRIMARY KEY (id); CREATE UNIQUE INDEX ON {table} (u)";
        if (Prng.Chance(0.3))
        {
            return await connection.QueryAsync(
                $"BEGIN; SET LOCAL {LargeWriteRules.AlwaysSetting} = on; "
                + $"CREATE TABLE {table} AS SELECT i::bigint AS id, -i::bigint AS u FROM generate_series(1, {Rows}) i; {addKeys}");
        }

        var hasKeys = Prng.Chance(0.6);
        var columns = hasKeys ? "id bigint PRIMARY KEY, u bigint UNIQUE" : "id bigint, u bigint";
        var pieces = Enumerable.Range(1, Rows - 1).Select(static id => $"{id},{-id}\n").Chunk(Rows / 3);
        Run.Note($"{table} ({columns}) is {locality}");
        var reply = await connection.QueryAsync($"BEGIN; CREATE TABLE {table} ({columns}) LOCALITY {locality}");
        if (reply.Error is null)
        {
            reply = await connection.CopyAsync($"COPY {table} FROM STDIN CSV", [.. pieces.Select(static lines => string.Concat(lines))]);
        }

        // The transaction keeps the last row in memory, beside the stored ones.
        if (reply.Error is null)
        {
            reply = await connection.QueryAsync($"INSERT INTO {table} VALUES ({Rows}, {-Rows}); {(hasKeys ? "" : addKeys)}");
        }

        return reply;
    }

    private async Task ReadAsync(int load)
    {
        var wasCommitted = _loads[load] == true;
        var query = Pick([$"SELECT id FROM t{load} WHERE id = -u ORDER BY id", $"SELECT -u FROM t{load} WHERE u < 0 ORDER BY u DESC"]);
        var read = await AskSqlAsync(Database, new(query, []));
        var isAbsent = read.Error?.Facts?.GetValueOrDefault(SqlFacts.State) == SqlStates.UndefinedTable;
        if ((isAbsent && !wasCommitted) || !IsSqlDone(read, query))
        {
            return;
        }

        var ids = read.Value!.Items[0].Rows.Select(static row => (int)row[0].AsInt64()).ToList();
        if (_loads[load] == false || !ids.SequenceEqual(Enumerable.Range(1, Rows)))
        {
            Fail($"{query} gives [{string.Join(", ", ids)}]{(_loads[load] == false ? ", but the load was rolled back" : "")}");
        }
    }
}
