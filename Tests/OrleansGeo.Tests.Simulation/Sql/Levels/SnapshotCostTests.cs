using OrleansGeo.Protocol;
using OrleansGeo.Simulation.Scenarios;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;
using static OrleansGeo.Tests.Simulation.Sql.Levels.LevelStory;

namespace OrleansGeo.Tests.Simulation.Sql.Levels;

/// <summary>Tests what a block pays for the snapshot with which it begins.</summary>
[Long]
public sealed class SnapshotCostTests
{
    private const string First = "BEGIN; SELECT v FROM sales WHERE id = 1";

    private readonly LevelStory _story = new();
    private readonly List<RangeOperation.ConfirmLeases> _asked = [];

    public SnapshotCostTests() => Host.Cluster.Net.Loses = (_, message) =>
    {
        _asked.AddRange(message is RangeRequest { Operation: RangeOperation.ConfirmLeases ask } ? [ask] : []);
        return false;
    };

    private ScenarioHost Host => _story.Host;

    private int NodeWithoutSales => ScenarioHost.NodesOf(ScenarioHost.Home).First(node => node != Host.LeaseholderOf(SalesTable)).Value;

    [Fact]
    public void Blocks_that_begin_together_share_two_rounds()
    {
        var connections = Enumerable.Range(0, 30).Select(_ => _story.Begin(NodeWithoutSales, $"{First}; COMMIT")).ToArray();
        _asked.Clear();
        var answers = Host.Ask(1, _ => Task.WhenAll(connections.Select(static one => one.QueryAsync(First))));

        Assert.All(answers, static answer => Assert.Equal("10", answer.Text));
        Assert.InRange(_asked.Count, 1, 2 * 2);
    }

    [Fact]
    public void A_block_allocates_less_than_200_bytes_for_each_further_range()
    {
        const int Ranges = 100;
        var (few, first) = (AllocatedForBlock(), Host.RangeOf(StockTable).Id.Value);
        for (var key = Ranges; key > 0; key--)
        {
            Ok(Host.Ask(1, store => store.SplitRangeAsync(first, [Datum.FromInt64(key)], SqlHost.Patient, default)));
            Host.RunFor(300);
        }

        Host.RunFor(5_000);
        var further = (AllocatedForBlock() - few) / Ranges;
        TestContext.Current.TestOutputHelper?.WriteLine($"{few} bytes, and {further} for each further range");
        Assert.True(further < 200, $"{further} bytes for each range");
    }

    [Fact]
    public void The_table_of_advisory_locks_is_not_asked()
    {
        _story.Begin(1, "SELECT pg_advisory_lock(1)");
        Host.RunFor(3_000);
        foreach (var node in ScenarioHost.NodesOf(ScenarioHost.Home))
        {
            _story.Begin(node.Value, $"BEGIN READ ONLY; {Sales}");
        }

        var view = Host.NodeOf(new(1)).System;
        var tables = _asked.SelectMany(static ask => ask.Parts).Select(part => view.TableOf(TableKeys.TableOf(part.Span.Start.Span))!);
        Assert.NotEmpty(tables);
        Assert.Empty(tables.Except(view.ListedTablesOf(SqlHost.Database)));
    }

    [Fact]
    public void A_silent_leaseholder_of_another_table_does_not_delay_each_block()
    {
        var node = NodeWithoutSales;
        Host.Cluster.Net.Loses = static (_, message) =>
            message is RangeRequest { Operation.Unwrapped: RangeOperation.ConfirmLeases or RangeOperation.LatestTimestamp };
        _story.Begin(node, First);

        Assert.InRange(Host.Measure(() => _story.Begin(node, First)).Ms, 0, 20);
    }

    // The least of several is without the periodic work of the nodes.
    private long AllocatedForBlock()
    {
        var connection = _story.Begin(NodeWithoutSales, "");
        return Enumerable.Range(0, 30).Min(_ =>
        {
            var before = GC.GetAllocatedBytesForCurrentThread();
            _story.Ask(connection, First);
            _story.Ask(connection, "COMMIT");
            return GC.GetAllocatedBytesForCurrentThread() - before;
        });
    }
}
