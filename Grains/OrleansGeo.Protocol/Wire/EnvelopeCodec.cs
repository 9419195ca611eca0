using OrleansGeo.Consensus;

namespace OrleansGeo.Protocol;

/// <summary>
/// Encodes envelopes for the network: format version, sender, receiver, lane, then consensus messages, heartbeats and engine messages, each
/// list after its count. Reading validates bytes from outside: anything but an envelope throws a <see cref="CodecException"/>.
/// </summary>
internal sealed class EnvelopeCodec
{
    /// <summary>
    /// The newest format version. Version 2 adds the trace span of the caller before the body of each request, and version 3 also the
    /// version of the fields. An envelope has the oldest format that it needs, so that older nodes can read it.
    /// </summary>
    public const byte FormatVersion = 3;

    private const byte WithTraces = 2;

    private readonly NodeMessageFormat?[] _byKind = new NodeMessageFormat?[256];
    private readonly Dictionary<Type, NodeMessageFormat> _byType = [];

    /// <summary>Creates a codec for these engine messages. Kinds and types must be unique.</summary>
    public EnvelopeCodec(params ReadOnlySpan<NodeMessageFormat> formats)
    {
        foreach (var format in formats)
        {
            Invariant.Holds(format.Kind != 0 && _byKind[format.Kind] is null);
            _byKind[format.Kind] = format;
            _byType.Add(format.Type, format);
        }
    }

    /// <summary>The codec of every message of the engine.</summary>
    public static EnvelopeCodec Standard { get; } = new(EnvelopeCodecFormats.All.AsSpan());

    /// <summary>Writes an envelope.</summary>
    public void Write(CodecWriter writer, Envelope envelope)
    {
        var version = VersionOf(envelope);
        writer.WriteByte(version);
        if (version > WithTraces)
        {
            writer.WriteFieldVersion(Math.Min((byte)envelope.Version, SinceAttribute.Newest));
        }

        writer.WriteInt32(envelope.From.Value);
        writer.WriteInt32(envelope.To.Value);
        writer.WriteByte((byte)envelope.Lane);
        writer.WriteInt64(envelope.FromIncarnation.Value);
        writer.WriteInt64(envelope.ToIncarnation.Value);
        writer.WriteInt64(envelope.Sequence);
        writer.WriteList(envelope.Consensus, MessageCodec.Write);
        writer.WriteList(envelope.Liveness, MessageCodec.Write);
        writer.WriteUInt64((ulong)envelope.Messages.Count);
        foreach (var message in envelope.Messages)
        {
            WriteMessage(writer, message, version);
        }
    }

    /// <summary>Reads what <see cref="Write"/> wrote. The envelope shares no memory with the source.</summary>
    public Envelope Read(ReadOnlySpan<byte> source)
    {
        var reader = new CodecReader(source);
        var version = reader.ReadVersion("an envelope", FormatVersion);
        if (version > WithTraces)
        {
            reader.ReadFieldVersion("an envelope");
        }

        var envelope = new Envelope
        {
            Version = (ClusterVersion)reader.FieldVersion,
            From = new(reader.ReadInt32()),
            To = new(reader.ReadInt32()),
            Lane = reader.ReadEnum<Lane>("lane"),
            FromIncarnation = new(reader.ReadInt64()),
            ToIncarnation = new(reader.ReadInt64()),
            Sequence = reader.ReadInt64(),
            Consensus = reader.ReadArray(MessageCodec.ReadMessage),
            Liveness = reader.ReadArray(MessageCodec.ReadLiveness),
            Messages = ReadMessages(ref reader, version),
        };
        reader.ExpectEnd("an envelope");
        return envelope;
    }

    /// <summary>Encodes an envelope.</summary>
    public byte[] Encode(Envelope envelope)
    {
        var writer = new CodecWriter();
        Write(writer, envelope);
        return writer.ToArray();
    }

    /// <summary>Returns an equal envelope that shares no memory with this one.</summary>
    public Envelope Clone(Envelope envelope) => Read(Encode(envelope));

    private static byte VersionOf(Envelope envelope)
    {
        if (envelope.Version > ClusterVersions.Unstated)
        {
            return FormatVersion;
        }

        foreach (var message in envelope.Messages)
        {
            if (message is RangeRequest { Trace: not null })
            {
                return WithTraces;
            }
        }

        return 1;
    }

    private void WriteMessage(CodecWriter writer, NodeMessage message, byte version)
    {
        if (!_byType.TryGetValue(message.GetType(), out var format))
        {
            Invariant.Fail($"{message.GetType().Name} has no wire format: add it to EnvelopeCodecFormats.All");
        }

        writer.WriteByte(format.Kind);
        WanPath.Write(writer, message.Path);
        if (version > 1 && message is RangeRequest request)
        {
            TraceParent.Write(writer, request.Trace);
        }

        format.Write(writer, message);
    }

    private NodeMessage[] ReadMessages(ref CodecReader reader, byte version)
    {
        var messages = new NodeMessage[reader.ReadCount()];
        for (var i = 0; i < messages.Length; i++)
        {
            messages[i] = ReadMessage(ref reader, version);
        }

        return messages;
    }

    private NodeMessage ReadMessage(ref CodecReader reader, byte version)
    {
        var kind = reader.ReadByte();
        var format = _byKind[kind] ?? throw new CodecException($"this build does not know the engine message kind {kind}");
        var path = WanPath.Read(ref reader);
        var trace = version > 1 && format.Type == typeof(RangeRequest) ? TraceParent.Read(ref reader) : null;
        var message = format.Read(ref reader);
        message.Path = path;
        if (trace is not null)
        {
            ((RangeRequest)message).Trace = trace;
        }

        return message;
    }
}

/// <summary>The network format of one type of engine message.</summary>
/// <param name="Kind">The byte that identifies it. It is never reused for another type.</param>
/// <param name="Type">Its class.</param>
/// <param name="Write">Writes its body; the path is not part of it.</param>
/// <param name="Read">Reads the body.</param>
internal sealed record NodeMessageFormat(byte Kind, Type Type, Action<CodecWriter, NodeMessage> Write, ItemReader<NodeMessage> Read)
{
    /// <summary>Returns the format of a class.</summary>
    public static NodeMessageFormat Of<T>(byte kind, Action<CodecWriter, T> write, ItemReader<NodeMessage> read)
        where T : NodeMessage => new(kind, typeof(T), (writer, message) => write(writer, (T)message), read);
}
