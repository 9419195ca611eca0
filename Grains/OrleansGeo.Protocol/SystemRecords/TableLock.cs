using OrleansGeo.Wire;

namespace OrleansGeo.Protocol;

/// <summary>The holder of LOCK TABLE.</summary>
/// <param name="Node">The node of the connection; none if the lock is free.</param>
/// <param name="For">The incarnation of that node. The lock ends when the node has a later one.</param>
/// <param name="Owner">The random id of the block.</param>
[Encoded]
internal readonly record struct TableLock(NodeId Node, Incarnation For, ImmutableArray<byte> Owner)
{
    private static readonly RecordFormat<TableLock> s_format = new("a lock of a table", ProtocolCodec.Write, ProtocolCodec.ReadTableLock);

    public static TableLock Free { get; } = new(NodeId.None, default, []);

    public static TableLock Decode(byte[]? bytes) => bytes is null ? Free : s_format.Decode(bytes);

    public byte[] Encode() => s_format.Encode(this);
}
