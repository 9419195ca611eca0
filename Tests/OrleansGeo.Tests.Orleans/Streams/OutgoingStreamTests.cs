using System.IO.Pipelines;
using System.Net;
using System.Net.Sockets;
using System.Threading.Channels;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.DependencyInjection;
using OrleansGeo.GrainInterfaces.Streams;

namespace OrleansGeo.Tests.Orleans.Streams;

/// <summary>Streams to a peer that answers only what the test tells it to.</summary>
public sealed class OutgoingStreamTests : IAsyncDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly ServiceProvider _services = new ServiceCollection().BuildServiceProvider();
    private readonly CancellationTokenSource _lifetime = new();

    public OutgoingStreamTests() => _listener.Start();

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public async ValueTask DisposeAsync()
    {
        await _lifetime.CancelAsync();
        _listener.Dispose();
        await _services.DisposeAsync();
        _lifetime.Dispose();
    }

    [Fact]
    public async Task Responses_reach_their_requests_in_any_order()
    {
        var (stream, peer) = await OpenAsync();
        var first = stream.AskAsync([1], Cancellation);
        var second = stream.AskAsync([2], Cancellation);
        var third = stream.AskAsync([3], Cancellation);
        stream.Flush();
        var asked = new[] { await peer.NextAsync(), await peer.NextAsync(), await peer.NextAsync() };
        Assert.All(asked, static frame => Assert.Equal(FrameKind.Request, frame.Kind));
        peer.Send(FrameKind.Response, asked[1].Id, 20);
        Assert.Equal([20], await second);
        Assert.False(first.IsCompleted);
        peer.Send(FrameKind.Response, asked[0].Id, 10);
        Assert.Equal([10], await first);
        peer.Send(FrameKind.NoResponse, asked[2].Id);
        await Assert.ThrowsAsync<IOException>(() => third);
    }

    [Fact]
    public async Task Only_a_request_that_is_alone_is_sent_by_its_caller()
    {
        var writer = new WatchedWriter();
        var (stream, peer) = await OpenAsync(connection => connection.Use(next => context =>
        {
            writer.Inner = context.Transport.Output;
            context.Transport = new Transport(context.Transport.Input, writer);
            return next(context);
        }));

        var (first, isSent) = Ask();
        Assert.True(isSent);
        (var second, isSent) = Ask();
        Assert.False(isSent);
        foreach (var asked in new[] { await peer.NextAsync(), await peer.NextAsync() })
        {
            peer.Send(FrameKind.Response, asked.Id, 1);
        }

        await Task.WhenAll(first, second);
        Assert.True(stream.IsIdle);

        (Task Response, bool IsSent) Ask()
        {
            var before = WatchedWriter.FlushesOfThread;
            var response = stream.AskAsync([1], Cancellation);
            stream.FlushShared();
            return (response, WatchedWriter.FlushesOfThread > before);
        }
    }

    [Fact]
    public async Task Cancelled_request_is_cancelled_at_the_peer()
    {
        var (stream, peer) = await OpenAsync();
        using var cancellation = new CancellationTokenSource();
        var request = stream.AskAsync([1], cancellation.Token);
        stream.Flush();
        var asked = await peer.NextAsync();
        await cancellation.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => request);
        Assert.Equal((FrameKind.Cancel, asked.Id), await peer.NextAsync());
    }

    [Fact]
    public async Task End_of_the_stream_fails_all_that_waits_and_all_later_requests()
    {
        var (stream, peer) = await OpenAsync();
        var request = stream.AskAsync([1], Cancellation);
        var confirmation = stream.ConfirmAsync();
        await peer.NextAsync();
        peer.Connection.Close();
        await Assert.ThrowsAsync<IOException>(() => request);
        await Assert.ThrowsAsync<IOException>(() => confirmation);
        await Assert.ThrowsAsync<IOException>(() => stream.AskAsync([2], Cancellation));
        Assert.True(stream.IsClosed);
    }

    [Fact]
    public async Task Request_that_is_too_long_is_refused_and_not_waited_for()
    {
        var (stream, _) = await OpenAsync();
        await Assert.ThrowsAsync<ArgumentException>(() => stream.AskAsync(new byte[FrameConnection.PayloadBytesMax + 1], Cancellation));
        Assert.True(stream.IsIdle);
    }

    [Fact]
    public async Task Stream_whose_peer_is_silent_is_closed()
    {
        var (stream, peer) = await OpenAsync();
        stream.Check();

        // Nothing was sent, so no response is missing.
        for (var i = 0; i < 2 * OutgoingStream.SilentChecksMax; i++)
        {
            stream.Check();
        }

        // The first check after a message asks for a confirmation.
        stream.Send([1]);
        stream.Flush();
        Assert.Equal(FrameKind.Content, (await peer.NextAsync()).Kind);
        stream.Check();
        var ask = await peer.NextAsync();
        Assert.Equal(FrameKind.Confirm, ask.Kind);
        for (var i = 1; i < OutgoingStream.SilentChecksMax; i++)
        {
            stream.Check();
            Assert.False(stream.IsClosed);
        }

        stream.Check();
        Assert.True(stream.IsClosed);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Stream_stays_open_while_a_long_frame_is_arriving_at_either_end(bool isAtPeer)
    {
        var (stream, peer) = await OpenAsync();
        IFrameReceiver receiver = stream;
        stream.Send([1]);
        for (var i = 0; i < 2 * OutgoingStream.SilentChecksMax; i++)
        {
            if (isAtPeer)
            {
                receiver.Receive(FrameKind.Receiving, 0, []);
            }
            else
            {
                receiver.ReceivingPart(peer.Connection);
            }

            stream.Check();
            Assert.False(stream.IsClosed);
        }
    }

    [Fact]
    public async Task Stream_to_a_leaving_peer_is_left_but_gets_its_responses()
    {
        var (stream, peer) = await OpenAsync();
        var request = stream.AskAsync([1], Cancellation);
        stream.Flush();
        var asked = await peer.NextAsync();
        peer.Send(FrameKind.Leaving, 0);
        Assert.Equal((FrameKind.Left, 0), await peer.NextAsync());
        Assert.True(stream.IsLeaving);
        peer.Send(FrameKind.Response, asked.Id, 1);
        Assert.Equal([1], await request);

        var late = stream.AskAsync([2], Cancellation);
        stream.Flush();
        peer.Send(FrameKind.Refused, (await peer.NextAsync()).Id);
        await Assert.ThrowsAsync<RequestRefusedException>(() => late);
    }

    [Fact]
    public async Task Peer_that_does_not_accept_the_stream_is_an_error()
    {
        var opening = OutgoingStream.OpenAsync(Dialer(), (IPEndPoint)_listener.LocalEndpoint, new("c", "n1", 1), Cancellation);
        using (var socket = await _listener.AcceptSocketAsync(Cancellation))
        {
            await socket.ReceiveAsync(new byte[100], Cancellation);
        }

        await Assert.ThrowsAsync<IOException>(() => opening);
    }

    [Fact]
    public async Task Middleware_can_abort_a_connection_during_and_after_its_use()
    {
        var opened = new TaskCompletionSource<ConnectionContext>();
        var ended = new TaskCompletionSource();
        var (stream, _) = await OpenAsync(connection => connection.Use(next => async context =>
        {
            opened.SetResult(context);
            await next(context);
            ended.SetResult();
        }));
        var request = stream.AskAsync([1], Cancellation);
        (await opened.Task).Abort();
        await Assert.ThrowsAsync<IOException>(() => request);
        await ended.Task;
        (await opened.Task).Abort();
    }

    private StreamDialer Dialer(Action<IConnectionBuilder>? configure = null) =>
        new(_services, configure ?? (static _ => { }), _lifetime.Token);

    private async Task<(OutgoingStream Stream, Peer Peer)> OpenAsync(Action<IConnectionBuilder>? configure = null)
    {
        var greeting = new StreamGreeting("cluster", "n1", 1);
        var opening = OutgoingStream.OpenAsync(
            Dialer(configure), (IPEndPoint)_listener.LocalEndpoint, greeting, Cancellation);
        var socket = await _listener.AcceptSocketAsync(Cancellation);
        var wire = new NetworkStream(socket, ownsSocket: true);
        var transport = new Transport(PipeReader.Create(wire), PipeWriter.Create(wire));
        Assert.Equal(greeting, await StreamGreeting.ReceiveAsync(transport.Input, Cancellation));
        await StreamGreeting.AcceptAsync(transport.Output, "n1", Cancellation);
        var stream = await opening;
        Assert.Equal("n1", stream.Silo);
        return (stream, new(transport, wire));
    }

    private sealed record Transport(PipeReader Input, PipeWriter Output) : IDuplexPipe;

    private sealed class WatchedWriter : PipeWriter
    {
        [field: ThreadStatic]
        public static int FlushesOfThread { get; private set; }

        public PipeWriter Inner { get; set; } = null!;

        public override ValueTask<FlushResult> FlushAsync(CancellationToken cancellationToken = default)
        {
            FlushesOfThread++;
            return Inner.FlushAsync(cancellationToken);
        }

        public override void Advance(int bytes) => Inner.Advance(bytes);

        public override void CancelPendingFlush() => Inner.CancelPendingFlush();

        public override void Complete(Exception? exception = null) => Inner.Complete(exception);

        public override Memory<byte> GetMemory(int sizeHint = 0) => Inner.GetMemory(sizeHint);

        public override Span<byte> GetSpan(int sizeHint = 0) => Inner.GetSpan(sizeHint);
    }

    private sealed class Peer : IFrameReceiver
    {
        private readonly Channel<(FrameKind, long)> _frames = Channel.CreateUnbounded<(FrameKind, long)>();
        private readonly NetworkStream _wire;

        public Peer(IDuplexPipe transport, NetworkStream wire)
        {
            _wire = wire;
            Connection = new(transport, this);
            _ = Connection.RunAsync();
        }

        public FrameConnection Connection { get; }

        public async Task<(FrameKind Kind, long Id)> NextAsync() => await _frames.Reader.ReadAsync(Cancellation);

        public void Send(FrameKind kind, long id, params byte[] payload)
        {
            Connection.Write(kind, id, payload);
            Connection.Flush();
        }

        public void Receive(FrameKind kind, long id, ReadOnlySpan<byte> payload) => _frames.Writer.TryWrite((kind, id));

        public void Ended() => _wire.Dispose();
    }
}
