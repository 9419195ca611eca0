using OrleansGeo.Wire;

namespace OrleansGeo.Protocol;

/// <summary>The node that may stop now.</summary>
/// <param name="Node">The node.</param>
/// <param name="For">The incarnation that may stop. The permit ends when the node has a later one.</param>
[Encoded]
internal readonly record struct RestartPermit(NodeId Node, Incarnation For)
{
    private static readonly RecordFormat<RestartPermit> s_format =
        new("a restart permit", ProtocolCodec.Write, ProtocolCodec.ReadRestartPermit);

    public static RestartPermit Decode(ReadOnlySpan<byte> bytes) => s_format.Decode(bytes);

    public byte[] Encode() => s_format.Encode(this);
}
