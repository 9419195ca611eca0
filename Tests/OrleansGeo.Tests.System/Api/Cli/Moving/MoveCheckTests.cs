using OrleansGeo.Cli;

namespace OrleansGeo.Tests.Api.Cli.Moving;

/// <summary>The check finds what the move would meet.</summary>
public sealed class MoveCheckTests(MoveServers servers) : IClassFixture<MoveServers>
{
    [Fact]
    public async Task Check_lists_all_obstacles_with_their_consequences_and_changes_nothing()
    {
        await using var move = await servers.CreateAsync("""
            CREATE TABLE pages (id int PRIMARY KEY, words tsvector, flags bit(3), tags jsonb, hint text DEFAULT to_tsvector('a')::text);
            CREATE INDEX by_tags ON pages USING gin (tags);
            CREATE VIEW titles AS SELECT id FROM pages;
            CREATE TABLE drafts (id int PRIMARY KEY, words tsvector);
            CREATE MATERIALIZED VIEW sizes AS SELECT 1;
            CREATE TABLE events (what text);
            CREATE TABLE kinds (id int PRIMARY KEY, name text);
            CREATE VIEW grouped AS SELECT id, name, to_tsvector(name)::text FROM kinds GROUP BY id;
            CREATE TABLE bare ();
            CREATE FUNCTION split() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN PERFORM ctid FROM events; RETURN NULL; END';
            CREATE TRIGGER split AFTER INSERT ON events EXECUTE FUNCTION split();
            CREATE FUNCTION total() RETURNS int LANGUAGE plpgsql AS 'BEGIN RETURN (SELECT count(*) FROM pages); END';
            SELECT lo_create(0);
            """);
        var databases = await move.TargetAsync("SHOW DATABASES", "postgres");

        var said = await move.Start("--check").EndsWithAsync(ExitCodes.Failed);

        Assert.Matches(
            "(?s)would not arrive:.*large objects.*rows of public.bare.*column public.drafts words: [^\n]*tsvector[^\n]*\n"
            + "    likewise: column public.pages words\n    therefore also: table public.drafts, [^\n]*table public.pages and 2 more"
            + ".*view public.grouped: .*likewise: default public.pages hint\n.*column public.pages flags: "
            + ".*materialized view public.sizes: .*index public.by_tags: .*fix: "
            + ".*can fail.*function public.total\\(\\): [^\n]*\"pages\".*trigger public.events split: [^\n]*ctid"
            + ".*cannot be followed.*table public.events.*REPLICA IDENTITY FULL", said);
        Assert.Equal(databases, await move.TargetAsync("SHOW DATABASES", "postgres"));
        using var geo = new Geo(move.Node.AbsoluteUri);
        Assert.DoesNotContain("geo_move", await geo.OkAsync("db", "dropped"), StringComparison.Ordinal);
        Assert.Empty(await move.TracesAsync());

        said = await move.FinishAsync("--partial", "--localities", $"{move.Name}.localities");
        Assert.Matches(
            "(?s)has the moved tables, but not.*is finished.*trigger public.events split.*have stayed behind:\n  large objects\n"
            + ".*\n  table public.pages\n  view public.titles\n.*\n  index public.by_tags\n", said);
        Assert.Empty(await move.TargetAsync("SELECT FROM pg_views WHERE viewname = 'grouped'"));
    }

    [Fact]
    public async Task Each_object_can_be_left_out_alone()
    {
        await using var move = await servers.CreateAsync("""
            CREATE TABLE pages (
                id int PRIMARY KEY, words tsvector CHECK (length(words) > 0), n int CONSTRAINT small CHECK (n < 9),
                hint text DEFAULT to_tsvector('a')::text NOT NULL);
            CREATE INDEX by_words ON pages (words);
            CREATE TABLE logs (id int PRIMARY KEY, at date);
            CREATE TABLE notes (id int PRIMARY KEY REFERENCES logs);
            INSERT INTO pages VALUES (1, 'a', 1); INSERT INTO logs VALUES (1, '20221-03-01'); INSERT INTO notes VALUES (1)
            """);
        string[] names = ["column public.pages words", "constraint public.pages small", "default public.pages hint", "table public.logs"];
        string[] options = [.. names.SelectMany(static name => (string[])["--leave-out", name])];
        await move.Start(options[..^4]).EndsWithAsync(ExitCodes.Failed);
        await move.Start([.. options, "--leave-out", "table logs"]).EndsWithAsync(ExitCodes.Usage);
        await move.Start([.. options, "--leave-out", "column public.pages id"]).EndsWithAsync(ExitCodes.Usage);

        await move.FollowAsync(options);
        await move.SourceAsync("UPDATE pages SET words = 'b', n = 2; ALTER TABLE logs ADD note text");
        var said = await move.FinishAsync();

        await move.AssertEqualAsync("(SELECT id, n, hint FROM pages) p", "notes");
        await move.TargetAsync("INSERT INTO pages VALUES (2, 10, '')");
        string[] consequences =
            ["constraint public.pages pages_words_check", "index public.by_words", "foreign key public.notes notes_id_fkey"];
        Assert.All([.. names, .. consequences], title => Assert.Matches($"(?s)stayed behind:.*\n  {title}\n", said));
    }

    [Fact]
    public async Task Rows_that_cannot_be_stored_are_named_with_their_keys()
    {
        await using var move = await servers.CreateAsync(
            """
            CREATE TABLE odd (id int PRIMARY KEY, until timestamptz, doc jsonb, grid int[], exact numeric, mail text UNIQUE);
            INSERT INTO odd (id, doc) SELECT n, '{}' FROM generate_series(1, 6000) n;
            UPDATE odd SET until = '9999-12-31 23:59:59-05' WHERE id = 11;
            UPDATE odd SET doc = (SELECT jsonb_agg('left at the front door'::text) FROM generate_series(1, 200000)) WHERE id = 22;
            UPDATE odd SET grid = '{{1},{2}}' WHERE id = 33;
            UPDATE odd SET exact = 1::numeric(1000, 500) WHERE id = 44;
            UPDATE odd SET mail = repeat('a', 5000) WHERE id = 5555;
            CREATE TABLE pairs (a text, b text, CHECK (a < b));
            INSERT INTO pairs VALUES ('adam', 'Zoe'), ('adam', 'eve');
            CREATE TABLE days (day date PRIMARY KEY);
            INSERT INTO days SELECT date '0044-03-15 BC' + n FROM generate_series(1, 50) n
            """,
            database: "LOCALE 'C.utf8' LOCALE_PROVIDER icu ICU_LOCALE 'en-US'");

        var said = await move.Start("--check").EndsWithAsync(ExitCodes.Failed);

        string[] named = [.. said.Split('\n').Where(static line => line.Contains(" of public.odd") || line.Contains(" of public.pairs"))];
        Assert.Equal(
            ["(a, b) = (adam, Zoe)", "(id) = (11)", "(id) = (22)", "(id) = (33)", "(id) = (44)", "(id) = (5555)"],
            named.Select(static line => line.Split("the row ")[1].Split(" of ")[0]).Order(StringComparer.Ordinal));
        Assert.Contains("further rows of public.days", said, StringComparison.Ordinal);
        Assert.DoesNotContain("divide the transaction", said, StringComparison.Ordinal);
        await move.Start("--check", "--leave-out", "the row (id) = (11) of public.odd").EndsWithAsync(ExitCodes.Usage);
    }

    [Fact]
    public async Task Table_of_an_extension_stays_behind_without_the_rights_of_its_owner()
    {
        await using var move = await servers.CreateAsync("CREATE EXTENSION citext; CREATE TABLE t (id int PRIMARY KEY)");
        await move.SuperuserAsync("CREATE TABLE systems (id int PRIMARY KEY); ALTER EXTENSION citext ADD TABLE systems");

        Assert.EndsWith("stayed behind:\n  table public.systems\n", await move.FinishAsync("--partial"), StringComparison.Ordinal);
    }

    [Theory]
    [Long]
    [InlineData("nothing", "wal_level = logical with ALTER SYSTEM", "ALTER ROLE")]
    [InlineData("rds_replication", "rds.logical_replication = 1 in the parameter group", "GRANT rds_replication TO")]
    [InlineData("azure_pg_admin", "wal_level = logical in the server parameters of Azure", "ALTER ROLE")]
    [InlineData("cloudsqlsuperuser", "cloudsql.logical_decoding = on in the database flags", "ALTER ROLE")]
    public async Task Fixes_for_the_server_are_those_of_its_service(string role, string setting, string grant)
    {
        using var postgres = MoveServers.StartPostgres(
            settings: "-c wal_level=replica -c synchronous_commit=local -c synchronous_standby_names=\\*");
        await using var move = await servers.CreateAsync("SELECT", postgres: postgres);
        await move.SuperuserAsync($"CREATE ROLE \"{role}\"; ALTER ROLE {move.Name} NOREPLICATION CONNECTION LIMIT 9");

        var said = await move.Start("--check").EndsWithAsync(ExitCodes.Failed);

        Assert.Matches($"(?s)prevent the move.*fix: set {setting}.*fix: {grant}.*synchronous_standby_names: .*limit of the user", said);
    }
}
