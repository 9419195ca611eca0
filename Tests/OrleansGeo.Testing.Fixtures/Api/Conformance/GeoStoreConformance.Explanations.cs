namespace OrleansGeo.Tests.Api.Conformance;

public abstract partial class GeoStoreConformance
{
    [Fact]
    public async Task Every_kind_of_request_is_explained_without_being_executed()
    {
        var insert = Write(WriteKind.Insert, [Text("Oslo")], null);
        var keyed = Options with { IdempotencyKey = "explained" };
        foreach (var request in new ExplainRequest[]
        {
            new ExplainRequest.Read(City, [[Text("Oslo")]], ReadBound.Strong),
            new ExplainRequest.Read(City, [[Text("Oslo")], [Text("Bergen")]], new ReadBound.Bounded(10_000)),
            new ExplainRequest.Scan(City, new([], null, null, [], false, 10, null), ReadBound.Strong),
            new ExplainRequest.Write(City, [insert]),
            new ExplainRequest.Write(City, [insert, Write(WriteKind.Put, [Text("Bergen")], null)]),
            new ExplainRequest.Transact("geo", new(
                TransactionIsolation.Strict, [new("pair", [Text("a"), Number(1)])], [], [new("city", insert)])),
        })
        {
            var explained = Ok(await Store.ExplainAsync(request, keyed, Cancellation));
            Assert.Contains(explained.Ranges, range => range is { Table: "geo.city", Leaseholder: not null });
            Assert.Null(explained.Obstacle);
            Assert.Equal(explained.RoundTrips, explained.Steps.Sum(static step => step.RoundTrips));
            Assert.All(explained.Steps, static step => Assert.Equal(step.From != step.To, step.RoundTrips == 1));
            Assert.NotEmpty(explained.Why);
        }

        Refused(GeoErrorKind.NotFound, await ReadAsync("Oslo"));
        Ok(await Store.WriteRowAsync(City, insert, keyed, Cancellation));
    }

    [Fact]
    public async Task Request_for_a_missing_table_is_not_explained()
    {
        var read = new ExplainRequest.Read(new("geo", "nope"), [[Text("a")]], ReadBound.Strong);
        Refused(GeoErrorKind.NotFound, await Store.ExplainAsync(read, Options, Cancellation));
    }
}
