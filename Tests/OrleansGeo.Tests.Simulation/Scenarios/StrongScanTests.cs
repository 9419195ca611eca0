using OrleansGeo.Localities;
using OrleansGeo.Ranges;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Sql;
using OrleansGeo.Tests.Simulation.Seeds;
using OrleansGeo.Transactions;
using static OrleansGeo.Simulation.Scenarios.TransactionStory;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Scenarios;

/// <summary>The first page of a strong scan: which nodes it asks, and how long it waits for transactions.</summary>
public sealed class StrongScanTests
{
    private static readonly RequestOptions s_patient = new(TimeSpan.FromSeconds(15));
    private static readonly ScanRequest s_all = new([], null, null, [], false, 100, null);

    private readonly TransactionStory _story = new(3);

    private ScenarioHost Host => _story.Host;

    [Fact]
    [ShowsPlantedBug(LatestTimestamps.BugSkipsUnanswered, "missed")]
    public void Each_node_is_asked_once_and_moved_ranges_afterwards()
    {
        foreach (var key in "abcdefghij")
        {
            var id = LastRange();
            Ok(Host.Ask(1, store => store.SplitRangeAsync(id, ScenarioHost.Key($"{key}"), s_patient, default)));
        }

        Ok(_story.Put(1, Near, "x", 0));
        Host.RunFor(2_000);
        var (asked, last) = (new List<NodeId>(), LastRange());
        var first = Host.NodeOf(new(1)).LeaderHint(new(last));
        var others = ScenarioHost.NodesOf(ScenarioHost.Home).Where(node => node != first).ToArray();
        var (gateway, second) = (others[0].Value, others[1]);
        Scan(gateway);
        _story.Lose(passing =>
        {
            var isAsked = passing.Operation?.Unwrapped is RangeOperation.LatestTimestamp or RangeOperation.LatestTimestamps;
            asked.AddRange(isAsked ? [passing.To] : []);
            return false;
        });
        Scan(gateway);
        Assert.Equal(asked.Distinct(), asked);
        Assert.InRange(asked.Count, 1, 2);

        // Only the last range can learn of each commit, and it has moved since the previous scan.
        _story.CommitAhead(count =>
        {
            Assert.True(Scan(gateway).Rows[^1].Row["v"].AsInt64() == count, "the scan missed an acknowledged write");
            var next = Host.NodeOf(count % 2 == 1 ? second : first);
            Ok(Host.Ask(next.Id.Value, store => store.TransferLeaderAsync(last, next.Self.Name, s_patient, default)));
        });
    }

    // The node's answer is lost. When each range is asked instead, the gateway knows of a split that came after the scan began.
    [Fact]
    [ShowsPlantedBug(RangeRequestSender.BugKeepsOldGroup, "deadline-exceeded")]
    public void Scan_follows_a_split_between_its_requests_for_timestamps()
    {
        var (first, leader) = (LastRange(), Host.LeaseholderOf(Near));
        var gateway = ScenarioHost.NodesOf(ScenarioHost.Home).First(node => node != leader);
        Ok(Host.Ask(1, store => store.SplitRangeAsync(first, ScenarioHost.Key("m"), s_patient, default)));
        Host.RunFor(1_000);
        Scan(gateway.Value);
        _story.Lose(static passing => passing.Outcome is RangeOutcome.TimestampsFound);
        GeoResult<ScanPage>? answer = null;
        Host.Begin(async () => answer = await Host.StoreOf(gateway)!.ScanAsync(Near, s_all, ReadBound.Strong, s_patient, default));
        Host.RunFor(100);
        Ok(Host.Ask(gateway.Value, store => store.SplitRangeAsync(first, ScenarioHost.Key("f"), s_patient, default)));
        Assert.Null(answer);

        _story.LoseNothing();
        Host.RunUntil(() => answer is not null, 20_000, "the scan did not end");
        Assert.Null(answer!.Error?.Code);
        Assert.Single(answer.Value!.Rows);
    }

    [Fact]
    [ShowsPlantedBug(ImpatientScans.BugWaitsForBlocked, "waited")]
    public void Scan_does_not_wait_long_for_a_blocked_transaction()
    {
        var far = Host.RangeOf(Far).Id;
        _story.Lose(passing => passing.Range == far && passing.Operation?.Unwrapped is RangeOperation.WriteIntents);
        var blocked = _story.Begin(1, AddOne("k", Near, Far), timeoutMs: 15_000);
        Host.RunFor(100);
        var (page, ms) = Host.Measure(() => Scan(1));
        Assert.Equal(0, Assert.Single(page.Rows).Row["v"].AsInt64());
        Assert.True(ms < 1_000, $"the scan waited {ms} ms");

        _story.LoseNothing();
        Host.RunUntil(() => blocked.Answer is not null, 15_000, "the transaction did not end");
        Ok(blocked.Answer!);
        Assert.Equal([1, 0, 1], _story.Values(1).Values);
    }

    [Fact]
    [Long]
    [ShowsPlantedBug(TransactionRecovery.BugPushesResolved, "resolution.Commit > replica.Data.Intents.CommitsAbove")]
    public void Scan_does_not_pass_a_transaction_whose_other_intents_are_resolved()
    {
        var (near, isSearching) = (Host.RangeOf(Near).Id, false);
        var farIntents = Host.NodeOf(Host.LeaseholderOf(Far)).Replicas[Host.RangeOf(Far).Id].Data.Intents;
        _story.Lose(static passing => passing.Operation?.Unwrapped
            is RangeOperation.Finish or RangeOperation.AnnounceCommit or RangeOperation.FindIntents);
        Ok(_story.Transact(4, AddOne("k", Far, Near)));
        _story.Once(static passing => passing.Operation?.Unwrapped is RangeOperation.FindIntents, () => isSearching = true);
        GeoResult<ScanPage>? answer = null;
        Host.Begin(async () => answer = await Host.StoreOf(new(1))!.ScanAsync(Near, s_all, ReadBound.Strong, s_patient, default));
        Host.RunUntil(() => isSearching, 2_000, "the scan has not searched for the intents");

        // The range of the scan learns nothing but that the other intent is gone.
        _story.LoseNothing();
        _story.Lose(passing => passing.Operation?.Unwrapped switch
        {
            RangeOperation.Finish => passing.Range == near,
            RangeOperation.FindIntents => farIntents.Count > 0,
            var other => other is RangeOperation.UpdateTransactionRecord or RangeOperation.AnnounceCommit,
        });
        Host.World.RunUntil(() => answer is not null, Host.World.NowMicros + 2_700_000);
        _story.LoseNothing();
        Host.RunUntil(() => answer is not null, 20_000, "the scan did not end");
        Assert.True(Ok(answer!).Rows[0].Row["v"].AsInt64() == 1, "the scan has missed a commit");
    }

    [Fact]
    [Long]
    [ShowsPlantedBug(IntentTable.BugPassesOldSchema, "violates")]
    public void Validation_of_a_check_waits_for_a_blocked_transaction()
    {
        var far = Host.RangeOf(Far).Id;
        _story.Lose(passing => passing.Range == far && passing.Operation?.Unwrapped is RangeOperation.WriteIntents);
        var blocked = _story.Begin(1, AddOne("k", Far, Near), timeoutMs: 15_000);
        Host.RunFor(100);
        GeoResult<SqlResults>? added = null;
        var check = new SqlText("ALTER TABLE near ADD CHECK (v = 0)", []);
        Host.Begin(async () => added = await Host.StoreOf(new(2))!.ExecuteSqlAsync("geo", check, ReadBound.Strong, s_patient, default));

        // The scan of the validation pushes no transaction, but would pass one that another scan has pushed.
        for (var i = 0; i < 10; i++)
        {
            Host.Begin(() => Host.StoreOf(new(3))!.ScanAsync(Near, s_all, ReadBound.Strong, s_patient, default));
            Host.RunFor(500);
        }

        _story.LoseNothing();
        Host.RunUntil(() => blocked.Answer is not null && added is not null, 30_000, "the requests did not end");

        Assert.False(blocked.Answer!.IsOk && added!.IsOk, "a row violates the new check");
    }

    // An attempt takes about a second, because its first request to one range is lost.
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_slow_transaction_commits_beside_steady_scans(bool isOpen)
    {
        var (far, seen, request) = (Host.RangeOf(Far).Id, new HashSet<TransactionId>(), AddOne("k", Near, Far));
        _story.Lose(passing =>
            passing.Range == far && passing.Operation?.Unwrapped is RangeOperation.WriteIntents write && seen.Add(write.Transaction.Id));
        (var store, bool? isCommitted) = (Host.StoreOf(new(1))!, null);
        Host.Begin(async () =>
            isCommitted = isOpen ? await CommitOpenAsync() : (await store.TransactAsync("geo", request, s_patient, default)).IsOk);
        while (isCommitted is null)
        {
            Scan(2);
        }

        Assert.True(isCommitted, "the transaction did not commit");
        Assert.Single(seen);

        async Task<bool> CommitOpenAsync()
        {
            var id = Ok(await store.BeginTransactionAsync("geo", new(), s_patient, default)).Id;
            Ok(await store.StepTransactionAsync("geo", id, new TransactionStep.Write(request.Writes), s_patient, default));
            return (await store.StepTransactionAsync("geo", id, new TransactionStep.Commit(), s_patient, default)).IsOk;
        }
    }

    private long LastRange() => Ok(Host.Ask(1, store => store.ListRangesAsync(Near, s_patient, default))).Items[^1].Id;

    private ScanPage Scan(int node) => Ok(Host.Ask(node, store => store.ScanAsync(Near, s_all, ReadBound.Strong, s_patient, default)));
}
