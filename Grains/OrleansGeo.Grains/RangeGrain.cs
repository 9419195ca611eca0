using Orleans.Concurrency;
using Orleans.GrainDirectory;
using Orleans.Runtime;
using OrleansGeo.GrainInterfaces;

namespace OrleansGeo.Grains;

/// <summary>
/// Forwards requests to this node's replica of a range. It has no state, so several activations behave like one. The engine decides whether
/// the replica exists, leads and may answer.
/// </summary>
[OnNode]
[Reentrant]
[KeepAlive]
[GrainDirectory(NoDirectory.Name)]
internal sealed class RangeGrain(ILocalSiloDetails silo, LocalNode node) : Grain, IRangeGrain
{
    /// <summary>
    /// Rejects a key with the name of another node: a caller with an outdated address must not get a response from the wrong node.
    /// </summary>
    public override Task OnActivateAsync(CancellationToken cancellationToken)
    {
        var key = this.GetPrimaryKeyString();
        return RangeGrainKey.NodeOf(key) == silo.Name
            ? Task.CompletedTask
            : throw new InvalidOperationException($"the range grain {key} does not belong to node {silo.Name}");
    }

    public async Task<Immutable<byte[]>> AskAsync(Immutable<byte[]> request, CancellationToken cancellation) =>
        new(await node.Host.AnswerAsync(request.Value, cancellation));
}
