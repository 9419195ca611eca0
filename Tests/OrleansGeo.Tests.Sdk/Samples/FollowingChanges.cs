using OrleansGeo.Tables;

namespace OrleansGeo.Tests.Sdk.Samples;

/// <summary>The sample of docs/change-feeds.md.</summary>
internal static class FollowingChanges
{
    public static async Task RunAsync(
        GeoTable<Order> orders, IDictionary<RowKey, Order> copy, string? saved, Action<string> save, CancellationToken cancellation)
    {
        ChangeStart start = saved is null ? ChangeStart.Rows : new ChangeStart.After(saved);
        await foreach (RowChange<Order> change in orders.Changes(start).WithCancellation(cancellation))
        {
            if (change.Value is { } order)
            {
                copy[change.Key] = order;
            }
            else
            {
                copy.Remove(change.Key);
            }

            save(change.Cursor);
        }
    }
}
