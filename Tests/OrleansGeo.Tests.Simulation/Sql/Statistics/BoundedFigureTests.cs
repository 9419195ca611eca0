using OrleansGeo.Localities;
using OrleansGeo.Reports;
using OrleansGeo.Sql;
using OrleansGeo.Sql.Catalog;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Tests.Simulation.Sql.Statistics;

/// <summary>Tests the memory that the figures of a node take.</summary>
[Long]
public sealed class BoundedFigureTests
{
    private static readonly SqlResult s_result = new([], []);

    private readonly StatementStatistics _statistics = new("a");

    [Fact]
    public void A_flood_of_statements_leaves_the_frequent_and_the_slow_ones()
    {
        Add(new(-1, "slow"), ms: 5_000);
        for (var i = 0; i < 5 * StatementStatistics.EntriesMax; i++)
        {
            Add(new(i, "rare"), ms: 1);
            Add(new(-2, "frequent"), ms: 0);
        }

        var kept = _statistics.Report(null).Items;
        Assert.InRange(kept.Length, StatementStatistics.EntriesMax / 2, StatementStatistics.EntriesMax);
        Assert.Equal([5 * StatementStatistics.EntriesMax, 1], kept.Where(static one => one.Id < 0).OrderBy(static one => one.Id)
            .Select(static one => one.Calls));
    }

    [Fact]
    public void The_list_of_the_cluster_has_every_statement_of_every_node()
    {
        var ofNodes = Enumerable.Range(0, 9 * StatementStatistics.EntriesMax)
            .Select(static i => new StatementFigures(1, i, "") { Calls = 1 });

        Assert.Equal(9 * StatementStatistics.EntriesMax, ClusterStatements.Merge(ofNodes).Length);
    }

    [Fact]
    public void Long_statements_that_differ_only_at_their_end_count_apart()
    {
        var columns = string.Join(", ", Enumerable.Range(0, 1_000).Select(static i => $"column{i}"));
        var (a, b) = (StatementFingerprint.Of($"SELECT {columns} FROM a"), StatementFingerprint.Of($"SELECT {columns} FROM b"));

        Assert.NotEqual(a.Id, b.Id);
        Assert.InRange(a.Text.Length, StatementText.CharsMax, StatementFingerprint.CharsMax);
    }

    [Fact]
    public void Counting_a_known_statement_allocates_nothing()
    {
        var (statement, usage, tables) = (new StatementFingerprint(1, "a"), new TableUsage(new SetTime()), UsedTables.Of([1], [2]));

        // The runtime allocates when an entry is added, and when one is found for the first time.
        Count();
        Count();

        var before = GC.GetAllocatedBytesForCurrentThread();
        Count();

        Assert.Equal(0, GC.GetAllocatedBytesForCurrentThread() - before);

        void Count()
        {
            Add(statement, ms: 1);
            tables.AddTo(usage, "d", "a", roundTrips: 1);
        }
    }

    [Fact]
    public void The_use_of_tables_is_complete_for_the_period_that_it_names()
    {
        var time = new SetTime();
        var usage = new TableUsage(time);
        for (; time.Hours < 60; time.Hours++)
        {
            usage.AddCall("d", "a", [1], [], roundTrips: 0);
            usage.AddCall("e", "a", [2], [], roundTrips: 0);
        }

        Assert.Equal((36, 36), Summary("d"));
        usage.Clear("d");
        time.Hours++;
        Assert.Equal(((1, 0), (37, 36)), (Summary("d"), Summary("e")));
        for (var table = 0; table < 50_000; table++)
        {
            usage.AddCall("d", "a", [table], [], roundTrips: 0);
        }

        Assert.InRange(usage.Report("d").Calls.Length, 10_000, 20_000);
        Assert.Equal((0, 0), Summary("e"));

        (double Hours, long Calls) Summary(string database) =>
            (usage.Report(database).Period.TotalHours, usage.Report(database).Calls.Sum(static one => one.Calls));
    }

    private void Add(StatementFingerprint statement, double ms) => _statistics.EntryOf(1, "d", statement).Add(s_result, ms, 0, 0);

    private sealed class SetTime : TimeProvider
    {
        public int Hours { get; set; }

        public override long TimestampFrequency => 1;

        public override long GetTimestamp() => Hours * 3_600L;
    }
}
