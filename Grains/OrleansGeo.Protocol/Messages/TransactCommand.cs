using OrleansGeo.Transactions;

namespace OrleansGeo.Protocol;

/// <summary>A transaction record to write, or to remove when null.</summary>
[Encoded]
internal readonly record struct RecordChange(Key Anchor, TransactionId Id, TransactionRecord? Record);

/// <summary>
/// The changes that transactions make to a range in one log entry. They are applied in this order: early resolutions, new intents,
/// resolutions, records, requests. A resolution without a matching intent changes nothing. One object is reused for many entries.
/// </summary>
internal sealed class TransactCommand
{
    private const byte Version = 1;
    private const byte WithEarlyResolutions = 2;

    /// <summary>
    /// Intents that become versions although their records may still be staged. Each leaves a <see cref="Intent.IsReceipt">receipt</see>.
    /// </summary>
    public List<Resolution> EarlyResolutions { get; init; } = [];

    public List<Intent> Intents { get; init; } = [];

    public List<Resolution> Resolutions { get; init; } = [];

    public List<RecordChange> Records { get; init; } = [];

    public List<RequestStamp> Requests { get; init; } = [];

    public IEnumerable<Resolution> AllResolutions => EarlyResolutions.Concat(Resolutions);

    public bool IsEmpty => EarlyResolutions.Count + Intents.Count + Resolutions.Count + Records.Count + Requests.Count == 0;

    public TransactCommand Clear()
    {
        EarlyResolutions.Clear();
        Intents.Clear();
        Resolutions.Clear();
        Records.Clear();
        Requests.Clear();
        return this;
    }

    public byte[] Encode(CodecWriter into)
    {
        into.Clear();
        into.WriteByte(EarlyResolutions.Count > 0 ? WithEarlyResolutions : Version);
        into.WriteByte((byte)CommandKind.Transact);
        if (EarlyResolutions.Count > 0)
        {
            into.WriteList(EarlyResolutions, ProtocolCodec.Write);
        }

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
        var version = reader.ReadVersion("a range command", WithEarlyResolutions);
        reader.ReadByte();
        if (version == WithEarlyResolutions)
        {
            reader.ReadList(EarlyResolutions, ProtocolCodec.ReadResolution);
        }

        reader.ReadList(Intents, static (ref r) => Intent.Read(ref r));
        reader.ReadList(Resolutions, ProtocolCodec.ReadResolution);
        reader.ReadList(Records, ProtocolCodec.ReadRecordChange);
        reader.ReadList(Requests, ProtocolCodec.ReadRequestStamp);
        reader.ExpectEnd("a transaction command");
        return this;
    }
}
