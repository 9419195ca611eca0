using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Seeds;
using static OrleansGeo.Tests.Simulation.Expiry.ExpiryStory;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Expiry;

/// <summary>Operations that delete rows by filter, while clients write and nodes fail.</summary>
public sealed class RowDeletionTests
{
    private static readonly RowSelection s_marked = new([], [new("n", ScanOperator.Equal, Datum.FromInt64(1))]);

    [Theory]
    [InlineData("regional", 1)]
    [InlineData("by-row", 2)]
    [InlineData("global", 3)]
    public void Exactly_the_matching_rows_are_deleted_under_faults(string locality, ulong seed)
    {
        const int Rows = 600;
        var story = new ExpiryStory(locality, isIndexed: true, expiry: null, seed);
        story.WriteAll(Enumerable.Range(0, Rows / 2).Select(i => Marked(i * 2, i % 4 > 0)), 1);
        story.WriteAll(Enumerable.Range(0, Rows / 2).Select(i => Marked((i * 2) + 1, true)), 4);
        var range = story.Host.RangeOf(Table).Id.Value;
        Ok(story.Host.Ask(1, store => store.SplitRangeAsync(range, ScenarioHost.Key(KeyOf(Rows / 2)), Patient, default)));
        var kept = new SortedSet<string>(Enumerable.Range(0, Rows / 8).Select(i => KeyOf(i * 8)), StringComparer.Ordinal);
        var begun = Delete(story, s_marked);
        var (end, isWriting, prng) = (story.ScheduleFaults(6_000), true, story.Host.World.Prng.Fork(100));
        story.Host.Begin(async () =>
        {
            for (var i = 0; story.Host.World.NowMicros < end; i++)
            {
                var key = KeyOf(prng.Below(Rows));
                kept.UnionWith((await story.WriteUntilKnownAsync(Number(WriteKind.Merge, key, 0), $"keep-{i}", prng)).IsOk ? [key] : []);
            }

            isWriting = false;
        });
        story.Host.RunUntil(() => !isWriting, 120_000, "a write has no outcome");
        story.Host.AwaitReady();
        var done = story.EndOf(begun);
        Assert.Equal((OperationState.Done, done.Ranges), (done.State, done.RangesDone));
        Assert.InRange(done.Examined, 0, Rows - kept.Count);
        Assert.Equal(kept, story.Scan(All));
        Assert.Equal(kept.Count * 2, story.CountStored());
    }

    [Fact]
    [ShowsPlantedBug("deleting.no-recheck", "Expected: [r0899] Actual: []")]
    public void A_row_that_stops_matching_after_it_was_found_stays()
    {
        var story = new ExpiryStory("global", isIndexed: false, expiry: null);
        story.WriteAll(Enumerable.Range(0, 900).Select(i => Marked(i, true)));
        var begun = Delete(story, s_marked);
        story.Host.RunUntil(() => story.CountStored() < 900, 10_000, "nothing is deleted");
        Ok(story.Write(Number(WriteKind.Merge, KeyOf(899), 0)));
        var done = story.EndOf(begun);
        Assert.Equal([KeyOf(899)], story.Scan(All));
        Assert.Equal(899, done.Examined);
    }

    [Fact]
    public void A_deletion_is_paused_continued_by_another_leader_and_cancelled()
    {
        var story = new ExpiryStory("global", isIndexed: false, expiry: null);
        story.WriteAll(Enumerable.Range(0, 3_000).Select(i => Marked(i, true)));
        var begun = Delete(story, RowSelection.All);
        story.Host.RunUntil(() => story.CountStored() < 3_000, 10_000, "nothing is deleted");
        var paused = StopWith(OperationCommand.Pause);

        var worker = story.Host.Nodes.First(node => story.Host.NodeOf(node).LocalReplica(SystemKeys.RangeId) is { HasLease: true });
        story.Host.Crash([worker]);
        story.Host.RunFor(3_000);
        story.Host.Restart([worker]);
        story.Host.AwaitReady();
        Ok(story.Host.Ask(1, store => store.SteerOperationAsync(begun.Id, OperationCommand.Resume, Patient, default)));
        story.Host.RunUntil(() => story.CountStored() < paused, 10_000, "the deletion does not continue");
        StopWith(OperationCommand.Cancel);
        Assert.Equal(OperationState.Cancelled, story.EndOf(begun).State);

        int StopWith(OperationCommand command)
        {
            Ok(story.Host.Ask(1, store => store.SteerOperationAsync(begun.Id, command, Patient, default)));
            story.Host.RunFor(1_000);
            var left = story.CountStored()!.Value;
            story.Host.RunFor(2_000);
            Assert.True(left > 0 && story.CountStored() == left, $"{left} rows were left after {command}, then {story.CountStored()}");
            return left;
        }
    }

    [Fact]
    public void A_deletion_fails_when_its_table_is_replaced()
    {
        var story = new ExpiryStory("global", isIndexed: false, expiry: null);
        story.WriteAll(Enumerable.Range(0, 2_000).Select(i => Marked(i, true)));
        var begun = Delete(story, RowSelection.All);
        Ok(story.Host.Ask(1, store => store.SteerOperationAsync(begun.Id, OperationCommand.Pause, Patient, default)));
        Ok(story.Host.Ask(1, store => store.DropTableAsync(Table, Patient, default)));
        story.Host.CreateTable(Table, SurvivalGoal.Zone);
        Ok(story.Host.Write(1, Table, "a", "x"));
        Ok(story.Host.Ask(1, store => store.SteerOperationAsync(begun.Id, OperationCommand.Resume, Patient, default)));
        Assert.Equal((OperationState.Failed, "the table was dropped"), (story.EndOf(begun).State, story.Get(begun).Failure));
        Assert.Equal(["a"], story.Scan(All));
    }

    [Fact]
    public void A_delayed_batch_keeps_a_row_that_was_written_after_the_pause()
    {
        var story = new ExpiryStory("by-row", isIndexed: false, expiry: null);
        var worker = story.Host.Nodes.First(node => story.Host.NodeOf(node).LocalReplica(SystemKeys.RangeId) is { HasLease: true });
        var far = ScenarioHost.RegionOf(worker) == "europe-west1" ? 4 : 7;
        Ok(story.Write(Marked(0, true), far));
        var (isDelayed, lost) = (true, 0);
        story.Host.Cluster.Net.Loses = (envelope, message) => isDelayed && envelope.From == worker
            && message is RangeRequest { Operation.Unwrapped: RangeOperation.TransactionalGet } && ++lost > 0;
        var begun = Delete(story, RowSelection.All);
        story.Host.RunUntil(() => lost > 0, 10_000, "no batch begins");
        Ok(story.Host.Ask(1, store => store.SteerOperationAsync(begun.Id, OperationCommand.Pause, Patient, default)));
        Ok(story.Write(Marked(0, false), far));
        isDelayed = false;
        story.Host.RunFor(12_000);
        Assert.Equal([KeyOf(0)], story.Scan(All));
    }

    [Fact]
    public void Matching_rows_that_are_expired_do_not_come_back()
    {
        var story = new ExpiryStory("regional", isIndexed: false, AtUntil);
        story.WriteAll([Row("a", "x", story.NowMs), Row("b", "y", story.NowMs)]);
        var done = story.EndOf(Delete(story, new([], [new("v", ScanOperator.Equal, Datum.FromString("x"))])));
        story.SetExpiry(null);
        Assert.Equal(["b"], story.Scan(All));
        Assert.Equal(1, done.Examined);
    }

    private static string KeyOf(int number) => $"r{number:D4}";

    private static RowWrite Marked(int number, bool isMarked) => new(
        WriteKind.Put, ScenarioHost.Key(KeyOf(number)),
        [new("v", Datum.FromString($"v{number}")), new("n", Datum.FromInt64(isMarked ? 1 : 0))], Precondition.None);

    private static OperationInfo Delete(ExpiryStory story, RowSelection rows) =>
        Ok(story.Host.Ask(1, store => store.DeleteRowsAsync(Table, rows, Patient, default)));
}
