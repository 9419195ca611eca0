using OrleansGeo.Simulation.Scenarios;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Scenarios;

/// <summary>Large batches that are repeated with their idempotency key until all writes are done.</summary>
public sealed class RepeatedBatchTests(ITestOutputHelper output)
{
    private static readonly TableRef s_cities = new("geo", "cities");
    private readonly ScenarioHost _host = new(41, syncMicros: 200);

    [Fact]
    public void Inserts_with_generated_keys_run_concurrently()
    {
        var spec = new TableSpec(
            "cities",
            [new("id", DatumType.Uuid, Nullable: false, DefaultFunction: "gen_random_uuid()"), new("n", DatumType.Int64)],
            ["id"],
            new TableLocality.Regional());
        Ok(_host.Ask(1, store => store.CreateTableAsync("geo", spec, new(TimeSpan.FromSeconds(30)), default)));
        _host.RunFor(3_000);
        ImmutableArray<RowWrite> writes =
        [
            .. Enumerable.Range(0, 50).Select(
                static i => new RowWrite(WriteKind.Insert, [Datum.Null], [new("n", Datum.FromInt64(i))], Precondition.None)),
        ];
        var (answer, ms) = _host.Measure(
            () => Ok(_host.Ask(7, store => store.WriteRowsAsync(s_cities, writes, RequestOptions.Default, default))));
        Assert.Equal(writes.Length, answer.Items.Select(static item => Ok(item).Key[0]).Distinct().Count());
        Assert.InRange(ms, 0, 500);
    }

    [Theory]
    [Long]
    [InlineData(7, null, WriteKind.Insert)]
    [InlineData(7, "us-west1", WriteKind.Insert)]
    [InlineData(4, null, WriteKind.Put)]
    public void A_repeated_batch_completes_more_writes_each_time(int node, string? home, WriteKind kind)
    {
        var spec = new TableSpec("cities", [new("id", DatumType.String)], ["id"], new TableLocality.RegionalByRow("region"));
        Ok(_host.Ask(1, store => store.CreateTableAsync("geo", spec, new(TimeSpan.FromSeconds(30)), default)));
        _host.RunFor(3_000);
        ImmutableArray<KeyValuePair<string, Datum>> values = home is null ? [] : [new("region", Datum.FromString(home))];
        ImmutableArray<RowWrite> writes =
            [.. Enumerable.Range(0, 1_000).Select(i => new RowWrite(kind, ScenarioHost.Key($"c{i:D4}"), values, Precondition.None))];
        var options = new RequestOptions(TimeSpan.FromSeconds(1), "load-1");
        var versions = new HlcTimestamp?[writes.Length];
        var done = 0;
        for (var attempt = 1; done < writes.Length; attempt++)
        {
            // Each attempt uses another node, as behind a load balancer.
            var through = node + (attempt % 2);
            var (answer, ms) = _host.Measure(
                () => Ok(_host.Ask(through, store => store.WriteRowsAsync(s_cities, writes, options, default))));
            var made = answer.Items.Count(static one => one.IsOk);
            output.WriteLine($"attempt {attempt}: {made} of {writes.Length} in {ms} ms; "
                + string.Join("; ", answer.Items.Where(static one => !one.IsOk)
                    .GroupBy(static one => $"{one.Error!.Code} {one.Error.Detail}")
                    .Select(static group => $"{group.Count()} x {group.Key}")));
            Assert.True(made > done, $"attempt {attempt} made {made} writes, the one before {done}");
            for (var i = 0; i < versions.Length; i++)
            {
                var version = answer.Items[i].Value?.Version;
                Assert.True(versions[i] is null || version is null || versions[i] == version, $"write {i} was made twice");
                versions[i] ??= version;
            }

            done = made;
        }
    }
}
