using System.Buffers;
using System.Buffers.Binary;
using System.IO.Pipelines;

namespace OrleansGeo.GrainInterfaces.Streams;

/// <summary>The kinds of frames on a stream. The numbers are part of the protocol.</summary>
public enum FrameKind : byte
{
    /// <summary>Content that needs no response.</summary>
    Content = 1,

    /// <summary>Asks for a <see cref="Confirmed"/> when all frames before this one have been processed.</summary>
    Confirm = 2,

    /// <summary>All frames before the <see cref="Confirm"/> with this id have been processed.</summary>
    Confirmed = 3,

    /// <summary>A request, which gets a response with the same id.</summary>
    Request = 4,

    /// <summary>The response to a request.</summary>
    Response = 5,

    /// <summary>The outcome of the request with this id is unknown.</summary>
    NoResponse = 6,

    /// <summary>The sender no longer waits for the response with this id.</summary>
    Cancel = 7,

    /// <summary>
    /// The node that accepted the stream will stop. It waits for a <see cref="Left"/>, and executes all requests before that.
    /// </summary>
    Leaving = 8,

    /// <summary>The peer of a leaving node sends no more requests.</summary>
    Left = 9,

    /// <summary>The request with this id was not executed: it cannot be read, or came after <see cref="Left"/>.</summary>
    Refused = 10,

    /// <summary>The request with this id was not executed, because too many others are in progress.</summary>
    Busy = 11,

    /// <summary>A long frame is still arriving. Only the side that accepted the stream sends it; older builds skip it.</summary>
    Receiving = 12,
}

/// <summary>Receives the frames of a connection, one after the other.</summary>
public interface IFrameReceiver
{
    /// <summary>The connection begins, before its first frame.</summary>
    void Started(FrameConnection connection)
    {
    }

    /// <summary>Processes a frame. The payload is valid only during the call.</summary>
    void Receive(FrameKind kind, long id, ReadOnlySpan<byte> payload);

    /// <summary>
    /// More of a frame has arrived, but not its end. The peer cannot see that, and would give up a slow connection as silent, so tell it.
    /// </summary>
    void ReceivingPart(FrameConnection connection)
    {
        connection.Write(FrameKind.Receiving, 0, []);
        connection.Flush();
    }

    /// <summary>The transport has taken all frames that were written. Called on any thread.</summary>
    void Sent()
    {
    }

    /// <summary>The connection has ended. Called once, after the last frame.</summary>
    void Ended();
}

/// <summary>
/// Exchanges frames over a connection. A frame has the length of its payload (4 bytes), its kind (1), its id (8) and the payload; integers
/// are little endian. Frames that are written while others are being sent leave together. Writing is possible from any thread and never
/// waits: callers limit what they write.
/// </summary>
public sealed class FrameConnection(IDuplexPipe transport, IFrameReceiver receiver)
{
    /// <summary>The maximum length of a payload. A longer one is a protocol error.</summary>
    public const int PayloadBytesMax = 128 << 20;

    private const int HeaderBytes = 13;
    private const int PartBytes = 16 << 10;
    private const int BufferBytesMin = 4 << 10;
    private const int KeptBufferBytesMax = 1 << 20;

    private readonly Lock _gate = new();
    private byte[] _written = [];
    private byte[] _leaving = [];
    private int _count;
    private int _leavingCount;
    private long _partBytes;
    private long _unreadBytes;
    private bool _isSending;
    private volatile bool _isClosed;

    /// <summary>Whether the connection has ended. Frames written then are dropped.</summary>
    public bool IsClosed => _isClosed;

    /// <summary>The bytes of written frames that the connection has not taken yet.</summary>
    public long UnsentBytes
    {
        get
        {
            lock (_gate)
            {
                return (long)_count + _leavingCount;
            }
        }
    }

    /// <summary>Writes a frame. It leaves with the next <see cref="Flush"/>.</summary>
    /// <exception cref="ArgumentException">The payload is longer than <see cref="PayloadBytesMax"/>.</exception>
    public void Write(FrameKind kind, long id, ReadOnlySpan<byte> payload)
    {
        ThrowIfTooLong(payload);
        lock (_gate)
        {
            if (_isClosed)
            {
                return;
            }

            var total = HeaderBytes + payload.Length;
            if (_written.Length - _count < total)
            {
                Array.Resize(ref _written, Math.Max(BufferBytesMin, Math.Max(_written.Length * 2, _count + total)));
            }

            var frame = _written.AsSpan(_count, total);
            BinaryPrimitives.WriteInt32LittleEndian(frame, payload.Length);
            frame[4] = (byte)kind;
            BinaryPrimitives.WriteInt64LittleEndian(frame[5..], id);
            payload.CopyTo(frame[HeaderBytes..]);
            _count += total;
        }
    }

    /// <summary>Checks the length of a payload.</summary>
    /// <exception cref="ArgumentException">It is longer than <see cref="PayloadBytesMax"/>.</exception>
    internal static void ThrowIfTooLong(ReadOnlySpan<byte> payload)
    {
        if (payload.Length > PayloadBytesMax)
        {
            throw new ArgumentException($"a payload has {payload.Length} bytes", nameof(payload));
        }
    }

    /// <summary>Sends the written frames, unless a send is in progress, which then sends them too.</summary>
    public void Flush()
    {
        if (TryBeginSend())
        {
            _ = SendAsync();
        }
    }

    /// <summary>Like <see cref="Flush"/>, but after the work that waits in the thread pool, which may write more frames.</summary>
    public void FlushSoon()
    {
        if (TryBeginSend())
        {
            ThreadPool.UnsafeQueueUserWorkItem(static connection => _ = connection.SendAsync(), this, preferLocal: false);
        }
    }

    /// <summary>Receives frames until the connection ends. Never throws: a broken connection is an end like any other.</summary>
    public async Task RunAsync()
    {
        receiver.Started(this);
        while (!_isClosed)
        {
            try
            {
                await ReceiveAsync().ConfigureAwait(false);
            }
            catch (Exception)
            {
                // The connection broke, or the peer sent something else than frames.
                Close();
            }
        }

        receiver.Ended();
    }

    /// <summary>Ends the connection. <see cref="RunAsync"/> then ends too.</summary>
    public void Close()
    {
        lock (_gate)
        {
            if (_isClosed)
            {
                return;
            }

            _isClosed = true;
            (_written, _count) = ([], 0);
        }

        try
        {
            transport.Output.CancelPendingFlush();
            transport.Input.CancelPendingRead();
        }
        catch (ObjectDisposedException)
        {
            // The connection has already ended.
        }
    }

    private bool TryBeginSend()
    {
        lock (_gate)
        {
            if (_isSending || _count == 0 || _isClosed)
            {
                return false;
            }

            _isSending = true;
            return true;
        }
    }

    private async Task SendAsync()
    {
        try
        {
            while (TakeWritten(out var leaving))
            {
                var sent = await transport.Output.WriteAsync(leaving).ConfigureAwait(false);
                if (sent.IsCanceled || sent.IsCompleted)
                {
                    Close();
                }
            }

            receiver.Sent();
        }
        catch (Exception)
        {
            // The connection broke.
            Close();
        }
    }

    private bool TakeWritten(out ReadOnlyMemory<byte> leaving)
    {
        lock (_gate)
        {
            // A buffer that grew for a large frame is not kept.
            leaving = default;
            _leavingCount = 0;
            if (_leaving.Length > KeptBufferBytesMax)
            {
                _leaving = [];
            }

            if (_count == 0)
            {
                _isSending = false;
                return false;
            }

            (_written, _leaving) = (_leaving, _written);
            (_leavingCount, _count) = (_count, 0);
            leaving = _leaving.AsMemory(0, _leavingCount);
            return true;
        }
    }

    private async ValueTask ReceiveAsync()
    {
        var read = await transport.Input.ReadAsync().ConfigureAwait(false);
        var rest = read.Buffer;
        while (!_isClosed && TryReceive(ref rest))
        {
        }

        (_partBytes, _unreadBytes) = (rest.IsEmpty ? 0 : _partBytes + read.Buffer.Length - _unreadBytes, rest.Length);
        transport.Input.AdvanceTo(rest.Start, rest.End);
        if (_partBytes >= PartBytes)
        {
            _partBytes = 0;
            receiver.ReceivingPart(this);
        }

        if (read.IsCompleted || read.IsCanceled)
        {
            Close();
        }
    }

    private bool TryReceive(ref ReadOnlySequence<byte> rest)
    {
        if (rest.Length < HeaderBytes)
        {
            return false;
        }

        Span<byte> header = stackalloc byte[HeaderBytes];
        rest.Slice(0, HeaderBytes).CopyTo(header);
        var length = BinaryPrimitives.ReadInt32LittleEndian(header);
        if (length is < 0 or > PayloadBytesMax)
        {
            throw new InvalidDataException($"a frame has a length of {length}");
        }

        if (rest.Length < HeaderBytes + length)
        {
            return false;
        }

        var payload = rest.Slice(HeaderBytes, length);
        var (kind, id) = ((FrameKind)header[4], BinaryPrimitives.ReadInt64LittleEndian(header[5..]));
        if (payload.IsSingleSegment)
        {
            receiver.Receive(kind, id, payload.FirstSpan);
        }
        else
        {
            var copy = ArrayPool<byte>.Shared.Rent(length);
            payload.CopyTo(copy);
            receiver.Receive(kind, id, copy.AsSpan(0, length));
            ArrayPool<byte>.Shared.Return(copy);
        }

        rest = rest.Slice(HeaderBytes + length);
        return true;
    }
}
