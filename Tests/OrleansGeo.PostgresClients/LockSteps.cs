using Medallion.Threading.Postgres;

namespace OrleansGeo.PostgresClients;

/// <summary>The locks of DistributedLock exclude each other, and a waiting caller gets a released lock.</summary>
internal static class LockSteps
{
    public static async Task RunAsync(Database database)
    {
        var exclusive = new PostgresDistributedLock(new(1, 2), database.ConnectionString);
        var first = await exclusive.AcquireAsync();
        Assert.Null(await exclusive.TryAcquireAsync());
        Assert.Null(await exclusive.TryAcquireAsync(TimeSpan.FromMilliseconds(50)));
        var waiting = exclusive.AcquireAsync().AsTask();
        await first.DisposeAsync();
        await (await waiting).DisposeAsync();

        var shared = new PostgresDistributedReaderWriterLock(new("bookings"), database.ConnectionString);
        await using (await shared.AcquireReadLockAsync())
        await using (await shared.AcquireReadLockAsync())
        {
            Assert.Null(await shared.TryAcquireWriteLockAsync());
        }

        await using var writer = await shared.TryAcquireWriteLockAsync();
        Assert.NotNull(writer);

        await using var connection = await database.OpenAsync();
        await using var transaction = await connection.BeginTransactionAsync();
        await PostgresDistributedLock.AcquireWithTransactionAsync(new(1, 2), transaction);
        Assert.Null(await exclusive.TryAcquireAsync());
        await transaction.CommitAsync();
        await using var last = await exclusive.AcquireAsync();
    }
}
