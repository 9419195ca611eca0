using OrleansGeo.Schema.Cluster;

namespace OrleansGeo.Hosting;

/// <summary>
/// Encodes requests to join a cluster, and their answers: a format version, then the fields in order. Reading throws a
/// <see cref="CodecException"/> for any other bytes.
/// </summary>
internal static class JoinCodec
{
    private const byte Version = 1;

    // A request with the newest cluster version that the node reads.
    private const byte WithClusterVersion = 2;

    public static byte[] Encode(JoinRequest join)
    {
        var writer = new CodecWriter();
        writer.WriteByte(WithClusterVersion);
        writer.WriteString(join.ClusterId);
        writer.WriteString(join.Name);
        writer.WriteString(join.Region);
        writer.WriteString(join.Zone);
        writer.WriteOptional(join.HttpAddress);
        writer.WriteBytes(join.Token.AsSpan());
        writer.WriteInt32((int)join.Newest);
        return writer.ToArray();
    }

    public static JoinRequest ReadRequest(ReadOnlySpan<byte> bytes)
    {
        var reader = new CodecReader(bytes);
        var format = reader.ReadVersion("a request to join", WithClusterVersion);
        var join = new JoinRequest(
            reader.ReadString(), reader.ReadString(), reader.ReadString(), reader.ReadString(), reader.ReadOptionalString(),
            [.. reader.ReadBytes()])
        {
            Newest = format >= WithClusterVersion ? (ClusterVersion)reader.ReadInt32() : ClusterVersions.Unstated,
        };
        reader.ExpectEnd("a request to join");
        return join;
    }

    /// <summary>Encodes an answer: accepted, rejected permanently, or to be retried.</summary>
    public static byte[] Encode(GeoResult<JoinAnswer> result)
    {
        var writer = new CodecWriter();
        writer.WriteByte(Version);
        writer.WriteBool(result.IsOk);
        if (result.IsOk)
        {
            writer.WriteInt32(result.Value.Node.Value);
            writer.WriteBytes(result.Value.TokenSecret.AsSpan());
            writer.WriteList(result.Value.Nodes, static (writer, node) => writer.WriteBytes(SystemRecords.Encode(node)));
        }
        else
        {
            writer.WriteBool(result.Error.Kind is GeoErrorKind.AlreadyExists or GeoErrorKind.Unprocessable or GeoErrorKind.Invalid);
            writer.WriteString(result.Error.Detail);
        }

        return writer.ToArray();
    }

    public static JoinReply ReadReply(ReadOnlySpan<byte> bytes)
    {
        var reader = new CodecReader(bytes);
        reader.ReadVersion("an answer to a request to join", Version);
        JoinReply reply;
        if (reader.ReadBool())
        {
            var (id, secret) = (new NodeId(reader.ReadInt32()), ImmutableArray.Create(reader.ReadBytes()));
            var nodes = reader.ReadList(static (ref reader) => SystemRecords.DecodeNode(reader.ReadBytes()));
            reply = new(new(id, secret, nodes), false, string.Empty);
        }
        else
        {
            reply = new(null, reader.ReadBool(), reader.ReadString());
        }

        reader.ExpectEnd("an answer to a request to join");
        return reply;
    }
}

/// <summary>The answer to a request to join.</summary>
/// <param name="Answer">The membership; null if the node was not accepted.</param>
/// <param name="IsRefused">True if a retry would not help.</param>
/// <param name="Detail">Why the node was not accepted.</param>
internal sealed record JoinReply(JoinAnswer? Answer, bool IsRefused, string Detail);
