using DotNetCore.CAP.Internal;
using DotNetCore.CAP.Messages;
using DotNetCore.CAP.Persistence;
using Microsoft.Extensions.DependencyInjection;

namespace OrleansGeo.PostgresClients;

/// <summary>The storage of CAP's outbox, which works without a broker.</summary>
internal static class CapSteps
{
    public static async Task RunAsync(Database database)
    {
        var collection = new ServiceCollection().AddLogging();
        collection.AddCap(options => options.UsePostgreSql(database.ConnectionString).UseStorageLock = true);
        await using var services = collection.BuildServiceProvider();
        var (tables, storage) = (services.GetRequiredService<IStorageInitializer>(), services.GetRequiredService<IDataStorage>());
        await tables.InitializeAsync(CancellationToken.None);
        await tables.InitializeAsync(CancellationToken.None);

        await PublishAsync(database, storage, "1", commits: false);
        var stored = await PublishAsync(database, storage, "2", commits: true);
        Assert.Equal("2", Assert.Single(await storage.GetPublishedMessagesOfNeedRetry(TimeSpan.FromDays(-1))).DbId);

        stored.ExpiresAt = DateTime.Now.AddDays(-1);
        await storage.ChangePublishStateAsync(stored, StatusName.Succeeded);
        var monitor = storage.GetMonitoringApi();
        Assert.Equal(1, (await monitor.GetStatisticsAsync()).PublishedSucceeded);
        Assert.Equal(1, (await monitor.HourlySucceededJobs(MessageType.Publish)).Values.Sum());
        Assert.Equal(1, await storage.DeleteExpiresAsync(tables.GetPublishedTableName(), DateTime.Now));

        Assert.True(await storage.AcquireLockAsync("publish_retry_v1", TimeSpan.FromHours(1), "first"));
        Assert.False(await storage.AcquireLockAsync("publish_retry_v1", TimeSpan.FromHours(1), "second"));
    }

    private static async Task<MediumMessage> PublishAsync(Database database, IDataStorage storage, string id, bool commits)
    {
        await using var connection = await database.OpenAsync();
        await using var transaction = await connection.BeginTransactionAsync();
        var message = new Message(new Dictionary<string, string?> { [Headers.MessageId] = id }, "booked");
        var stored = await storage.StoreMessageAsync("stays", message, transaction);
        await (commits ? transaction.CommitAsync() : transaction.RollbackAsync());
        return stored;
    }
}
