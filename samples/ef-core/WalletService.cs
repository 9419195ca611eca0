using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Npgsql;

namespace OrleansGeo.Samples.EfCore;

/// <summary>The application of one region.</summary>
internal sealed class WalletService(string region, string connectionString, params IInterceptor[] interceptors)
{
    // Npgsql repeats a transaction after a lost connection or a conflict. It does not know 40003, which says that the outcome of a commit
    // is unknown. As after a lost connection, the transaction may have committed, so each one here first looks for its own row.
    private readonly DbContextOptions<WalletContext> _options = new DbContextOptionsBuilder<WalletContext>()
        .UseNpgsql(connectionString, npgsql => npgsql.EnableRetryOnFailure(
            maxRetryCount: 30, maxRetryDelay: TimeSpan.FromSeconds(1), errorCodesToAdd: [PostgresErrorCodes.StatementCompletionUnknown]))
        .AddInterceptors(interceptors).Options;

    public string Region => region;

    /// <summary>Returns the same application with a log of its round trips.</summary>
    public WalletService With(RoundTripLog log) => new(region, connectionString, log);

    /// <summary>Creates a wallet, once for each id.</summary>
    public Task OpenAsync(Guid id, string owner, decimal balance) => TransactAsync(async db =>
    {
        if (!await db.Wallets.AnyAsync(wallet => wallet.Id == id))
        {
            db.Wallets.Add(new() { Id = id, Owner = owner, Balance = balance });
        }
    });

    /// <summary>Takes an amount from a wallet and records the payment, once for each id of a payment.</summary>
    public Task PayAsync(Guid id, Guid walletId, decimal amount) => TransactAsync(async db =>
    {
        if (!await db.Payments.AnyAsync(payment => payment.WalletId == walletId && payment.Id == id))
        {
            var wallet = await db.Wallets.SingleAsync(wallet => wallet.Id == walletId);
            wallet.Balance -= amount;
            db.Payments.Add(new() { Id = id, WalletId = walletId, Amount = amount });
        }
    });

    public async Task<Wallet> ReadAsync(Guid id)
    {
        await using var db = new WalletContext(_options);
        return await db.Wallets.AsNoTracking().Include(wallet => wallet.Payments).SingleAsync(wallet => wallet.Id == id);
    }

    // Another payment has changed the wallet, or an earlier attempt has committed after this one looked for its row.
    private static bool IsOvertaken(DbUpdateException failure) =>
        failure is DbUpdateConcurrencyException or { InnerException: PostgresException { SqlState: PostgresErrorCodes.UniqueViolation } };

    private async Task TransactAsync(Func<WalletContext, Task> change)
    {
        await using var db = new WalletContext(_options);
        while (true)
        {
            try
            {
                await db.Database.CreateExecutionStrategy().ExecuteAsync(async () =>
                {
                    db.ChangeTracker.Clear(); // Each attempt reads the rows again.
                    await using var transaction = await db.Database.BeginTransactionAsync();
                    await change(db);
                    await db.SaveChangesAsync();
                    await transaction.CommitAsync();
                });
                return;
            }
            catch (DbUpdateException failure) when (IsOvertaken(failure))
            {
                // This attempt has written nothing, and the next one reads the other change.
            }
        }
    }
}
