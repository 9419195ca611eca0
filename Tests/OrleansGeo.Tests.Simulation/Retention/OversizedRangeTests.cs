using OrleansGeo.Ranges;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Backups;
using OrleansGeo.Tests.Simulation.Seeds;

namespace OrleansGeo.Tests.Simulation.Retention;

/// <summary>A range that is filled by the versions of one row slows its writers, and nothing else.</summary>
public sealed class OversizedRangeTests
{
    private const int LimitBytes = 1 << 20;
    private static readonly TableRef s_table = ScenarioHost.Zonal;
    private static readonly string s_large = new('x', 100_000);

    private readonly RetentionStory _test =
        new(21, tune: static options => options with { SplitBytes = LimitBytes / 8, OversizedBytes = LimitBytes });

    private ScenarioHost Host => _test.Host;

    [Fact]
    [ShowsPlantedBug(WriteRequests.BugNeverSlows, "Expected: range-too-large")]
    public void Writers_are_slowed_and_told_why_until_the_setting_is_lowered()
    {
        var first = Host.Write(1, s_table, "k", "old").Value!.Version;
        var refusal = WriteUntilRefused();
        Assert.Equal((GeoErrorKind.Overloaded, 1_000), (refusal.Kind, refusal.RetryAfterMs));
        Assert.Contains("lower keepVersions", refusal.Detail, StringComparison.Ordinal);
        Assert.Equal(1, CountOversized());

        // A writer that retries still gets its turn.
        Host.RunFor(30_000);
        Assert.True(Host.Write(1, s_table, "k", s_large).IsOk);

        _test.Set(s_table, RetentionStory.Short);
        _test.Skip(RetentionStory.Short + TimeSpan.FromMinutes(1));
        _test.AwaitCollected(s_table, first);
        Host.RunUntil(() => CountOversized() == 0, 30_000, "the range stays oversized");
        Assert.InRange(Host.Measure(() => Enumerable.Range(0, 5).All(_ => Host.Write(1, s_table, "k", s_large).IsOk)).Ms, 0, 500);
    }

    [Fact]
    public void Deletes_reads_and_writes_of_other_rows_do_not_wait()
    {
        Assert.True(Host.Write(1, s_table, "a", "x").IsOk);
        WriteUntilRefused();
        Assert.Equal("range-too-large", Transact(BackupStory.Put("k", "small")).Error?.Code);
        Func<bool>[] requests =
        [
            () => Host.Read(1, s_table, "k").IsOk,
            () => Host.Write(1, s_table, "a", s_large).IsOk,
            () => Transact(BackupStory.Delete("k")).IsOk,
            () => Host.Read(1, s_table, "k").Error?.Code == "row-not-found",
            () => Host.Ask(1, store => store.WriteRowAsync(s_table, BackupStory.Delete("k"), RequestOptions.Default, default))
                .Error?.Code == "row-not-found",
        ];
        Assert.All(requests.Select(Host.Measure), static request => Assert.True(request is (true, < 200), $"{request}"));
        Assert.Equal("range-too-large", Host.Write(1, s_table, "k", s_large).Error?.Code);
    }

    [Fact]
    public void A_repeated_write_gets_its_first_answer()
    {
        var once = RequestOptions.Default with { IdempotencyKey = "once" };
        var first = Host.Write(1, s_table, "k", s_large, once).Value!.Version;
        WriteUntilRefused();
        Assert.Equal(first, Host.Write(1, s_table, "k", s_large, once).Value?.Version);
    }

    [Fact]
    public void A_write_waits_for_a_turn_that_is_near()
    {
        for (var i = 0; i < 11; i++)
        {
            Assert.True(Host.Write(1, s_table, "k", s_large).IsOk);
            Host.RunFor(600);
        }

        Assert.Equal(1, CountOversized());
        var (areOk, ms) = Host.Measure(() => Enumerable.Range(0, 11).All(_ => Host.Write(1, s_table, "k", s_large[..6_000]).IsOk));
        Assert.True(areOk);
        Assert.InRange(ms, 900, 1_300);
    }

    [Fact]
    public void The_system_range_is_never_slowed()
    {
        var host = new ScenarioHost(22, static options => options with { OversizedBytes = 16 });
        host.RunFor(2_000);
        var system = host.NodeOf(host.NodeOf(new(1)).LeaderHint(SystemKeys.RangeId)).Replicas[SystemKeys.RangeId];
        Assert.InRange(system.Data.SizeBytes, 17, long.MaxValue);
        Assert.False(system.Splits.IsOversized);
    }

    private GeoError WriteUntilRefused()
    {
        GeoError? error = null;
        for (var i = 0; i < 60 && error is null; i++)
        {
            error = Host.Write(1, s_table, "k", s_large).Error;
            Host.RunFor(i < 20 ? 100 : 0);
        }

        Assert.Equal("range-too-large", error?.Code);
        return error!;
    }

    private GeoResult<TransactionResult> Transact(RowWrite write)
    {
        TransactionWrite other = new(RetentionStory.Hot.Table, BackupStory.Put("k", "x"));
        TransactionRequest request = new(TransactionIsolation.Serializable, [], [], [new(s_table.Table, write), other]);
        return Host.Ask(1, store => store.TransactAsync(s_table.Database, request, RequestOptions.Default, default));
    }

    private int CountOversized() => Host.Nodes.Sum(node => new NodeStatisticsCollector(Host.NodeOf(node)).Take().Oversized);
}
