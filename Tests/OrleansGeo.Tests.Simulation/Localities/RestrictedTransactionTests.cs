using OrleansGeo.Localities;
using OrleansGeo.Protocol;
using OrleansGeo.Ranges;
using OrleansGeo.Simulation;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Seeds;
using static OrleansGeo.Tests.Simulation.Localities.ClinicStory;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Localities;

/// <summary>Transactions and requests whose records are in America leave no key or value of a row in Europe there.</summary>
public sealed class RestrictedTransactionTests
{
    private const string Leak = "stores data of europe-west1";
    private const string AddOne = "UPDATE totals SET n = n + 1 WHERE id = 1";

    // The intents of so many patients are written in several parts.
    private const int Many = 150;

    [Fact]
    [ShowsPlantedBug(ConcealedKeys.BugListsAll, Leak)]
    public void The_record_of_a_request_has_no_indexed_value_and_costs_no_further_round_trip()
    {
        var story = new ClinicStory(locality: "REGIONAL BY ROW");
        var insert = $"INSERT INTO patients (id, diagnosis) VALUES ('p', 'asthma{Secret}')";

        // One asks whether America has the key, and one commits.
        Assert.Equal(2, story.Sql(insert, "once").Meta.RoundTrips);
        Ok(story.Sql(insert, "once"));
        Assert.Equal((0, 1), story.Count());
        AwaitFinished(story.Host);
    }

    [Fact]
    [ShowsPlantedBug(TransactionAnchors.BugAnchorsAtRow, Leak)]
    public void Intents_in_another_region_do_not_name_the_first_row()
    {
        var story = new ClinicStory();
        TransactionWrite[] writes =
        [
            new(Patients.Table, new(WriteKind.Insert, ScenarioHost.Key($"p{Secret}"), [], Precondition.None)),
            new(Totals.Table, new(WriteKind.Put, [Datum.FromInt64(1)], [new("n", Datum.FromInt64(1))], Precondition.None)),
        ];
        var request = new TransactionRequest(TransactionIsolation.Serializable, [], [], [.. writes]);
        var made = Ok(story.Host.Ask(InEurope, store => store.TransactAsync(Database, request, Patient, default)));
        Assert.Equal([true, false], made.Writes.Select(static write => write.Created));
        Ok(story.Sql($"INSERT INTO patients VALUES ('q{Secret}'); {AddOne}"));
        Assert.Equal((2, 2), story.Count());
        AwaitFinished(story.Host);
    }

    [Fact]
    [ShowsPlantedBug(ConcealedKeys.BugCoversExactly, Leak)]
    public void The_spans_of_a_very_large_commit_have_no_indexed_value()
    {
        var story = new ClinicStory(static options => options with { WorkLimits = options.WorkLimits with { ListedKeysMax = 2 } });
        Ok(story.Sql($"{AddOne}; {InsertOf(3)}"));
        Assert.Equal((1, 3), story.Count());
        AwaitFinished(story.Host);
    }

    [Fact]
    public void A_recovery_commits_when_it_counts_all_intents_also_after_a_split()
    {
        var story = new ClinicStory();
        var coordinator = Stage(story, losesPart: static _ => false);
        var range = story.RangesOfPatients.Single().Id.Value;
        Ok(story.Host.Ask(InEurope, store => store.SplitRangeAsync(range, ScenarioHost.Key("p5"), Patient, default)));
        story.Host.Crash([coordinator]);

        AwaitFinished(story.Host);
        Assert.Equal((1, Many), story.Count());
    }

    [Fact]
    [ShowsPlantedBug(TransactionRecovery.BugTrustsAnyIntent, "Expected: Tuple (0, 0)")]
    public void A_recovery_aborts_when_some_intents_of_a_span_are_missing()
    {
        var (story, parts) = (new ClinicStory(), 0);
        story.Host.Crash([Stage(story, losesPart: _ => ++parts > 2)]);

        AwaitFinished(story.Host);
        Assert.Equal((0, 0), story.Count());
    }

    [Fact]
    public void Overlapping_spans_are_counted_as_one()
    {
        static KeySpan Span(byte start, byte end) => new(new([start]), new([end]));
        Assert.Equal([new(Span(1, 5), 3), new(Span(5, 6), 1)], ConcealedKeys.Count([Span(5, 6), Span(1, 3), Span(1, 5), Span(3, 4)]));
    }

    // Returns the coordinator of a transaction whose record is staged in America. It cannot decide the record.
    private static NodeId Stage(ClinicStory story, Func<RangeOperation.WriteIntents, bool> losesPart)
    {
        var (host, inEurope) = (story.Host, story.RangesOfPatients.Single().Id);
        var coordinator = ScenarioHost.NodesOf(ScenarioHost.Home).First(node => node != host.LeaseholderOf(Totals));
        host.Cluster.Net.Loses = (envelope, message) => envelope.From == coordinator && message is RangeRequest request
            && request.Operation.Unwrapped switch
            {
                RangeOperation.WriteIntents intents => request.Range == inEurope
                    && host.NodeOf(envelope.To).LeaderHint(inEurope) == envelope.To && losesPart(intents),
                var other => other is RangeOperation.Finish or RangeOperation.UpdateTransactionRecord,
            };
        host.Begin(() => host.StoreOf(coordinator)!.ExecuteSqlAsync(
            Database, new($"{AddOne}; {InsertOf(Many)}", []), ReadBound.Strong, Patient with { IdempotencyKey = "once" }, default));
        host.RunUntil(() => Replicas(host).Any(replica => replica.Id == inEurope && replica.Data.Intents.Count > 0), 5_000, "no intents");
        host.RunFor(200);
        Assert.Contains(Replicas(host), static replica => replica.Data.Records.All.Any(
            static record => record.Status == Transactions.TransactionStatus.Staging));
        return coordinator;
    }

    private static IEnumerable<RangeReplica> Replicas(ScenarioHost host) => host.Cluster.Cluster.Nodes.Values
        .SelectMany(static node => node.Node?.Replicas.Values.Where(static replica => replica.Leads) ?? []);

    private static void AwaitFinished(ScenarioHost host) => host.RunUntil(
        () => Replicas(host).All(static replica => replica.Data.Intents.Count == 0 && !replica.Data.Records.HasUnfinished), 60_000,
        "intents or records are left");
}
