using OrleansGeo.Simulation.Cluster;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Sql;
using OrleansGeo.Tests.Simulation.Scenarios;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;
using static OrleansGeo.Tests.Simulation.Sql.LockStory;

namespace OrleansGeo.Tests.Simulation.Sql;

/// <summary>Tests the time zone of a connection where a script cannot: at its start, in parameters and COPY, and beside REST.</summary>
public sealed class TimeSettingTests
{
    private const string Create = "CREATE TABLE visits (id int PRIMARY KEY, at timestamptz DEFAULT date '2024-07-01')";

    private readonly ScenarioHost _host = new(880_071, syncMicros: 200);

    [Fact]
    public void Connections_in_different_zones_get_their_own_results_from_one_statement()
    {
        const string Select = "SELECT $1::timestamptz AT TIME ZONE 'UTC', timestamptz '2024-07-01 12:00Z'::text";
        Ok(_host.Define($"ALTER DATABASE {SqlHost.Database} SET TIME ZONE 'asia/tokyo'"));
        var (tokyo, berlin) = (Connect(), Connect());

        Assert.Equal("Asia/Tokyo", Start(tokyo, SqlSession.NoSettings).Batch.Reported["TimeZone"]);
        Assert.Equal("GMT-02:00", Start(berlin, SqlSession.NoSettings.Add("timezone", "GMT-02:00")).Batch.Reported["TimeZone"]);
        Assert.Equal("2024-07-01 03:00:00 2024-07-01 21:00:00+09", Send(tokyo, SimSqlConnection.Command(Select, "2024-07-01 12:00")).Text);
        Assert.Equal("2024-07-01 10:00:00 2024-07-01 14:00:00+02", Send(berlin, SimSqlConnection.Command(Select, "2024-07-01 12:00")).Text);
        Assert.Equal("UTC", Send(tokyo, "BEGIN; SET LOCAL TIME ZONE 'utc'").Batch.Reported["TimeZone"]);
        Assert.Equal("Asia/Tokyo", Send(tokyo, "COMMIT").Batch.Reported["TimeZone"]);
    }

    [Fact]
    [Long]
    public void COPY_uses_the_zone_of_its_session_and_REST_uses_UTC()
    {
        var connection = Connect();
        Assert.Null(Send(connection, $"SET TIME ZONE 'Europe/Berlin'; {Create}").Error);

        Ok(_host.Define("INSERT INTO visits (id) VALUES (1)"));
        Send(connection, SimSqlConnection.Command("COPY visits (id) FROM STDIN") with { CopyData = new([.. "2\n"u8]) });
        Send(connection, SimSqlConnection.Command("COPY visits FROM STDIN") with { CopyData = new([.. "3\t2024-01-01 12:00\n"u8]) });

        var copied = Send(connection, "COPY visits TO STDOUT").Results.Single().Encoded!.Messages.SelectMany(static line => line);
        Assert.Equal(
            "1\t2024-07-01 02:00:00+02\n2\t2024-07-01 00:00:00+02\n3\t2024-01-01 12:00:00+01\n",
            string.Concat(copied.Select(static one => (char)one)));
    }

    [Fact]
    [Long]
    public void Replicas_get_only_expressions_that_the_zone_does_not_change()
    {
        const string ByDay = "EXPLAIN SELECT id FROM visits WHERE at::date = '2024-07-01'";
        const string Pushed = "At replicas";
        var connection = Connect();
        Ok(_host.Define(Create));

        Assert.Contains(Pushed, Send(connection, ByDay).Text, StringComparison.Ordinal);
        Assert.Null(Send(connection, "SET TIME ZONE 'Europe/Berlin'").Error);
        Assert.DoesNotContain(Pushed, Send(connection, ByDay).Text, StringComparison.Ordinal);
        Assert.Contains(Pushed, Send(connection, "EXPLAIN SELECT id FROM visits WHERE at > current_date").Text, StringComparison.Ordinal);
    }

    [Fact]
    [Long]
    public void The_clock_advances_within_a_statement() => Assert.Equal(
        "t", Send(Connect(), "SELECT clock_timestamp() >= now() + interval '2 seconds' FROM pg_sleep(2)").Text);

    [Fact]
    [Long]
    public void A_checked_column_keeps_its_type_if_the_conversion_depends_on_the_zone()
    {
        var connection = Connect();
        Send(connection, "SET TIME ZONE 'Europe/Berlin'; CREATE TABLE visits (at timestamptz CHECK (at >= '2024-01-01'))");
        Assert.Equal("0A000", Send(connection, "ALTER TABLE visits ALTER at TYPE timestamp").State);
        Assert.Null(Send(connection, "ALTER TABLE visits DROP CONSTRAINT visits_at_check, ALTER at TYPE timestamp").Error);
    }

    [Fact]
    [Long]
    public void Forms_that_only_released_versions_read_keep_their_values()
    {
        const string Select = "SELECT timestamptz '2024-01-05-05:00'::text, timestamp '05-Jan-2024T10:00'::text";
        Assert.Equal("2024-01-05 05:00:00+00 2024-01-05 10:00:00", Send(Connect(), Select).Text);
    }

    [Fact]
    [Long]
    public void Nested_calls_of_nullif_do_not_double_the_work_at_each_level()
    {
        var nested = Enumerable.Range(0, 60).Aggregate("localtimestamp", static (inner, _) => $"nullif({inner}, now())");
        Assert.Equal("54001", Send(Connect(), $"SET TIME ZONE 'Europe/Berlin'; SELECT {nested}").State);
    }

    private SimSqlConnection Connect() => new(_host.StoreOf(new(Europe))!, SqlHost.Database);

    private SimSqlAnswer Start(SimSqlConnection connection, ImmutableSortedDictionary<string, string> options) =>
        _host.Ask(Europe, _ => connection.SendAsync(new(connection.Session with { StartSettings = options }, []) { IsStart = true }));

    private SimSqlAnswer Send(SimSqlConnection connection, string text) => _host.Ask(Europe, _ => connection.QueryAsync(text));

    private SimSqlAnswer Send(SimSqlConnection connection, SqlCommand command) =>
        _host.Ask(Europe, _ => connection.SendAsync(new(connection.Session, [command])));
}
