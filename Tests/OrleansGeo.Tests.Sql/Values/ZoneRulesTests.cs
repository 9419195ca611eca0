using OrleansGeo.Sql.Execution;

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
            var rules = ZoneRules.Read(bytes) ?? throw new RefusedException("not a time zone");
            rules.OffsetSeconds(Calendar.FirstDate * 86_400);
            rules.OffsetSeconds(Calendar.LastDate * 86_400);
            return bytes;
        });
    }

    [Fact]
    public void A_node_without_the_tz_database_refuses_named_zones()
    {
        var zones = new SystemTimeZones(Path.Combine(AppContext.BaseDirectory, "no-zones"));
        Assert.Equal(SqlStates.FeatureNotSupported, Assert.Throws<SqlException>(() => zones.OffsetSeconds("Europe/Berlin", 0)).State);
    }
}
