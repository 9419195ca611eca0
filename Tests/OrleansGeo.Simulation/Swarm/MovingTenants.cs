using OrleansGeo.Simulation.Cluster;

namespace OrleansGeo.Simulation.Swarm;

/// <summary>
/// A few tenants are created, moved and deleted through all nodes, while their issues change parents and a table begins and stops to follow
/// them. At each timestamp that is read, every row must be in the region of its parent, no key or unique value may exist twice, and a read
/// by a parent must find what a read of the whole table finds.
/// </summary>
internal sealed class MovingTenants : SwarmFeature
{
    private const string Moved = "tenants moved";
    private const string Compared = "tenants compared";
    private const string Gathered = "tables that began to follow";
    private const string Database = "tenancy";
    private const string Follows = "REGIONAL BY ROW FOLLOWS tenants (tenant)";
    private const int Tenants = 3;
    private const int Issues = 8;

    private long _notes;
    private bool _exists;

    public override double Chance => 0.15;

    public override ulong FirstSeed => 13_000_001;

    public override IEnumerable<string> Events => [Moved, Compared, Gathered];

    public override SimRunOptions? Configure(SimRunOptions options) => options.ThreeRegions ? options : null;

    public override async Task SetUpAsync()
    {
        await MustAsync((store, options) => store.CreateDatabaseAsync(new(Database, Run.Regions[0], Run.Regions), options, default));

        // This fails while the cluster has the previous version.
        _exists = TookEffect(await AskSqlAsync(Database, new($"""
            CREATE TABLE tenants (id int PRIMARY KEY) LOCALITY REGIONAL BY ROW;
            CREATE TABLE issues (id int PRIMARY KEY, tenant int REFERENCES tenants ON DELETE CASCADE, number int, UNIQUE (tenant, number))
                LOCALITY {Follows};
            CREATE TABLE labels (issue int REFERENCES issues ON DELETE CASCADE, name int, PRIMARY KEY (issue, name))
                LOCALITY REGIONAL BY ROW FOLLOWS issues (issue);
            CREATE TABLE log (id uuid PRIMARY KEY DEFAULT gen_random_uuid(), tenant int, INDEX (tenant)) LOCALITY {Follows};
            CREATE TABLE notes (id int PRIMARY KEY, tenant int) LOCALITY REGIONAL BY ROW;
            CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql
                AS 'BEGIN INSERT INTO log (tenant) VALUES (OLD.tenant); RETURN NULL; END';
            CREATE TRIGGER note AFTER DELETE ON issues FOR EACH ROW EXECUTE FUNCTION note();
            INSERT INTO tenants SELECT generate_series(1, {Tenants})
            """, [])));
    }

    public override Task RunAsync() => !_exists ? Task.CompletedTask : Task.WhenAll(
        RepeatAsync(2_500, ChangeTenantAsync), RepeatAsync(500, WriteAsync), RepeatAsync(500, WriteAsync), RepeatAsync(700, WriteRowAsync),
        RepeatAsync(1_500, CompareAsync), RepeatAsync(9_000, ChangeLocalityAsync));

    public override async Task CheckAsync()
    {
        if (_exists && await AskSqlAsync(Database, new(FaultsQuery(), [])) is var answer && IsSqlDone(answer, "the last comparison")
            && answer.Value!.Items[0].Rows is [var row, ..])
        {
            Fail(string.Join(' ', row));
        }
    }

    // A cast keeps a read from relying on FOLLOWS.
    private static string Apart(string table, string column, string parent) =>
        $"SELECT 'a row of {table} is not with its parent', p.id FROM {table} r JOIN {parent} p ON p.id::text = r.{column}::text "
        + "WHERE p.region <> r.region";

    private static string Missed(string table, long tenant) => $"""
        SELECT 'a read of {table} has missed rows of the tenant', {tenant}
        WHERE (SELECT count(*) FROM {table} WHERE tenant = {tenant}) <> (SELECT count(*) FROM {table} WHERE tenant::text = '{tenant}')
        """;

    private string FaultsQuery() => string.Join(
        " UNION ALL ",
        Missed("notes", AnyTenant()), Missed(Pick(["issues", "log"]), AnyTenant()),
        Apart("issues", "tenant", "tenants"), Apart("labels", "issue", "issues"), Apart("log", "tenant", "tenants"),
        "SELECT 'a number exists twice for the tenant', min(tenant) FROM issues GROUP BY tenant::text, number + 0 HAVING count(*) > 1",
        "SELECT 'a label exists twice for the issue', min(issue) FROM labels GROUP BY issue::text, name + 0 HAVING count(*) > 1",
        "SELECT 'an issue exists twice', min(id) FROM issues GROUP BY id::text HAVING count(*) > 1");

    private long AnyTenant() => 1 + Prng.Below(Tenants);

    private long AnyIssue() => Prng.Below(Issues);

    private async Task ChangeTenantAsync()
    {
        var (tenant, region) = (AnyTenant(), Pick(Run.Regions));
        if (Prng.Chance(0.25))
        {
            await SendAsync($"DELETE FROM tenants WHERE id = {tenant}");
            await SendAsync($"INSERT INTO tenants VALUES ({tenant})");
        }
        else if (await SendAsync($"INSERT INTO tenants VALUES ({tenant}) ON CONFLICT (id) DO UPDATE SET region = '{region}'") is not null)
        {
            Run.World.Count(Moved);
        }
    }

    private async Task WriteAsync() => await SendAsync(Pick(
    [
        $"INSERT INTO issues VALUES ({AnyIssue()}, {AnyTenant()}, {Prng.Below(4)})",
        $"UPDATE issues SET tenant = {AnyTenant()} WHERE id = {AnyIssue()}",
        $"INSERT INTO labels VALUES ({AnyIssue()}, {Prng.Below(2)})",
        $"INSERT INTO notes VALUES ({++_notes}, {AnyTenant()})",
        $"DELETE FROM issues WHERE tenant = {AnyTenant()} AND number = {Prng.Below(4)}",
    ]));

    private async Task WriteRowAsync()
    {
        var put = new RowWrite(
            WriteKind.Put, [Datum.FromInt64(AnyIssue())],
            [new("tenant", Datum.FromInt64(AnyTenant())), new("number", Datum.FromInt64(Prng.Below(4)))], Precondition.None);
        if (Pick([.. Cluster.Cluster.Nodes.Values]).Store is { } store)
        {
            await store.WriteRowAsync(new(Database, "issues"), put, new(TimeSpan.FromSeconds(5)), default);
        }
    }

    private async Task ChangeLocalityAsync()
    {
        var follows = Prng.Chance(0.7);
        if (await SendAloneAsync($"ALTER TABLE notes SET LOCALITY {(follows ? Follows : "REGIONAL BY ROW")}") is not null && follows)
        {
            Run.World.Count(Gathered);
        }
    }

    private async Task CompareAsync()
    {
        var faults = await SendAsync(FaultsQuery());
        Run.World.Count(faults is null ? "tenants not compared" : Compared);
        if (faults is { Length: > 0 })
        {
            Fail(faults);
        }
    }

    private Task<string?> SendAsync(string statement) => Prng.Chance(0.5) ? SendAloneAsync(statement)
        : SendAloneAsync($"BEGIN ISOLATION LEVEL {Pick(["READ COMMITTED", "REPEATABLE READ", "SERIALIZABLE"])}", statement, "COMMIT");

    // Returns the rows, or null after an error. Keys may be taken, and parents may be missing.
    private async Task<string?> SendAloneAsync(params string[] statements)
    {
        if (ConnectToAnyNode(Database) is not { } connection)
        {
            return null;
        }

        var rows = "";
        for (var i = 0; i < statements.Length && rows is not null; i++)
        {
            var answer = await connection.QueryAsync(statements[i]);
            if (answer.Error is { } error && Sql.SqlErrors.State(error) is ['0', 'A', ..] or ['4', '2', ..] or ['X', ..])
            {
                Fail($"{statements[i]} was refused: {error}");
            }

            rows = answer.Error is null ? rows + answer.Text : null;
        }

        await connection.CloseAsync();
        return rows;
    }
}
