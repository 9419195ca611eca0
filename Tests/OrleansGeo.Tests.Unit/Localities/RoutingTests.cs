using OrleansGeo.Hosting;
using OrleansGeo.Protocol;
using static OrleansGeo.Tests.Unit.Localities.GatewaySetup;

namespace OrleansGeo.Tests.Unit.Localities;

public sealed class RoutingTests
{
    private static NodeId[] Asked(FakeCluster cluster) => [.. cluster.Calls.Select(call => call.To)];

    [Fact]
    public void A_gateway_follows_a_leader_hint_and_remembers_it()
    {
        var cluster = WithTable();
        cluster.Leaders[cluster.TableRange().Id] = new(3);
        Assert.True(cluster.Write(Put("a", 1)).IsOk);
        Assert.Equal([new NodeId(1), new NodeId(3)], Asked(cluster));
        cluster.Calls.Clear();
        Assert.True(cluster.Read("a").IsOk);
        Assert.Equal([new NodeId(3)], Asked(cluster));
    }

    [Fact]
    public void Circular_leader_hints_are_retried_after_a_pause()
    {
        var cluster = WithTable();
        var range = cluster.TableRange().Id;
        cluster.Script = call => call.Range == range && cluster.Loop.Time.Millis < 1_800
            ? new RangeOutcome.NotLeaseholder(new(call.To.Value == 2 ? 3 : 2), false, false, null)
            : (FakeAnswer?)null;
        Assert.True(cluster.Read("missing").Error!.Kind == GeoErrorKind.NotFound);
        Assert.True(cluster.Calls.Count < 100, $"{cluster.Calls.Count} calls");
    }

    [Fact]
    public void A_catalog_without_a_leaseholder_is_asked_again_after_a_pause()
    {
        const int CallsMax = 200;
        var cluster = WithTable();
        var asked = 0;
        cluster.Script = call => call.Operation is RangeOperation.Status && call.Range == SystemKeys.RangeId
            && cluster.Loop.Time.Millis < 3_000 && ++asked < CallsMax
                ? new FakeAnswer(new RangeOutcome.NotLeaseholder(NodeId.None, false, false, null), DelayMs: 0)
                : (FakeAnswer?)null;
        var other = cluster.Split(9_999, "m");
        Assert.Equal(GeoErrorKind.NotFound, other.Error!.Kind);
        Assert.InRange(asked, 2, 100);
        Assert.True(cluster.Loop.Time.Millis >= 3_000, $"{cluster.Loop.Time.Millis} ms");
    }

    [Fact]
    public void A_split_that_is_not_in_the_directory_is_followed()
    {
        var cluster = WithTable();
        cluster.SplitAt("m", leader: 2, publish: false);
        Assert.True(cluster.Write(Put("x", 1)).IsOk);
        Assert.True(cluster.Write(Put("a", 1)).IsOk);
        cluster.Calls.Clear();
        Assert.Equal(Datum.FromInt64(1), cluster.Read("x").Value!.Row["n"]);
        Assert.Equal([new FakeCall(new(2), new(900), cluster.Calls[0].Operation, cluster.Calls[0].AtMs)], cluster.Calls);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void The_node_that_splits_a_range_lists_both_halves_immediately(bool leftFirst)
    {
        var cluster = WithTable();
        cluster.HoldSystem = true;
        var whole = cluster.TableRange();
        Assert.True(cluster.Split(whole.Id.Value, "m").IsOk);
        cluster.AssertListed(2);

        // Each leaseholder publishes its own half. A published half must not hide the other one.
        var right = cluster.Truth.Values.Single(range => range.Span.End == whole.Span.End && range.PartitionId != 0).Id;
        cluster.PublishRange(leftFirst ? whole.Id : right);
        cluster.AssertListed(2);
        Assert.True(cluster.Write(Put("x", 1)).IsOk);
        Assert.True(cluster.Split(cluster.Listed()[^1].Id, "t").IsOk);
        cluster.AssertListed(3);

        cluster.PublishRange(leftFirst ? right : whole.Id);
        cluster.AssertListed(3);
    }

    [Fact]
    public void A_node_that_knows_only_the_right_half_shortens_the_left_one()
    {
        var cluster = WithTable();
        var right = cluster.SplitAt("m", publish: false);
        cluster.PublishRange(right.Id);
        cluster.AssertListed(2);
    }

    [Fact]
    public void A_read_waits_for_the_directory_entry_of_a_right_half()
    {
        var cluster = WithTable();
        Assert.True(cluster.Write(Put("x", 1)).IsOk);
        var (left, right) = (cluster.TableRange().Id, cluster.SplitAt("m", publish: false));
        cluster.PublishRange(left);
        var due = cluster.Loop.Time.Millis + 1_000;
        cluster.Script = _ =>
        {
            if (cluster.Loop.Time.Millis >= due)
            {
                cluster.PublishRange(right.Id);
            }

            return null;
        };
        Assert.Equal(Datum.FromInt64(1), cluster.Read("x").Value!.Row["n"]);
        Assert.True(cluster.Loop.Time.Millis >= due, $"{cluster.Loop.Time.Millis} ms");
    }

    [Fact]
    public void Ranges_of_a_dropped_table_are_not_listed()
    {
        var cluster = WithTable();
        cluster.HoldSystem = true;
        Assert.True(cluster.Split(cluster.TableRange().Id.Value, "m").IsOk);
        cluster.AssertListed(2);
        cluster.HoldSystem = false;
        Assert.Null(cluster.Run(store => store.PurgeTableAsync(Table, RequestOptions.Default, default)).Error);
        cluster.RemoveDropped();
        var left = cluster.Run(store => store.ListRangesAsync(null, RequestOptions.Default, default)).Value!.Items;
        Assert.Equal([SystemKeys.RangeId.Value], left.Select(range => range.Id));
    }

    [Fact]
    public void The_next_voter_is_asked_when_a_node_does_not_answer()
    {
        var cluster = WithTable();
        var range = cluster.TableRange().Id;
        cluster.Script = call => call.Range == range && call.To.Value == 1 ? FakeAnswer.Lost : null;
        cluster.Leaders[range] = new(2);
        Assert.Equal(GeoErrorKind.NotFound, cluster.Read("a").Error!.Kind);
        Assert.Equal([new NodeId(1), new NodeId(2)], Asked(cluster));
    }

    [Fact]
    public void A_remote_write_reports_its_own_and_its_quorum_round_trip()
    {
        var cluster = WithTable(self: 7);
        cluster.Script = call => call.Operation is RangeOperation.Write
            && cluster.Answer(call.To, call.Range, call.Operation) is RangeOutcome.Written written
            ? written with { QuorumPath = WanPath.Add(WanPath.Add(null, new(1), new(4)), new(4), new(1)) }
            : (FakeAnswer?)null;
        cluster.Leaders[cluster.TableRange().Id] = new(1);
        var meta = cluster.Write(Put("a", 1)).Meta;
        Assert.Equal(2, meta.RoundTrips);
        Assert.Equal(["europe>east", "east>west"], meta.WanPath);
        Assert.Equal("n1", meta.Leaseholder);
        Assert.Equal("east", meta.ServedByRegion);
    }

    [Fact]
    public void A_range_without_a_majority_reports_the_missing_nodes_immediately()
    {
        var cluster = WithTable(self: 7);
        cluster.Down.UnionWith([new(1), new(2)]);
        var write = cluster.Write(Put("a", 1));
        Assert.Equal(GeoErrorKind.QuorumUnavailable, write.Error!.Kind);
        Assert.True(write.Meta.ElapsedMs < 200);
        Assert.Equal("n1,n2", write.Error.Facts!["nodes"]);
        Assert.Equal("east", write.Error.Facts["regions"]);
        Assert.Equal(cluster.TableRange().Id.Value.ToString(), write.Error.Facts["range"]);
        var (database, table) = (write.Error.Facts["database"], write.Error.Facts["table"]);
        Assert.Equal("east", write.Error.Facts["homeRegion"]);
        Assert.StartsWith($"range {cluster.TableRange().Id} of {database}.{table} in east ", write.Error.Detail, StringComparison.Ordinal);
        Assert.Empty(cluster.Calls);
        var read = cluster.Read("a");
        Assert.Equal(GeoErrorKind.QuorumUnavailable, read.Error!.Kind);
        Assert.True(read.Meta.ElapsedMs < 200);
    }

    [Fact]
    public void A_partitioned_node_reports_unreachable_regions()
    {
        var cluster = WithTable(self: 7);
        cluster.Down.UnionWith([new(1), new(2), new(3), new(4), new(5), new(6)]);
        Assert.Equal(GeoErrorKind.RegionUnavailable, cluster.Write(Put("a", 1)).Error!.Kind);
        var read = cluster.Read("a");
        Assert.Equal(GeoErrorKind.RegionUnavailable, read.Error!.Kind);
        Assert.True(read.Meta.ElapsedMs < 200);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(7)]
    public void A_live_node_that_answers_too_late_is_not_called_unreachable(int self)
    {
        var cluster = WithTable(self: self);
        cluster.Script = call => call.Operation is RangeOperation.Get ? FakeAnswer.Lost : null;
        Assert.Equal(GeoErrorKind.DeadlineExceeded, cluster.Read("a").Error!.Kind);
    }

    [Fact]
    public void A_missing_quorum_is_reported_when_all_voters_agree()
    {
        var cluster = WithTable();
        var range = cluster.TableRange().Id;
        cluster.Script = call => call.Range == range ? new RangeOutcome.NotLeaseholder(default, false, true, null) : (FakeAnswer?)null;
        var result = cluster.Write(Put("a", 1));
        Assert.Equal(GeoErrorKind.QuorumUnavailable, result.Error!.Kind);
        Assert.True(result.Meta.ElapsedMs < 200);
    }

    [Fact]
    public void A_detected_loss_leaves_a_sent_write_with_an_unknown_outcome()
    {
        var cluster = WithTable(self: 7);
        cluster.Script = call =>
        {
            if (call.Operation is RangeOperation.Write)
            {
                cluster.Down.UnionWith([new(1), new(2)]);
                return FakeAnswer.Lost;
            }

            return null;
        };
        Assert.Equal(GeoErrorKind.OutcomeUnknown, cluster.Write(Put("a", 1), new(TimeSpan.FromSeconds(4))).Error!.Kind);
    }

    [Fact]
    public void A_request_waits_during_an_election()
    {
        var cluster = WithTable();
        var range = cluster.TableRange().Id;
        var until = cluster.Loop.Time.Millis + 1_900;
        cluster.Script = call => call.Range == range && cluster.Loop.Time.Millis < until
            ? new RangeOutcome.NotLeaseholder(default, false, false, null)
            : (FakeAnswer?)null;
        var result = cluster.Write(Put("a", 1));
        Assert.True(result.IsOk, result.Error?.Detail);
        Assert.InRange(result.Meta.ElapsedMs, 1_900, 2_100);
    }

    [Fact]
    public void An_unknown_table_is_looked_up_at_the_system_range()
    {
        var cluster = new FakeCluster(self: 7);
        cluster.Run(store => store.CreateDatabaseAsync(new("app", "east", ["east"]), RequestOptions.Default, default));
        cluster.HoldSystem = true;
        IGeoStore other = new Gateway(cluster);
        var creating = cluster.Loop.Run(() => other.CreateTableAsync("app", Spec, new(TimeSpan.FromMilliseconds(500)), default));
        Assert.Equal(GeoErrorKind.OutcomeUnknown, creating.Error!.Kind);
        Assert.Equal(GeoErrorKind.NotFound, cluster.Read("a", new ReadBound.Exact(1_000)).Error!.Kind);
        cluster.HoldSystem = false;
        Assert.True(cluster.Write(Put("a", 1)).IsOk);
        Assert.Equal("table-not-found", cluster.Run(store => store.ReadRowAsync(
            new("app", "none"), Key("a"), ReadBound.Strong, RequestOptions.Default, default)).Error!.Code);
    }

    [Fact]
    public void Rows_of_a_dropped_table_are_not_found()
    {
        var cluster = WithTable();
        cluster.Write(Put("a", 1));
        cluster.HoldSystem = true;
        IGeoStore other = new Gateway(cluster);
        cluster.Loop.Run(() => other.PurgeTableAsync(Table, new(TimeSpan.FromMilliseconds(500)), default));
        cluster.HoldSystem = false;
        cluster.Publish();
        cluster.RemoveDropped();
        Assert.Equal(GeoErrorKind.NotFound, cluster.Read("a").Error!.Kind);
        Assert.DoesNotContain(cluster.Ranges, range => range.PartitionId != 0);
    }
}
