using System.Text.RegularExpressions;
using OrleansGeo.Cli;
using OrleansGeo.Tests.Api.Demo;

namespace OrleansGeo.Tests.Api.Cli.Moving;

/// <summary>Moves databases with tenants into three regions.</summary>
[Long]
[Collection(SharedDemo.Name)]
public sealed class MoveTenantTests(DemoFixture demo, MoveServers servers) : IClassFixture<MoveServers>
{
    private const string Rule = "AS CASE WHEN country IN ('DE', 'FR') THEN 'europe-west1' ELSE 'us-east1' END";

    private static readonly string[] s_ofTenants = ["audit_log", "comments", "issues", "jobs", "labels", "projects", "sessions", "users"];

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Rows_of_each_tenant_end_in_its_region()
    {
        await using var move = await servers.CreateAsync(
            SourceTree.Read("samples/tracker/schema.sql") + SourceTree.Read("samples/tracker/rows.sql"), demo.Host);
        Assert.Equivalent(
            s_ofTenants.Select(static table => $"public.{table} REGIONAL BY ROW FOLLOWS tenants (tenant_id)").Concat(
            [
                "public.\"__EFMigrationsHistory\" GLOBAL", "public.plans GLOBAL", "public.tenants REGIONAL BY ROW",
                "public.issue_labels REGIONAL BY ROW FOLLOWS issues (issue_id)",
            ]),
            await ProposeAsync(move, "public.tenants"),
            strict: true);

        var following = await move.FollowAsync("--localities", FileOf(move), "--split-megabytes", "0");
        Assert.Matches("audit_log: it follows a table without a foreign key.*\n    likewise: table public.jobs\n    fix", following.Output);
        await AssertWithTenantsAsync(move);
        await move.SourceAsync("""
            UPDATE issues SET title = 'changed' WHERE number < 5; UPDATE tenants SET country = 'DE' WHERE slug = 'acme';
            DELETE FROM tenants WHERE slug = 'crepe'; INSERT INTO tenants (slug, name, plan_id, country) VALUES ('d', 'D', 'free', 'FR');
            INSERT INTO jobs (tenant_id, kind, payload) SELECT id, 'mail', '{}' FROM tenants
            """);
        await move.FinishAsync();

        await move.AssertEqualAsync([.. s_ofTenants, "tenants", "issue_labels"]);
        Assert.Equal(["europe-west1"], await move.TargetAsync("SELECT DISTINCT crdb_region FROM tenants"));
        await AssertWithTenantsAsync(move);
        Assert.DoesNotContain("CACHE", Assert.Single(await move.TargetAsync("SHOW CREATE TABLE issues")), StringComparison.Ordinal);

        using var geo = new Geo(move.Node.AbsoluteUri);
        await geo.OkAsync(
            "table", "change", $"{move.Name}.tenants", "--locality", """{"type": "regional-by-row", "column": "crdb_region"}""", "--wait");
        await move.TargetAsync("UPDATE tenants SET crdb_region = 'us-east1' WHERE slug = 'acme'");
        await AssertWithTenantsAsync(move);
    }

    [Fact]
    public async Task Proposal_for_unusual_keys_is_accepted_and_its_counters_have_a_cache()
    {
        await using var move = await servers.CreateAsync(
            """
            CREATE EXTENSION citext; CREATE SCHEMA "My App";
            CREATE TABLE "Orgs" ("Id" serial PRIMARY KEY, country text NOT NULL, home text NOT NULL CHECK (home <> ''), owner bigint);
            CREATE TABLE "user" (id bigserial PRIMARY KEY, "OrgId" bigint NOT NULL REFERENCES "Orgs", region int);
            ALTER TABLE "Orgs" ADD FOREIGN KEY (owner) REFERENCES "user";
            CREATE TABLE "My App".orders (no smallserial, org int REFERENCES "Orgs", PRIMARY KEY (org, no));
            CREATE TABLE "My App".lines (n int NOT NULL, o int NOT NULL, id int GENERATED ALWAYS AS IDENTITY (CACHE 10) PRIMARY KEY,
                FOREIGN KEY (n, o) REFERENCES "My App".orders (no, org));
            CREATE TABLE renamed (id serial, org_id int); ALTER TABLE renamed RENAME TO events;
            CREATE TABLE computed (id serial PRIMARY KEY, n int, org_id int GENERATED ALWAYS AS (n + 1) STORED);
            CREATE TABLE tags (name citext PRIMARY KEY, org_id int NOT NULL); CREATE TABLE tagged (tag_id citext PRIMARY KEY);
            INSERT INTO "Orgs" (country, home) VALUES ('DE', 'us-east1'), ('US', 'us-east1');
            INSERT INTO "user" ("OrgId") VALUES (1), (2); INSERT INTO events (org_id) VALUES (1), (NULL), (99);
            INSERT INTO "My App".orders (org) VALUES (1), (2); INSERT INTO "My App".lines (n, o) VALUES (1, 1), (2, 2);
            ANALYZE
            """,
            demo.Host);
        Assert.Equivalent(
            (string[])
            [
                "public.\"Orgs\" REGIONAL BY ROW", "public.\"user\" REGIONAL BY ROW FOLLOWS \"Orgs\" (\"OrgId\")",
                "\"My App\".orders REGIONAL BY ROW FOLLOWS public.\"Orgs\" (org)", "\"My App\".lines REGIONAL BY ROW FOLLOWS orders (o, n)",
                "public.events REGIONAL BY ROW FOLLOWS \"Orgs\" (org_id)", "public.tags REGIONAL BY ROW FOLLOWS \"Orgs\" (org_id)",
                "public.computed REGIONAL", "public.tagged REGIONAL",
            ],
            await ProposeAsync(move, "public.\"Orgs\""),
            strict: true);

        await move.FollowAsync("--localities", FileOf(move));
        Assert.Equal(["1|europe-west1", "2|us-east1"], await move.TargetAsync("SELECT o, region FROM \"My App\".lines ORDER BY 1"));
        Assert.Equal(["1|europe-west1", "2|us-east1"], await move.TargetAsync("SELECT id, crdb_region FROM \"user\" ORDER BY 1"));
        await move.FinishAsync();

        await move.AssertEqualAsync("events", "\"user\"");
        Assert.Equal(["3"], await move.TargetAsync("INSERT INTO \"user\" (\"OrgId\") VALUES (1) RETURNING id"));
        Assert.Matches("(?s)id bigserial.*FOLLOWS", Assert.Single(await move.TargetAsync("SHOW CREATE TABLE \"user\"")));
        Assert.Equal(
            ["computed_id_seq|1", "lines_id_seq|10", "renamed_id_seq|256"],
            await move.TargetAsync("SELECT sequencename, cache_size FROM pg_sequences WHERE sequencename ~ '^[clr]' ORDER BY 1"));
    }

    [Fact]
    public async Task Parent_that_the_target_refuses_prevents_the_move()
    {
        await using var move = await servers.CreateAsync(
            """
            CREATE TABLE t (id int PRIMARY KEY); CREATE TABLE gone (id int PRIMARY KEY);
            CREATE TABLE a (id int PRIMARY KEY); CREATE TABLE b (id uuid PRIMARY KEY); CREATE TABLE c (id int PRIMARY KEY)
            """);
        await File.WriteAllTextAsync(
            FileOf(move),
            """
            public.t REGIONAL BY ROW
            public.gone REGIONAL BY ROW
            public.a REGIONAL BY ROW FOLLOWS t (missing)
            public.b REGIONAL BY ROW FOLLOWS t (id)
            public.c REGIONAL BY ROW FOLLOWS gone (id)
            """,
            Cancellation);

        Assert.Matches(
            "prevent the move:\n  table public.a: .*missing.*\n  table public.b: .*\n  table public.c: .*public.gone.*\n    fix: change",
            await move.Start("--check", "--leave-out", "table public.gone").EndsWithAsync(ExitCodes.Failed));
    }

    private static string FileOf(TestMove move) => Path.Combine(move.Folder, $"{move.Name}.localities");

    // Returns the proposed lines without their comments, and adds the rule to the line of the tenants.
    private static async Task<List<string>> ProposeAsync(TestMove move, string tenants)
    {
        await move.Start("--check").EndsWithAsync(ExitCodes.Done);
        var lines = (await File.ReadAllLinesAsync(FileOf(move), Cancellation))
            .Select(static line => Regex.Replace(line.Split("--")[0], " +", " ").Trim()).Where(static line => line != "").ToList();
        await File.WriteAllLinesAsync(
            FileOf(move), lines.Select(line => line == $"{tenants} REGIONAL BY ROW" ? $"{line} {Rule}" : line), Cancellation);
        return lines;
    }

    private static async Task AssertWithTenantsAsync(TestMove move)
    {
        var queries = s_ofTenants
            .Select(static table => $"SELECT '{table}' FROM {table} f JOIN tenants t ON t.id = tenant_id WHERE f.region <> t.crdb_region")
            .Append("SELECT 'issue_labels' FROM issue_labels f JOIN issues i ON i.id = issue_id WHERE f.region <> i.region");
        Assert.Empty(await move.TargetAsync(string.Join(" UNION ", queries)));
    }
}
