using Orleans.Concurrency;
using Orleans.GrainDirectory;
using Orleans.Runtime;
using OrleansGeo.GrainInterfaces;
using OrleansGeo.Localities;

namespace OrleansGeo.Grains;

/// <summary>
/// Executes a whole request in the region of its rows, so that it crosses the wide-area network once. <see cref="RequestHomes"/> on the
/// called node chooses this grain, and <see cref="OrleansGeo.Hosting.ForwardedRequest"/> does the work here.
/// </summary>
[OnNode]
[Reentrant]
[KeepAlive]
[GrainDirectory(NoDirectory.Name)]
internal sealed class HomeLocalityGrain(ILocalSiloDetails silo, LocalNode node) : GrainOnNode(silo, node), IHomeLocalityGrain
{
    public Task<Immutable<byte[]>> ExecuteAsync(Immutable<byte[]> request, CancellationToken cancellation) =>
        AnswerAsync(request, cancellation);
}
