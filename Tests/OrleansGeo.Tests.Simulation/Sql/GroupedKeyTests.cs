using OrleansGeo.Simulation.Scenarios;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Sql;

/// <summary>Tests GROUP BY of a primary key that only REST and the SDK can define. The script grouping-sets.sql has the others.</summary>
public sealed class GroupedKeyTests
{
    [Fact]
    public void A_key_with_a_time_without_a_declared_type_determines_the_other_columns()
    {
        var host = new LockStory().Host;
        ColumnSpec[] columns = [new("place", DatumType.Int64), new("at", DatumType.Timestamp), new("note", DatumType.String)];
        host.Create(new("visits", [.. columns], ["place", "at"], SqlHost.LocalityOf("regional")));
        Ok(host.Define("INSERT INTO visits VALUES (1, '2020-01-01', 'a'), (1, '2020-01-02', 'b')"));

        Assert.Equal("a 4; b 4", host.Define("SELECT note, count(*) FROM visits, items GROUP BY place, at ORDER BY at").Text());
        Assert.Equal("42803", host.Define("SELECT note FROM visits GROUP BY place").State());
    }
}
