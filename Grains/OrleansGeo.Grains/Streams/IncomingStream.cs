using System.IO.Pipelines;
using OrleansGeo.GrainInterfaces.Streams;
using OrleansGeo.Hosting;
using OrleansGeo.Primitives;

namespace OrleansGeo.Grains;

/// <summary>Gives the frames of a stream to this node, and sends its responses.</summary>
internal abstract class IncomingStream : IFrameReceiver
{
    /// <summary>The maximum number of requests of a client's stream that are executed at the same time. Further ones are refused.</summary>
    public const int ClientRequestsMax = 10_000;

    private readonly Dictionary<long, CancellationTokenSource> _requests = [];
    private readonly TaskCompletionSource _left = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly FrameConnection _connection;
    private readonly Action _flush;
    private bool _mustFlush;

    protected IncomingStream(NodeHost node, IDuplexPipe transport)
    {
        Node = node;
        _connection = new(transport, this);
        _flush = Flush;
    }

    protected NodeHost Node { get; }

    /// <summary>The maximum number of requests that are executed at the same time.</summary>
    protected abstract int RequestsMax { get; }

    /// <summary>Null if the peer limits the memory of its requests.</summary>
    protected virtual StreamMemory? Memory => null;

    /// <summary>Completes when the peer of a draining node sends no more requests.</summary>
    public Task Left => _left.Task;

    /// <summary>Runs the stream until it ends, or the node stops. Tells the peer when the node begins to drain.</summary>
    public async Task RunAsync(CancellationToken draining)
    {
        using var stopped = Node.Stopped.UnsafeRegister(static connection => ((FrameConnection)connection!).Close(), _connection);
        using var leaving = draining.UnsafeRegister(
            static stream => ((IncomingStream)stream!).Post(() => ((IncomingStream)stream).Respond(FrameKind.Leaving, 0, [])), this);
        await _connection.RunAsync();
    }

    void IFrameReceiver.Receive(FrameKind kind, long id, ReadOnlySpan<byte> payload)
    {
        switch (kind)
        {
            case FrameKind.Content:
                Process(payload);
                break;
            case FrameKind.Request when _left.Task.IsCompleted:
                Post(() => Respond(FrameKind.Refused, id, []));
                break;
            case FrameKind.Request:
                Execute(id, payload);
                break;
            case FrameKind.Left:
                _left.TrySetResult();
                break;
            case FrameKind.Confirm:
                // When the node runs this, it has processed everything before.
                Post(() => Respond(FrameKind.Confirmed, id, []));
                break;
            case FrameKind.Cancel:
                Find(id)?.Cancel();
                break;
            default:
                throw new InvalidDataException($"a frame of the kind {kind} from the side that opened the stream");
        }
    }

    void IFrameReceiver.Sent() => Memory?.CountUnsent(_connection);

    void IFrameReceiver.Ended()
    {
        _left.TrySetResult();
        Memory?.CountUnsent(_connection);
        CancellationTokenSource[] requests;
        lock (_requests)
        {
            requests = [.. _requests.Values];
            Memory?.EndAll();
        }

        foreach (var request in requests)
        {
            request.Cancel();
        }
    }

    /// <summary>Runs work on the scheduler that processes the frames of this stream.</summary>
    protected abstract void Post(Action work);

    /// <summary>Processes content that needs no response.</summary>
    protected abstract void Process(ReadOnlySpan<byte> content);

    /// <summary>
    /// Executes a request. Calls back on the scheduler of <see cref="Post"/> with the response, or with null if it is not known
    /// whether the request was executed.
    /// </summary>
    /// <exception cref="CodecException">The request cannot be read.</exception>
    protected abstract void Execute(ReadOnlySpan<byte> request, Action<byte[]?> answered, CancellationToken cancellation);

    private void Execute(long id, ReadOnlySpan<byte> request)
    {
        var (cancellation, bytes) = (new CancellationTokenSource(), request.Length);
        lock (_requests)
        {
            if (_requests.Count >= RequestsMax || Memory?.TryBegin(bytes) == false)
            {
                Post(() => Respond(FrameKind.Busy, id, []));
                return;
            }

            _requests.Add(id, cancellation);
        }

        try
        {
            Execute(
                request,
                response => End(
                    response is { Length: <= FrameConnection.PayloadBytesMax } ? FrameKind.Response : FrameKind.NoResponse, response),
                cancellation.Token);
        }
        catch (CodecException)
        {
            Post(() => End(FrameKind.Refused, []));
        }

        void End(FrameKind kind, ReadOnlySpan<byte> response)
        {
            lock (_requests)
            {
                _requests.Remove(id);
                Memory?.End(bytes);
            }

            Respond(kind, id, kind == FrameKind.Response ? response : []);
        }
    }

    private CancellationTokenSource? Find(long id)
    {
        lock (_requests)
        {
            return _requests.GetValueOrDefault(id);
        }
    }

    // Called on the scheduler of Post. The responses of one of its rounds leave together.
    private void Respond(FrameKind kind, long id, ReadOnlySpan<byte> payload)
    {
        _connection.Write(kind, id, payload);
        if (!_mustFlush)
        {
            _mustFlush = true;
            Post(_flush);
        }
    }

    private void Flush()
    {
        _mustFlush = false;
        _connection.Flush();
        Memory?.CountUnsent(_connection);
    }
}

/// <summary>A stream from another node.</summary>
internal sealed class IncomingPeerStream(NodeHost node, StreamChannel channel, IDuplexPipe transport) : IncomingStream(node, transport)
{
    // The other node limits the bytes of its requests.
    protected override int RequestsMax => int.MaxValue;

    protected override void Post(Action work) => Node.Post(work);

    protected override void Process(ReadOnlySpan<byte> content) => Node.Receive((Lane)channel, content);

    protected override void Execute(ReadOnlySpan<byte> request, Action<byte[]?> answered, CancellationToken cancellation) =>
        Node.Answer(request, answered, cancellation);
}

/// <summary>A stream from a client, with requests to the store.</summary>
internal sealed class IncomingClientStream(NodeHost node, IDuplexPipe transport, StreamCaller caller) : IncomingStream(node, transport)
{
    protected override int RequestsMax => ClientRequestsMax;

    protected override StreamMemory? Memory { get; } = node.Memory is { } memory ? new(memory, caller) : null;

    protected override void Post(Action work) => Node.PostToGateway(work);

    protected override void Process(ReadOnlySpan<byte> content) => throw new InvalidDataException("a client sends only requests");

    protected override void Execute(ReadOnlySpan<byte> request, Action<byte[]?> answered, CancellationToken cancellation) =>
        Node.AnswerClient(request, caller, answered, cancellation);
}
