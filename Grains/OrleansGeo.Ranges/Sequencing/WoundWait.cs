using OrleansGeo.Transactions;

namespace OrleansGeo.Ranges;

/// <summary>
/// A transaction gives way to a request that began earlier. So a request waits only for requests and transactions that began earlier, and
/// they never wait for each other in a cycle. <see cref="TransactionWatcher"/> ends the transaction.
/// </summary>
internal static class WoundWait
{
    /// <summary>Test builds only: a transaction does not give way to requests that began earlier.</summary>
    public const string BugWoundsNone = "transactions.nobody-gives-way";

    // Transactions that wait for each other in a cycle lose this much time. A shorter time would cost requests that wait without a cycle.
    public const long AfterMs = 150;

    /// <summary>True if a transaction that holds a key must give way to a request that waits for it.</summary>
    public static bool Wounds(PendingChange request, TransactionTag held) =>
        (request is PendingTransactionWrite write ? write.Transaction.GoesBefore(held) : request.Position.Since <= held.Priority)
        && !PlantedBug.Is(BugWoundsNone);
}
