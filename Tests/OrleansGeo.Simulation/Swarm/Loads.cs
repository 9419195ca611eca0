using OrleansGeo.Protocol;
using OrleansGeo.Simulation.Cluster;
using OrleansGeo.Sql;

namespace OrleansGeo.Simulation.Swarm;

/// <summary>
/// Connections load children by a COPY in pieces, beside clients that add to a counter in the same table and delete parents. Every read
/// must show each load whole or not at all, no acknowledged load or addition may be lost, and no child may lack its parent.
/// </summary>
internal sealed class Loads : SwarmFeature
{
    private const string Loaded = "loads committed";
    private const string Database = "pieces";
    private const int Pieces = 3;
    private const int Parents = 40;
    private const string Groups = "SELECT batch, count(*), sum(n), count(p.id) FROM t LEFT JOIN p ON p.id = t.p GROUP BY batch";

    private readonly HashSet<long> _committed = [];
    private readonly HashSet<long> _undone = [];
    private (long Certain, long Possible) _added;
    private int _loads;

    public override double Chance => 0.15;

    public override IEnumerable<string> Events => [Loaded];

    public override async Task SetUpAsync()
    {
        await MustAsync((store, options) => store.CreateDatabaseAsync(new(Database, Run.Regions[0], [.. Run.Regions]), options, default));
        var locality = Pick(["REGIONAL", $"REGIONAL IN \"{Run.Regions[^1]}\"", "GLOBAL", "REGIONAL BY ROW"]);
        await ExecuteAsync("CREATE TABLE p (id bigint PRIMARY KEY)");
        await ExecuteAsync($"CREATE TABLE t (id bigint PRIMARY KEY, batch bigint, p bigint REFERENCES p, n bigint) LOCALITY {locality}");
        await ExecuteAsync($"INSERT INTO p SELECT generate_series(0, {Parents}); INSERT INTO t VALUES (0, 0, 0, 0)");
    }

    public override Task RunAsync() => Task.WhenAll(
        RepeatAsync(3_000, LoadAsync), RepeatAsync(600, AddAsync), RepeatAsync(1_500, DeleteParentAsync), RepeatAsync(1_000, ReadAsync));

    public override string? FirstUnsettled() => Cluster.View.Drafts.Keys.FirstOrDefault() is { } id ? $"the draft {id} stays" : null;

    public override Task CheckAsync() => ReadAsync();

    private Task<SqlResults> ExecuteAsync(string text) =>
        MustAsync((store, options) => store.ExecuteSqlAsync(Database, new(text, []), ReadBound.Strong, options, default));

    private async Task LoadAsync()
    {
        if (Pick([.. Cluster.Cluster.Nodes.Values]).Store is not { } store)
        {
            return;
        }

        var (connection, batch) = (new SimSqlConnection(store, Database) { Options = new(TimeSpan.FromSeconds(8)) }, ++_loads);
        var (parent, end) = (NextParent(), Pick(["COMMIT", "COMMIT", "ROLLBACK"]));
        var first = Pick(["", $"; INSERT INTO t VALUES ({-batch}, {batch}, 0, 0)"]);
        var pieces = Enumerable.Range(0, first.Length == 0 ? Pieces : Pieces - 1)
            .Select(i => $"{(Pieces * batch) + i},{batch},{parent},0\n");
        var reply = await connection.QueryAsync($"BEGIN ISOLATION LEVEL {Pick(["SERIALIZABLE", "READ COMMITTED"])}{first}");
        reply = reply.Error is null ? await connection.CopyAsync("COPY t FROM STDIN CSV", [.. pieces]) : reply;
        var commits = reply.Error is null && end == "COMMIT";
        reply = reply.Error is null ? await connection.QueryAsync(end) : reply;
        Run.Note($"load {batch}, {end}: {reply.State}");
        if (!reply.IsDoneOrDisturbed && reply.State != Expressions.SqlStates.ForeignKeyViolation)
        {
            Fail($"the load {batch} was refused: {reply.Error}");
        }

        if (commits && reply.Error is null)
        {
            _committed.Add(batch);
            Run.World.Count(Loaded);
        }

        _ = (!commits || reply.State == Expressions.SqlStates.SerializationFailure) && _undone.Add(batch);
        await connection.QueryAsync("ROLLBACK");
    }

    // The loads and the deletions want the same parents at about the same time.
    private int NextParent() => 1 + ((_loads + Prng.Below(2)) % Parents);

    private Task<GeoResult<SqlResults>> DeleteParentAsync() => AskSqlAsync(Database, new($"DELETE FROM p WHERE id = {NextParent()}", []));

    private async Task AddAsync()
    {
        const string Update = "UPDATE t SET n = n + 1 WHERE id = 0";
        _added.Possible++;
        var isDone = IsSqlDone(await AskSqlAsync(Database, new(Update, []), NewKey()), Update);
        _added.Certain += isDone ? 1 : 0;
    }

    private async Task ReadAsync()
    {
        var (known, added) = (_committed.ToArray(), _added.Certain);
        var read = await AskSqlAsync(Database, new(Groups, []));
        if (!IsSqlDone(read, Groups))
        {
            return;
        }

        var groups = read.Value!.Items[0].Rows.ToDictionary(static row => row[0].AsInt64(), static row => $"{row[1]} {row[2]} {row[3]}");
        var isCounted = groups.Remove(0, out var counter)
            && Enumerable.Range((int)added, (int)(_added.Possible - added) + 1).Any(sum => counter == $"1 {sum} 1");
        if (!isCounted || !known.All(groups.ContainsKey)
            || groups.Any(one => one.Value != $"{Pieces} 0 {Pieces}" || _undone.Contains(one.Key)))
        {
            Fail($"after {added} additions and the loads {string.Join(", ", known)}, the table has {counter}, {string.Join(", ", groups)}");
        }
    }
}
