using OrleansGeo.Simulation.Cluster;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Sql;
using OrleansGeo.Sql.Planning.Syntax;
using OrleansGeo.Sql.Running;
using OrleansGeo.Sql.Sessions;
using OrleansGeo.Tests.Simulation.Seeds;
using static OrleansGeo.Simulation.Cluster.SimSqlConnection;

namespace OrleansGeo.Tests.Simulation.Sql;

/// <summary>
/// A connection that executes lookups on its own thread gets the same answers as one that leaves all to the node, because it has no link.
/// </summary>
[Long]
public sealed class LookupTests
{
    private const string ByKey = "SELECT u, at, id FROM t WHERE id = $1";

    private readonly ScenarioHost _host = new(880_070, syncMicros: 200);
    private readonly SimSqlConnection _linked;
    private readonly SimSqlConnection _plain;

    public LookupTests()
    {
        (_linked, _plain) = (Connect(1), new(_host.StoreOf(new(1))!, SqlHost.Database));
        Run("CREATE TABLE t (id int PRIMARY KEY, u text UNIQUE, n smallint, at timestamptz UNIQUE)");
        Run("CREATE TABLE pair (a int, b varchar(3), v numeric, PRIMARY KEY (a, b))");
        _host.RunFor(3_000);
        Run("INSERT INTO t SELECT i, 'u' || i, i - 1, '2026-01-01'::timestamptz + i * '1 day'::interval FROM generate_series(1, 3) i");
        Run("INSERT INTO pair VALUES (1, 'x', 1.50), (2, 'x', NULL)");
    }

    private SqlSessionLink Link => _linked.Options.Link!;

    [Theory]
    [InlineData(ByKey, "1", true)]
    [InlineData("SELECT *, xmin FROM t WHERE id = $1 LIMIT 1", "2", true)]
    [InlineData("SELECT n FROM t WHERE u = $1", "u2", true)]
    [InlineData("SELECT v FROM pair WHERE a = $1 AND b = 'x'", "2", true)]
    [InlineData("SELECT FROM t WHERE id = $1", "1", true)]
    [InlineData("SELECT u FROM t WHERE id = $1 AND n > 0", "1", false)]
    [InlineData("SELECT 1 / n FROM t WHERE id = $1", "2", false)]
    [InlineData("SELECT u FROM t WHERE id = $1 FOR UPDATE", "1", false)]
    [InlineData("SELECT u FROM t WHERE id = $1 LIMIT 0", "1", false)]
    [InlineData("SELECT now() > at FROM t WHERE id = $1", "1", false)]
    public void A_lookup_gives_the_answers_of_the_node(string text, string usual, bool isLookup)
    {
        foreach (var value in (string?[])[usual, "1", "2", "77", null, "3000000000", "1.5", "u1", "", new('x', 5_000)])
        {
            foreach (var type in (int[])[0, 20, 25, 1700])
            {
                Compare(Command(text, value) with { ParameterTypes = [type] });
                Compare(Command(text, value) with { ParameterTypes = [type] });
            }
        }

        Compare(Command(text, usual));
        Assert.Equal(isLookup, Compare(Command(text, usual)));
    }

    [Theory]
    [InlineData("SELECT u FROM t WHERE id = {0}", "2")]
    [InlineData("SELECT n FROM t WHERE u = {0}", "'u2'")]
    [InlineData("SELECT v FROM pair WHERE a = 1 AND b = {0};", "'x'")]
    public void A_lookup_with_literals_gives_the_answers_of_the_node(string format, string usual)
    {
        string[] literals =
        [
            "1", "3", "77", "-1", "3000000000", "2.0", "1.5", "'3'", "'u3'", "'x'", "''", "NULL", "$1", "1 + 1", "1 OR true", "'open",
            "1; SELECT 7", "3 -- three", $"'{new string('x', 5_000)}'",
        ];
        foreach (var literal in literals)
        {
            Repeat(With(usual));
            Compare(With(literal));
        }

        SqlCommand With(string literal) => Command(format.Replace("{0}", literal, StringComparison.Ordinal)) with { IsSimple = true };
    }

    [Fact]
    [ShowsPlantedBug(KeptLookup.BugKeepsLiterals, "Values differ")]
    public void Lookups_that_differ_in_literals_share_a_plan()
    {
        Repeat(Command("SELECT u FROM t WHERE id = 1"));
        Assert.True(Compare(Command("SELECT u FROM t WHERE id = 2")));
        Assert.Single(((KeptLookups)Link.Lookups!).Items);
    }

    [Fact]
    public void A_plan_that_needs_its_literals_does_not_serve_other_ones()
    {
        Run("CREATE TABLE users (id int PRIMARY KEY, email text, name text); CREATE UNIQUE INDEX ON users (email) WHERE email <> ''");
        _host.RunFor(20_000);
        Run("INSERT INTO users VALUES (1, 'a', 'Ann'), (2, 'b', 'Bob')");
        foreach (var (email, id) in ((string, int)[])[("a", 1), ("b", 2), ("a", 1), ("b", 2)])
        {
            Compare(Command($"SELECT name FROM users WHERE email = '{email}'"));
            Compare(Command($"SELECT u FROM t WHERE id = {id}", "7") with { ParameterTypes = [23] });
        }
    }

    [Fact]
    public void A_lookup_reads_from_another_node_of_its_region()
    {
        foreach (var near in (SimSqlConnection[])[Connect(2), Connect(3)])
        {
            Assert.All([1, 2, 3], id => Assert.Equal($"u{id}", Send(near, Command("SELECT u FROM t WHERE id = $1", $"{id}")).Text));
            Assert.Equal(0, near.Session.RoundTrips);
        }
    }

    [Fact]
    public void Formats_and_described_types_are_checked_for_each_execution()
    {
        var command = Command(ByKey, "1");
        SqlCommand[] commands =
        [
            command, command with { BinaryColumns = [false, false] }, command with { ResultTypes = [25, 25, 25] },
            command with { ResultTypes = [25, 1184, 23] }, command with { Parameters = [] }, command with { Skipped = 1 },
        ];
        foreach (var one in commands.SelectMany(one => new[] { command, one, one }))
        {
            Compare(one);
        }

        var binary = command with { BinaryColumns = [true] };
        Compare(binary);
        Assert.True(Compare(binary));
    }

    [Fact]
    public void A_lookup_follows_the_settings_of_its_connection()
    {
        Run("CREATE SCHEMA other; CREATE TABLE other.t (id int PRIMARY KEY, u text, at date); INSERT INTO other.t VALUES (1, 'o', NULL)");
        _host.RunFor(3_000);
        string[] settings = ["TimeZone = 'Asia/Tokyo'", "DateStyle = German", "search_path = other", "statement_timeout = 900"];
        foreach (var setting in settings)
        {
            Repeat(Command(ByKey, "1"));
            Compare(Command($"SET {setting}"));
            Assert.False(Compare(Command(ByKey, "1")));
        }

        Run("UPDATE other.t SET u = '€'");
        Compare(Command("SET client_encoding = LATIN1"));
        Assert.False(Compare(Command(ByKey, "1")) || Compare(Command(ByKey, "1")));
    }

    [Fact]
    [ShowsPlantedBug(KeptLookups.BugIgnoresCatalog, "Values differ")]
    public void A_lookup_follows_changes_of_the_schema()
    {
        Compare(Command("SET search_path = first, public"));
        string[] changes =
        [
            "CREATE SCHEMA first; CREATE TABLE first.t (id int PRIMARY KEY); INSERT INTO first.t VALUES (1)", "DROP TABLE first.t",
            "ALTER TABLE t ADD COLUMN more int DEFAULT 7", "ALTER TABLE t ALTER COLUMN n TYPE text", "TRUNCATE t", "DROP TABLE t",
        ];
        foreach (var change in changes)
        {
            Repeat(Command("SELECT * FROM t WHERE id = $1", "1"));
            Assert.Null(_host.Query(7, change).Error);
            Compare(Command("SELECT * FROM t WHERE id = $1", "1"));
            _host.RunFor(20_000);
        }
    }

    [Fact]
    public void A_block_sees_its_own_writes_and_a_failed_one_refuses_a_lookup()
    {
        Repeat(Command(ByKey, "1"));
        foreach (var text in (string[])["BEGIN", "SAVEPOINT s", "SELECT 1 / 0", "ROLLBACK"])
        {
            Compare(Command(text));
            Compare(Command(ByKey, "1"));
        }

        var answer = Send(_linked, Command("UPDATE t SET u = 'new' WHERE id = 1"), Command("SELECT u FROM t WHERE id = $1", "1"));
        Assert.Equal("new", answer.Text);
    }

    [Fact]
    public void The_node_gives_the_time_to_a_parameter_and_writes_a_large_row()
    {
        Run("UPDATE t SET at = 'today' WHERE id = 3");
        var byTime = Command("SELECT id FROM t WHERE at = $1", "2026-01-02") with { ParameterTypes = [1184] };
        Compare(byTime);
        Assert.Equal("3", Send(_linked, byTime with { Parameters = [Datum.FromString("today")] }).Text);

        Run("CREATE TABLE large (id int PRIMARY KEY, v text); INSERT INTO large VALUES (1, 'a'), (2, repeat('b', 500000))");
        _host.RunFor(20_000);
        Repeat(Command("SELECT v, v, v FROM large WHERE id = $1", "1"));
        Compare(Command("SELECT v, v, v FROM large WHERE id = $1", "2"));
    }

    [Fact]
    public void Lookups_are_counted_and_shown_like_other_statements()
    {
        Repeat(Command("SELECT n FROM t WHERE id = $1", "1"));
        Run("SELECT pg_stat_statements_reset()");
        Assert.All((string[])["1", "2", "77"], value => Assert.True(Compare(Command("SELECT n FROM t WHERE id = $1", value))));
        Assert.Equal("6 4", Run("SELECT calls, rows FROM pg_stat_statements WHERE query LIKE 'SELECT n FROM t%'"));
        Assert.Equal("idle SELECT n FROM t WHERE id = $1", Run($"SELECT state, query FROM pg_stat_activity WHERE pid = {Link.Pid}"));
    }

    [Fact]
    public void A_lookup_ends_at_its_timeout_and_when_it_is_cancelled()
    {
        Compare(Command("SET statement_timeout = 500"));
        Repeat(Command(ByKey, "1"));
        var cancelled = _host.Ask(1, _ => _linked.SendAsync(new(_linked.Session, [Command(ByKey, "1")]), new(canceled: true)));
        Assert.Equal("57014", cancelled.State);

        _host.Crash([new(2), new(3)]);
        _host.RunFor(1_500);
        var (answer, ms) = _host.Measure(() => Send(_linked, Command(ByKey, "1")));
        Assert.StartsWith("57", answer.State, StringComparison.Ordinal);
        Assert.InRange(ms, 0, 510);
    }

    [Fact]
    public void A_connection_in_another_region_gets_its_rows()
    {
        var far = Connect(7);
        Assert.All([1, 2, 3], id => Assert.Equal($"u{id}", Send(far, Command("SELECT u FROM t WHERE id = $1", $"{id}")).Text));
        Assert.Equal(1, far.Session.RoundTrips);
    }

    private static string Describe(SimSqlAnswer answer) => string.Join('\n', [
        $"{answer.State} {answer.Error?.Detail} {answer.Batch.Session.Status} {answer.Batch.Session.RoundTrips}",
        .. answer.Results.Select(static result => $"{result.Command} {result.RowCount} {result.Work.RowsRead} "
            + string.Join(' ', result.Columns) + string.Join(' ', (result.Encoded?.Messages ?? []).Select(HexOf))),
    ]);

    private static bool Matches(KeptLookup kept, SqlCommand command)
    {
        LiteralTemplate? template = null;
        return kept.Match(command, ref template) is not null;
    }

    private static string HexOf(ImmutableArray<byte> row) => Convert.ToHexString(row.AsSpan());

    private SimSqlConnection Connect(int node) => new(_host.StoreOf(new(node))!, SqlHost.Database)
    {
        Options = SqlHost.Patient with { Link = new(0, static () => { }, static () => { }) },
    };

    private string Run(string text) => _host.Query(1, text).Text();

    private SimSqlAnswer Send(SimSqlConnection connection, params SqlCommand[] commands) =>
        _host.Ask(1, _ => connection.SendAsync(new(connection.Session, [.. commands])));

    // The directory may change between two executions.
    private void Repeat(SqlCommand lookup) => Assert.Contains(true, Enumerable.Range(0, 10).Select(_ => Compare(lookup)));

    // Returns true if the connection has executed the command as a lookup. The node would have kept it again.
    private bool Compare(SqlCommand command)
    {
        var before = Link.Lookups as KeptLookups;
        var (own, expected) = (Describe(Send(_linked, command)), Describe(Send(_plain, command)));
        Assert.Equal((command.Text, expected), (command.Text, own));
        return ReferenceEquals(before, Link.Lookups) && before?.Items.Any(kept => Matches(kept, command)
            && kept.Sql.Connection!.Settings == new SessionState(_linked.Session).Changed) == true;
    }
}
