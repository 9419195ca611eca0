namespace OrleansGeo.Localities;

/// <summary>Identifies an open transaction and the node that has it.</summary>
/// <param name="Node">The node that has it in memory.</param>
/// <param name="Incarnation">Identifies one run of that node, because a restart loses its open transactions.</param>
/// <param name="Id">16 random bytes that identify the transaction.</param>
internal sealed record TransactionHandle(NodeId Node, ulong Incarnation, ImmutableArray<byte> Id)
{
    private const byte Version = 1;
    private const byte Kind = (byte)'t';

    /// <summary>Returns the handle as the signed text that clients send.</summary>
    public string Seal(ReadOnlySpan<byte> secret)
    {
        var body = new CodecWriter();
        body.WriteByte(Kind);
        body.WriteByte(Version);
        body.WriteInt32(Node.Value);
        body.WriteUInt64(Incarnation);
        body.WriteBytes(Id.AsSpan());
        return SignedTokens.Seal(secret, body.Written);
    }

    /// <summary>Reads a handle from its text; null when this cluster did not issue it.</summary>
    public static TransactionHandle? TryOpen(ReadOnlySpan<byte> secret, string text) =>
        SignedTokens.Read(secret, text, Kind, static (ref reader) =>
        {
            reader.ReadVersion("a transaction", Version);
            return new TransactionHandle(new(reader.ReadInt32()), reader.ReadUInt64(), [.. reader.ReadBytes()]);
        });
}
