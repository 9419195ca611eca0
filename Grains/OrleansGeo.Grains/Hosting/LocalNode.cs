using System.Collections.Concurrent;
using Orleans.Concurrency;
using OrleansGeo.Hosting;
using OrleansGeo.Wire;

namespace OrleansGeo.Grains;

/// <summary>The node of this silo while it runs.</summary>
internal sealed class LocalNode : IDisposable
{
    private readonly CancellationTokenSource _draining = new();
    private volatile NodeHost? _host;

    public LocalNode() => Draining = _draining.Token;

    /// <summary>The node; null while it does not run.</summary>
    public NodeHost? Running => _host;

    /// <summary>The node.</summary>
    /// <exception cref="NodeNotRunningException">The node does not run.</exception>
    public NodeHost Host => _host ?? throw new NodeNotRunningException();

    /// <summary>Cancelled when the node begins to drain, because its silo will stop.</summary>
    internal CancellationToken Draining { get; }

    public void Dispose() => _draining.Dispose();

    internal void BeginDrain() => _draining.Cancel();

    /// <summary>The streams of clients.</summary>
    internal ConcurrentDictionary<IncomingStream, bool> Clients { get; } = new();

    internal void Begin(NodeHost host) => _host = host;

    internal NodeHost? End() => Interlocked.Exchange(ref _host, null);

    internal async Task<Immutable<byte[]>> AnswerAsync(StoreArea area, Immutable<byte[]> request, CancellationToken cancellation) =>
        new(await StoreWire.AnswerAsync(Host.Store, area, request.Value, cancellation));
}

/// <summary>The node of this silo does not run yet, or has stopped.</summary>
[GenerateSerializer]
[Alias("geo.NodeNotRunningException")]
public sealed class NodeNotRunningException() : Exception("The node of this silo is not running.");
