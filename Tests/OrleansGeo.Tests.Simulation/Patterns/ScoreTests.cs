using OrleansGeo.Patterns;

namespace OrleansGeo.Tests.Simulation.Patterns;

/// <summary>The figures of a history that is small enough to count by hand.</summary>
public sealed class ScoreTests
{
    [Fact]
    public void Each_kind_of_damage_is_counted_once()
    {
        var history = new History(static () => 0);
        history.Discarded.UnionWith(["overwritten", "kept"]);
        history.Calls.AddRange(
        [
            Write("kept", Answer.Done),
            Write("lost", Answer.Done),
            Write("overwritten", Answer.Done),
            Write("unknown", Answer.Refused),
            Read(15),
            Read(30),
            Read(30, "kept"),
            Read(30, "kept", "unknown"),
            Read(30, "lost"),
        ]);
        var rows = new Dictionary<string, ImmutableSortedSet<string>> { ["k"] = Rows.Of(["kept", "unknown"]) };
        var score = new Score(new(new TwoMasters(), history, rows, 0));

        Assert.Equal(3, score.Acknowledged.Length);
        Assert.Equal(("lost", "overwritten"), (Assert.Single(score.Lost).Request.Item, Assert.Single(score.Overwritten).Request.Item));
        Assert.Equal((1, 1), (score.StaleReads, score.WrongReads));
        Assert.Equal((Experiment.Seconds / 4.0, 0), (score.SecondsWithoutWrites, score.SecondsWithoutReads));
        Assert.Equal(1, score.IdleMachines);
    }

    private static Call Write(string item, Answer answer) =>
        new(Places.Home, new(RequestKind.Add, "k", item), 10, 20, answer, Places.EastA);

    private static Call Read(long sentMicros, params string[] items) =>
        new(Places.Home, new(RequestKind.Read, "k"), sentMicros, 40, Answer.Found(Rows.Of(items)), Places.EastA);
}
