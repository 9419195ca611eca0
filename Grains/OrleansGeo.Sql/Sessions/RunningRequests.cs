using OrleansGeo.Requests;
using OrleansGeo.Sql.Running;

namespace OrleansGeo.Sql.Sessions;

/// <summary>The room that a running request of SQL has on its node, until it is disposed. Other requests have the default value.</summary>
/// <param name="Count">Its part of the number of running requests.</param>
/// <param name="Texts">The memory for its syntax trees and plans, or null.</param>
/// <param name="Refusal">The reason why it must not run, or null.</param>
internal readonly record struct RequestPermit(SharedLimit.Share? Count, MemoryShare? Texts, GeoError? Refusal) : IDisposable
{
    public void Dispose()
    {
        Texts?.Dispose();
        Count?.Dispose();
    }
}

/// <summary>Limits the running requests of SQL, by their number and by the size of their texts. Used on the gateway's thread.</summary>
internal sealed class RunningRequests(NodeMemory memory)
{
    private readonly SharedLimit _limit = SharedLimit.OfRequests();

    /// <summary>The error after an allocation has failed. A query reports that itself, so it may have interrupted a commit.</summary>
    public static GeoError OutOfMemory => SqlErrors.WithState(NodeMemory.OutcomeUnknown);

    public RequestPermit Admit(RequestState scope, object request)
    {
        if (TextMemory.Of(request, countsParameters: scope.Options.Source is null) is not { } textBytes)
        {
            return default;
        }

        var count = _limit.Open(scope);
        if (count.Set(1) is { } refusal && !MayHaveLocks(request))
        {
            return new(count, Texts: null, SqlErrors.WithState(refusal));
        }

        var texts = textBytes < MemoryShare.UnitBytes ? null : memory.Open(scope);
        return new(count, texts, texts?.Set(textBytes));
    }

    // The running requests may be waiting for such a transaction.
    private static bool MayHaveLocks(object request) => request switch
    {
        ExecuteSqlBatch batch => MayHaveLocks(batch.Batch.Session),
        DescribeSql describe => MayHaveLocks(describe.Session),
        _ => request is StepSqlBlock { Step.Number: > 0 } or StepSqlBlockWithReads { Step.Number: > 0 },
    };

    private static bool MayHaveLocks(SqlSession session) =>
        session is { Block: { Transaction: not null } or { TableLocks: not null } } or { Link.HasAdvisoryLocks: true };
}
