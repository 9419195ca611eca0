using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Runtime;
using Orleans.Runtime.MembershipService.SiloMetadata;
using OrleansGeo.GrainInterfaces.Streams;
using OrleansGeo.Hosting;
using OrleansGeo.Primitives;

namespace OrleansGeo.Grains;

/// <summary>
/// Sends the engine's messages and reads over streams: one stream for each node and <see cref="StreamChannel"/>, on the silo's own port.
/// Orleans carries them until a stream is open, and for silos without streams. Requests that change a range always go to its grain. Called
/// only on the node's scheduler.
/// </summary>
internal sealed class PeerStreams : IPeerCarrier, IDisposable
{
    /// <summary>The silo label that says that a silo accepts streams.</summary>
    public const string Label = "orleansgeo.streams";

    private static readonly TimeSpan s_openTimeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan s_checkInterval = TimeSpan.FromSeconds(2);
    private readonly ConcurrentDictionary<(string Node, StreamChannel Channel), Peer> _peers = new();
    private readonly HashSet<OutgoingStream> _written = [];
    private readonly PeerCarrier _orleans;
    private readonly SiloDirectory _silos;
    private readonly ISiloMetadataCache _labels;
    private readonly PeerLimits _limits;
    private readonly StreamDialer _dialer;
    private readonly string _clusterId;
    private readonly CancellationTokenSource _ended = new();
    private readonly ITimer _checks;

    public PeerStreams(
        PeerCarrier orleans, SiloDirectory silos, ISiloMetadataCache labels, GeoNodeOptions options,
        IOptions<SiloConnectionOptions> connections, IOptions<ClusterOptions> cluster, IServiceProvider services)
    {
        (_orleans, _silos, _labels, _limits, _clusterId) = (orleans, silos, labels, options.Limits, cluster.Value.ClusterId);
        _dialer = new(
            services, ((SiloConnectionOptions.ISiloConnectionBuilderOptions)connections.Value).ConfigureSiloOutboundBuilder,
            _ended.Token);
        _checks = TimeProvider.System.CreateTimer(static peers => ((PeerStreams)peers!).Check(), this, s_checkInterval, s_checkInterval);
    }

    public bool ReachesOwnNode => _orleans.ReachesOwnNode;

    public bool TryCarry(NodeRecord to, Lane lane, byte[] envelope, [NotNullWhen(true)] out Task? carried)
    {
        if (Find(to.Name, ChannelOf(lane)) is not { } stream)
        {
            return _orleans.TryCarry(to, lane, envelope, out carried);
        }

        stream.Send(envelope);
        if (lane == Lane.Bulk)
        {
            carried = stream.ConfirmAsync();
            return true;
        }

        stream.Flush();
        carried = Task.CompletedTask;
        return true;
    }

    public bool TryConfirm(NodeRecord to, Lane lane, byte[] empty, [NotNullWhen(true)] out Task? confirmed)
    {
        if (Find(to.Name, ChannelOf(lane)) is not { } stream)
        {
            return _orleans.TryConfirm(to, lane, empty, out confirmed);
        }

        confirmed = stream.ConfirmAsync();
        return true;
    }

    public bool TryAsk(
        NodeRecord to, RangeId range, RequestKind kind, byte[] request, CancellationToken cancellation,
        [NotNullWhen(true)] out Task<byte[]>? answer)
    {
        if (kind != RequestKind.Other || Find(to.Name, StreamChannel.Requests) is not { } stream)
        {
            return _orleans.TryAsk(to, range, kind, request, cancellation, out answer);
        }

        if (stream.UnsentBytes > _limits.RequestBytesMax)
        {
            answer = null;
            return false;
        }

        answer = stream.AskAsync(request, cancellation);
        if (_written.Add(stream) && _written.Count == 1)
        {
            _ = FlushAfterTurnAsync();
        }

        return true;
    }

    /// <summary>Returns whether a stream of this channel is open to any node.</summary>
    internal bool IsOpen(StreamChannel channel) =>
        _peers.Any(peer => peer.Key.Channel == channel && peer.Value.Stream is { IsClosed: false });

    /// <summary>Closes the streams.</summary>
    public void Dispose()
    {
        _checks.Dispose();
        _ended.Cancel();
    }

    private void Check()
    {
        foreach (var peer in _peers.Values)
        {
            peer.Stream?.Check();
        }
    }

    private static StreamChannel ChannelOf(Lane lane) => lane switch
    {
        Lane.Liveness => StreamChannel.Liveness,
        Lane.Bulk => StreamChannel.Bulk,
        _ => StreamChannel.Normal,
    };

    // The requests of one turn of the node leave together.
    private async Task FlushAfterTurnAsync()
    {
        await Task.Yield();
        foreach (var stream in _written)
        {
            stream.Flush();
        }

        _written.Clear();
    }

    // Returns an open stream. If there is none, opens one for later calls.
    private OutgoingStream? Find(string node, StreamChannel channel)
    {
        var peer = _peers.GetOrAdd((node, channel), static _ => new());
        if (peer.Stream is { IsClosed: false } stream && peer.Silo!.Equals(_silos.Find(node)))
        {
            return stream;
        }

        if (!peer.IsOpening)
        {
            _ = OpenAsync(peer, node, channel);
        }

        return null;
    }

    private async Task OpenAsync(Peer peer, string node, StreamChannel channel)
    {
        peer.Stream?.Close();
        (peer.Stream, peer.Silo) = (null, _silos.Find(node));
        if (peer.Silo is not { } silo || !_labels.GetSiloMetadata(silo).Metadata.ContainsKey(Label))
        {
            return;
        }

        peer.IsOpening = true;
        try
        {
            using var timeout = new CancellationTokenSource(s_openTimeout);
            peer.Stream = await OutgoingStream.OpenAsync(
                _dialer, silo.Endpoint, new(_clusterId, NodeNames.SiloOf(node), (byte)channel), timeout.Token);
            peer.IsOpening = false;
        }
        catch (IOException)
        {
            // Do not try again immediately. Until then, Orleans carries the messages.
            await Task.Delay(s_openTimeout, TimeProvider.System);
            peer.IsOpening = false;
        }
    }

    private sealed class Peer
    {
        public SiloAddress? Silo { get; set; }

        /// <summary>Read by other threads too.</summary>
        public volatile OutgoingStream? Stream;

        public bool IsOpening { get; set; }
    }
}
