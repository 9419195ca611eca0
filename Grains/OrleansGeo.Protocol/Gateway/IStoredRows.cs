using OrleansGeo.Transactions;

namespace OrleansGeo.Protocol;

/// <summary>
/// A snapshot of a replica's rows for one scan. It can be read on any thread, while the replica is written, split or removed. A scan for
/// changes has only the newest version of each changed row.
/// </summary>
internal interface IStoredRows : IDisposable
{
    /// <summary>The keys that are not read yet. They end with the scan or with the range.</summary>
    KeySpan Unread { get; }

    /// <summary>Visits the next rows, for some tens of microseconds. False if storage has failed, possibly after some rows.</summary>
    bool TryVisitSome(MvccRowVisitor visit);
}
