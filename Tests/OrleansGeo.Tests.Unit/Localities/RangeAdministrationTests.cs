using OrleansGeo.Protocol;
using static OrleansGeo.Tests.Unit.Localities.GatewaySetup;

namespace OrleansGeo.Tests.Unit.Localities;

/// <summary>Splits and leader transfers that a range refuses, because it is changing or because they are impossible.</summary>
public sealed class RangeAdministrationTests
{
    private static readonly RangeOutcome s_changing = RangeOutcome.Unsuitable.CreateTemporary("the range is changing");

    private readonly FakeCluster _cluster = WithTable();

    private int Splits => _cluster.Calls.Count(static call => call.Operation is RangeOperation.Split);

    private int Transfers => _cluster.Calls.Count(static call => call.Operation is RangeOperation.TransferLeader);

    [Fact]
    public void A_split_waits_until_the_range_has_changed()
    {
        var refusals = 3;
        _cluster.Script = call => call.Operation is RangeOperation.Split && refusals-- > 0 ? new(s_changing) : null;
        var result = _cluster.Split(_cluster.TableRange().Id.Value, "m");
        Assert.True(result.IsOk, result.Error?.ToString());
        Assert.Equal(4, Splits);
    }

    [Fact]
    public void A_transfer_waits_until_the_range_has_changed()
    {
        var refusals = 3;
        var accepted = new RangeOutcome.Described([_cluster.TableRange()], new(1), default, default, 0);
        _cluster.Script = call => call.Operation is RangeOperation.TransferLeader ? new(refusals-- > 0 ? s_changing : accepted) : null;
        var result = TransferTo("n2");
        Assert.True(result.IsOk, result.Error?.ToString());
        Assert.Equal(4, Transfers);
    }

    [Fact]
    public void A_range_that_changes_until_the_deadline_is_a_retryable_conflict()
    {
        _cluster.Script = static call => call.Operation is RangeOperation.TransferLeader ? new(s_changing) : null;
        var error = TransferTo("n2").Error!;
        Assert.Equal((GeoErrorKind.Conflict, "unsuitable", "the range is changing; try again"), (error.Kind, error.Code, error.Detail));
        Assert.NotNull(error.RetryAfterMs);
    }

    [Theory]
    [InlineData(70)]
    [InlineData(200)]
    [InlineData(900)]
    public void A_split_of_a_distant_range_ends_with_a_known_outcome(int delayMs)
    {
        _cluster.Script = call => call.Operation is RangeOperation.Split ? new(s_changing, DelayMs: delayMs) : null;
        Assert.Equal(GeoErrorKind.Conflict, _cluster.Split(_cluster.TableRange().Id.Value, "m").Error!.Kind);
    }

    [Fact]
    public void A_waiting_split_does_not_follow_its_key_into_another_range()
    {
        _cluster.Script = call =>
        {
            if (call.Operation is not RangeOperation.Split || Splits > 1)
            {
                return null;
            }

            _cluster.SplitAt("h", leader: 1);
            return s_changing;
        };
        var error = _cluster.Split(_cluster.TableRange().Id.Value, "m").Error;
        Assert.Equal((GeoErrorKind.Conflict, 1), (error?.Kind, Splits));
    }

    [Fact]
    public void A_transfer_to_a_node_that_is_down_fails_immediately()
    {
        _cluster.Down.Add(new(2));
        _cluster.Script = static call => call.Operation is RangeOperation.TransferLeader ? new(s_changing) : null;
        var error = TransferTo("n2").Error!;
        Assert.Equal((GeoErrorKind.Conflict, 1), (error.Kind, Transfers));
        Assert.Contains("n2 sends no heartbeats", error.Detail, StringComparison.Ordinal);
    }

    [Fact]
    public void An_impossible_split_is_not_repeated()
    {
        var impossible = new RangeOutcome.Unsuitable("the range has no key to split at");
        _cluster.Script = call => call.Operation is RangeOperation.Split ? new(impossible) : null;
        var error = _cluster.Split(_cluster.TableRange().Id.Value, "m").Error!;
        Assert.Equal((GeoErrorKind.Unprocessable, 1), (error.Kind, Splits));
    }

    private GeoResult<RangeInfo> TransferTo(string node) =>
        _cluster.Run(store => store.TransferLeaderAsync(_cluster.TableRange().Id.Value, node, RequestOptions.Default, default));
}
