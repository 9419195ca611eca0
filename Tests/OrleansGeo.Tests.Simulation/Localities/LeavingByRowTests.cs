using OrleansGeo.Schema;
using OrleansGeo.Simulation;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Seeds;
using static OrleansGeo.Tests.Simulation.Localities.LocalityStory;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Localities;

/// <summary>A table stops being regional by row. Bound rows stay in their regions, and a change that cannot go on says why.</summary>
public sealed class LeavingByRowTests
{
    private const string Marked = "x@eu";
    private static readonly DatabaseSpec s_bound = Database with { SuperRegions = [Eu] };
    private static readonly IndexSpec s_code = new("code", ["region", "v"], Unique: true);
    private readonly LocalityStory _story = new();

    public LeavingByRowTests() => _story.Host.Cluster.Residency.Marked = [Eu];

    private TableDescriptor Record => _story.Host.NodeOf(new(1)).System.FindTable(Table)!.Info;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [ShowsPlantedBug(PartitionMerge.BugGathersOutside, "stores data of eu", false)]
    public void Bound_rows_reach_their_new_home_without_leaving_it(bool isRestricted)
    {
        _story.Create(ByRow, isRestricted ? Database with { Placement = PlacementPolicy.Restricted } : s_bound, s_code);
        Ok(_story.Put("a", "1", East));
        Ok(_story.Put("b", "2", West));
        Ok(_story.Put(Marked, Marked, Europe));
        var then = new ReadBound.At(_story.Now);

        var operation = Ok(_story.Begin(new TableLocality.Regional(Europe)));
        var written = 0;
        RunWatched(() =>
        {
            written += _story.Put($"y{written}@eu", $"{written}@eu", node: 7).IsOk ? 1 : 0;
            return _story.Get(operation).Ended is not null;
        });

        Assert.Equal(OperationState.Done, _story.Get(operation).State);
        Assert.Equal(Enumerable.Repeat(Europe, 3 + written), Ok(_story.Scan(All)).Rows.Select(static row => row.Row["region"].AsString()));
        Assert.Equal(3 + written, Rows(_story.Scan(All with { Index = "code", Prefix = [Datum.FromString(Europe)] })).Count());
        Assert.Equal(["a 1 us-east1", "b 2 us-west1", "x@eu x@eu europe-west1"], Rows(_story.Scan(All, then)));
    }

    [Fact]
    public void Rows_of_a_super_region_and_their_old_versions_follow_no_table_out_of_it()
    {
        _story.Create(ByRow, s_bound);
        Ok(_story.Put(Marked, Marked, Europe));
        Assert.Equal("rows-leave-super-region", _story.Begin(new TableLocality.Regional()).Error?.Code);
        Assert.Equal("rows-leave-super-region", _story.Begin(new TableLocality.Global()).Error?.Code);

        Ok(_story.Write(new(WriteKind.Delete, ScenarioHost.Key(Marked), [], Precondition.None), node: 7));
        var operation = Ok(_story.Begin(new TableLocality.Global()));
        RunWatched(() => _story.Get(operation).Ended is not null);

        Assert.Equal(OperationState.Done, _story.Get(operation).State);
    }

    [Fact]
    [Long]
    public void A_change_that_is_cancelled_on_the_way_leaves_a_table_in_all_regions()
    {
        _story.Create(ByRow, s_bound, s_code);
        Ok(_story.Put("a", "1", East));
        Ok(_story.Put(Marked, Marked, Europe));
        var operation = Ok(_story.Begin(new TableLocality.Regional(Europe)));
        RunWatched(() => Record.HomeOf(Record.Id) == Europe);

        // Two partitions are now in one region.
        var unique = All with { Index = s_code.Name, Prefix = [Datum.FromString(Europe), Datum.FromString(Marked)] };
        Assert.Equal(["x@eu x@eu europe-west1"], Rows(_story.Scan(unique, node: 7)));
        Ok(_story.Host.Ask(7, store => store.ExplainAsync(new ExplainRequest.Scan(Table, unique, ReadBound.Strong), Patient, default)));

        _story.Steer(operation, OperationCommand.Cancel);
        Ok(_story.Put("y@eu", "y@eu", Europe, 7));
        RunWatched(() => _story.Get(operation).Ended is not null);

        Assert.Equal(OperationState.Cancelled, _story.Get(operation).State);
        Ok(_story.Put("b", "1", East));
        Assert.Equal("unique-violation", _story.Put("z", "1", Europe).Error?.Code);
        Assert.Equal(["a 1 europe-west1", "b 1 us-east1", "x@eu x@eu europe-west1", "y@eu y@eu europe-west1"], Rows(_story.Scan(All)));
    }

    [Fact]
    public void Equal_values_in_a_unique_index_with_the_region_refuse_or_fail_the_change()
    {
        _story.Create(ByRow, null, s_code);
        Ok(_story.Put("a", "x", East));
        Ok(_story.Put("b", "x", West));
        Assert.Equal("region-in-unique-index", _story.Begin(new TableLocality.Regional()).Error?.Code);

        Ok(_story.Put("b", "y", West));
        var operation = _story.Steer(Ok(_story.Begin(new TableLocality.Regional())), OperationCommand.Pause);
        Ok(_story.Put("c", "x", Europe));
        var ended = _story.EndOf(_story.Steer(operation, OperationCommand.Resume));

        Assert.Equal((OperationState.Failed, "change-table"), (ended.State, ended.Kind));
        Assert.Contains("the unique index code", ended.Failure, StringComparison.Ordinal);
        Assert.Equal((ByRow, null), (Record.Spec.Locality, Record.Becomes));
        Assert.Equal("d z europe-west1", Describe(Ok(_story.Put("d", "z", node: 7)).Row));
    }

    [Fact]
    public void Operations_name_the_error_that_stops_them_until_it_is_gone()
    {
        _story.Create(ByRow);
        Ok(_story.Put("b", "1", West));
        var lost = ScenarioHost.NodesOf(West);
        _story.Host.Crash(lost);
        _story.Host.RunFor(3_000);
        OperationInfo[] operations =
        [
            Ok(_story.Host.Ask(1, store => store.WorkOnIndexAsync(Table, new IndexWork.Add(new("by-v", ["v"])), Patient, default))),
            Ok(_story.Begin(new TableLocality.Regional())),
        ];

        _story.Host.RunUntil(
            () => operations.All(operation => _story.Get(operation, 7).Waits!.Contains("no quorum", StringComparison.Ordinal)),
            30_000, "no reason: ",
            () => string.Join("; ", operations.Select(operation => _story.Get(operation).Waits)));

        _story.Host.Restart(lost);
        Assert.All(operations, operation => Assert.True(_story.EndOf(operation) is { State: OperationState.Done, Waits: null }));
    }

    [Fact]
    [Long]
    public void Rows_are_gathered_from_more_ranges_than_one_step_can_ask()
    {
        _story.Create(ByRow);
        var far = ScenarioHost.RegionOf(_story.Host.NodeOf(new(1)).LeaderHint(SystemKeys.RangeId)) == Europe ? West : Europe;
        Ok(_story.Put("999", "1", far));
        var partition = Record.Partitions.First(one => one.Region == far).Id;
        var range = _story.Host.NodeOf(new(1)).System.RangesByStart.Values.Single(one => one.PartitionId == partition).Id.Value;
        for (var key = 998; key > 998 - 150; key--)
        {
            Ok(_story.Host.Ask(7, store => store.SplitRangeAsync(range, ScenarioHost.Key($"{key}"), Patient, default)));
        }

        var operation = Ok(_story.Begin(new TableLocality.Regional()));
        _story.Host.RunFor(60_000);

        Assert.Equal(OperationState.Done, _story.EndOf(operation).State);
        Assert.Equal(["999 1 us-east1"], Rows(_story.Scan(All)));
    }

    private void RunWatched(Func<bool> isOver) => _story.Host.RunUntil(isOver, 60_000, "the change did not end");
}
