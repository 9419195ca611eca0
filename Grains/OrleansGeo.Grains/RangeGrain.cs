using Orleans.Concurrency;
using Orleans.GrainDirectory;
using Orleans.Runtime;
using OrleansGeo.GrainInterfaces;
using OrleansGeo.Hosting;
using OrleansGeo.Ranges;

namespace OrleansGeo.Grains;

/// <summary>
/// The entrance of this node's replica of a range. The replicas of a node share one thread and one sync of the disk, so the grain passes
/// each call to that thread.
/// <para>
/// A write continues in <see cref="PeerAnswers"/>, and reaches its <see cref="RangeReplica"/>. <see cref="RequestRouter"/> checks the
/// lease, <see cref="RequestSequencer"/> orders the write with other requests for its keys, and <see cref="WriteEvaluator"/> checks its
/// conditions. <see cref="Proposals"/> sends it to the voters. When a majority has it on disk, <see cref="EntryApplier"/> applies it, and
/// the call returns.
/// </para>
/// </summary>
[OnNode]
[Reentrant]
[KeepAlive]
[GrainDirectory(NoDirectory.Name)]
internal sealed class RangeGrain(ILocalSiloDetails silo, LocalNode node) : GrainOnNode(silo, node), IRangeGrain
{
    public Task<Immutable<byte[]>> WriteAsync(Immutable<byte[]> request, CancellationToken cancellation) =>
        AnswerAsync(request, cancellation);

    public Task<Immutable<byte[]>> TransactAsync(Immutable<byte[]> request, CancellationToken cancellation) =>
        AnswerAsync(request, cancellation);

    public Task<Immutable<byte[]>> SplitAsync(Immutable<byte[]> request, CancellationToken cancellation) =>
        AnswerAsync(request, cancellation);

    public Task<Immutable<byte[]>> MergeAsync(Immutable<byte[]> request, CancellationToken cancellation) =>
        AnswerAsync(request, cancellation);

    public Task<Immutable<byte[]>> TransferLeaseAsync(Immutable<byte[]> request, CancellationToken cancellation) =>
        AnswerAsync(request, cancellation);

    public Task<Immutable<byte[]>> ReconfigureAsync(Immutable<byte[]> request, CancellationToken cancellation) =>
        AnswerAsync(request, cancellation);

    public Task<Immutable<byte[]>> ChangeSchemaAsync(Immutable<byte[]> request, CancellationToken cancellation) =>
        AnswerAsync(request, cancellation);

    public Task<Immutable<byte[]>> AskAsync(Immutable<byte[]> request, CancellationToken cancellation) =>
        AnswerAsync(request, cancellation);
}
