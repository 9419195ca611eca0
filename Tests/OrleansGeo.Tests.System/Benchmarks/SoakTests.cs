using OrleansGeo.Benchmarks.Peers.Silos;
using OrleansGeo.Benchmarks.Peers.Soak;

namespace OrleansGeo.Tests.Benchmarks;

/// <summary>The commands <c>./geo bench soak</c> and <c>./geo bench catch-up</c>.</summary>
public sealed class SoakTests
{
    // A sample for each sixth; the fault is in the third.
    private static readonly SoakRecord s_steady = new(
        60, 2_000,
        [.. Enumerable.Range(0, 6).Select(static i => new SoakSample(10 * i, 10 * (i + 1), [5, 5, 5, 5], 0, 0, [new("n1", 900, 1)]))])
    {
        KilledAt = 21,
        ReplacedAt = 29,
    };

    public static TheoryData<string> Flaws => ["throughput", "p99", "peak memory", "memory of each", "no election", "no failed"];

    [Fact]
    public void Elections_and_failures_during_the_fault_meet_the_criteria() =>
        Assert.Empty(Unmet(With(2, static sample => sample with { Elections = 9, Failures = 9, LatenciesMs = [] })));

    [Theory]
    [MemberData(nameof(Flaws))]
    public void Each_flaw_fails_its_own_criterion(string flaw) => Assert.StartsWith(flaw, Assert.Single(Unmet(flaw switch
    {
        "throughput" => With(5, static sample => sample with { LatenciesMs = [5, 5, 5] }),
        "p99" => With(5, static sample => sample with { LatenciesMs = [5, 5, 5, 7] }),
        "peak memory" => With(5, static sample => sample with { Silos = [new("n1", 1_000, 1)] }),
        "memory of each" => With(3, static sample => sample with { Silos = [new("n1", 2_001, 1)] }),
        "no election" => With(3, static sample => sample with { Elections = 1 }),
        _ => With(0, static sample => sample with { Failures = 1 }),
    })));

    [Fact]
    public void Criterion_that_was_not_measured_is_not_met()
    {
        Assert.StartsWith("no election", Assert.Single(Unmet(With(0, static sample => sample with { Elections = null }))));
        Assert.StartsWith("the killed node", Assert.Single(Unmet(s_steady with { ReplacedAt = null })));
        Assert.Equal(3, Unmet(s_steady with { Samples = s_steady.Samples.RemoveAt(5) }).Count);
    }

    [Fact]
    public void Missing_stale_and_deleted_rows_are_wrong()
    {
        var rows = new SoakRows(2);
        Assert.False(rows.IsLatest(0, null));
        var (first, second) = (RowOf(rows.Next(0, deletes: false)), RowOf(rows.Next(0, deletes: false)));
        Assert.Equal((false, true), (rows.IsLatest(0, first), rows.IsLatest(0, second)));
        rows.Next(0, deletes: true);
        Assert.Equal((false, true), (rows.IsLatest(0, second), rows.IsLatest(0, null)));
        Assert.False(SoakRows.IsWhole(second with { Key = [Datum.FromInt64(1)] }));

        static VersionedRow RowOf(RowWrite put) => new(put.Key, default, new(put.Values));
    }

    [Theory]
    [InlineData("soak", "--seconds", "29")]
    [InlineData("soak", "--writes", "500")]
    [InlineData("soak", "--data-mb")]
    [InlineData("catch-up", "--silo", "missing.dll")]
    public void Invalid_option_is_named(params string[] args)
    {
        using var error = new StringWriter();
        Assert.Null(SiloBenchOptions.Parse(args, error));
        Assert.StartsWith($"'{args[1]} ", error.ToString());
    }

    [Fact]
    [Long]
    public async Task Silo_with_a_small_heap_catches_up_with_a_larger_row()
    {
        using var bench = new BenchProcess(typeof(SoakBench), "catch-up", "--writes", "4000", "--memory-mb", "768");
        Assert.True(await bench.EndAsync() == 0, bench.Output);
    }

    private static SoakRecord With(int index, Func<SoakSample, SoakSample> change) =>
        s_steady with { Samples = s_steady.Samples.SetItem(index, change(s_steady.Samples[index])) };

    private static List<string> Unmet(SoakRecord record) =>
        [.. SoakCriteria.Judge(record).Where(static criterion => !criterion.IsMet).Select(static criterion => criterion.What)];
}
