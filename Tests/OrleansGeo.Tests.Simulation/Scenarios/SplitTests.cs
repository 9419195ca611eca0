using OrleansGeo.Consensus;
using OrleansGeo.Ranges;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Seeds;

namespace OrleansGeo.Tests.Simulation.Scenarios;

/// <summary>Splits that run at the same time as other changes of their range.</summary>
public sealed class SplitTests
{
    private readonly ScenarioHost _host = new(43, syncMicros: 200);

    [Fact]
    public void The_directory_has_a_range_for_every_key_during_a_split()
    {
        var range = _host.RangeOf(ScenarioHost.Regional);
        var leaseholder = _host.LeaseholderOf(ScenarioHost.Regional);
        var split = new RangeOperation.Split(
            TableKeys.Row(range.PartitionId, TableKeys.PrimaryIndex, Datum.FromString("m")), new(9_000));
        var answer = _host.World.RunTask(_host.Cluster.Driver, () => _host.Cluster.CallAsync(
            leaseholder, range.Id, split, TimeSpan.FromSeconds(2)), 3_000_000);
        Assert.IsType<RangeOutcome.Described>(answer.Outcome);
        for (var known = 1; known < 2 * _host.Nodes.Count;)
        {
            _host.World.RunFor(100);
            known = 0;
            foreach (var node in _host.Nodes)
            {
                var told = _host.NodeOf(node).System.RangesByStart.Values.Where(other => other.PartitionId == range.PartitionId).ToArray();
                Assert.Contains(told, other => other.Span.End == range.Span.End);
                known += told.Length;
            }
        }
    }

    [Fact]
    [ShowsPlantedBug(SnapshotInstaller.BugKeepsOutdatedSnapshot, "the left half does not arrive")]
    public void A_new_replica_gets_its_data_when_a_split_overtakes_its_snapshot()
    {
        var range = _host.RangeOf(ScenarioHost.Zonal);
        var leaving = range.Configuration.NonVoters[0];
        var added = NodeId.None;
        _host.Cluster.Net.Loses = (envelope, message) =>
        {
            var isLost = message is SnapshotPart part && part.Range == range.Id;
            added = isLost ? envelope.To : added;
            return isLost;
        };
        Answers.Ok(_host.Ask(1, store => store.ChangeNodeAsync(
            $"{leaving}", NodeLifecycleAction.Leave, true, RequestOptions.Default, CancellationToken.None)));
        _host.RunUntil(() => added.IsSome, 10_000, "no snapshot is sent");
        Answers.Ok(_host.Ask(1, store => store.SplitRangeAsync(
            range.Id.Value, ScenarioHost.Key("m"), RequestOptions.Default, CancellationToken.None)));
        var right = _host.NodeOf(_host.LeaseholderOf(ScenarioHost.Zonal)).ReplicasHere().Max();
        _host.RunUntil(() => _host.NodeOf(added).LocalReplica(right) is not null, 10_000, "the right half does not arrive");

        _host.Cluster.Net.Loses = null;
        _host.RunUntil(() => _host.NodeOf(added).LocalReplica(range.Id) is not null, 30_000, "the left half does not arrive");
    }

    [Fact]
    [Long]
    [ShowsPlantedBug(SnapshotInstaller.BugAwaitsSilentSource, "the empty replica stays")]
    public void A_new_replica_is_removed_when_a_purge_overtakes_its_snapshot()
    {
        var range = _host.RangeOf(ScenarioHost.Zonal);
        var added = NodeId.None;
        _host.Cluster.Net.Loses = (envelope, message) =>
        {
            var isLost = message is SnapshotFetch fetch && fetch.Range == range.Id;
            added = isLost ? envelope.From : added;
            return isLost;
        };

        // The replica also misses that its leader is gone.
        _host.Cluster.Net.Delays = message => message is Message sent && sent.Range == range.Id && sent.To == added ? 3_600_000_000 : 0;
        Answers.Ok(_host.Ask(1, store => store.ChangeNodeAsync(
            $"{range.Configuration.NonVoters[0]}", NodeLifecycleAction.Leave, true, RequestOptions.Default, CancellationToken.None)));
        _host.RunUntil(() => added.IsSome, 10_000, "no snapshot is requested");

        Answers.Ok(_host.Ask(1, store => store.PurgeTableAsync(ScenarioHost.Zonal, RequestOptions.Default, CancellationToken.None)));

        _host.RunUntil(() => !_host.NodeOf(added).Replicas.ContainsKey(range.Id), 50_000, "the empty replica stays");
    }

    [Fact]
    public void A_large_range_with_one_row_asks_for_a_split_once_it_has_more()
    {
        var host = new ScenarioHost(43, static options => options with { SplitBytes = 16 << 10 }, syncMicros: 200);

        // The first split separates the row from the empty keys before it. The second finds no key.
        WriteVersions("m");
        WriteVersions("m");
        var (ranges, nextId) = (Ranges(), NextId());
        WriteVersions("m");
        Assert.Equal(nextId, NextId());

        WriteVersions("x");
        Assert.True(Ranges() > ranges);

        void WriteVersions(string key)
        {
            for (var version = 0; version < 20; version++)
            {
                Answers.Ok(host.Write(1, ScenarioHost.Zonal, key, new string('v', 2_000)));
            }

            host.RunFor(3_000);
        }

        int Ranges() => host.NodeOf(new(1)).System.RangesByStart.Count;

        long NextId()
        {
            var read = host.World.RunTask(host.Cluster.Driver, () => host.Cluster.CallAsync(
                host.NodeOf(new(1)).LeaderHint(SystemKeys.RangeId), SystemKeys.RangeId, new RangeOperation.Get([SystemKeys.NextId], null),
                TimeSpan.FromSeconds(2)), 3_000_000);
            return SystemRecords.DecodeNextId(Assert.IsType<RangeOutcome.Found>(read.Outcome).Values[0].Value);
        }
    }

    [Fact]
    public void A_repeated_split_returns_the_same_ranges()
    {
        var range = _host.RangeOf(ScenarioHost.Regional);
        var leaseholder = _host.LeaseholderOf(ScenarioHost.Regional);
        var key = TableKeys.Row(range.PartitionId, TableKeys.PrimaryIndex, Datum.FromString("m"));
        var parts = PartsOf(SplitAt(key, 9_000));
        Assert.Equal([(range.Id, key), (new(9_000), range.Span.End)], parts);
        Assert.Equal(parts, PartsOf(SplitAt(key, 9_000)));
        Assert.IsType<RangeOutcome.Unsuitable>(
            SplitAt(TableKeys.Row(range.PartitionId, TableKeys.PrimaryIndex, Datum.FromString("c")), 9_000));

        RangeOutcome? SplitAt(Key at, long right) => _host.World.RunTask(
            _host.Cluster.Driver,
            () => _host.Cluster.CallAsync(leaseholder, range.Id, new RangeOperation.Split(at, new(right)), TimeSpan.FromSeconds(2)),
            3_000_000).Outcome;

        static IEnumerable<(RangeId Id, Key End)> PartsOf(RangeOutcome? outcome) =>
            Assert.IsType<RangeOutcome.Described>(outcome).Descriptors.Select(static part => (part.Id, part.Span.End));
    }

    [Theory]
    [InlineData(SurvivalGoal.Zone, 20, 0)]
    [InlineData(SurvivalGoal.Region, 200, 0)]
    [InlineData(SurvivalGoal.Region, 210, 5_000)]
    [ShowsPlantedBug(ReplicaCreation.BugLosesEarlyVotes, "ms instead of", SurvivalGoal.Region, 210, 5_000)]
    public void A_split_delays_writes_to_its_right_half_only_briefly(SurvivalGoal goal, int delayMsMax, int commitDelayMicros)
    {
        var table = goal == SurvivalGoal.Zone ? ScenarioHost.Zonal : ScenarioHost.Regional;
        var range = _host.RangeOf(table);
        var leaseholder = _host.LeaseholderOf(table);
        var (isOver, usualMs, longestMs) = (false, 0.0, 0.0);
        _host.Begin(async () =>
        {
            for (var i = 0; !isOver; i++)
            {
                var began = _host.World.NowMicros;
                var written = await _host.StoreOf(leaseholder)!.WriteRowAsync(
                    table, ScenarioHost.Put("z", $"{i}"), RequestOptions.Default, CancellationToken.None);
                Assert.True(written.IsOk, $"{written.Error}");
                longestMs = Math.Max(longestMs, (_host.World.NowMicros - began) / 1_000.0);
            }
        });
        _host.RunFor(1_000);
        usualMs = longestMs;

        // With a delay, followers are asked for their votes before they know that the split is committed. It applies twice.
        _host.Cluster.Net.Delays = message =>
            message is Message { Kind: MessageKind.Append } append && append.Range == range.Id ? commitDelayMicros : 0;
        var split = new RangeOperation.Split(
            TableKeys.Row(range.PartitionId, TableKeys.PrimaryIndex, Datum.FromString("m")), new(9_000));
        _host.World.RunTask(
            _host.Cluster.Driver, () => _host.Cluster.CallAsync(leaseholder, range.Id, split, TimeSpan.FromSeconds(2)), 3_000_000);
        _host.RunFor(3_000);
        isOver = true;
        TestContext.Current.TestOutputHelper?.WriteLine($"a write takes {usualMs} ms, beside the split {longestMs} ms");
        Assert.True(longestMs - usualMs <= delayMsMax, $"{longestMs} ms instead of {usualMs} ms");
    }

    [Theory]
    [Long]
    [InlineData(false)]
    [InlineData(true)]
    public void A_busy_range_is_split_and_its_leases_spread(bool writes)
    {
        var load = new BusyTable(writes, static prng => $"{(char)('a' + prng.Below(26))}");
        load.Host.RunUntil(() => load.Leaders().Distinct().Count() >= 2, 60_000, "one node leads all parts of the busy table");

        // The next round of balancing keeps them spread. A lease that is on its way has no leader.
        load.Host.RunFor(10_000);
        load.Host.RunUntil(() => load.Leaders().Count == load.Replicas.DistinctBy(static one => one.Replica.Id).Count(), 100, "no leader");
        Assert.InRange(load.Leaders().Distinct().Count(), 2, 3);
    }

    [Fact]
    [Long]
    public void A_range_with_one_busy_row_is_not_split()
    {
        var load = new BusyTable(false, static _ => "m");
        load.Host.RunFor(40_000);
        Assert.Single(load.Leaders());
    }

    [Fact]
    public void A_late_intent_after_a_split_is_written_above_earlier_reads()
    {
        // Timestamps are closed late, so that only the timestamp cache protects the read.
        var story = new TransactionStory(25, static options => options with { ClosedTargetMs = 60_000 });
        var range = story.Host.RangeOf(TransactionStory.Near);
        var leaseholder = story.Host.LeaseholderOf(TransactionStory.Near);
        RangeOperation? intent = null;
        story.Lose(passing =>
        {
            var isIntent = passing.From.Value == 4 && passing.Range == range.Id && passing.Operation is RangeOperation.WriteIntents;
            intent ??= isIntent ? passing.Operation : null;
            return isIntent;
        });
        var pending = story.Begin(4, TransactionStory.AddOne("k", TransactionStory.Near, TransactionStory.Far), null, 20_000);
        story.Host.RunFor(300);
        var read = story.Host.Read(leaseholder.Value, TransactionStory.Near, "k");
        Assert.Equal(0, read.Value?.Row["v"].AsInt64());

        var right = new RangeId(9_000);
        Assert.IsType<RangeOutcome.Described>(Call(range.Id, new RangeOperation.Split(
            TableKeys.Row(range.PartitionId, TableKeys.PrimaryIndex, Datum.FromString("b")), right)));
        Assert.IsNotType<RangeOutcome.Moved>(Call(right, intent!));
        story.LoseNothing();
        story.Host.RunUntil(() => pending.Answer is not null, 20_000, "no answer");
        Assert.True(pending.Answer!.IsOk, pending.Answer.Error?.ToString());
        Assert.True(pending.Answer.Value.CommitTimestamp > read.Meta.ReadTimestamp);

        RangeOutcome? Call(RangeId range, RangeOperation operation) => story.Host.World.RunTask(
            story.Host.Cluster.Driver,
            () => story.Host.Cluster.CallAsync(leaseholder, range, operation, TimeSpan.FromSeconds(2)),
            5_000_000).Outcome;
    }

    [Fact]
    public void A_leader_with_a_stalled_disk_acknowledges_nothing_early_after_a_split()
    {
        var range = _host.RangeOf(ScenarioHost.Zonal);
        var stalled = _host.LeaseholderOf(ScenarioHost.Zonal);
        var split = new RangeOperation.Split(
            TableKeys.Row(range.PartitionId, TableKeys.PrimaryIndex, Datum.FromString("m")), new(9_000));

        // The other nodes elect a leader of the right half before the stalled node may lead it.
        _host.Cluster.DiskOf(stalled).StallSyncs = true;
        _host.World.RunTask(
            _host.Cluster.Driver, () => _host.Cluster.CallAsync(stalled, range.Id, split, TimeSpan.FromSeconds(2)), 3_000_000);
        _host.RunFor(2_500);
        _host.Cluster.DiskOf(stalled).StallSyncs = false;
        _host.RunFor(3_000);
        Assert.True(_host.Write(stalled.Value, ScenarioHost.Zonal, "z", "1").IsOk);

        // Two of three voters are left, so both must have an entry on disk before it is acknowledged. A sync that began earlier does not
        // count.
        const int SyncMs = 200;
        var leaseholder = _host.LeaseholderOf(ScenarioHost.Zonal);
        Assert.NotEqual(stalled, leaseholder);
        _host.Crash(range.Configuration.Voters.Where(voter => voter != stalled && voter != leaseholder));
        _host.Cluster.DiskOf(stalled).SyncLatency = () => TimeSpan.FromMilliseconds(SyncMs);
        for (var i = 0; i < 10; i++)
        {
            // Heartbeats also request syncs.
            _host.RunFor(150 + (10 * i));
            var (written, ms) = _host.Measure(() => _host.Write(leaseholder.Value, ScenarioHost.Zonal, "a", $"{i}"));
            Assert.True(written.IsOk);
            Assert.True(ms >= SyncMs, $"acknowledged after {ms} ms");
        }
    }

    [Fact]
    public void A_split_behind_a_reconfiguration_in_the_log_is_rejected()
    {
        Assert.True(_host.Write(1, ScenarioHost.Regional, "a", "1").IsOk);
        var range = _host.RangeOf(ScenarioHost.Regional);
        var leaseholder = _host.LeaseholderOf(ScenarioHost.Regional);
        var node = _host.NodeOf(leaseholder);
        var added = ScenarioHost.NodesOf(ScenarioHost.Home).First(other => !range.Configuration.IsMember(other));
        var generation = node.LocalReplica(range.Id)!.Descriptor.Generation;
        var split = new RangeOperation.Split(
            TableKeys.Row(range.PartitionId, TableKeys.PrimaryIndex, Datum.FromString("m")), new(9_000));

        // Both entries are in the log before either one is applied.
        var answers = Ask(
            new RangeOperation.Reconfigure(
                Configuration.Of(range.Configuration.Voters, range.Configuration.NonVoters.Append(added)), generation),
            split);
        Assert.IsType<RangeOutcome.Described>(answers[0]);
        var refused = Assert.IsType<RangeOutcome.Unsuitable>(answers[1]);
        Assert.Contains("reconfigured meanwhile", refused.Why, StringComparison.Ordinal);
        Assert.DoesNotContain(_host.Nodes, other => _host.NodeOf(other).LocalReplica(split.NewRange) is not null);
        Assert.True(_host.Write(1, ScenarioHost.Regional, "z", "1").IsOk);

        // After the reconfiguration, the repeated split succeeds.
        RangeOutcome again = refused;
        _host.RunUntil(
            () => (again = Assert.Single(Ask(split))) is RangeOutcome.Described, 10_000, "the split is not made");
        Assert.NotNull(node.LocalReplica(split.NewRange));

        RangeOutcome[] Ask(params RangeOperation[] operations) => _host.World.RunTask(
            _host.Cluster.Cluster.Nodes[leaseholder].Scheduler!,
            async () =>
            {
                var calls = operations.Select(operation => node.CallAsync(
                    leaseholder, range.Id, operation, TimeSpan.FromSeconds(2), CancellationToken.None)).ToList();
                var outcomes = new List<RangeOutcome>();
                foreach (var call in calls)
                {
                    outcomes.Add((await call).Outcome!);
                }

                return outcomes.ToArray();
            },
            3_000_000);
    }

    // Gateways send such reads to find a leaseholder or to wait for the system data.
    [Fact]
    public void A_busy_range_answers_reads_without_keys()
    {
        var host = new ScenarioHost(45, static options => options with { SplitReadsPerSecond = 1 }, syncMicros: 200);
        var (range, leader) = (host.RangeOf(ScenarioHost.Zonal).Id, host.LeaseholderOf(ScenarioHost.Zonal));
        for (var i = 0; i < 30; i++)
        {
            Assert.True(host.Write(1, ScenarioHost.Zonal, "a", "1").IsOk);
            var read = host.World.RunTask(
                host.Cluster.Driver, () => host.Cluster.CallAsync(leader, range, new RangeOperation.Get([], null), TimeSpan.FromSeconds(1)),
                3_000_000);
            Assert.IsType<RangeOutcome.Found>(read.Outcome);
            host.RunFor(100);
        }
    }

    /// <summary>Clients in the home region that use a table more than its range may be used without a split.</summary>
    private sealed class BusyTable
    {
        private const int ReadsPerSecondMax = 1_000;

        public BusyTable(bool writes, Func<Prng, string> keyOf)
        {
            for (var letter = 'a'; letter <= 'z'; letter++)
            {
                Assert.True(Host.Write(1, ScenarioHost.Zonal, $"{letter}", "0").IsOk);
            }

            var prng = new Prng(5);
            for (var client = 0; client < 6; client++)
            {
                var store = Host.StoreOf(ScenarioHost.NodesOf(ScenarioHost.Home)[client % 3])!;
                Host.Begin(async () =>
                {
                    while (true)
                    {
                        var key = keyOf(prng);
                        GeoError? error = writes
                            ? (await store.WriteRowAsync(
                                ScenarioHost.Zonal, ScenarioHost.Put(key, "1"), RequestOptions.Default, CancellationToken.None)).Error
                            : (await store.ReadRowAsync(
                                ScenarioHost.Zonal, ScenarioHost.Key(key), ReadBound.Strong, RequestOptions.Default,
                                CancellationToken.None)).Error;
                        Assert.Null(error);
                    }
                });
            }
        }

        public ScenarioHost Host { get; } = new(
            44, static options => options with { SplitReadsPerSecond = ReadsPerSecondMax }, syncMicros: 200);

        /// <summary>The replicas of all ranges of the table.</summary>
        public IEnumerable<(NodeId Node, RangeReplica Replica)> Replicas
        {
            get
            {
                var table = Host.RangeOf(ScenarioHost.Zonal).PartitionId;
                return Host.Nodes.SelectMany(node => Host.NodeOf(node).Replicas.Values
                    .Where(replica => replica.Descriptor?.PartitionId == table).Select(replica => (node, replica)));
            }
        }

        /// <summary>The leader of each range of the table.</summary>
        public IReadOnlyList<NodeId> Leaders() => [.. Replicas.Where(static one => one.Replica.MayServe()).Select(static one => one.Node)];
    }
}
