using Orleans.Concurrency;
using OrleansGeo.GrainInterfaces;
using OrleansGeo.Localities;
using OrleansGeo.Wire;

namespace OrleansGeo.Grains;

/// <summary>
/// Handles requests for a table or database on the silo that was called. It has no state.
/// <para>
/// A write continues in <see cref="RowWrites"/>, which selects the rules of the table's locality. <see cref="RangeRequestSender"/> then
/// calls the <see cref="RangeGrain"/> of the leaseholder. If a request has several steps and its rows are in another region, it is
/// forwarded to the <see cref="HomeLocalityGrain"/> there.
/// </para>
/// </summary>
[StatelessWorker]
[Reentrant]
internal sealed class LocalityGrain(LocalNode node) : Grain, ILocalityGrain
{
    public Task<Immutable<byte[]>> ReadAsync(Immutable<byte[]> request, CancellationToken cancellation) =>
        node.AnswerAsync(StoreArea.Read, request, cancellation);

    public Task<Immutable<byte[]>> WriteAsync(Immutable<byte[]> request, CancellationToken cancellation) =>
        node.AnswerAsync(StoreArea.Write, request, cancellation);

    public Task<Immutable<byte[]>> CatalogAsync(Immutable<byte[]> request, CancellationToken cancellation) =>
        node.AnswerAsync(StoreArea.Catalog, request, cancellation);
}

/// <summary>Handles requests about the cluster on the silo that was called. It has no state.</summary>
[StatelessWorker]
[Reentrant]
internal sealed class ClusterGrain(LocalNode node) : Grain, IClusterGrain
{
    public Task<Immutable<byte[]>> AskAsync(Immutable<byte[]> request, CancellationToken cancellation) =>
        node.AnswerAsync(StoreArea.Cluster, request, cancellation);
}
