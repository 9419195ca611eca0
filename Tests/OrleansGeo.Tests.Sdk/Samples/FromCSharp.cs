using OrleansGeo.Tables;

namespace OrleansGeo.Tests.Sdk.Samples;

public enum OrderState
{
    Open,
    Paid,
}

public sealed record Order(string Id, string Customer, decimal Total, OrderState State, DateTimeOffset? PaidAt = null);

/// <summary>The C# code of README.md, docs/getting-started.md and docs/sdk.md.</summary>
internal static class FromCSharp
{
    public static async Task<(List<string> Customers, OrderState? State)> RunAsync(
        GeoClient client, DateTimeOffset now, CancellationToken cancellation)
    {
        GeoDatabase shop = client.Database("shop").InSession(new GeoSession());
        GeoTable<Order> orders = await shop.EnsureTableAsync<Order>("orders", cancellation: cancellation);
        RowWritten<Order> placed = await orders.InsertAsync(new("a-1", "ann", 12.50m, OrderState.Open), cancellation: cancellation);

        // Succeeds only if the row is unchanged. Otherwise a GeoConditionException has the current version.
        var paid = new Patch<Order>().Set(order => order.State, OrderState.Paid).Set(order => order.PaidAt, now);
        await orders.PatchAsync("a-1", paid, Precondition.VersionIs(placed.Version), cancellation);

        // Reads the newest local state, at most ten seconds old, with all writes of this session.
        RowRead<Order> read = await orders.GetAsync("a-1", ReadBound.BoundedStaleness(TimeSpan.FromSeconds(10)), cancellation);
        Console.WriteLine($"{read.Value?.State} at {read.ReadTimestamp}, for {read.RoundTrips} round trips between regions");

        // All steps run atomically, and only once even after retries.
        TransactionDone split = await shop.TransactAsync(
            t => t
                .Read(orders, "a-1")
                .Require(orders, "a-1", order => order.Total >= 2.50m)
                .Increment(orders, "a-1", order => order.Total, -2.50m)
                .Insert(orders, new("a-2", "bob", 2.50m, OrderState.Open)),
            cancellation: cancellation);
        Console.WriteLine($"{split.Read(orders, "a-1").Value?.Total} until {split.CommitTimestamp}");

        // Reads, decides and writes. After a conflict, the delegate runs again.
        await shop.RunAsync(
            async t =>
            {
                RowRead<Order> mine = await t.GetAsync(orders, "a-1", cancellation);
                await t.PutAsync(orders, mine.Value! with { Customer = "ann b." }, cancellation);
            },
            cancellation: cancellation);

        // All pages and ranges show the same timestamp.
        var customers = new List<string>();
        var paidOrders = orders.Where(order => order.State == OrderState.Paid && order.Total > 5);
        await foreach (Order order in paidOrders.WithCancellation(cancellation))
        {
            customers.Add(order.Customer);
        }

        return (customers, read.Value?.State);
    }
}
