using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;

namespace OrleansGeo.Hosting;

/// <summary>Passes messages and calls between the hosts of one process. They arrive immediately.</summary>
internal class InProcessCarrier : IPeerCarrier
{
    /// <summary>The hosts that can be reached, by the names of their nodes.</summary>
    public ConcurrentDictionary<string, NodeHost> Hosts { get; } = new(StringComparer.Ordinal);

    public bool TryCarry(NodeRecord to, Lane lane, byte[] envelope, [NotNullWhen(true)] out Task? carried)
    {
        carried = Hosts.GetValueOrDefault(to.Name)?.TakeAsync(lane, envelope);
        return carried is not null;
    }

    public bool TryAsk(
        NodeRecord to, RangeId range, RequestKind kind, byte[] request, CancellationToken cancellation,
        [NotNullWhen(true)] out Task<byte[]>? answer)
    {
        answer = Hosts.GetValueOrDefault(to.Name) is { } host ? AskAsync(host, request, cancellation) : null;
        return answer is not null;
    }

    protected virtual Task<byte[]> AskAsync(NodeHost host, byte[] request, CancellationToken cancellation) =>
        host.AnswerAsync(request, cancellation);
}
