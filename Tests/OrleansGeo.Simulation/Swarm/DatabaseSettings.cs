using OrleansGeo.Protocol;
using OrleansGeo.Simulation.Cluster;
using OrleansGeo.Sql;

namespace OrleansGeo.Simulation.Swarm;

/// <summary>
/// Transactions raise a number in a row, and make it a setting of their own database and of another one. They commit, fail or roll back,
/// and some try a change of placement. The row and both settings must always end with the same number, and never with a refused one.
/// </summary>
internal sealed class DatabaseSettings : SwarmFeature
{
    private const string Committed = "settings of databases committed";
    private const string RolledBack = "settings of databases rolled back";
    private const string Database = "settings";
    private const string Other = "othersettings";
    private const string Setting = "app.number";

    // The numbers of the transactions whose COMMIT was sent.
    private readonly HashSet<long> _possible = [0];
    private long _acknowledged;
    private long _number;

    public override IEnumerable<string> Events => [Committed, RolledBack];

    public override async Task SetUpAsync()
    {
        foreach (var name in new[] { Database, Other })
        {
            await MustAsync((store, options) => store.CreateDatabaseAsync(new(name, Run.Regions[0], [.. Run.Regions]), options, default));
        }

        await ExecuteAsync("CREATE TABLE t (id bigint PRIMARY KEY, n bigint)");
        await ExecuteAsync("INSERT INTO t VALUES (1, 0)");
    }

    public override Task RunAsync() => RepeatAsync(1_500, ChangeAsync);

    public override string? FirstUnsettled() => Cluster.View.Drafts.Keys.FirstOrDefault() is { } id ? $"the draft {id} stays" : null;

    public override async Task CheckAsync()
    {
        var row = (await ExecuteAsync("SELECT n FROM t")).Items[0].Rows.Single()[0].AsInt64();
        if (row < _acknowledged || !_possible.Contains(row))
        {
            Fail($"the row has {row}, but the last acknowledged commit has written {_acknowledged}");
        }

        foreach (var name in new[] { Database, Other })
        {
            var setting = Cluster.View.Databases[name].Spec.SessionDefaults.GetValueOrDefault(Setting, "0");
            if (setting != $"{row}")
            {
                Fail($"the row has {row}, but the setting of the database {name} is {setting}");
            }
        }
    }

    private Task<SqlResults> ExecuteAsync(string text) =>
        MustAsync((store, options) => store.ExecuteSqlAsync(Database, new(text, []), ReadBound.Strong, options, default));

    private async Task ChangeAsync()
    {
        if (Cluster.View.Version < ClusterVersion.Fourth || Pick([.. Cluster.Cluster.Nodes.Values]).Store is not { } store)
        {
            return;
        }

        var number = ++_number;
        var connection = new SimSqlConnection(store, Database) { Options = new(TimeSpan.FromSeconds(8)) };
        var reply = await connection.QueryAsync($"BEGIN; UPDATE t SET n = {number} WHERE n < {number} RETURNING n");
        foreach (var step in reply.Error is null && reply.Rows.Any() ? StepsOf(number) : [])
        {
            if (step == "COMMIT")
            {
                _possible.Add(number);
            }

            reply = await connection.QueryAsync(step);
            Run.Note($"{step}: {reply.State}");
            if (reply.Error is not null)
            {
                break;
            }

            if (step is "COMMIT" or "ROLLBACK")
            {
                _acknowledged = step == "COMMIT" ? number : _acknowledged;
                Run.World.Count(step == "COMMIT" ? Committed : RolledBack);
            }
        }

        if (!reply.IsDoneOrDisturbed && reply.State != "25001")
        {
            Fail($"a change of settings was refused: {reply.Error}");
        }

        await connection.QueryAsync("ROLLBACK");
    }

    private string[] StepsOf(long number) =>
    [
        $"ALTER DATABASE {Database} SET {Setting} = {number}",
        Pick(["SELECT 1", $"ALTER DATABASE {Other} RESET ALL", $"SAVEPOINT s; ALTER DATABASE {Database} RESET ALL; ROLLBACK TO s"]),
        $"ALTER DATABASE {Other} SET {Setting} = {number}",
        Pick(["COMMIT", "COMMIT", "COMMIT", "ROLLBACK", "ALTER TABLE t SET LOCALITY GLOBAL", $"DROP DATABASE {Other}"]),
    ];
}
