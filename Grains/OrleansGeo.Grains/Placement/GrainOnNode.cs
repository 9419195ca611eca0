using Orleans.Concurrency;
using Orleans.Runtime;
using OrleansGeo.GrainInterfaces;

namespace OrleansGeo.Grains;

/// <summary>A grain on the silo that its key names. It has no state, so several activations behave like one.</summary>
internal abstract class GrainOnNode(ILocalSiloDetails silo, LocalNode node) : Grain
{
    /// <summary>
    /// Rejects a key with the name of another node: a caller with an outdated address must not get a response from the wrong node.
    /// </summary>
    public override Task OnActivateAsync(CancellationToken cancellationToken)
    {
        var key = this.GetPrimaryKeyString();
        if (RangeGrainKey.NodeOf(key) != silo.Name)
        {
            throw new InvalidOperationException($"the grain {key} does not belong to node {silo.Name}");
        }

        return Task.CompletedTask;
    }

    protected async Task<Immutable<byte[]>> AnswerAsync(Immutable<byte[]> request, CancellationToken cancellation) =>
        new(await node.Host.AnswerAsync(request.Value, cancellation));
}
