using OrleansGeo.Sql;

namespace OrleansGeo.Tests.Sql.Values;

/// <summary>A setting takes a value in its usual form, or refuses it: with 0A000 if PostgreSQL would take it.</summary>
public sealed class SettingTests
{
    [Theory]
    [InlineData("work_mem", "32768", "32MB")]
    [InlineData("work_mem", "1.5 GB", "1536MB")]
    [InlineData("work_mem", "1kB", "22023")]
    [InlineData("temp_buffers", "256", "2MB")]
    [InlineData("random_page_cost", "1.10", "1.1")]
    [InlineData("enable_seqscan", "f", "off")]
    [InlineData("enable_seqscan", "o", "22023")]
    [InlineData("synchronous_commit", "LOCAL", "local")]
    [InlineData("statement_timeout", "1.5s", "1500ms")]
    [InlineData("statement_timeout", "-1", "22023")]
    [InlineData("statement_timeout", "30d", "22023")]
    [InlineData("timezone", "europe/PARIS", "Europe/Paris")]
    [InlineData("timezone", "gmt-02:00", "GMT-02:00")]
    [InlineData("timezone", "5.5", "<+05:30>-05:30")]
    [InlineData("timezone", "PST", "22023")]
    [InlineData("timezone", "Europe/Atlantis", "22023")]
    [InlineData("datestyle", "german", "German, DMY")]
    [InlineData("datestyle", "ISO, SQL", "22023")]
    [InlineData("datestyle", "Roman", "22023")]
    [InlineData("client_encoding", "ISO-8859-1", "LATIN1")]
    [InlineData("client_encoding", "Shift_JIS", "0A000")]
    [InlineData("client_encoding", "morse", "22023")]
    [InlineData("search_path", "tenant", "tenant")]
    [InlineData("search_path", "a b", "22023")]
    [InlineData("search_path", "a,", "22023")]
    [InlineData("search_path", "\"a", "22023")]
    [InlineData("session_replication_role", "replica", "0A000")]
    [InlineData("max_connections", "5", "55P02")]
    [InlineData("work_memory", "5", "42704")]
    public void A_value_is_read_or_refused_with_its_code(string name, string value, string expected) =>
        Assert.Equal(expected, OrState(() => SessionSettings.Read(name, value)));

    [Theory]
    [InlineData("work_mem", "4MB")]
    [InlineData("max_connections", "0A000")]
    [InlineData("geo.round_trips", "0A000")]
    [InlineData("work_memory", null)]
    public void A_query_reads_no_value_that_is_made_up(string name, string? expected) =>
        Assert.Equal(expected, OrState(() => SessionSettings.InQuery(SqlSession.NoSettings, "app", name)));

    private static string? OrState(Func<string?> read)
    {
        try
        {
            return read();
        }
        catch (SqlException error)
        {
            return error.State;
        }
    }
}
