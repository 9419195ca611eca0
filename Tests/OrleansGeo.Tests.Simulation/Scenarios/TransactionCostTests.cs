using OrleansGeo.Simulation.Scenarios;

namespace OrleansGeo.Tests.Simulation.Scenarios;

/// <summary>Round trips between regions and virtual time that transactions cost.</summary>
public sealed class TransactionCostTests
{
    // N(h), from us-east1 to europe-west1. The distance to the table in europe-west1 is the same.
    private const double HomeToVoterMs = 64;
    private const double WestToHomeMs = 66;
    private const double WestToFarMs = 146;

    // A read and then a write, each a round trip between zones that are a millisecond apart.
    private const double TwoExchangesMs = 6;
    private static readonly TableRef s_near2 = new("geo", "near2");
    private static readonly TableRef s_wide2 = new("geo", "wide2");
    private readonly TransactionStory _story = new(23, options => options with { HousekeepingMicros = 600_000_000 });
    private int _keys;
    private bool _pushes;

    public TransactionCostTests()
    {
        _story.Create(s_near2, SurvivalGoal.Zone, null);
        _story.Create(s_wide2, SurvivalGoal.Region, null);
        _story.Host.RunFor(3_000);
        foreach (var node in _story.Host.Nodes)
        {
            foreach (var table in (TableRef[])[TransactionStory.Near, s_near2, TransactionStory.Wide, s_wide2, TransactionStory.Far])
            {
                _story.Host.Read(node.Value, table, "warm");
            }
        }
    }

    [Fact]
    public void A_transaction_within_the_home_region_costs_as_much_as_a_write()
    {
        foreach (var isolation in Enum.GetValues<TransactionIsolation>())
        {
            foreach (var home in (int[])[1, 2, 3])
            {
                var alone = ((TableRef[])[TransactionStory.Near, s_near2]).Max(
                    table => _story.Host.Measure(() => _story.Put(home, table, $"n{_keys++}", 1)).Ms);
                var paid = Median(home, isolation, [], [TransactionStory.Near, s_near2]);
                Paid(paid, 0, 0, alone + 1);
                Paid(Median(home, isolation, [], [TransactionStory.Wide, s_wide2]), HomeToVoterMs, 1);
            }

            Paid(Median(4, isolation, [], [TransactionStory.Near, s_near2]), WestToHomeMs, 1);
            Paid(Median(4, isolation, [], [TransactionStory.Wide, s_wide2]), WestToHomeMs + HomeToVoterMs, 2);
        }
    }

    [Fact]
    public void A_transaction_across_regions_costs_its_slowest_participant_once()
    {
        Paid(Median(1, default, [], [TransactionStory.Near, TransactionStory.Far]), HomeToVoterMs, 1);
        Paid(Median(4, default, [], [TransactionStory.Near, TransactionStory.Far]), WestToFarMs, 1);
    }

    [Fact]
    public void A_transaction_with_both_goals_writes_its_rows_with_the_zone_goal_first()
    {
        Paid(Median(1, default, [], [TransactionStory.Near, TransactionStory.Wide]), HomeToVoterMs, 1);
        Paid(Median(1, default, [], [TransactionStory.Wide, TransactionStory.Far]), HomeToVoterMs * 2, 2);
        Paid(Median(4, default, [], [TransactionStory.Wide, TransactionStory.Far]), WestToFarMs + WestToHomeMs + HomeToVoterMs, 3);
        Paid(Median(7, default, [], [TransactionStory.Wide, TransactionStory.Far]), HomeToVoterMs * 2, 2);
    }

    [Fact]
    public void Rows_that_are_only_read_cost_their_slowest_read_first()
    {
        Paid(Median(1, default, [TransactionStory.Near], [TransactionStory.Near, s_near2]), 0, 0, TwoExchangesMs);
        Paid(Median(1, default, [TransactionStory.Near], [TransactionStory.Wide, s_wide2]), HomeToVoterMs, 1);
        Paid(Median(1, default, [TransactionStory.Far], [TransactionStory.Near, s_near2]), HomeToVoterMs, 1);
        Paid(Median(1, default, [TransactionStory.Far], [TransactionStory.Wide, s_wide2]), HomeToVoterMs * 2, 2);
        TableRef[] both = [TransactionStory.Far, TransactionStory.Near];
        Paid(Median(4, default, both, [TransactionStory.Near, s_near2]), WestToFarMs + WestToHomeMs, 2);
    }

    [Fact]
    public void A_transaction_whose_timestamp_is_pushed_costs_one_more_round()
    {
        _pushes = true;
        Paid(Median(1, default, [TransactionStory.Far], [TransactionStory.Near, s_near2]), HomeToVoterMs * 2, 2);
        Paid(Median(1, default, [TransactionStory.Far], [TransactionStory.Wide, s_wide2]), HomeToVoterMs * 4, 4);
    }

    [Fact]
    public void A_read_only_transaction_costs_only_its_reads()
    {
        Paid(Median(1, default, [TransactionStory.Near, TransactionStory.Wide], []), 0, 0);
        Paid(Median(1, default, [TransactionStory.Near, TransactionStory.Far], []), HomeToVoterMs, 1);
        Paid(Median(4, default, [TransactionStory.Near, TransactionStory.Far], []), WestToFarMs, 1);
    }

    [Fact]
    public void Strict_isolation_costs_at_most_one_more_round()
    {
        // A read-only transaction reads its rows twice. A writing transaction locks the rows that it reads while it writes, in a single
        // round.
        const TransactionIsolation Strict = TransactionIsolation.Strict;
        Paid(Median(1, Strict, [TransactionStory.Near, TransactionStory.Wide], []), 0, 0);
        Paid(Median(1, Strict, [TransactionStory.Near, TransactionStory.Far], []), HomeToVoterMs * 2, 2);
        Paid(Median(4, Strict, [TransactionStory.Near, TransactionStory.Far], []), WestToFarMs * 2, 2);
        Paid(Median(1, Strict, [TransactionStory.Near], [TransactionStory.Wide, s_wide2]), HomeToVoterMs, 1);
        Paid(Median(1, Strict, [TransactionStory.Wide], [TransactionStory.Near, s_near2]), HomeToVoterMs, 1);
        Paid(Median(1, Strict, [TransactionStory.Far], [TransactionStory.Near, s_near2]), HomeToVoterMs, 1);
        Paid(Median(1, Strict, [TransactionStory.Far], [TransactionStory.Wide, s_wide2]), HomeToVoterMs * 2, 2);
        Paid(Median(4, Strict, [TransactionStory.Far], [TransactionStory.Near, s_near2]), WestToFarMs, 1);
    }

    private (GeoResult<TransactionResult> Result, double Ms) Median(
        int node, TransactionIsolation isolation, TableRef[] looked, TableRef[] written)
    {
        var runs = new List<(GeoResult<TransactionResult> Result, double Ms)>();
        for (var i = 0; i < 5; i++)
        {
            // Uses new rows and a pause, because this measures transactions without conflicts.
            var key = $"n{_keys++}";
            var request = new TransactionRequest(
                isolation == default ? TransactionIsolation.Serializable : isolation,
                [.. looked.Select(table => new TransactionRead(table.Table, ScenarioHost.Key("read")))],
                [],
                [.. written.Select(table => new TransactionWrite(table.Table, TransactionStory.PutOf(key, 1)))]);
            if (_pushes)
            {
                // Between the read and the writes, a client in the home region reads the row that will be written. The write must then get
                // a later timestamp.
                var home = _story.Host.StoreOf(_story.Host.LeaseholderOf(written[0]))!;
                _story.Once(
                    passing => passing.To.Value == node && passing.Outcome is RangeOutcome.TransactionalRows,
                    () => _story.Host.Begin(() => home.ReadRowAsync(
                        written[0], ScenarioHost.Key(key), ReadBound.Strong, RequestOptions.Default, CancellationToken.None)));
            }

            runs.Add(_story.Host.Measure(() => _story.Transact(node, request)));
            Assert.True(runs[^1].Result.IsOk, runs[^1].Result.Error?.ToString());
            _story.Host.RunFor(400);
        }

        return runs.OrderBy(run => run.Ms).ElementAt(2);
    }

    private static void Paid((GeoResult<TransactionResult> Result, double Ms) run, double formulaMs, int roundTrips, double slackMs = 3)
    {
        var (meta, said) = (run.Result.Meta, $"{run.Ms} ms over {string.Join(' ', run.Result.Meta.WanPath)}, {formulaMs} expected");
        Assert.True(meta.RoundTrips == roundTrips, said);
        Assert.True(run.Ms >= formulaMs && run.Ms <= (formulaMs * 1.15) + slackMs, said);
        Assert.InRange(meta.ElapsedMs, formulaMs - 1, run.Ms);
    }
}
