using OrleansGeo.Sql;

namespace OrleansGeo.Simulation.Swarm;

/// <summary>
/// A task refers to its tenant directly, and through its project with the same column. Clients renumber the tenants, so that one gets the
/// number that another gives up, while others add tasks. Every acknowledged task stays, and belongs to the tenant for which it was added.
/// </summary>
internal sealed class SharedColumnCascades : SwarmFeature
{
    private const string Renumbered = "tenants renumbered through two keys";
    private const string Database = "tenants";
    private const string Cascades = "ON UPDATE CASCADE ON DELETE CASCADE";
    private const int Tenants = 3;
    private const int TasksMax = 20;

    private readonly List<long> _added = [];
    private int _tasks;

    public override double Chance => 0.15;

    public override IEnumerable<string> Events => [Renumbered];

    public override async Task SetUpAsync()
    {
        await MustAsync((store, options) => store.CreateDatabaseAsync(new(Database, Run.Regions[0], [.. Run.Regions]), options, default));
        string Locality() => "LOCALITY " + Pick(["REGIONAL", $"REGIONAL IN \"{Run.Regions[^1]}\"", "GLOBAL", "REGIONAL BY ROW"]);
        string[] statements =
        [
            $"CREATE TABLE tenants (id int PRIMARY KEY, name int NOT NULL) {Locality()}",
            $"CREATE TABLE projects (t int REFERENCES tenants {Cascades}, p int, PRIMARY KEY (t, p)) {Locality()}",
            $"CREATE TABLE tasks (id int PRIMARY KEY, owner int, t int REFERENCES tenants {Cascades}, p int, "
                + $"FOREIGN KEY (t, p) REFERENCES projects {Cascades}) {Locality()}",
            $"INSERT INTO tenants SELECT n, n FROM generate_series(1, {Tenants}) n; INSERT INTO projects SELECT id, 1 FROM tenants",
        ];
        foreach (var text in statements)
        {
            await MustAsync((store, options) => store.ExecuteSqlAsync(Database, new(text, []), ReadBound.Strong, options, default));
        }
    }

    public override Task RunAsync() =>
        Task.WhenAll(RepeatAsync(1_000, AddTaskAsync), RepeatAsync(2_500, RenumberAsync), RepeatAsync(1_500, CheckAsync));

    public override async Task CheckAsync()
    {
        var known = _added.ToArray();
        var answer = await AskSqlAsync(Database, new("SELECT k.id, k.owner, name FROM tasks k LEFT JOIN tenants ON tenants.id = k.t", []));
        if (!IsSqlDone(answer, "the query of the tasks"))
        {
            return;
        }

        var rows = answer.Value!.Items[0].Rows;
        foreach (var row in rows.Where(static row => row[1] != row[2]))
        {
            Fail($"task {row[0]} was added for tenant {row[1]}, but belongs to {row[2]}");
        }

        foreach (var id in known.Except(rows.Select(static row => row[0].AsInt64())))
        {
            Fail($"task {id} is lost");
        }
    }

    private async Task AddTaskAsync()
    {
        if (_tasks == TasksMax)
        {
            return;
        }

        var id = ++_tasks;
        var text = $"INSERT INTO tasks (id, owner, t, p) SELECT {id}, name, id, 1 FROM tenants WHERE name = {Prng.Between(1, Tenants)}";
        if (IsSqlDone(await AskSqlAsync(Database, new SqlText(text, [])), text))
        {
            _added.Add(id);
        }
    }

    private async Task RenumberAsync()
    {
        var text = $"UPDATE tenants SET id = {Pick(["id + 1", "id - 1", "-id"])}";
        Run.World.Count(Renumbered, IsSqlDone(await AskSqlAsync(Database, new(text, [])), text) ? 1 : 0);
    }
}
