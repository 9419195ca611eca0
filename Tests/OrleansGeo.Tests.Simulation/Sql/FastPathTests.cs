using OrleansGeo.Primitives;
using OrleansGeo.Simulation.Cluster;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Sql;
using OrleansGeo.Sql.Sessions;
using OrleansGeo.Testing;
using OrleansGeo.Tests.Simulation.Seeds;

namespace OrleansGeo.Tests.Simulation.Sql;

/// <summary>
/// Compares the two caches in front of the runner, <see cref="LookupBatches"/> and <see cref="PoolResets"/>, with the runner itself. Two
/// connections get the same random commands, but one forgets its caches before each.
/// </summary>
public sealed class FastPathTests
{
    private const int Commands = 400;

    private static readonly string[] s_resets =
    [
        "DISCARD ALL",
        "SET SESSION AUTHORIZATION DEFAULT;RESET ALL;CLOSE ALL;UNLISTEN *;SELECT pg_advisory_unlock_all();DISCARD SEQUENCES;DISCARD TEMP",
    ];

    private static readonly string[] s_lookups =
        ["SELECT * FROM t WHERE id = $1", "SELECT at, n FROM t WHERE u = 'u' || $1::text", "SELECT u, at FROM t WHERE id = {0}"];

    private static readonly string?[] s_keys = ["1", "1", "2", "3", "77", "x", null];

    private static readonly string[] s_changesOfSession =
    [
        "SET TimeZone = 'Asia/Tokyo'", "SET search_path = other, public", "SELECT set_config('DateStyle', 'German', false)",
        "SELECT public.run('SET search_path = other')", "SET app.user = ann", "BEGIN", "ROLLBACK", "ROLLBACK", "SELECT 1 / 0",
        "SELECT pg_advisory_lock_shared(1)", "SELECT setval('public.s', 5)", "PREPARE p AS SELECT 1",
        "DECLARE c CURSOR WITH HOLD FOR SELECT 1",
    ];

    private static readonly string[] s_questions =
    [
        "SHOW TimeZone", "SHOW search_path", "SELECT current_setting('app.user', true)", "SELECT pg_advisory_unlock_shared(1)",
        "SELECT currval('public.s')", "EXECUTE p", "FETCH c",
    ];

    private static readonly string[] s_changesOfOthers =
    [
        "UPDATE t SET n = n + 1", "DELETE FROM t WHERE id = 3", "UPSERT INTO t (id, u) VALUES (3, 'u3')",
        "ALTER TABLE t ADD IF NOT EXISTS extra int DEFAULT 4", "ALTER TABLE t DROP IF EXISTS extra",
    ];

    private readonly ScenarioHost _host = new(880_071, syncMicros: 200);

    public static TheoryData<ulong> Seeds => [.. TestSeeds.Take(2)];

    [Theory]
    [MemberData(nameof(Seeds))]
    [ShowsPlantedBug(LookupRun.BugIgnoresSettings, "the cache has answered otherwise", 1UL)]
    public void A_cache_gives_the_answers_of_the_runner(ulong seed)
    {
        _host.DefineEach("""
            CREATE TABLE t (id int PRIMARY KEY, u text UNIQUE, n int, at timestamptz); CREATE SCHEMA other; CREATE SEQUENCE s;
            CREATE TABLE other.t (LIKE t INCLUDING ALL);
            INSERT INTO t SELECT i, 'u' || i, 0, '2026-01-01' FROM generate_series(1, 3) i; INSERT INTO other.t VALUES (1, 'other')
            """);
        _host.Expect("ok CREATE FUNCTION run(command text) RETURNS void LANGUAGE plpgsql AS 'BEGIN EXECUTE command; END'");
        var (random, cached, plain, lookups, resets) = (new Prng(seed), Connect(), Connect(), 0, 0);
        for (var i = 0; i < Commands; i++)
        {
            if (random.Below(25) == 0 && cached.Session.Block is null)
            {
                Assert.Null(_host.Define(Pick(random, s_changesOfOthers)).Error);
            }

            var (command, link) = (Draw(random), cached.Options.Link!);
            var (keptLookups, keptReset) = (link.Lookups, link.LastReset);
            (plain.Options.Link!.Lookups, plain.Options.Link.LastReset) = (null, null);

            var (expected, actual) = (Send(plain, command), Send(cached, command));

            Assert.True(expected == actual, $"the cache has answered otherwise to {command.Text}: {actual}, and not {expected}");

            // The runner replaces what the connection has kept.
            lookups += command.Text.Contains("WHERE id") && keptLookups is not null && ReferenceEquals(keptLookups, link.Lookups) ? 1 : 0;
            resets += s_resets.Contains(command.Text) && keptReset is not null && ReferenceEquals(keptReset, link.LastReset) ? 1 : 0;
        }

        Assert.True(lookups >= 10 && resets >= 10, $"the caches have answered only {lookups} lookups and {resets} resets");
    }

    private static T Pick<T>(Prng random, T[] items) => items[random.Below(items.Length)];

    private static SqlCommand Draw(Prng random)
    {
        var kind = Pick(random, [s_lookups, s_lookups, s_resets, s_changesOfSession, s_questions]);
        var (text, key) = (Pick(random, kind), Pick(random, s_keys));
        return text.Contains("$1")
            ? SimSqlConnection.Command(text, key) with { BinaryColumns = random.Below(8) == 0 ? [true] : [] }
            : new(text.Replace("{0}", key ?? "NULL"), [], []) { IsSimple = true };
    }

    private SimSqlConnection Connect() => new(_host.StoreOf(new(1))!, SqlHost.Database)
    {
        Options = SqlHost.Patient with { Link = new(0, static () => { }, static () => { }) },
    };

    private string Send(SimSqlConnection connection, SqlCommand command)
    {
        var batch = new SqlBatch(connection.Session, [command]) { IsReset = s_resets.Contains(command.Text) };
        var answer = _host.Ask(1, _ => connection.SendAsync(batch));
        var results = answer.Results.Select(static result => $"{result.Command} {result.RowCount} {string.Join(' ', result.Columns)} "
            + string.Join(' ', (result.Encoded?.Messages ?? []).Select(static row => Convert.ToHexString(row.AsSpan()))));
        var reported = answer.Batch.Reported.Remove(SessionSettings.RoundTrips);
        return $"{answer.State} {connection.Session.Status} {string.Join(' ', reported)} {string.Join("; ", results)}";
    }
}
