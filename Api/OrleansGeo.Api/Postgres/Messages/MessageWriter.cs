using System.Buffers;
using System.Buffers.Binary;
using System.IO.Pipelines;
using System.Text;
using OrleansGeo.Primitives;

namespace OrleansGeo.Api.Postgres.Messages;

/// <summary>Writes the frames and fields of messages to a client. Nothing is sent before <see cref="FlushAsync"/>.</summary>
/// <param name="output">The connection.</param>
/// <param name="abandoned">Ends the wait for a client that does not read.</param>
internal sealed class MessageWriter(PipeWriter output, CancellationToken abandoned)
{
    private const int HeaderBytes = 5;
    private const int UnflushedBytesMax = 64 << 10;
    private const int KeptBytesMax = 16 << 10;

    private ArrayBufferWriter<byte> _fields = new();
    private long _unflushedBytes;

    /// <summary>True if so much is buffered that the caller should flush.</summary>
    public bool IsFull => _unflushedBytes >= UnflushedBytesMax;

    /// <summary>True if the caller must flush before it waits for the client.</summary>
    public bool IsFlushDeferred { get; set; }

    /// <summary>The encoding of the next texts; null for UTF-8.</summary>
    public ClientEncoding? ClientEncoding { get; set; }

    /// <summary>Writes a whole message.</summary>
    public void Write(char type, ReadOnlySpan<byte> content = default) => Write(type, content, content.Length);

    /// <summary>
    /// Writes the beginning of a message and returns the rest, so that a large message is never copied as a whole. If there is a rest,
    /// <see cref="IsFull"/> is true.
    /// </summary>
    public ReadOnlyMemory<byte> WriteStart(char type, ReadOnlyMemory<byte> content)
    {
        var length = Math.Min(content.Length, UnflushedBytesMax);
        Write(type, content.Span[..length], content.Length);
        return content[length..];
    }

    /// <summary>Continues such a message in the same way.</summary>
    public ReadOnlyMemory<byte> WriteRest(ReadOnlyMemory<byte> rest)
    {
        var length = Math.Min(rest.Length, UnflushedBytesMax);
        output.Write(rest.Span[..length]);
        _unflushedBytes += length;
        return rest[length..];
    }

    /// <summary>Writes the answer to a request for encryption, which has no type and no length.</summary>
    public void WriteUnframed(char answer) => output.Write([(byte)answer]);

    public MessageWriter AddByte(int value)
    {
        _fields.Write([(byte)value]);
        return this;
    }

    public MessageWriter AddInt16(int value)
    {
        BinaryPrimitives.WriteInt16BigEndian(_fields.GetSpan(sizeof(short)), (short)value);
        _fields.Advance(sizeof(short));
        return this;
    }

    public MessageWriter AddInt32(int value)
    {
        BinaryPrimitives.WriteInt32BigEndian(_fields.GetSpan(sizeof(int)), value);
        _fields.Advance(sizeof(int));
        return this;
    }

    /// <summary>Adds a text and its zero byte. A zero inside the text would begin another field, so it becomes a question mark.</summary>
    public MessageWriter AddString(ReadOnlySpan<char> text) => AddString(text, ClientEncoding);

    /// <summary>Does the same in an encoding; null stands for UTF-8.</summary>
    public MessageWriter AddString(ReadOnlySpan<char> text, ClientEncoding? encoding)
    {
        // An error must keep its SQLSTATE, also if it has a character that the client lacks.
        if (encoding is not null)
        {
            encoding.Encode(text.ToString().Replace('\0', '?'), _fields, replaces: true);
            return AddByte(0);
        }

        var bytes = _fields.GetSpan(Encoding.UTF8.GetMaxByteCount(text.Length));
        var length = Encoding.UTF8.GetBytes(text, bytes);
        bytes[..length].Replace((byte)0, (byte)'?');
        _fields.Advance(length);
        return AddByte(0);
    }

    /// <summary>Writes the added fields as a message.</summary>
    public void End(char type)
    {
        Write(type, _fields.WrittenSpan);
        _fields.ResetWrittenCount();
        _fields = _fields.Capacity > KeptBytesMax ? new() : _fields;
    }

    /// <summary>Sends the written messages.</summary>
    /// <exception cref="IOException">The client has closed the connection, or was abandoned.</exception>
    public async ValueTask FlushAsync()
    {
        (_unflushedBytes, IsFlushDeferred) = (0, false);
        try
        {
            if ((await output.FlushAsync(abandoned)).IsCompleted)
            {
                throw new IOException("The client has closed the connection.");
            }
        }
        catch (OperationCanceledException cancelled)
        {
            // No error may follow a part of an answer, because its statement may have committed.
            throw new IOException("The client does not read.", cancelled);
        }
    }

    private void Write(char type, ReadOnlySpan<byte> content, int wholeLength)
    {
        // Each call of the pipe takes a lock, and most messages fit into its buffer.
        var buffer = output.GetSpan(HeaderBytes);
        var fitting = Math.Min(content.Length, buffer.Length - HeaderBytes);
        buffer[0] = (byte)type;
        BinaryPrimitives.WriteInt32BigEndian(buffer[1..], wholeLength + sizeof(int));
        content[..fitting].CopyTo(buffer[HeaderBytes..]);
        output.Advance(HeaderBytes + fitting);
        if (fitting < content.Length)
        {
            output.Write(content[fitting..]);
        }

        _unflushedBytes += HeaderBytes + content.Length;
    }
}
