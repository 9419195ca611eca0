using OrleansGeo.Simulation.Scenarios;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Scenarios;

/// <summary>
/// Compares the round trips that explain predicts with those of the request. It covers all combinations of localities, indexes, goals,
/// operations, regions of rows, calling regions, and idempotency keys with and without the region of the client.
/// </summary>
public sealed class PredictedCostTests(ITestOutputHelper output)
{
    private const int Runs = 3;
    private static readonly string[] s_regions = ["us-east1", "us-west1", "europe-west1"];
    private static readonly int[] s_callers = [1, 5, 9];
    private static readonly RequestOptions s_patient = new(TimeSpan.FromSeconds(30));

    private readonly ScenarioHost _host = new(37, static options => options with { HousekeepingMicros = 600_000_000 }, syncMicros: 200);
    private readonly SortedDictionary<string, List<string>> _wrong = new(StringComparer.Ordinal);
    private int _number;
    private int _checked;
    private int _deleted;

    /// <summary>Whether the request has an idempotency key and names the region of its client.</summary>
    public enum Naming
    {
        Unnamed,
        Key,
        KeyAndRegion,
    }

    [Theory]
    [Long]
    [InlineData("by-row", SurvivalGoal.Zone)]
    [InlineData("regional", SurvivalGoal.Region)]
    [InlineData("global", SurvivalGoal.Region)]
    [InlineData("by-row", SurvivalGoal.Region)]
    public void Round_trips_agree_for_tables_in_several_regions(string locality, SurvivalGoal goal) =>
        Predicted_and_actual_round_trips_agree(locality, goal);

    [Theory]
    [InlineData("regional", SurvivalGoal.Zone)]
    [InlineData("global", SurvivalGoal.Zone)]
    public void Predicted_and_actual_round_trips_agree(string locality, SurvivalGoal goal)
    {
        foreach (var index in new[] { "none", "plain", "unique" })
        {
            var table = Create(locality, goal, index);
            foreach (var home in locality == "by-row" ? s_regions : ["us-east1"])
            {
                _deleted = 0;
                foreach (var caller in s_callers)
                {
                    CheckReads(table, home, caller, index);
                    foreach (var naming in locality == "by-row" ? Enum.GetValues<Naming>() : [Naming.Unnamed, Naming.Key])
                    {
                        CheckWrites(table, home, caller, naming);
                    }
                }
            }
        }

        output.WriteLine($"{_checked} requests");
        Assert.True(_wrong.Count == 0, string.Join("\n", _wrong.Select(static one => $"{one.Value.Count} x {one.Key}: {one.Value[0]}")));
    }

    private void CheckReads(TableRef table, string home, int caller, string index)
    {
        var (key, options) = (ScenarioHost.Key($"old-{home}"), RequestOptions.Default);
        Check("read", caller, options, _ => new ExplainRequest.Read(table, [key], ReadBound.Strong));
        Check("read of two rows", caller, options, _ => new ExplainRequest.Read(
            table, [key, ScenarioHost.Key($"gone-{home}-99")], ReadBound.Strong));
        Check("read of nothing", caller, options, _ => new ExplainRequest.Read(table, [ScenarioHost.Key("none")], ReadBound.Strong));
        Check("stale read", caller, options, _ => new ExplainRequest.Read(table, [key], new ReadBound.Exact(2_000)));
        Check("scan", caller, options, _ => new ExplainRequest.Scan(table, Scan(null), ReadBound.Strong));
        if (index != "none")
        {
            Check("scan by index", caller, options, _ => new ExplainRequest.Scan(table, Scan("by-v"), ReadBound.Strong));
            Check("scan by index alone", caller, options, _ => new ExplainRequest.Scan(
                table, Scan("by-v") with { Columns = ["v"] }, ReadBound.Strong));
            Check("stale scan by index", caller, options, _ => new ExplainRequest.Scan(table, Scan("by-v"), new ReadBound.Exact(2_000)));
        }
    }

    private void CheckWrites(TableRef table, string home, int caller, Naming naming)
    {
        var isByRow = table.Table.StartsWith("by_row", StringComparison.Ordinal);
        var region = isByRow ? KeyValuePair.Create("region", Datum.FromString(home)) : default;
        var old = $"old-{home}";
        One("insert", i => Of(WriteKind.Insert, $"new-{i}", i));
        One("put of a new row", i => Of(WriteKind.Put, $"new-{i}", i));
        One("put", i => Of(WriteKind.Put, old, i));
        One("merge", i => new(WriteKind.Merge, ScenarioHost.Key(old), [new("n", Datum.FromInt64(i))], Precondition.None));
        One("merge of an indexed column", i => Of(WriteKind.Merge, old, i));
        One("increment", i => new(WriteKind.Increment, ScenarioHost.Key(old), [new("n", Datum.FromInt64(1))], Precondition.None));
        One("delete", _ => new(WriteKind.Delete, ScenarioHost.Key($"gone-{home}-{_deleted++}"), [], Precondition.None));
        Check($"batch, {naming}", caller, Options(naming, caller), i => new ExplainRequest.Write(
            table, [Of(WriteKind.Put, old, i), Of(WriteKind.Insert, $"new-{i}", -i)]));
        Transact("transaction that reads", [new(table.Table, ScenarioHost.Key(old))], [], _ => []);
        Transact(
            "transaction of two inserts", [], [],
            i => [Of(WriteKind.Insert, $"new-{i}", i), Of(WriteKind.Insert, $"too-{i}", 9_000_000 + i)]);
        Transact(
            "transaction with a condition", [], [new TransactionCondition.Existence(table.Table, ScenarioHost.Key(old), true)],
            i => [Of(WriteKind.Insert, $"new-{i}", i)]);
        if (isByRow)
        {
            One("insert into a region", i => With(Of(WriteKind.Insert, $"new-{i}", i)));
            One("put of a new row into a region", i => With(Of(WriteKind.Put, $"new-{i}", i)));
            One("put into its region", i => With(Of(WriteKind.Put, old, i)));
        }

        RowWrite With(RowWrite write) => write with { Values = write.Values.Add(region) };

        void Transact(
            string what, ImmutableArray<TransactionRead> reads, ImmutableArray<TransactionCondition> conditions,
            Func<int, RowWrite[]> writes) =>
            Check($"{what}, {naming}", caller, Options(naming, caller), i => new ExplainRequest.Transact(table.Database, new(
                TransactionIsolation.Serializable, reads, conditions,
                [.. writes(i).Select(write => new TransactionWrite(table.Table, write))])));

        void One(string what, Func<int, RowWrite> write) => Check(
            $"{what}, {naming}", caller, Options(naming, caller), i => new ExplainRequest.Write(table, [write(i)]));
    }

    private static ScanRequest Scan(string? index) => new([], null, null, [], false, 10, null) { Index = index };

    private static RequestOptions Options(Naming naming, int caller) => RequestOptions.Default with
    {
        IdempotencyKey = naming == Naming.Unnamed ? null : "key",
        Region = naming == Naming.KeyAndRegion ? ScenarioHost.RegionOf(new(caller)) : null,
    };

    private static RowWrite Of(WriteKind kind, string key, int number) => new(
        kind, ScenarioHost.Key(key), [new("v", Datum.FromString($"v{number}"))], Precondition.None);

    private TableRef Create(string locality, SurvivalGoal goal, string index)
    {
        TableLocality where = locality switch
        {
            "global" => new TableLocality.Global(),
            "by-row" => new TableLocality.RegionalByRow("region"),
            _ => new TableLocality.Regional(),
        };
        var table = new TableRef("geo", $"{locality.Replace('-', '_')}_{index}");
        var spec = new TableSpec(
            table.Table, [new("k", DatumType.String), new("v", DatumType.String), new("n", DatumType.Int64)], ["k"], where, goal)
        {
            Indexes = index == "none" ? [] : [new("by-v", ["v"], Unique: index == "unique")],
        };
        Ok(_host.Ask(1, store => store.CreateTableAsync("geo", spec, s_patient, default)));
        _host.RunFor(3_000);
        foreach (var caller in s_callers)
        {
            var home = ScenarioHost.RegionOf(new(caller));
            ImmutableArray<RowWrite> rows =
            [
                Of(WriteKind.Put, $"old-{home}", ++_number), .. Enumerable.Range(0, 100).Select(
                    i => Of(WriteKind.Put, $"gone-{home}-{i}", ++_number)),
            ];
            Assert.All(Ok(_host.Ask(caller, store => store.WriteRowsAsync(table, rows, s_patient, default))).Items, static one => Ok(one));
        }

        // Every node finds the leaseholder, and replicas learn of the rows.
        _host.RunFor(3_000);
        foreach (var caller in s_callers)
        {
            Ok(_host.Ask(caller, store => store.ScanAsync(table, Scan(null), ReadBound.Strong, s_patient, default)));
        }

        return table;
    }

    // Latencies vary a little, so sometimes the other one of two equally long paths is longer.
    private void Check(string what, int caller, RequestOptions options, Func<int, ExplainRequest> make)
    {
        var seen = new List<string>();
        for (var i = 0; i < Runs; i++)
        {
            var (request, number) = (make(++_number), _number);
            var said = Ok(_host.Ask(caller, store => store.ExplainAsync(request, options, default)));
            var name = options.IdempotencyKey is null ? options : options with { IdempotencyKey = $"key-{number}" };
            var (paid, ms) = _host.Measure(() => _host.Ask(caller, store => MakeAsync(store, request, name)));
            _checked++;

            // The next request must not find anything that this one has yet to clean up.
            _host.RunFor(request is ExplainRequest.Write or ExplainRequest.Transact ? 400 : 0);
            if (said.RoundTrips == paid.RoundTrips && Math.Abs(said.Ms!.Value - ms) < 8 + (0.15 * ms))
            {
                return;
            }

            seen.Add($"n{caller}, {said.What}: predicted {said.RoundTrips} of {said.Ms} ms "
                + $"({string.Join(' ', said.Steps.Where(static one => one.RoundTrips > 0).Select(static one => $"{one.From}>{one.To}"))})"
                + $", paid {paid.RoundTrips} of {ms} ms ({string.Join(' ', paid.WanPath)})");
        }

        if (!_wrong.TryGetValue(what, out var list))
        {
            _wrong.Add(what, list = []);
        }

        list.Add(seen[0]);
    }

    private static async Task<ResponseMeta> MakeAsync(IGeoStore store, ExplainRequest request, RequestOptions options) => request switch
    {
        ExplainRequest.Read { Keys: [var key] } one => (await store.ReadRowAsync(one.Table, key, one.Bound, options, default)).Meta,
        ExplainRequest.Read read => (await store.ReadRowsAsync(read.Table, read.Keys, read.Bound, options, default)).Meta,
        ExplainRequest.Scan scan => Meta(await store.ScanAsync(scan.Table, scan.Query, scan.Bound, options, default)),
        ExplainRequest.Write { Writes: [var write] } one => Meta(await store.WriteRowAsync(one.Table, write, options, default)),
        ExplainRequest.Write write => Meta(await store.WriteRowsAsync(write.Table, write.Writes, options, default)),
        ExplainRequest.Transact all => Meta(await store.TransactAsync(all.Database, all.Transaction, options, default)),
        _ => throw new InvalidOperationException(),
    };

    private static ResponseMeta Meta<T>(GeoResult<T> result)
        where T : class
    {
        Ok(result);
        return result.Meta;
    }
}
