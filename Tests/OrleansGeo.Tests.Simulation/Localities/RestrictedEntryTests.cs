using OrleansGeo.Protocol;
using OrleansGeo.Ranges;
using OrleansGeo.Schema.Operations;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Seeds;
using static OrleansGeo.Tests.Simulation.Localities.ClinicStory;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Localities;

/// <summary>The bounds of ranges and the progress of jobs are in system data, so they have no indexed value of a restricted row.</summary>
public sealed class RestrictedEntryTests
{
    [Fact]
    [ShowsPlantedBug(SplitKeys.BugSplitsAtEntry, "stores data of europe-west1")]
    public void An_index_is_split_between_its_values()
    {
        var story = new ClinicStory();
        Ok(story.Sql($"INSERT INTO patients SELECT n, n % 9 + 21 || '{Secret}' FROM generate_series(1, 90) n"));
        for (var i = 0; i < 3; i++)
        {
            story.Host.RunFor(1_000);
            var last = story.RangesOfPatients.Last().Id.Value;
            Ok(story.Host.Ask(InEurope, store => store.SplitRangeAsync(last, null, Patient, default)));
        }

        story.Host.RunFor(1_000);
        Assert.InRange(story.RangesOfPatients.Count(range => range.Span.Start > EntriesOf(story).Start), 2, 3);
        Assert.Equal(10, Ok(story.Sql("SELECT id FROM patients WHERE lower(diagnosis) LIKE '25%'")).Items[0].Rows.Length);
        Assert.Equal(0, Finish(story, Patients.Table, new IndexWork.Verify("by_diagnosis")).Faults);
    }

    [Fact]
    public void A_split_by_load_shows_only_the_first_letter_of_an_entry()
    {
        var story = new ClinicStory();
        var (view, entries) = (story.Host.Cluster.View, EntriesOf(story));
        var asthma = new Key([.. entries.Start.Span, .. KeyOf("asthma")]);

        var bound = SplitKeys.ByLoad(view, entries, asthma);

        Assert.Equal(new Key([.. entries.Start.Span, KeyOf("asthma")[0], (byte)'a']), bound);
        Assert.Null(SplitKeys.ByLoad(view, entries with { Start = bound!.Value }, asthma));

        static byte[] KeyOf(string text) => TableKeys.Row(1, 1, Datum.FromString(text)).Span[TableKeys.Row(1, 1).Length..].ToArray();
    }

    [Fact]
    [ShowsPlantedBug(IndexCursors.BugRecordsEntry, "stores data of")]
    public void Jobs_on_an_index_continue_from_notes_in_its_region()
    {
        // The leader of the system range runs the jobs. For rows in a far region, it needs several steps.
        const int Rows = 1_500;
        var story = new ClinicStory();
        var leader = story.Host.NodeOf(new(1)).LeaderHint(SystemKeys.RangeId);
        var far = ScenarioHost.RegionOf(leader) == Europe ? ScenarioHost.Home : Europe;
        story.Host.Cluster.Residency.Plant("#far", far);
        Ok(story.Sql($"CREATE TABLE visits (id int PRIMARY KEY, cause text, INDEX by_cause (cause)) LOCALITY REGIONAL IN \"{far}\""));
        Ok(story.Sql($"INSERT INTO visits SELECT n, '#far' FROM generate_series(1, {Rows}) n"));

        Assert.Equal(2 * Rows, Finish(story, "visits", new IndexWork.Verify("by_cause")).Examined);
        Assert.Equal(Rows, Finish(story, "visits", new IndexWork.Drop("by_cause")).Examined);
    }

    private static KeySpan EntriesOf(ClinicStory story)
    {
        var table = story.Host.Cluster.View.FindTable(Patients)!.Info;
        return TableKeys.Span(table.Id, table.IndexStates[0].Id);
    }

    private static IndexJobState Finish(ClinicStory story, string table, IndexWork work)
    {
        var id = Ok(story.Host.Ask(InEurope, store => store.WorkOnIndexAsync(new(Database, table), work, Patient, default))).Id;
        OperationRecord? Record() => story.Host.Cluster.View.Operations.GetValueOrDefault(id);
        story.Host.RunUntil(() => Record() is { State: OperationState.Done }, 120_000, "the operation does not end");
        return Record()!.Index!;
    }
}
