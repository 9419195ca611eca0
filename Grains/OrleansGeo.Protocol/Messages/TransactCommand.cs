using OrleansGeo.Transactions;

namespace OrleansGeo.Protocol;

/// <summary>A transaction record to write, or to remove when null.</summary>
[Encoded]
internal readonly record struct RecordChange(Key Anchor, TransactionId Id, TransactionRecord? Record);

/// <summary>
/// The changes that transactions make to a range in one log entry. They are applied in this order: new intents, resolved intents, records,
/// requests. A resolution without a matching intent changes nothing. One object is reused for many entries.
/// </summary>
internal sealed class TransactCommand
{
    private const byte Version = 1;

    public List<Intent> Intents { get; init; } = [];

    public List<Resolution> Resolutions { get; init; } = [];

    public List<RecordChange> Records { get; init; } = [];

    public List<RequestStamp> Requests { get; init; } = [];

    public bool IsEmpty => Intents.Count + Resolutions.Count + Records.Count + Requests.Count == 0;

    public TransactCommand Clear()
    {
        Intents.Clear();
        Resolutions.Clear();
        Records.Clear();
        Requests.Clear();
        return this;
    }

    public byte[] Encode(CodecWriter into)
    {
        into.Clear();
        into.WriteByte(Version);
        into.WriteByte((byte)CommandKind.Transact);
        into.WriteList(Intents, static (w, intent) => intent.Write(w));
        into.WriteList(Resolutions, ProtocolCodec.Write);
        into.WriteList(Records, ProtocolCodec.Write);
        into.WriteList(Requests, ProtocolCodec.Write);
        return into.ToArray();
    }

    /// <summary>Replaces the content with that of an encoded command.</summary>
    public TransactCommand Decode(ReadOnlySpan<byte> payload)
    {
        Clear();
        var reader = new CodecReader(payload);
        reader.ReadVersion("a range command", Version);
        reader.ReadByte();
        reader.ReadList(Intents, static (ref r) => Intent.Read(ref r));
        reader.ReadList(Resolutions, ProtocolCodec.ReadResolution);
        reader.ReadList(Records, ProtocolCodec.ReadRecordChange);
        reader.ReadList(Requests, ProtocolCodec.ReadRequestStamp);
        reader.ExpectEnd("a transaction command");
        return this;
    }
}
