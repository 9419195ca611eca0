using OrleansGeo.Tables;
using OrleansGeo.Tests.Sdk.Samples;

namespace OrleansGeo.Tests.Sdk;

/// <summary>The expiry of rows and the deletion of many rows from C#, on a real embedded cluster.</summary>
public sealed class ExpiryTests(EmbeddedFixture cluster) : IClassFixture<EmbeddedFixture>
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Rows_expire_and_are_deleted_by_a_query()
    {
        var client = cluster.Client(cluster.HomeStore);
        var geo = client.Database("geo");
        var logins = await geo.EnsureTableAsync<Login>("logins", cancellation: Cancellation);
        Login[] rows = [new("a", "ann", null), new("b", "bob", DateTimeOffset.UnixEpoch), new("c", "bob", null)];
        await Task.WhenAll(rows.Select(row => logins.PutAsync(row, null, Cancellation)));

        var deletion = await ExpiringRows.RunAsync(client, geo, Cancellation);
        Assert.Equal((OperationState.Done, 1), (deletion.State, deletion.Examined));
        Assert.Equal(TableExpiry.At("until"), await geo.GetExpiryAsync("logins", Cancellation));
        Assert.Equal([rows[2]], (await Task.WhenAll(rows.Select(ReadAsync))).OfType<Login>());

        await Assert.ThrowsAsync<GeoRequestException>(() => geo.DeleteRowsAsync("logins", new ScanQuery<Login>(), Cancellation));
        await Assert.ThrowsAsync<ArgumentException>(
            () => geo.DeleteRowsAsync("logins", new ScanQuery<Login> { Prefix = "c", Take = 1 }, Cancellation));
        await client.AwaitAsync(await geo.DeleteAllRowsAsync("logins", Cancellation), Cancellation);
        Assert.Null(await ReadAsync(rows[2]));

        async Task<Login?> ReadAsync(Login row) => (await logins.GetAsync(row.Id, null, Cancellation)).Value;
    }
}
