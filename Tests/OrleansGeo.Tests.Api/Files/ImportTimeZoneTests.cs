using System.Text;

namespace OrleansGeo.Tests.Api.Files;

/// <summary>An import with <c>timeZone</c> converts times as SQL does.</summary>
public sealed class ImportTimeZoneTests(FileCluster cluster) : IClassFixture<FileCluster>
{
    // The days have local mean time, the end of the listed changes, and recurring changes at 24:00 and at 26:00.
    private const string Times = """
        SELECT day + make_interval(hours => hour) AS t
        FROM unnest('{1880-06-01, 2024-03-29, 2037-12-29, 2038-12-29, 2040-03-21, 2040-03-31, 2040-08-31, 9999-06-01}'::timestamp[]) day,
            generate_series(5, 149, 12) hour
        """;

    [Theory]
    [InlineData("America/Santiago")]
    [InlineData("Asia/Jerusalem")]
    [InlineData("Australia/Sydney")]
    [InlineData("Europe/Dublin")]
    [InlineData("europe/berlin")]
    [InlineData("UTC")]
    public async Task Local_times_and_instants_are_converted_as_by_SQL(string zone)
    {
        var table = await cluster.CreateAsync("t timestamp PRIMARY KEY, instant timestamptz, local timestamp");
        var lines = await cluster.QueryAsync($"SELECT concat(t, ',', t, ',', t, 'Z') FROM ({Times}) times");
        var file = Encoding.UTF8.GetBytes($"t,instant,local\n{string.Join('\n', lines)}\n");
        Assert.Null(await cluster.ImportAsync(table, $"timeZone={zone}", file));
        Assert.Equal([$"{lines.Length}"], await cluster.QueryAsync($"SELECT count(*) FROM {table}"));
        Assert.Empty(await cluster.QueryAsync(
            $"SELECT * FROM {table} WHERE (instant, local) <> (t AT TIME ZONE '{zone}', t AT TIME ZONE 'UTC' AT TIME ZONE '{zone}')"));
    }
}
