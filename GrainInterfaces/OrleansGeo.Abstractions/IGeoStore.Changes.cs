using OrleansGeo.Requests;

namespace OrleansGeo;

public partial interface IGeoStore
{
    /// <summary>
    /// Returns the next page of a change feed. The node keeps no state for a feed. A reader that is up to date gets its answer after about
    /// 200 ms, so it can ask again at once. Fails with <see cref="GeoErrorKind.TooOld"/> if the changes are no longer kept.
    /// </summary>
    Task<GeoResult<ChangePage>> ReadChangesAsync(ChangeRequest request, RequestOptions options, CancellationToken cancellation) =>
        AskAsync(new ReadChanges(request), options, cancellation);
}
