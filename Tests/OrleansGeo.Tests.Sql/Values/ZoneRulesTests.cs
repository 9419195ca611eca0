using OrleansGeo.Sql;

namespace OrleansGeo.Tests.Sql.Values;

/// <summary>The transcripts compare the offsets of zones with those of PostgreSQL.</summary>
public sealed class ZoneRulesTests
{
    [Fact]
    public void A_changed_file_is_refused_or_gives_offsets()
    {
        var file = File.ReadAllBytes("/usr/share/zoneinfo/America/Santiago");
        ParserProperty.Holds("time zone", _ => file, bytes =>
        {
            var rules = ZoneRules.Read("Changed", bytes) ?? throw new RefusedException("not a time zone");
            rules.PeriodAt(Calendar.FirstDate * 86_400);
            rules.PeriodAt(Calendar.LastDate * 86_400);
            return bytes;
        });
    }

    [Fact]
    public void A_node_without_the_tz_database_refuses_named_zones()
    {
        var zones = new SystemTimeZones(new(Path.Combine(AppContext.BaseDirectory, "no-zones")));
        Assert.Equal(SqlStates.FeatureNotSupported, Assert.Throws<SqlException>(() => zones.Find("Europe/Berlin")).State);
    }
}
