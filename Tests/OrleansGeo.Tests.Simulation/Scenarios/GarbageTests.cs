using OrleansGeo.Ranges;
using OrleansGeo.Simulation;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Seeds;
using OrleansGeo.Transactions;

namespace OrleansGeo.Tests.Simulation.Scenarios;

/// <summary>
/// Old versions and request records are collected on every replica. Reads of timestamps that may be collected are rejected.
/// </summary>
public sealed class GarbageTests
{
    private const long RetentionMs = 2_000;
    private const int LongKeys = 200;

    // Garbage collection visits an idle range every 20 s. It may need two visits.
    private const long CollectedWithinMs = 60_000;

    private readonly ScenarioHost _host = new(71, Short, syncMicros: 200);

    [Fact]
    public void A_row_written_thousands_of_times_keeps_one_version_on_every_replica()
    {
        Write("k", 3_000);
        Assert.InRange(Versions().Max(), 300, 3_000);
        AwaitCollected(1);
        Assert.All(_host.Nodes, node => Assert.Equal("v2999", _host.Read(node.Value, ScenarioHost.Zonal, "k").Value!.Row["v"].AsString()));
    }

    [Fact]
    public void A_deleted_row_leaves_no_versions()
    {
        Write("k", 20);
        var delete = new RowWrite(WriteKind.Delete, ScenarioHost.Key("k"), [], Precondition.None);
        Assert.True(_host.Ask(
            1, store => store.WriteRowAsync(ScenarioHost.Zonal, delete, RequestOptions.Default, CancellationToken.None)).IsOk);
        AwaitCollected(0);
        Assert.Equal("row-not-found", _host.Read(5, ScenarioHost.Zonal, "k").Error?.Code);
    }

    [Fact]
    public void A_repeated_change_of_the_catalog_gets_its_first_answer_after_rows_were_collected()
    {
        var options = RequestOptions.Default with { IdempotencyKey = "once" };
        var change = new TableChange([new("first", DatumType.Int64)]);
        var first = _host.Ask(1, store => store.ChangeTableAsync(ScenarioHost.Zonal, change, options, default));
        var later = new TableChange([new("second", DatumType.Int64)]);
        Assert.True(_host.Ask(1, store => store.ChangeTableAsync(ScenarioHost.Zonal, later, RequestOptions.Default, default)).IsOk);
        _host.RunFor(CollectedWithinMs);

        var again = _host.Ask(5, store => store.ChangeTableAsync(ScenarioHost.Zonal, change, options, default));
        Assert.True(again.IsOk, again.Error?.ToString());
        Assert.Equal(first.Value!.Spec.Columns.AsEnumerable(), again.Value.Spec.Columns);
    }

    [Fact]
    public void Storage_does_not_grow_when_rows_are_overwritten_continuously()
    {
        var most = 0;
        for (var second = 0; second < 30; second++)
        {
            for (var i = 0; i < 40; i++)
            {
                Assert.True(_host.Write(1, ScenarioHost.Zonal, $"k{i % 5}", $"{second}").IsOk);
            }

            _host.RunFor(600);
            most = second < 10 ? 0 : Math.Max(most, Versions().Max());
        }

        // 1,200 versions were written. Left are those of the last two seconds and those written since the last collection.
        Assert.InRange(most, 5, 600);
    }

    [Fact]
    [ShowsPlantedBug(GarbageCollectionPacer.BugNeverHurries, "Value not in range")]
    public void Garbage_collection_hurries_when_a_round_takes_too_long()
    {
        // At its slow pace, the node needs 1.4 s for these rows.
        var node = OverwriteLongKeys(times: 50);
        _host.RunUntil(() => node.Counters.VersionsCollected > 0, CollectedWithinMs, "nothing is collected");
        var garbage = node.Replicas[_host.RangeOf(ScenarioHost.Zonal).Id].Garbage;
        var (collected, ms) = _host.Measure(() =>
        {
            _host.RunUntil(() => garbage.IsSwept, CollectedWithinMs, "the round does not end");
            return node.Counters.VersionsCollected;
        });
        Assert.Equal(49 * LongKeys, collected);
        Assert.InRange(ms, 400, 800);
    }

    [Fact]
    [ShowsPlantedBug(RangeGarbage.BugUsesOldPage, "Assert.True() Failure")]
    public void Versions_listed_before_a_split_or_snapshot_are_not_removed()
    {
        var node = OverwriteLongKeys(times: 5);
        var garbage = node.Replicas[_host.RangeOf(ScenarioHost.Zonal).Id].Garbage;
        _host.RunUntil(() => !garbage.IsSwept, CollectedWithinMs, "the threshold is not raised");
        var (step, batch) = (garbage.NextStep(isLate: false)!, new Storage.WriteBatch());
        using (var cursor = node.Storage.OpenCursor(step.Bounds.Start, step.Bounds.End))
        {
            var finish = step.Read(cursor);
            garbage.Rewind();
            finish(batch, new());
        }

        Assert.True(batch.IsEmpty);
        AwaitCollected(LongKeys);
    }

    [Fact]
    [ShowsPlantedBug("garbage.reads-below-threshold", "Expected: Tuple (TooOld,")]
    public void A_read_below_the_garbage_threshold_is_rejected_with_the_oldest_timestamp()
    {
        Write("k", 10);
        var then = _host.Read(1, ScenarioHost.Zonal, "k").Value!.Version;
        Write("k", 10);
        AwaitCollected(1);
        ReadBound[] bounds = [new ReadBound.At(then), new ReadBound.Exact(19_000), new ReadBound.Exact(19_000, true)];
        foreach (var node in _host.Nodes)
        {
            foreach (var bound in bounds)
            {
                var error = _host.Read(node.Value, ScenarioHost.Zonal, "k", bound).Error;
                Assert.Equal((GeoErrorKind.TooOld, "timestamp-too-old"), (error?.Kind, error?.Code));
                Assert.True(HlcTimestamp.TryParse(error!.Facts!["oldest"], out var oldest));
                Assert.True(_host.Read(node.Value, ScenarioHost.Zonal, "k", new ReadBound.At(oldest)).IsOk);
                Assert.False(_host.Read(node.Value, ScenarioHost.Zonal, "k", new ReadBound.At(oldest.Previous)).IsOk);
            }
        }
    }

    [Fact]
    public void A_paged_scan_is_rejected_when_its_timestamp_was_collected()
    {
        Write("a", 3);
        Write("b", 3);
        var first = Scan(null);
        Assert.True(first.IsOk, first.Error?.ToString());
        Assert.NotNull(first.Value.Next);
        Write("b", 3);
        AwaitCollected(2);
        Assert.Equal("timestamp-too-old", Scan(first.Value.Next).Error?.Code);
    }

    [Fact]
    [ShowsPlantedBug("garbage.forgets-threshold", "Expected: timestamp-too-old Actual: row-not-found")]
    public void Restarted_and_split_replicas_reject_reads_of_collected_versions()
    {
        Write("k", 10);
        var then = _host.Read(1, ScenarioHost.Zonal, "k").Value!.Version;
        var replicas = _host.RangeOf(ScenarioHost.Zonal).Configuration.Members().ToArray();
        var away = replicas.First(node => node != _host.LeaseholderOf(ScenarioHost.Zonal));
        _host.Crash([away]);
        Write("k", 40, 9);
        Write("x", 40, 9);
        AwaitCollected(2);
        var split = _host.Ask(9, store => store.SplitRangeAsync(
            _host.RangeOf(ScenarioHost.Zonal).Id.Value, ScenarioHost.Key("m"), RequestOptions.Default, CancellationToken.None));
        Assert.True(split.IsOk, split.Error?.ToString());
        _host.Restart([away]);
        _host.AwaitReady();
        AwaitCollected(2);
        _host.Crash([replicas.First(node => node != away)]);
        _host.RunFor(5_000);
        _host.Restart([replicas.First(node => node != away)]);
        _host.AwaitReady();
        foreach (var node in _host.Nodes)
        {
            foreach (var key in new[] { "k", "x" })
            {
                Assert.Equal("timestamp-too-old", _host.Read(node.Value, ScenarioHost.Zonal, key, new ReadBound.At(then)).Error?.Code);
                Assert.Equal("v39", _host.Read(node.Value, ScenarioHost.Zonal, key).Value!.Row["v"].AsString());
            }
        }

        Assert.Null(new SimWatch(_host.Cluster).CompareReplicas());
    }

    [Fact]
    [Long]
    public void An_idle_range_sends_no_messages_after_garbage_collection()
    {
        Write("k", 50);
        AwaitCollected(1);
        _host.RunFor(15 * 60_000);
        Assert.Equal(0, Count(RequestRecordKey.Prefix).Max());
        var ranges = new SortedSet<RangeId>();
        _host.Cluster.Net.Observer = envelope => ranges.UnionWith(envelope.Consensus.Select(message => message.Range));
        _host.RunFor(10 * 60_000);
        Assert.DoesNotContain(_host.RangeOf(ScenarioHost.Zonal).Id, ranges);
    }

    [Fact]
    [Long]
    public void Request_records_expire_separately_for_automatic_and_client_retries()
    {
        for (var i = 0; i < 2_000; i++)
        {
            var options = RequestOptions.Default with { IdempotencyKey = i % 2 == 0 ? $"key-{i}" : null };
            Assert.True(_host.Write(1, ScenarioHost.Zonal, $"k{i % 7}", "v", options).IsOk);
        }

        Assert.InRange(RequestsOfTheTable().Max(), 2_000, 2_000);

        // Automatic retries of a node end after minutes, those of a client after a day.
        _host.RunFor(15 * 60_000);
        Assert.All(ReplicasOf(RequestsOfTheTable()), count => Assert.Equal(1_000, count));
        var again = _host.Write(4, ScenarioHost.Zonal, "k0", "v", RequestOptions.Default with { IdempotencyKey = "key-0" });
        Assert.True(again.IsOk, again.Error?.ToString());
    }

    private static NodeOptions Short(NodeOptions options) =>
        options with { VersionRetentionMs = RetentionMs, LogKeepBytes = 4 << 10, SnapshotChunkBytes = 2 << 10 };

    // Long keys make the steps of garbage collection small. Returns the leaseholder.
    private Node OverwriteLongKeys(int times)
    {
        var leader = _host.LeaseholderOf(ScenarioHost.Zonal);
        var writes = Enumerable.Range(0, LongKeys)
            .Select(static i => new TransactionWrite(ScenarioHost.Zonal.Table, ScenarioHost.Put($"{i}".PadLeft(3_500, 'k'), "v")));
        var request = new TransactionRequest(TransactionIsolation.Serializable, [], [], [.. writes]);
        for (var i = 0; i < times; i++)
        {
            Assert.True(_host.Ask(leader.Value, store => store.TransactAsync("geo", request, RequestOptions.Default, default)).IsOk);
        }

        return _host.NodeOf(leader);
    }

    private GeoResult<ScanPage> Scan(string? page) => _host.Ask(1, store => store.ScanAsync(
        ScenarioHost.Zonal, new([], null, null, [], false, 1, page), ReadBound.Strong, RequestOptions.Default, CancellationToken.None));

    private void Write(string key, int times, int node = 1)
    {
        for (var i = 0; i < times; i++)
        {
            var written = _host.Write(node, ScenarioHost.Zonal, key, $"v{i}");
            Assert.True(written.IsOk, written.Error?.ToString());
        }
    }

    private void AwaitCollected(int left) => _host.RunUntil(
        () => ReplicasOf(Versions()).All(count => count == left),
        CollectedWithinMs,
        $"not {left} versions are left but {string.Join(", ", Versions())}");

    private static IEnumerable<int> ReplicasOf(int[] counts) => counts.Where(count => count >= 0);

    private int[] Versions() => Count(MvccKey.Prefix);

    private int[] RequestsOfTheTable() => Count(RequestRecordKey.Prefix);

    // Counts the keys of the table on each node. The count is -1 if the node has no replica or is down.
    private int[] Count(byte space)
    {
        var span = TableSpan();
        return
        [
            .. _host.Cluster.Cluster.Nodes.Values.Select(node =>
            {
                if (node.Node is null || !node.Node.ReplicasHere().Contains(_host.RangeOf(ScenarioHost.Zonal).Id))
                {
                    return -1;
                }

                var bounds = EscapedKey.SpanBounds(space, span);
                using var cursor = node.Storage!.OpenCursor(bounds.Start, bounds.End);
                var count = 0;
                for (cursor.SeekAtOrAfter(bounds.Start); cursor.IsValid; cursor.MoveNext())
                {
                    count++;
                }

                return count;
            }),
        ];
    }

    private KeySpan TableSpan()
    {
        var view = _host.Cluster.Cluster.Nodes.Values.First(node => node.Node is not null).Node!.System;
        var start = TableKeys.Row(view.Tables[("geo", "zonal")].Info.Id, TableKeys.PrimaryIndex, Datum.FromString(string.Empty));
        var table = view.RangesByStart.Values.Where(range => range.Span.Contains(start)).ToArray();
        return new(table[0].Span.Start, _end ??= table[0].Span.End);
    }

    // The end of the table's first range before the split.
    private Key? _end;
}
