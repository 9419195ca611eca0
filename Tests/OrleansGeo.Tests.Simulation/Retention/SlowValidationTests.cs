using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Backups;

namespace OrleansGeo.Tests.Simulation.Retention;

/// <summary>Tests a check of all rows that takes longer than old versions are kept.</summary>
public sealed class SlowValidationTests
{
    [Fact]
    [Long]
    public void A_check_that_loses_its_versions_again_and_again_fails_with_the_reason()
    {
        var story = new BackupStory(71, static options => options with { VersionRetentionMs = 2_000 });
        var far = story.FarRegion;
        story.Do((store, options) => store.CreateDatabaseAsync(new("far", far, [far]), options, default));
        var table = story.Create("t", new TableLocality.Regional(), database: "far");
        var range = story.Host.RangeOf(table).Id.Value;
        for (var key = 999; key > 999 - 300; key--)
        {
            story.Do((store, options) => store.SplitRangeAsync(range, ScenarioHost.Key($"{key}"), options, default));
        }

        var check = story.Do((store, options) => store.AddCheckAsync(table, new("c", "v <> ''"), options, default));

        // Only a range with old versions refuses old timestamps. This row is in the last range.
        for (var round = 0; round < 50 && story.Get(check).Ended is null; round++)
        {
            story.Write(table, BackupStory.Put("z", $"{round}"));
            story.Host.RunFor(5_000);
        }

        Assert.Contains("longer than old versions", story.Get(check).Failure, StringComparison.Ordinal);
        story.Write(table, BackupStory.Put("a", ""));
    }
}
