using OrleansGeo.Simulation.Scenarios;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Scenarios;

/// <summary>
/// Tables that are regional by row: the regions of their rows, the costs of requests in virtual time, and unique keys across all regions.
/// </summary>
public sealed class RegionalByRowTests
{
    private const long SyncMicros = 200;
    private static readonly TableRef s_people = new("geo", "people");
    private static readonly TableRef s_notes = new("geo", "notes");

    // RTT in milliseconds.
    private const double EastWest = 66;
    private const double WestEurope = 146;

    private readonly ScenarioHost _host = new(11, options => options with { HousekeepingMicros = 600_000_000 }, SyncMicros);

    public RegionalByRowTests()
    {
        var people = new TableSpec(
            "people", [new("id", DatumType.String), new("v", DatumType.String), new("n", DatumType.Int64)], ["id"],
            new TableLocality.RegionalByRow("region"));
        var notes = new TableSpec(
            "notes", [new("id", DatumType.Uuid, DefaultFunction: "gen_random_uuid()"), new("v", DatumType.String)], ["id"],
            new TableLocality.RegionalByRow("region"));
        foreach (var spec in new[] { people, notes })
        {
            Ok(_host.Ask(1, store => store.CreateTableAsync("geo", spec, new(TimeSpan.FromSeconds(30)), CancellationToken.None)));
        }

        _host.RunFor(3_000);
        foreach (var node in _host.Nodes)
        {
            Assert.Equal("row-not-found", Read(node.Value, "warm").Error?.Code);
        }
    }

    [Fact]
    public void A_row_lives_where_it_was_inserted_and_costs_nothing_there()
    {
        foreach (var (node, region, farthest) in new[]
        {
            (4, "us-west1", WestEurope), (7, "europe-west1", WestEurope), (1, "us-east1", EastWest),
        })
        {
            var key = $"of-{region}";
            Paid(farthest, 1, () => Write(node, WriteKind.Insert, key, ("v", "a")));
            var read = Paid(0, 0, () => Read(node, key));
            Assert.Equal(region, Ok(read).Row["region"].AsString());
            Paid(0, 0, () => Write(node, WriteKind.Put, key, ("v", "b")));
            Paid(0, 0, () => Write(node, WriteKind.Merge, key, ("v", "c")));
            Paid(0, 0, () => Write(node, WriteKind.Delete, key));
        }
    }

    [Fact]
    public void A_row_of_another_region_costs_the_round_trip_to_it()
    {
        Ok(Write(4, WriteKind.Insert, "k", ("v", "a")));
        _host.RunFor(3_000);
        foreach (var (node, rttMs) in new[] { (1, EastWest), (7, WestEurope) })
        {
            Assert.Equal("us-west1", Ok(Paid(rttMs, 1, () => Read(node, "k"))).Row["region"].AsString());
            Assert.Equal("us-west1", Ok(Paid(rttMs, 1, () => Write(node, WriteKind.Put, "k", ("v", "b")))).Row!["region"].AsString());
            Paid(rttMs, 1, () => Write(node, WriteKind.Merge, "k", ("v", "c")));
        }
    }

    [Fact]
    public void A_row_is_writable_through_a_node_that_missed_a_split()
    {
        foreach (var node in new[] { 2, 3 })
        {
            Ok(Write(node, WriteKind.Put, "x", ("v", "a")));
        }

        Ok(_host.Ask(1, store => store.SplitRangeAsync(
            _host.RangeOf(s_people).Id.Value, ScenarioHost.Key("m"), RequestOptions.Default, CancellationToken.None)));
        foreach (var node in new[] { 2, 3 })
        {
            Ok(Write(node, WriteKind.Merge, "x", ("v", "b")));
        }
    }

    [Fact]
    public void An_insert_with_a_generated_key_costs_no_round_trip()
    {
        var insert = new RowWrite(WriteKind.Insert, [Datum.Null], [new("v", Datum.FromString("a"))], Precondition.None);
        foreach (var (node, region) in new[] { (5, "us-west1"), (8, "europe-west1") })
        {
            var made = Paid(0, 0, () => _host.Ask(
                node, store => store.WriteRowAsync(s_notes, insert, RequestOptions.Default, CancellationToken.None)));
            Assert.Equal(region, Ok(made).Row!["region"].AsString());
        }
    }

    [Fact]
    public void An_absent_row_costs_the_farthest_region_and_a_stale_read_nothing()
    {
        Ok(Write(4, WriteKind.Insert, "k", ("v", "a")));
        Paid(WestEurope, 1, () => Read(4, "nobody"));
        Paid(EastWest, 1, () => Read(1, "nobody"));
        _host.RunFor(3_000);
        foreach (var node in _host.Nodes)
        {
            Assert.Equal("a", Ok(Paid(0, 0, () => Read(node.Value, "k", new ReadBound.Bounded(2_000)))).Row["v"].AsString());
        }
    }

    [Fact]
    public void A_row_can_move_to_another_region_and_its_history_stays_readable()
    {
        var made = Ok(Write(4, WriteKind.Insert, "k", ("v", "a")));
        var moved = Ok(Write(1, WriteKind.Merge, "k", ("region", "europe-west1")));
        Assert.Equal(("a", "europe-west1"), (moved.Row!["v"].AsString(), moved.Row["region"].AsString()));
        _host.RunFor(500);
        Assert.Equal("europe-west1", Ok(Paid(0, 0, () => Read(7, "k"))).Row["region"].AsString());
        _host.RunFor(3_000);
        foreach (var node in _host.Nodes)
        {
            foreach (var (at, region) in new[]
            {
                (made.Version, "us-west1"), (moved.Version.Previous, "us-west1"), (moved.Version, "europe-west1"),
            })
            {
                Assert.Equal(region, Ok(Read(node.Value, "k", new ReadBound.At(at))).Row["region"].AsString());
            }
        }

        Assert.Equal("region-not-in-database", Write(1, WriteKind.Merge, "k", ("region", "mars")).Error?.Code);
    }

    [Fact]
    public void One_of_several_concurrent_inserts_of_a_key_succeeds()
    {
        for (var round = 0; round < 20; round++)
        {
            var results = new List<GeoResult<WriteResult>>();
            var key = $"race-{round}";
            foreach (var node in new[] { 1, 4, 7 })
            {
                _host.Begin(async () => results.Add(await _host.StoreOf(new(node))!.WriteRowAsync(
                    s_people, Of(WriteKind.Insert, key, ("v", $"{node}")), RequestOptions.Default, CancellationToken.None)));
                _host.World.RunFor(round * 7_000);
            }

            _host.RunUntil(() => results.Count == 3, 10_000, "an insert was not answered");
            var made = Assert.Single(results, result => result.IsOk);
            Assert.All(results, result => Assert.True(result.IsOk || result.Error!.Code == "row-exists", result.Error?.ToString()));
            Assert.All(_host.Nodes, node => Assert.Equal(made.Value!.Row!["v"], Ok(Read(node.Value, key)).Row["v"]));
        }
    }

    [Fact]
    public void A_repeated_request_is_executed_once_after_its_row_has_moved()
    {
        Ok(Write(4, WriteKind.Insert, "k", ("n", 0L)));
        foreach (var (node, region, to) in new[]
        {
            (4, null, "us-east1"), (1, "us-west1", "europe-west1"), (7, "europe-west1", "us-west1"),
        })
        {
            var options = RequestOptions.Default with { IdempotencyKey = $"add-{node}", Region = region };
            var add = Of(WriteKind.Increment, "k", ("n", 1L));
            var first = Ok(_host.Ask(node, store => store.WriteRowAsync(s_people, add, options, CancellationToken.None)));
            Ok(Write(2, WriteKind.Merge, "k", ("region", to)));
            foreach (var other in new[] { 2, 5, 8 })
            {
                var again = Ok(_host.Ask(other, store => store.WriteRowAsync(s_people, add, options, CancellationToken.None)));
                Assert.Equal((first.Version, first.Row!["n"]), (again.Version, again.Row!["n"]));
            }
        }

        Assert.Equal(3, Ok(Read(1, "k")).Row["n"].AsInt64());
    }

    [Fact]
    public void A_request_with_the_region_of_its_client_costs_nothing_there()
    {
        Ok(Write(4, WriteKind.Insert, "k", ("v", "a")));
        var options = RequestOptions.Default with { IdempotencyKey = "once", Region = "us-west1" };
        var put = Of(WriteKind.Put, "k", ("v", "b"));
        Paid(0, 0, () => _host.Ask(4, store => store.WriteRowAsync(s_people, put, options, CancellationToken.None)));
    }

    [Theory]
    [InlineData(RehomePolicy.OnWrite)]
    [InlineData(RehomePolicy.OnAccess)]
    public void A_row_moves_to_its_users_and_not_immediately_back(RehomePolicy policy)
    {
        var spec = new TableSpec(
            "nomads", [new("id", DatumType.String), new("v", DatumType.String)], ["id"],
            new TableLocality.RegionalByRow("region", Rehome: policy));
        Ok(_host.Ask(1, store => store.CreateTableAsync("geo", spec, new(TimeSpan.FromSeconds(30)), CancellationToken.None)));
        var table = new TableRef("geo", "nomads");
        Ok(_host.Write(4, table, "k", "a"));
        _host.RunFor(31_000);
        Use(7, reads: 6, writes: 0);
        Assert.Equal(policy == RehomePolicy.OnAccess ? "europe-west1" : "us-west1", Home());
        Use(7, reads: 0, writes: 6);
        Assert.Equal("europe-west1", Home());

        // The row has just left that region. It returns only after steady use from there.
        Use(4, reads: 6, writes: 6);
        Assert.Equal("europe-west1", Home());
        _host.RunFor(31_000);
        for (var i = 0; i < 6; i++)
        {
            Use(4, reads: 0, writes: 1);
            Use(7, reads: 0, writes: 1);
        }

        Assert.Equal("europe-west1", Home());
        Use(4, reads: 0, writes: 6);
        Assert.Equal("us-west1", Home());

        string Home() => Ok(_host.Read(1, table, "k")).Row["region"].AsString();

        void Use(int node, int reads, int writes)
        {
            for (var i = 0; i < reads + writes; i++)
            {
                _ = i < reads ? (object)Ok(_host.Read(node, table, "k")) : Ok(_host.Write(node, table, "k", $"{i}"));
                _host.RunFor(50);
            }

            _host.RunFor(1_000);
        }
    }

    [Fact]
    public void A_scan_returns_rows_of_one_or_all_regions_in_order()
    {
        int[] nodes = [1, 4, 7];
        for (var i = 0; i < 12; i++)
        {
            Ok(Write(nodes[i % 3], WriteKind.Insert, $"s{i:D2}", ("v", $"{i}")));
        }

        _host.RunFor(3_000);
        foreach (var bound in new[] { ReadBound.Strong, new ReadBound.Exact(1_500) })
        {
            var all = Enumerable.Range(0, 12).Select(i => $"s{i:D2}").ToArray();
            Assert.Equal(all, Scan(4, new([], null, null, [], false, 5, null), bound));
            Assert.Equal(all.Reverse(), Scan(4, new([], null, null, [], true, 5, null), bound));
            Assert.Equal(all.Where((_, i) => i % 3 == 1), Scan(7, new([], null, null, [], false, 3, null) { Region = "us-west1" }, bound));
        }
    }

    private string[] Scan(int node, ScanRequest scan, ReadBound bound)
    {
        var keys = new List<string>();
        do
        {
            var page = Ok(_host.Ask(node, store => store.ScanAsync(s_people, scan, bound, RequestOptions.Default, CancellationToken.None)));
            keys.AddRange(page.Rows.Select(row => row.Key[0].AsString()));
            scan = scan with { PageToken = page.Next };
        }
        while (scan.PageToken is not null);
        return [.. keys];
    }

    private GeoResult<VersionedRow> Read(int node, string key, ReadBound? bound = null) => _host.Read(node, s_people, key, bound);

    private GeoResult<WriteResult> Write(int node, WriteKind kind, string key, params (string Column, object Value)[] values) =>
        _host.Ask(node, store => store.WriteRowAsync(s_people, Of(kind, key, values), RequestOptions.Default, CancellationToken.None));

    private static RowWrite Of(WriteKind kind, string key, params (string Column, object Value)[] values) => new(
        kind, ScenarioHost.Key(key),
        [.. values.Select(value => KeyValuePair.Create(
            value.Column, value.Value is long number ? Datum.FromInt64(number) : Datum.FromString((string)value.Value)))],
        Precondition.None);

    private GeoResult<T> Paid<T>(double formulaMs, int roundTrips, Func<GeoResult<T>> ask)
        where T : class
    {
        var (result, ms) = _host.Measure(ask);
        Assert.True(
            ms >= formulaMs && ms <= (formulaMs * 1.15) + 5 && result.Meta.RoundTrips == roundTrips,
            $"{ms} ms for {formulaMs}, {result.Meta.RoundTrips} round trips over {string.Join(' ', result.Meta.WanPath)}: {result.Error}");
        return result;
    }
}
