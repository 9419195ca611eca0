using System.Buffers;
using System.Buffers.Binary;
using System.IO.Pipelines;
using System.Runtime.CompilerServices;
using System.Text;
using OrleansGeo.Pooling;
using OrleansGeo.Primitives;

namespace OrleansGeo.Api.Postgres.Messages;

/// <summary>Splits the bytes of a connection into messages. A wrong type or length is refused before the content has arrived.</summary>
internal sealed class MessageReader(PipeReader input)
{
    private const int LengthBytes = sizeof(int);
    private const int HeaderBytes = 1 + LengthBytes;

    private ReadOnlySequence<byte> _buffer;
    private (byte Type, ReadOnlySequence<byte> Body) _last;
    private byte _type;
    private int _unskippedBytes;
    private bool _hasBuffer;
    private bool _isCompleted;

    /// <summary>The length of the message that <see cref="Read"/> has returned or waits for; 0 if it is not known.</summary>
    public int MessageBytes { get; private set; }

    /// <summary>True if that message has a text of SQL, parameters or data.</summary>
    public bool HasContent => MessageBytes > 0 && FrontendParser.BytesMaxOf(_type) == PostgresLimits.MessageBytesMax;

    /// <summary>True if that message is CopyData.</summary>
    public bool IsCopyData => _type == 'd';

    /// <summary>True if the unread bytes begin a handshake of TLS. The length of a startup packet never begins with this byte.</summary>
    public bool IsAtTlsHandshake => _buffer.FirstSpan is [0x16, ..];

    /// <summary>The encoding of the next texts; null for UTF-8.</summary>
    public ClientEncoding? ClientEncoding { get; set; }

    /// <summary>Waits for more bytes. Returns false if the client has closed the connection.</summary>
    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    public async ValueTask<bool> FillAsync(CancellationToken cancellation)
    {
        if (_isCompleted)
        {
            return false;
        }

        if (_hasBuffer)
        {
            _hasBuffer = false;
            input.AdvanceTo(_buffer.Start, _buffer.End);
        }

        var read = await input.ReadAsync(cancellation);
        (_buffer, _hasBuffer, _isCompleted) = (read.Buffer, true, read.IsCompleted);
        return true;
    }

    /// <summary>Returns the unread bytes to the pipe, so that TLS can take it over.</summary>
    public void Release()
    {
        input.AdvanceTo(_buffer.Start);
        (_buffer, _hasBuffer) = (default, false);
    }

    /// <summary>Returns the next packet of the startup, or null if it has not arrived.</summary>
    /// <exception cref="ConnectionEndedException">The packet is invalid.</exception>
    public StartupPacket? ReadStartup()
    {
        if (_buffer.Length < LengthBytes)
        {
            return null;
        }

        var length = BinaryPrimitives.ReadInt32BigEndian(_buffer.Slice(0, LengthBytes).ToArray());
        if (length is < 2 * LengthBytes or > StartupPacket.BytesMax)
        {
            throw new ConnectionEndedException(
                PostgresError.ProtocolViolation, "invalid length of startup packet; this port expects the protocol of PostgreSQL");
        }

        return _buffer.Length < length ? null : StartupPacket.Read(Take(LengthBytes, length - LengthBytes).ToArray());
    }

    /// <summary>Returns the next message, or null if it has not arrived.</summary>
    /// <exception cref="ConnectionEndedException">Its type or length is invalid.</exception>
    public FrontendMessage? Read(int bytesMax = PostgresLimits.MessageBytesMax)
    {
        MessageBytes = 0;
        if (_unskippedBytes > 0)
        {
            var skipped = (int)Math.Min(_unskippedBytes, _buffer.Length);
            (_buffer, _unskippedBytes) = (_buffer.Slice(skipped), _unskippedBytes - skipped);
        }

        if (_buffer.Length < HeaderBytes)
        {
            return null;
        }

        Span<byte> header = stackalloc byte[HeaderBytes];
        _buffer.Slice(0, HeaderBytes).CopyTo(header);
        var length = CheckHeader(header[0], BinaryPrimitives.ReadInt32BigEndian(header[1..]), bytesMax);
        (_type, MessageBytes) = (header[0], HeaderBytes + length);
        if (_buffer.Length < MessageBytes)
        {
            return null;
        }

        _last = (header[0], Take(HeaderBytes, length));
        try
        {
            return ReadLast();
        }
        catch (OutOfMemoryException) when (!IsCopyData)
        {
            return Refuse(NodeMemory.AllocationFailed, hasArrived: true);
        }
    }

    /// <summary>Replaces the message that <see cref="Read"/> has returned or waits for. The rest of it is dropped as it arrives.</summary>
    public FrontendMessage.Invalid Refuse(GeoError error, bool hasArrived)
    {
        (_unskippedBytes, _last) = (hasArrived ? 0 : MessageBytes, (_type, ReadOnlySequence<byte>.Empty));
        return new(error, FrontendParser.IsSimple(_type));
    }

    /// <summary>Returns the last message in the present encoding. Call it before <see cref="FillAsync"/>.</summary>
    public FrontendMessage ReadLast() =>
        FrontendParser.Read(_last.Type, _last.Body.IsSingleSegment ? _last.Body.FirstSpan : _last.Body.ToArray(), ClientEncoding);

    /// <summary>Returns whether the last message means the same in all encodings. Call it before <see cref="FillAsync"/>.</summary>
    public bool IsLastAscii()
    {
        foreach (var segment in _last.Body)
        {
            if (!Ascii.IsValid(segment.Span))
            {
                return false;
            }
        }

        return true;
    }

    // Returns the length of the content.
    private static int CheckHeader(byte type, int length, int bytesMax)
    {
        bytesMax = Math.Min(
            bytesMax,
            FrontendParser.BytesMaxOf(type)
                ?? throw new ConnectionEndedException(PostgresError.ProtocolViolation, $"invalid frontend message type {type}"));
        if (length < LengthBytes)
        {
            throw new ConnectionEndedException(PostgresError.ProtocolViolation, "invalid message length");
        }

        if (length - LengthBytes > bytesMax)
        {
            throw new ConnectionEndedException(
                PostgresError.LimitExceeded, $"a message of type '{(char)type}' has {length - LengthBytes} bytes; the limit is {bytesMax}");
        }

        return length - LengthBytes;
    }

    private ReadOnlySequence<byte> Take(int skipped, int length)
    {
        var body = _buffer.Slice(skipped, length);
        _buffer = _buffer.Slice(body.End);
        return body;
    }
}
