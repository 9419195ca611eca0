using System.Text.Json;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Sql;
using static OrleansGeo.Tests.Simulation.Tenants.OperatedTenants;
using static OrleansGeo.Tests.Simulation.Tenants.TenantStory;

namespace OrleansGeo.Tests.Simulation.Tenants;

/// <summary>Tests how SQL exports and follows a tenant.</summary>
public sealed class TenantRowFunctionTests
{
    private readonly OperatedTenants _story = new();

    private ScenarioHost Host => _story.Host;

    [Fact]
    public void An_export_has_the_rows_as_to_json_gives_them_now_or_at_a_time()
    {
        _story.Run("""
            CREATE TYPE mood AS ENUM ('fine');
            ALTER TABLE users ADD born date, ADD seen timestamptz, ADD paid numeric(6, 2), ADD tags text[], ADD data jsonb, ADD mood mood,
                ADD photo bytea
            """);
        _story.Run("""
            UPDATE users SET born = '2000-01-02', seen = now(), paid = 1.5, tags = '{a,"b c"}', data = '{"a": [1]}', mood = 'fine',
                photo = '\x01', name = 'a "b"' WHERE id = 10
            """);
        _story.Now();
        var (time, users) = (_story.Run("SELECT now()::text"), UsersOf("SELECT to_jsonb(u) FROM users u WHERE id < 20"));
        Host.RunFor(1_000);
        _story.Run("DELETE FROM notes; UPDATE users SET paid = 2");

        var export = $"unnest(geo_export_tenant('tenants', '{First}', '{time}')) line";
        Assert.Equal(users, UsersOf($"SELECT (line->'row')::jsonb - 'region' FROM {export} WHERE line->>'table' = 'users'"));
        Assert.Equal("tenants; users; users; notes; notes; log", _story.Run($"SELECT line->>'table' FROM {export}"));
        Assert.Equal("4", _story.Run($"SELECT cardinality(geo_export_tenant('tenants', '{First}'))", West));
        Assert.Equal("P0002", Host.Query(Europe, "SELECT geo_export_tenant('tenants', 'nobody')").State());

        string UsersOf(string query) => _story.Run($"SELECT one::text FROM ({query}) found (one) ORDER BY 1");
    }

    [Fact]
    [Long]
    public void An_export_that_is_too_large_for_one_value_is_refused()
    {
        foreach (var author in (int[])[10, 11])
        {
            _story.Run($"INSERT INTO notes SELECT {author}, i, repeat('x', 100000) FROM generate_series(1, 90) i");
        }

        Assert.Equal("54000", Host.Query(Europe, $"SELECT cardinality(geo_export_tenant('tenants', '{First}'))").State());
    }

    [Fact]
    [Long]
    public void A_feed_delivers_the_rows_and_then_the_changes_of_only_its_tenant()
    {
        var (cursor, seen) = ("rows", new List<string>());
        ReadUpToNow();
        Assert.Equal(Enumerable.Repeat("initial", 6), seen.Select(static one => one.Split(' ')[0]));

        seen.Clear();
        _story.Run("UPDATE users SET name = 'Cy' WHERE id IN (10, 20); DELETE FROM log");
        ReadUpToNow();

        Assert.Equal(["delete log 1 ", "update users 10 10"], seen.Order(StringComparer.Ordinal));
        Assert.Equal("22023", Host.Query(Europe, $"SELECT geo_tenant_changes('tenants', '{First}', 'nonsense')").State());

        void ReadUpToNow()
        {
            for (var (until, resolved) = (_story.Now(), HlcTimestamp.Zero); resolved < until;)
            {
                var page = JsonElement.Parse(_story.Run($"SELECT geo_tenant_changes('tenants', '{First}', '{cursor}')::text"));
                seen.AddRange(page.GetProperty("changes").EnumerateArray().Select(static one =>
                    $"{one.GetProperty("operation")} {one.GetProperty("table")} {IdOf(one, "before")} {IdOf(one, "row")}"));
                cursor = page.GetProperty("cursor").GetString()!;
                Assert.True(HlcTimestamp.TryParse(page.GetProperty("resolved").GetString(), out resolved));
            }
        }

        static string IdOf(JsonElement change, string row) =>
            change.GetProperty(row) is { ValueKind: JsonValueKind.Object } values && values.TryGetProperty("id", out var id) ? $"{id}" : "";
    }
}
