using OrleansGeo.Expressions;
using OrleansGeo.Protocol;
using OrleansGeo.Simulation.Cluster;
using OrleansGeo.Sql;

namespace OrleansGeo.Simulation.Swarm;

/// <summary>
/// Transactions move a table from schema to schema, or copy it there, and write the number of its schema into a row. Clients follow that
/// row, add to the table, and create tables beside it. No addition may be lost, and no table may be without its schema.
/// </summary>
internal sealed class SchemaMoves : SwarmFeature
{
    private const string Moved = "tables moved to a schema";
    private const string Database = "moves";

    private (long Certain, long Possible) _added;

    public override IEnumerable<string> Events => [Moved];

    public override async Task SetUpAsync()
    {
        await MustAsync((store, options) => store.CreateDatabaseAsync(new(Database, Run.Regions[0], [.. Run.Regions]), options, default));
        await ExecuteAsync("CREATE TABLE t (n bigint); CREATE TABLE place (id bigint PRIMARY KEY, at bigint)");
        await ExecuteAsync("INSERT INTO t VALUES (0); INSERT INTO place VALUES (1, 0)");
    }

    public override Task RunAsync() => Task.WhenAll(RepeatAsync(2_500, MoveAsync), RepeatAsync(700, UseAsync));

    public override string? FirstUnsettled() => Cluster.View.Drafts.Keys.FirstOrDefault() is { } id ? $"the draft {id} stays" : null;

    public override async Task CheckAsync()
    {
        var schema = SchemaOf(await ReadPlaceAsync());
        var sum = (await ExecuteAsync($"TABLE {schema}.t")).Items[0].Rows.Single()[0].AsInt64();
        if (sum < _added.Certain || sum > _added.Possible)
        {
            Fail($"the table has {sum} additions, and not {_added.Certain} to {_added.Possible}");
        }

        var schemas = DatabaseSchemas.In(Cluster.View, Database);
        var used = Cluster.View.Tables.Values.Where(static table => table.Info.Database == Database)
            .Select(static table => QualifiedNames.SchemaOf(table.Info.Spec.Name));
        if (schemas.Union(used).Except([schema, QualifiedNames.Public]).FirstOrDefault() is { } other)
        {
            Fail($"the schema {other} or one of its tables is left beside {schema}");
        }
    }

    private static string SchemaOf(long place) => place == 0 ? QualifiedNames.Public : $"s{place}";

    private Task<SqlResults> ExecuteAsync(string text) =>
        MustAsync((store, options) => store.ExecuteSqlAsync(Database, new(text, []), ReadBound.Strong, options, default));

    private async Task<long> ReadPlaceAsync() => (await ExecuteAsync("SELECT at FROM place")).Items[0].Rows[0][0].AsInt64();

    private async Task MoveAsync()
    {
        if (Pick([.. Cluster.Cluster.Nodes.Values]).Store is not { } store)
        {
            return;
        }

        var connection = new SimSqlConnection(store, Database) { Options = new(TimeSpan.FromSeconds(8)) };
        var reply = await connection.QueryAsync("BEGIN; UPDATE place SET at = at + 1 RETURNING at");
        foreach (var step in reply.Error is null ? StepsTo(long.Parse(reply.Rows.First()[0]!, provider: null)) : [])
        {
            reply = await connection.QueryAsync(step);
            Run.Note($"{step}: {reply.State}");
            if (reply.Error is not null)
            {
                break;
            }

            if (step == "COMMIT")
            {
                Run.World.Count(Moved);
            }
        }

        if (!reply.IsDoneOrDisturbed)
        {
            Fail($"a move was refused: {reply.Error}");
        }

        await connection.QueryAsync("ROLLBACK");
    }

    private string[] StepsTo(long place)
    {
        var (from, to) = (SchemaOf(place - 1), SchemaOf(place));
        var (create, drop) = ($"CREATE SCHEMA {to}", place == 1 ? "DROP TABLE IF EXISTS t" : $"DROP SCHEMA {from} CASCADE");
        string[][] ways =
        [
            [create, $"ALTER TABLE {from}.t SET SCHEMA {to}", drop],
            [create, $"LOCK TABLE {from}.t", $"CREATE TABLE {to}.t AS TABLE {from}.t", drop],
            [$"ALTER SCHEMA {from} RENAME TO {to}"],
        ];
        return [.. ways[Prng.Below(place == 1 ? 2 : 3)], Pick(["COMMIT", "COMMIT", "ROLLBACK"])];
    }

    private async Task UseAsync()
    {
        if ((await AskSqlAsync(Database, new("SELECT at FROM place", []))).Value?.Items[0].Rows[0][0].AsInt64() is not { } place)
        {
            return;
        }

        var adds = place == 0 || Prng.Chance(0.8);
        var text = adds ? $"UPDATE {SchemaOf(place)}.t SET n = n + 1" : $"CREATE TABLE IF NOT EXISTS {SchemaOf(place)}.beside ()";
        _added.Possible += adds ? 1 : 0;
        var answer = await AskSqlAsync(Database, new(text, []), NewKey());
        if (answer.Error?.Facts?.GetValueOrDefault("sqlstate") is not (SqlStates.UndefinedTable or SqlStates.UndefinedSchema))
        {
            var isDone = IsSqlDone(answer, text);
            _added.Certain += adds && isDone ? 1 : 0;
        }
        else if (await ReadPlaceAsync() == place)
        {
            Fail($"{text} was refused although the table is still there: {answer.Error}");
        }
    }
}
