using OrleansGeo.Ranges;

namespace OrleansGeo.Hosting;

/// <summary>
/// Encodes the calls between nodes. A call is an envelope with requests to ranges of a node, and its answer is one with their replies. An
/// answer without a message says that no request was executed. A failed call leaves that open. An instance serves one thread at a time.
/// </summary>
internal sealed class PeerEnvelopes(Node from)
{
    private const int KeptBytesMax = 64 << 10;

    private CodecWriter _writer = new();

    public byte[] Encode(NodeId to, IReadOnlyList<NodeMessage> messages, Incarnation toIncarnation = default)
    {
        var envelope = new Envelope
        {
            From = from.Id,
            To = to,
            Lane = Lane.Normal,
            FromIncarnation = from.Incarnation,
            ToIncarnation = toIncarnation,
            Version = from.Version.Current,
            Messages = messages,
        };
        if (from.System.Nodes.TryGetValue(to, out var record) && record.Region != from.Options.Region)
        {
            envelope.AddHop();
        }

        _writer.Clear();
        EnvelopeCodec.Standard.Write(_writer, envelope);
        var bytes = _writer.ToArray();
        _writer = bytes.Length > KeptBytesMax ? new() : _writer;
        return bytes;
    }
}
