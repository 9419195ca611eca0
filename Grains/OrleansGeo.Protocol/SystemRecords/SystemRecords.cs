namespace OrleansGeo.Protocol;

/// <summary>The cluster: its id, and the secret with which every node signs tokens.</summary>
[Encoded]
internal sealed record ClusterRecord(string ClusterId, ImmutableArray<byte> TokenSecret);

/// <summary>The node that joined under a name, and the token of its request.</summary>
[Encoded]
internal readonly record struct JoinRecord(NodeId Node, ImmutableArray<byte> Token);

/// <summary>
/// Encodes and decodes the values of the system range, each after a version byte. The MVCC version of a record is not part of it, but comes
/// with the value. Decoding throws <see cref="CodecException"/> for anything that was not written here. A record has the lowest cluster
/// version that can hold it, so that nodes of the previous release read it.
/// </summary>
internal static class SystemRecords
{
    // The first byte of a record in the form of DescriptorCodec. The version of its fields follows.
    private const byte DatabaseFormat = OldRecords.NewestOfDatabase + 1;
    private const byte TableFormat = OldRecords.NewestOfTable + 1;

    private static readonly RecordFormat<NodeRecord> s_node = new("a node record", ProtocolCodec.Write, ProtocolCodec.ReadNodeRecord);

    private static readonly RecordFormat<NodeLifecycleRecord> s_lifecycle =
        new("a node lifecycle record", ProtocolCodec.Write, ProtocolCodec.ReadNodeLifecycleRecord);

    private static readonly RecordFormat<ClusterRecord> s_cluster =
        new("the cluster record", ProtocolCodec.Write, ProtocolCodec.ReadClusterRecord);

    private static readonly RecordFormat<ClusterVersion> s_version =
        new("the cluster version", ProtocolCodec.Write, ProtocolCodec.ReadClusterVersion);

    private static readonly RecordFormat<byte[]> s_instanceId =
        new("the instance id", static (writer, id) => writer.WriteBytes(id), static (ref reader) => reader.ReadBytes().ToArray());

    private static readonly RecordFormat<long> s_nextId =
        new("the id counter", static (writer, next) => writer.WriteInt64(next), static (ref reader) => reader.ReadInt64());

    private static readonly RecordFormat<JoinRecord> s_join = new("a join record", ProtocolCodec.Write, ProtocolCodec.ReadJoinRecord);

    /// <summary>Encodes a node.</summary>
    public static byte[] Encode(NodeRecord node) => s_node.Encode(node);

    /// <summary>Decodes a node.</summary>
    public static NodeRecord DecodeNode(ReadOnlySpan<byte> bytes) => s_node.Decode(bytes);

    /// <summary>Encodes a requested lifecycle change of a node.</summary>
    public static byte[] Encode(NodeLifecycleRecord record) => s_lifecycle.Encode(record);

    /// <summary>Decodes a requested lifecycle change of a node.</summary>
    public static NodeLifecycleRecord DecodeNodeLifecycle(ReadOnlySpan<byte> bytes) => s_lifecycle.Decode(bytes);

    /// <summary>Encodes the cluster.</summary>
    public static byte[] Encode(ClusterRecord cluster) => s_cluster.Encode(cluster);

    /// <summary>Decodes the cluster.</summary>
    public static ClusterRecord DecodeCluster(ReadOnlySpan<byte> bytes) => s_cluster.Decode(bytes);

    /// <summary>Encodes the version of the cluster.</summary>
    public static byte[] Encode(ClusterVersion version) => s_version.Encode(version);

    /// <summary>
    /// Decodes the version of the cluster, which may be newer than this build. A missing or lower record counts as the minimum, because a
    /// node reads its system data only after all nodes have a build with that minimum.
    /// </summary>
    public static ClusterVersion DecodeVersion(byte[]? bytes) =>
        bytes is not null && s_version.Decode(bytes) is > ClusterVersions.Minimum and var stored ? stored : ClusterVersions.Minimum;

    /// <summary>Encodes the instance id of the cluster.</summary>
    public static byte[] EncodeInstanceId(ReadOnlySpan<byte> id) => s_instanceId.Encode(id.ToArray());

    /// <summary>Decodes the instance id of the cluster, as hexadecimal digits.</summary>
    public static string DecodeInstanceId(ReadOnlySpan<byte> bytes) => Convert.ToHexStringLower(s_instanceId.Decode(bytes));

    /// <summary>Encodes the next id to assign.</summary>
    public static byte[] EncodeNextId(long next) => s_nextId.Encode(next);

    /// <summary>Decodes the next id to assign.</summary>
    public static long DecodeNextId(ReadOnlySpan<byte> bytes) => s_nextId.Decode(bytes);

    /// <summary>Encodes which node joined under a name.</summary>
    public static byte[] EncodeJoin(NodeId node, ReadOnlySpan<byte> token) => s_join.Encode(new(node, [.. token]));

    /// <summary>Decodes which node joined under a name.</summary>
    public static JoinRecord DecodeJoin(ReadOnlySpan<byte> bytes) => s_join.Decode(bytes);

    /// <summary>Encodes a database.</summary>
    public static byte[] Encode(long id, DatabaseSpec spec)
    {
        var writer = BeginDescriptor(DatabaseFormat, DescriptorCodec.VersionOf(spec));
        writer.WriteInt64(id);
        DescriptorCodec.Write(writer, spec);
        return writer.ToArray();
    }

    /// <summary>Decodes a database; the version is that of the value.</summary>
    public static DatabaseRecord DecodeDatabase(ReadOnlySpan<byte> bytes, HlcTimestamp version)
    {
        const string What = "a database record";
        var reader = new CodecReader(bytes);
        var format = ReadFormat(ref reader, What, DatabaseFormat);
        var id = reader.ReadInt64();
        var spec = format == DatabaseFormat ? DescriptorCodec.ReadDatabaseSpec(ref reader)
            : OldRecords.ReadDatabase(ref reader, format);
        reader.ExpectEnd(What);
        return new(id, spec, version);
    }

    /// <summary>Encodes a table.</summary>
    public static byte[] Encode(TableDescriptor table)
    {
        var writer = BeginDescriptor(TableFormat, DescriptorCodec.VersionOf(table));
        DescriptorCodec.Write(writer, table);
        return writer.ToArray();
    }

    /// <summary>Decodes a table; the version is that of the value.</summary>
    public static TableRecord DecodeTable(ReadOnlySpan<byte> bytes, HlcTimestamp version)
    {
        const string What = "a table record";
        var reader = new CodecReader(bytes);
        var format = ReadFormat(ref reader, What, TableFormat);
        var table = format == TableFormat ? DescriptorCodec.ReadTableDescriptor(ref reader) : OldRecords.ReadTable(ref reader, format);
        reader.ExpectEnd(What);
        return new(table, version);
    }

    private static CodecWriter BeginDescriptor(byte format, byte version)
    {
        var writer = new CodecWriter();
        writer.WriteByte(format);
        writer.WriteFieldVersion(Math.Max(version, (byte)ClusterVersions.Minimum));
        return writer;
    }

    private static byte ReadFormat(ref CodecReader reader, string what, byte descriptor)
    {
        var format = reader.ReadVersion(what, descriptor);
        if (format == descriptor)
        {
            reader.ReadFieldVersion(what);
        }

        return format;
    }
}
