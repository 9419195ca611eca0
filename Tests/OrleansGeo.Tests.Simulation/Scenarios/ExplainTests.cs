using OrleansGeo.Simulation.Scenarios;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Scenarios;

/// <summary>
/// Three costs must agree, in virtual time, for every operation, locality, goal and calling region: the cost by the formula of RequestWork,
/// the predicted cost, and the cost that the request reports afterwards.
/// </summary>
public sealed class ExplainTests
{
    private const string East = "us-east1";
    private const string West = "us-west1";
    private const string Europe = "europe-west1";
    private const int Runs = 3;
    private static readonly string[] s_regions = [East, West, Europe];
    private static readonly (int Node, string Region)[] s_callers = [(1, East), (5, West), (9, Europe)];

    private readonly ScenarioHost _host = new(31, options => options with { HousekeepingMicros = 600_000_000 }, syncMicros: 200);
    private readonly List<string> _wrong = [];
    private int _keys;

    [Theory]
    [InlineData(SurvivalGoal.Zone)]
    [InlineData(SurvivalGoal.Region)]
    public void A_regional_table_costs_the_round_trip_to_its_home(SurvivalGoal goal)
    {
        foreach (var home in s_regions)
        {
            var table = Create($"in_{home.Replace('-', '_')}", new TableLocality.Regional(home), goal);
            Ok(_host.Write(1, table, "k", "v"));
            Settle(table);
            foreach (var (node, region) in s_callers)
            {
                var way = Rtt(region, home);
                Check("strong read", node, _ => Read(table, "k"), way);
                Check("stale read", node, _ => Read(table, "k", new ReadBound.Bounded(2_000)));
                Check("read at a moment", node, _ => Read(table, "k", new ReadBound.Exact(1_500)));
                Check("scan", node, _ => Scan(table), way);
                Check("put", node, i => Write(table, WriteKind.Put, $"k{i}"), way, Nearest(home, goal));
                Check("insert", node, i => Write(table, WriteKind.Insert, $"{node}-{i}"), way, Nearest(home, goal));
                Check("batch", node, i => Writes(table, $"a{i}", $"b{i}"), way, Nearest(home, goal));
                Check("transaction", node, i => Transact([(table, "k")], [(table, $"c{i}"), (table, "k")]), way, Nearest(home, goal));
            }
        }

        Assert.True(_wrong.Count == 0, string.Join("\n", _wrong));
    }

    [Theory]
    [InlineData(SurvivalGoal.Zone)]
    [InlineData(SurvivalGoal.Region)]
    public void A_global_table_has_free_reads_and_writes_to_all_regions(SurvivalGoal goal)
    {
        var table = Create("everywhere", new TableLocality.Global(), goal);
        Ok(_host.Write(1, table, "k", "v"));
        Settle(table);
        foreach (var (node, region) in s_callers)
        {
            Check("strong read", node, _ => Read(table, "k"));
            Check("stale read", node, _ => Read(table, "k", new ReadBound.Bounded(2_000)));
            Check("scan", node, _ => Scan(table));
            Check("put", node, i => Write(table, WriteKind.Put, $"k{i}"), Rtt(region, East), Farthest(East));
        }

        Assert.True(_wrong.Count == 0, string.Join("\n", _wrong));
    }

    [Theory]
    [InlineData(SurvivalGoal.Zone)]
    [InlineData(SurvivalGoal.Region)]
    public void A_row_costs_the_trip_home_and_a_new_key_the_farthest_region(SurvivalGoal goal)
    {
        var (people, notes) = (
            Create("people", new TableLocality.RegionalByRow("region"), goal),
            Create(
                "notes", new TableLocality.RegionalByRow("region"), goal,
                new("k", DatumType.Uuid, DefaultFunction: "gen_random_uuid()")));
        foreach (var (node, region) in s_callers)
        {
            for (var i = 0; i < 10; i++)
            {
                Ok(_host.Write(node, people, $"{region}-{i}", "v"));
            }
        }

        Settle(people, notes);
        foreach (var (node, region) in s_callers)
        {
            foreach (var home in s_regions)
            {
                var way = Rtt(region, home);
                Check($"read of {home}", node, _ => Read(people, $"{home}-0"), way);
                Check($"stale read of {home}", node, _ => Read(people, $"{home}-0", new ReadBound.Bounded(2_000)));
                Check($"put of {home}", node, i => Write(people, WriteKind.Put, $"{home}-{i % 10}"), way, Nearest(home, goal));
                Check($"merge of {home}", node, i => Write(people, WriteKind.Merge, $"{home}-{i % 10}"), way, Nearest(home, goal));

                // The other regions confirm that the key is free. The region of the row confirms it when the row is written.
                var others = s_regions.Where(other => other != home).Max(other => Rtt(region, other));
                foreach (var kind in new[] { WriteKind.Insert, WriteKind.Put })
                {
                    Check($"{kind} into {home}", node, i => Into(people, kind, $"to-{i}", home), others, way, Nearest(home, goal));
                }
            }

            Check("read of nothing", node, _ => Read(people, "nobody"), Farthest(region));
            Check(
                "insert with a chosen key", node, i => Write(people, WriteKind.Insert, $"new-{i}"),
                Farthest(region), Nearest(region, goal));
            Check("insert with a generated key", node, _ => Write(notes, WriteKind.Insert, null), Nearest(region, goal));
        }

        Assert.True(_wrong.Count == 0, string.Join("\n", _wrong));
    }

    [Fact]
    public void A_stored_row_that_is_explained_as_new_costs_an_insert()
    {
        var people = Create("people", new TableLocality.RegionalByRow("region"), SurvivalGoal.Zone);
        Ok(_host.Write(1, people, "stored", "v"));
        Settle(people);
        var stored = Write(people, WriteKind.Insert, "stored");
        Assert.NotNull(Explain(stored).Obstacle);
        var asNew = Explain(new ExplainRequest.NewRow(people, stored.Writes[0]));
        var insert = Explain(Write(people, WriteKind.Insert, "new"));
        Assert.Equal((insert.What, insert.Why, null), (asNew.What, asNew.Why, asNew.Obstacle));

        Explanation Explain(ExplainRequest request) =>
            Ok(_host.Ask(4, store => store.ExplainAsync(request, RequestOptions.Default, default)));
    }

    [Fact]
    public void A_transaction_costs_its_slowest_read_and_its_slowest_write()
    {
        var (near, wide, far, everywhere) = (
            Create("near", new TableLocality.Regional(East), SurvivalGoal.Zone),
            Create("wide", new TableLocality.Regional(East), SurvivalGoal.Region),
            Create("far", new TableLocality.Regional(Europe), SurvivalGoal.Zone),
            Create("everywhere", new TableLocality.Global(), SurvivalGoal.Zone));
        Settle(near, wide, far, everywhere);
        foreach (var (node, region) in s_callers)
        {
            var (toEast, toEurope) = (Rtt(region, East), Rtt(region, Europe));
            Check("reads", node, _ => Transact([(near, "a"), (far, "a")], []), Math.Max(toEast, toEurope));
            Check("two writes", node, i => Transact([], [(near, $"{i}"), (far, $"{i}")]), Math.Max(toEast, toEurope));
            Check("read far, write near", node, i => Transact([(far, "a")], [(near, $"{i}"), (near, "b")]), toEurope, toEast);
            Check("read everywhere, write near", node, i => Transact([(everywhere, "a")], [(near, $"{i}")]), toEast);
            Check("write wide and near", node, i => Transact([], [(near, $"{i}"), (wide, $"{i}")]), toEast, toEast, 64);
            Check("write everywhere and near", node, i => Transact([], [(near, $"{i}"), (everywhere, $"{i}")]), toEast, Farthest(East));
        }

        Assert.True(_wrong.Count == 0, string.Join("\n", _wrong));
    }

    private static double Rtt(string one, string other) => one == other ? 0
        : (one, other) is (East, West) or (West, East) ? 66
        : (one, other) is (East, Europe) or (Europe, East) ? 64
        : 146;

    private static double Farthest(string from) => s_regions.Max(region => Rtt(from, region));

    // N(h): the quorum consists of two voters in the home region and one more.
    private static double Nearest(string home, SurvivalGoal goal) =>
        goal == SurvivalGoal.Zone ? 0 : s_regions.Where(region => region != home).Min(region => Rtt(home, region));

    [Fact]
    public void A_row_that_was_just_inserted_is_not_reported_as_missing()
    {
        var people = Create("people", new TableLocality.RegionalByRow("region"), SurvivalGoal.Region);
        Settle(people);
        Ok(_host.Write(1, people, "ann", "v"));
        Assert.Null(Obstacle("ann"));
        Assert.NotNull(Obstacle("bob"));

        // Without an answer of the leaseholders, the plan uses what the nodes nearby know.
        _host.Crash([new(1), new(2), new(3)]);
        Assert.InRange(_host.Measure(() => Obstacle("bob")).Ms, 0, 2_500);

        string? Obstacle(string key) => Ok(_host.Ask(9, store => store.ExplainAsync(
            Write(people, WriteKind.Merge, key), RequestOptions.Default, CancellationToken.None))).Obstacle;
    }

    private TableRef Create(string name, TableLocality locality, SurvivalGoal goal, ColumnSpec? key = null)
    {
        var spec = new TableSpec(
            name, [key ?? new("k", DatumType.String, Nullable: false), new("v", DatumType.String)], ["k"], locality, goal);
        Ok(_host.Ask(1, store => store.CreateTableAsync("geo", spec, new(TimeSpan.FromSeconds(30)), CancellationToken.None)));
        return new("geo", name);
    }

    // The first request of a node to a range finds the leaseholder.
    private void Settle(params TableRef[] tables)
    {
        _host.RunFor(3_000);
        foreach (var (node, _) in s_callers)
        {
            foreach (var table in tables)
            {
                _host.Ask(node, store => store.ScanAsync(
                    table, new([], null, null, [], false, 1, null), ReadBound.Strong, RequestOptions.Default, CancellationToken.None));
            }
        }
    }

    private void Check(string what, int node, Func<int, ExplainRequest> make, params double[] waysMs)
    {
        var (formulaMs, trips) = (waysMs.Sum(), waysMs.Count(static way => way > 0));
        var runs = new List<(Explanation Explained, ResponseMeta Paid, double Ms)>();
        for (var i = 0; i < Runs; i++)
        {
            var request = make(_keys++);
            var said = Ok(_host.Ask(node, store => store.ExplainAsync(request, RequestOptions.Default, CancellationToken.None)));
            var (paid, ms) = _host.Measure(() => _host.Ask(node, store => MakeAsync(store, request)));
            runs.Add((said, paid, ms));
            _host.RunFor(50);
        }

        var (explained, meta, tookMs) = runs.OrderBy(static run => run.Ms).ElementAt(Runs / 2);
        string[] path = [.. explained.Steps.Where(static step => step.RoundTrips > 0).Select(static step => $"{step.From}>{step.To}")];
        if (explained.RoundTrips != trips || meta.RoundTrips != trips || !path.SequenceEqual(meta.WanPath)
            || Math.Abs(explained.Ms!.Value - formulaMs) > 1 + (formulaMs * 0.03) || tookMs < formulaMs || tookMs > (formulaMs * 1.15) + 5)
        {
            _wrong.Add(
                $"{what} from n{node}, {explained.What}: {trips} trips of {formulaMs} ms by the table; "
                + $"predicted {explained.RoundTrips} of {explained.Ms} ms, {string.Join(' ', path)} ({explained.Why}{explained.Obstacle}); "
                + $"paid {meta.RoundTrips} of {tookMs} ms, {string.Join(' ', meta.WanPath)}");
        }
    }

    private static async Task<ResponseMeta> MakeAsync(IGeoStore store, ExplainRequest request)
    {
        var (options, none) = (RequestOptions.Default, CancellationToken.None);
        return request switch
        {
            ExplainRequest.Read read => (await store.ReadRowAsync(read.Table, read.Keys[0], read.Bound, options, none)).Meta,
            ExplainRequest.Scan scan => Meta(await store.ScanAsync(scan.Table, scan.Query, scan.Bound, options, none)),
            ExplainRequest.Write { Writes: [var write] } one => Meta(await store.WriteRowAsync(one.Table, write, options, none)),
            ExplainRequest.Write write => Meta(await store.WriteRowsAsync(write.Table, write.Writes, options, none)),
            ExplainRequest.Transact all => Meta(await store.TransactAsync(all.Database, all.Transaction, options, none)),
            _ => throw new InvalidOperationException(),
        };
    }

    private static ResponseMeta Meta<T>(GeoResult<T> result)
        where T : class
    {
        Ok(result);
        return result.Meta;
    }

    private static ExplainRequest.Read Read(TableRef table, string key, ReadBound? bound = null) =>
        new ExplainRequest.Read(table, [ScenarioHost.Key(key)], bound ?? ReadBound.Strong);

    private static ExplainRequest.Scan Scan(TableRef table) =>
        new ExplainRequest.Scan(table, new([], null, null, [], false, 10, null), ReadBound.Strong);

    private static ExplainRequest.Write Write(TableRef table, WriteKind kind, string? key) => new(table, [Of(kind, key)]);

    private static ExplainRequest.Write Into(TableRef table, WriteKind kind, string key, string region)
    {
        var write = Of(kind, key);
        return new(table, [write with { Values = write.Values.Add(new("region", Datum.FromString(region))) }]);
    }

    private static ExplainRequest.Write Writes(TableRef table, params string[] keys) =>
        new ExplainRequest.Write(table, [.. keys.Select(key => Of(WriteKind.Put, key))]);

    private static ExplainRequest.Transact Transact((TableRef Table, string Key)[] looked, (TableRef Table, string Key)[] written) =>
        new ExplainRequest.Transact("geo", new(
            TransactionIsolation.Serializable,
            [.. looked.Select(row => new TransactionRead(row.Table.Table, ScenarioHost.Key(row.Key)))],
            [],
            [.. written.Select(row => new TransactionWrite(row.Table.Table, Of(WriteKind.Put, row.Key)))]));

    private static RowWrite Of(WriteKind kind, string? key) => new(
        kind, key is null ? [Datum.Null] : ScenarioHost.Key(key), [new("v", Datum.FromString("x"))], Precondition.None);
}
