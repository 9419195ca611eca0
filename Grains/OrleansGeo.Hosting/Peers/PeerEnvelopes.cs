using OrleansGeo.Ranges;

namespace OrleansGeo.Hosting;

/// <summary>
/// Encodes the calls between nodes. A call is an envelope with requests to ranges of a node, and its answer is one with their replies. An
/// answer without a message says that no request was executed. A failed call leaves that open.
/// </summary>
internal static class PeerEnvelopes
{
    private const int BytesOfMessage = 320;

    public static byte[] Encode(Node from, NodeId to, IReadOnlyList<NodeMessage> messages, Incarnation toIncarnation = default)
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

        var writer = new CodecWriter(BytesOfMessage * Math.Max(1, messages.Count));
        EnvelopeCodec.Standard.Write(writer, envelope);
        return writer.ToArray();
    }
}
