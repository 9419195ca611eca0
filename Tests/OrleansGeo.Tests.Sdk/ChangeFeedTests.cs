using OrleansGeo.Tables;
using OrleansGeo.Tests.Sdk.Samples;

namespace OrleansGeo.Tests.Sdk;

public sealed class ChangeFeedTests(EmbeddedFixture cluster) : IClassFixture<EmbeddedFixture>
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_sample_keeps_a_copy_and_continues_in_another_region()
    {
        var orders = await cluster.Database(cluster.HomeStore).EnsureTableAsync<Order>("orders", cancellation: Cancellation);
        var first = new Order("a", "ann", 1m, OrderState.Paid, DateTimeOffset.UnixEpoch);
        var (copy, saved) = (new Dictionary<RowKey, Order>(), (string?)null);
        await orders.PutAsync(first, null, Cancellation);
        await FollowAsync(orders, changes: 1);
        Assert.Equal([first], copy.Values);

        await orders.DeleteAsync("a", null, Cancellation);
        await orders.PutAsync(first with { Id = "b" }, null, Cancellation);
        await FollowAsync(cluster.Database(cluster.AwayStore).Table<Order>("orders"), changes: 2);
        Assert.Equal([first with { Id = "b" }], copy.Values);

        async Task FollowAsync(GeoTable<Order> table, int changes)
        {
            using var stop = CancellationTokenSource.CreateLinkedTokenSource(Cancellation);
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => FollowingChanges.RunAsync(
                table, copy, saved,
                cursor =>
                {
                    saved = cursor;
                    _ = --changes == 0 ? stop.CancelAsync() : null;
                },
                stop.Token));
        }
    }

    [Fact]
    public async Task A_feed_ends_with_an_error_after_the_last_change_of_a_dropped_table()
    {
        var database = cluster.Database(cluster.HomeStore);
        var table = await database.EnsureTableAsync<Order>("dropped", cancellation: Cancellation);
        await using var pages = table.Changes().Pages(Cancellation).GetAsyncEnumerator(Cancellation);
        Assert.True(await pages.MoveNextAsync());
        await table.PutAsync(new("a", "ann", 1m, OrderState.Paid, DateTimeOffset.UnixEpoch), null, Cancellation);
        Assert.True((await cluster.HomeStore.DropTableAsync(table.Reference, new(TimeSpan.FromSeconds(60)), Cancellation)).IsOk);
        var changes = 0;
        var ended = await Assert.ThrowsAsync<GeoRequestException>(async () =>
        {
            while (await pages.MoveNextAsync())
            {
                changes += pages.Current.Changes.Length;
            }
        });
        Assert.Equal(("table-not-found", 1), (ended.Error.Code, changes));
    }
}
