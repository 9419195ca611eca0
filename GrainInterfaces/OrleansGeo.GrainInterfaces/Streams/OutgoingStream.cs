using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Net;

namespace OrleansGeo.GrainInterfaces.Streams;

/// <summary>
/// A stream that this process opened: it sends content and requests, and receives confirmations and responses. When it ends, everything
/// that still waits fails with an <see cref="IOException"/>. Methods can be called from any thread.
/// </summary>
public sealed class OutgoingStream : IFrameReceiver
{
    /// <summary>A stream that waits for a frame of the peer is closed after this many calls of <see cref="Check"/>.</summary>
    public const int SilentChecksMax = 3;

    private readonly ConcurrentDictionary<long, Waiting> _waiting = new();
    private FrameConnection _connection = null!;
    private volatile bool _hasEnded;
    private volatile bool _isLeaving;
    private long _lastId;
    private int _waitingCount; // The count of the dictionary takes all its locks.
    private bool _hasSent;
    private bool _hasReceived;
    private int _silentChecks;
    private Task _probe = Task.CompletedTask;

    private OutgoingStream()
    {
    }

    /// <summary>The name of the silo at the other end.</summary>
    public string Silo { get; private set; } = "";

    /// <summary>Whether the stream has ended.</summary>
    public bool IsClosed => _connection.IsClosed;

    /// <summary>Whether the peer will stop. It refuses further requests, and still responds to earlier ones.</summary>
    public bool IsLeaving => _isLeaving;

    /// <summary>Opens a stream to a silo.</summary>
    /// <exception cref="IOException">The silo cannot be reached, or does not accept the stream.</exception>
    public static async Task<OutgoingStream> OpenAsync(
        StreamDialer dialer, IPEndPoint silo, StreamGreeting greeting, CancellationToken cancellation)
    {
        var stream = new OutgoingStream();
        (_, stream.Silo) = await dialer.OpenAsync(silo, greeting, stream, cancellation).ConfigureAwait(false);
        return stream;
    }

    /// <summary>The bytes that the connection has not taken yet.</summary>
    public long UnsentBytes => _connection.UnsentBytes;

    /// <summary>
    /// Sends content with the next <see cref="Flush"/> or <see cref="ConfirmAsync"/>. Callers limit how much they send without a
    /// confirmation.
    /// </summary>
    public void Send(ReadOnlySpan<byte> content) => Write(FrameKind.Content, 0, content);

    /// <summary>Completes when the peer has processed everything that was sent before.</summary>
    public Task ConfirmAsync()
    {
        var confirmed = Ask(FrameKind.Confirm, []);
        _connection.Flush();
        return confirmed.Task;
    }

    /// <summary>
    /// Sends a request with the next <see cref="Flush"/> and returns the response. If the task fails, it is not known whether the request
    /// was executed, except with a <see cref="RequestRefusedException"/>.
    /// </summary>
    public Task<byte[]> AskAsync(ReadOnlySpan<byte> request, CancellationToken cancellation)
    {
        var waiting = Ask(FrameKind.Request, request);
        if (cancellation.CanBeCanceled)
        {
            waiting.CancelOn(cancellation);
        }

        return waiting.Task;
    }

    /// <summary>Sends the requests that were written since the last flush.</summary>
    public void Flush() => _connection.Flush();

    /// <summary>
    /// Like <see cref="Flush"/>, for independent callers. A single request is sent immediately. While other requests are in progress,
    /// more are likely to follow, and they share one send.
    /// </summary>
    public void FlushShared()
    {
        if (Volatile.Read(ref _waitingCount) > 1)
        {
            _connection.FlushSoon();
        }
        else
        {
            _connection.Flush();
        }
    }

    /// <summary>
    /// Closes the stream if the peer has not responded for some time, so that a new connection can replace it. Call this regularly.
    /// </summary>
    public void Check()
    {
        if (Interlocked.Exchange(ref _hasReceived, false) || _probe.IsCompleted)
        {
            _silentChecks = 0;
        }
        else if (++_silentChecks >= SilentChecksMax)
        {
            Close();
            return;
        }

        // A request can take long, but the peer confirms immediately.
        if (_probe.IsCompleted && (Interlocked.Exchange(ref _hasSent, false) || !IsIdle))
        {
            _probe = ConfirmAsync();
        }
    }

    /// <summary>Whether no response is missing.</summary>
    public bool IsIdle => Volatile.Read(ref _waitingCount) == 0;

    /// <summary>Ends the stream.</summary>
    public void Close() => _connection.Close();

    void IFrameReceiver.Started(FrameConnection connection) => _connection = connection;

    void IFrameReceiver.Receive(FrameKind kind, long id, ReadOnlySpan<byte> payload)
    {
        Volatile.Write(ref _hasReceived, true);
        if (kind == FrameKind.Leaving)
        {
            _isLeaving = true;
            _connection.Write(FrameKind.Left, 0, []);
            _connection.Flush();
        }
        else if (!TryRemove(id, out var waiting))
        {
            // The caller no longer waits, or the frame only shows that the peer is receiving.
        }
        else if (kind is FrameKind.Response or FrameKind.Confirmed)
        {
            waiting.Respond(payload.ToArray());
        }
        else
        {
            waiting.Fail(kind is FrameKind.Refused or FrameKind.Busy
                ? new RequestRefusedException(kind == FrameKind.Busy)
                : new IOException("the peer does not know the outcome of the request"));
        }
    }

    void IFrameReceiver.ReceivingPart(FrameConnection connection) => Volatile.Write(ref _hasReceived, true);

    void IFrameReceiver.Ended()
    {
        _hasEnded = true;
        FailAll();
    }

    private Waiting Ask(FrameKind kind, ReadOnlySpan<byte> payload)
    {
        FrameConnection.ThrowIfTooLong(payload);
        var waiting = new Waiting(this, Interlocked.Increment(ref _lastId));
        Interlocked.Increment(ref _waitingCount);
        _waiting[waiting.Id] = waiting;
        Write(kind, waiting.Id, payload);

        // If the stream ended before this was added, nothing else would end the wait.
        if (_hasEnded)
        {
            FailAll();
        }

        return waiting;
    }

    private void Write(FrameKind kind, long id, ReadOnlySpan<byte> payload)
    {
        _connection.Write(kind, id, payload);
        if (kind != FrameKind.Confirm)
        {
            Volatile.Write(ref _hasSent, true);
        }
    }

    private bool TryRemove(long id, [NotNullWhen(true)] out Waiting? waiting)
    {
        if (!_waiting.TryRemove(id, out waiting))
        {
            return false;
        }

        Interlocked.Decrement(ref _waitingCount);
        return true;
    }

    private void FailAll()
    {
        foreach (var id in _waiting.Keys)
        {
            if (TryRemove(id, out var waiting))
            {
                waiting.Fail(new IOException("the stream to the peer ended"));
            }
        }
    }

    // A caller that waits for a response.
    private sealed class Waiting(OutgoingStream stream, long id)
        : TaskCompletionSource<byte[]>(TaskCreationOptions.RunContinuationsAsynchronously)
    {
        private CancellationTokenRegistration _cancellation;

        public long Id => id;

        public void CancelOn(CancellationToken cancellation)
        {
            var registration = cancellation.UnsafeRegister(static waiting => ((Waiting)waiting!).Cancel(), this);
            lock (this)
            {
                _cancellation = registration;
            }

            if (Task.IsCompleted)
            {
                registration.Unregister();
            }
        }

        public void Respond(byte[] response)
        {
            TrySetResult(response);
            End();
        }

        public void Fail(Exception reason)
        {
            TrySetException(reason);
            _ = Task.Exception; // A lost message is not an error.
            End();
        }

        private void End()
        {
            lock (this)
            {
                _cancellation.Unregister();
            }
        }

        private void Cancel()
        {
            if (stream.TryRemove(id, out _))
            {
                stream._connection.Write(FrameKind.Cancel, id, []);
                stream._connection.Flush();
                TrySetCanceled(CancellationToken.None);
            }
        }
    }
}

/// <summary>The peer did not execute a request, because it will stop, or cannot read the request, for example as an older build.</summary>
public sealed class RequestRefusedException(bool isBusy) : IOException("the peer refused the request")
{
    /// <summary>Whether too many requests are in progress. A retry after a pause can succeed.</summary>
    public bool IsBusy => isBusy;
}
