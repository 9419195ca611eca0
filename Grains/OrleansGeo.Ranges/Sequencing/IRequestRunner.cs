using OrleansGeo.Transactions;

namespace OrleansGeo.Ranges;

/// <summary>Runs the requests that a <see cref="RequestSequencer"/> lets through.</summary>
internal interface IRequestRunner
{
    /// <summary>Starts a request from its beginning.</summary>
    void Handle(Caller caller, RangeOperation operation);

    /// <summary>The answer to a request that was routed before a merge and must not run; null for all others.</summary>
    RangeOutcome? RefuseOldRoute(LatchedRequest request);

    /// <summary>Runs a request that holds its latches. It holds them until it is finished or released, or waits.</summary>
    void Run(LatchedRequest request);

    /// <summary>Watches a transaction that a request waits for. It must end if it has to give way to that request.</summary>
    void Watch(TransactionTag transaction, bool mustEnd);

    /// <summary>Lets scans pass a transaction that waits for a lock itself, by making it commit after them.</summary>
    void Push(TransactionTag transaction);
}
