using OrleansGeo.Ranges;
using OrleansGeo.Reports;
using OrleansGeo.Simulation;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Backups;
using OrleansGeo.Tests.Simulation.Sql;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;
using static OrleansGeo.Tests.Simulation.Tenants.TenantStory;

namespace OrleansGeo.Tests.Simulation.Tenants;

/// <summary>
/// A cluster with backup locations and two tenants in Europe. Every string of the first one has the word <see cref="Secret"/>,
/// also its key. The log has no foreign key and no index.
/// </summary>
internal sealed class OperatedTenants
{
    public const string Secret = "SECRET";
    public const string First = "SECRET-1";
    public const string Other = "other";

    private static readonly string[] s_tables = ["tenants", "users", "notes", "log"];

    public OperatedTenants(Func<NodeOptions, NodeOptions>? tune = null)
    {
        Backups = new(880_043, tune);
        Run("""
            CREATE TABLE tenants (id text PRIMARY KEY, name text) LOCALITY REGIONAL BY ROW;
            CREATE TABLE users (
                id int PRIMARY KEY, tenant text REFERENCES tenants, email text UNIQUE, name text, INDEX (tenant), INDEX (name)
            ) LOCALITY REGIONAL BY ROW FOLLOWS tenants (tenant);
            CREATE TABLE notes (author int REFERENCES users, title text, body text, PRIMARY KEY (author, title))
                LOCALITY REGIONAL BY ROW FOLLOWS users (author);
            CREATE TABLE log (id int PRIMARY KEY, tenant text, line text) LOCALITY REGIONAL BY ROW FOLLOWS tenants (tenant)
            """, East);
        Host.RunFor(5_000);
        foreach (var (tenant, id) in new[] { (First, 1), (Other, 2) })
        {
            Run($"""
                INSERT INTO tenants VALUES ('{tenant}', '{tenant} Ltd');
                INSERT INTO users
                    VALUES ({id}0, '{tenant}', 'a@{tenant}', 'Ann {tenant}'), ({id}1, '{tenant}', 'b@{tenant}', 'Bo {tenant}');
                INSERT INTO notes VALUES ({id}0, 'one {tenant}', 'text {tenant}'), ({id}1, 'two {tenant}', 'text {tenant}');
                INSERT INTO log VALUES ({id}, '{tenant}', 'began {tenant}')
                """);
        }
    }

    public static TableRef Root { get; } = NameOf("tenants");

    public BackupStory Backups { get; }

    public ScenarioHost Host => Backups.Host;

    public static ImmutableArray<Datum> KeyOf(string tenant) => [Datum.FromString(tenant)];

    /// <summary>Executes statements that must succeed, and returns their rows.</summary>
    public string Run(string sql, int node = Europe) => Host.Query(node, sql).Text();

    /// <summary>Returns a timestamp above all writes so far.</summary>
    public HlcTimestamp Now()
    {
        Host.RunFor(2_000);
        var at = Host.NodeOf(new(Europe)).Clock.Peek();
        Host.RunFor(1_000);
        return at;
    }

    /// <summary>Returns the rows of all tables that have a word, or all rows.</summary>
    public string Dump(string word = "", HlcTimestamp? at = null, string database = SqlHost.Database) => string.Join('|', s_tables.Select(
        table => Backups.Do((store, options) => store.ExecuteSqlAsync(
            database, new($"SELECT to_json(r)::text FROM {table} r WHERE to_json(r)::text LIKE '%{word}%' ORDER BY 1", []),
            at is { } past ? new ReadBound.At(past) : ReadBound.Strong, options, default)))
        .SelectMany(static result => result.Items[0].Rows).Select(static row => row[0].AsString()));

    public GeoResult<OperationInfo> TryErase(string tenant = First) =>
        Backups.Try((store, options) => store.EraseRowsAsync(Root, [KeyOf(tenant)], options, default));

    public OperationInfo BeginErasure(string tenant = First) => Ok(TryErase(tenant));

    /// <summary>Waits for the end of an erasure.</summary>
    public OperationInfo End(OperationInfo erasure, OperationState state = OperationState.Done)
    {
        for (var seconds = 0; seconds < 600 && erasure.Ended is null; seconds++)
        {
            Host.RunFor(1_000);
            erasure = Backups.Get(erasure);
        }

        Assert.True(erasure.State == state, $"the erasure is {erasure.State}: {erasure.Waits}{erasure.Failure}");
        return erasure;
    }

    /// <summary>Waits for the end of all erasures, also of those that restores have begun.</summary>
    public void EndErasures()
    {
        var operations = Backups.Do(static (store, options) => store.ListOperationsAsync(options, default)).Items;
        Assert.All(operations.Where(static one => one.Kind == "erase"), erasure => End(erasure));
    }

    public void AwaitActivity(OperationInfo erasure, string words)
    {
        for (var i = 0; Backups.Get(erasure) is { Ended: null } now && now.Waits?.Contains(words, StringComparison.Ordinal) != true; i++)
        {
            Assert.True(i < 3_000, $"the erasure still waits: {now.Waits}");
            Host.RunFor(100);
        }
    }

    public string? FindOnDisks(string word = Secret) => Host.Nodes.Where(node => Host.StoreOf(node) is not null)
        .Select(node => DiskSearch.Find(Host.NodeOf(node), word)).FirstOrDefault(static place => place is not null);

    public void AssertErased(string word = Secret) => Assert.True(FindOnDisks(word) is null, FindOnDisks(word));

    public TenantReport Describe(string tenant) =>
        Backups.Do((store, options) => store.DescribeTenantAsync(Root, KeyOf(tenant), options, default));

    public GeoResult<RestoredTenant> Restore(string tenant, HlcTimestamp at) =>
        Host.Ask(Europe, store => store.RestoreTenantAsync(Root, KeyOf(tenant), at, SqlHost.Patient, default));
}
