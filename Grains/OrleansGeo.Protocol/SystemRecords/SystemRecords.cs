using OrleansGeo.Wire;

namespace OrleansGeo.Protocol;

/// <summary>The cluster: its id, and the secret with which every node signs tokens.</summary>
[Encoded]
internal sealed record ClusterRecord(string ClusterId, ImmutableArray<byte> TokenSecret);

/// <summary>The node that joined under a name, and the token of its request.</summary>
[Encoded]
internal readonly record struct JoinRecord(NodeId Node, ImmutableArray<byte> Token);

/// <summary>
/// Encodes and decodes the values of the system range, each after a version byte. The MVCC version of a record is not part of it, but comes
/// with the value. Decoding throws <see cref="CodecException"/> for anything that was not written here. A record is written in the oldest
/// format that can represent it, so that a node with an older build can still read it.
/// </summary>
internal static class SystemRecords
{
    private const byte Version = 1;

    // Databases with super regions; tables with several partitions or a failover list.
    private const byte WithLocalities = 2;

    // Tables that are changing their locality: with partitions that accept no rows, or with a future locality.
    private const byte BetweenLocalities = 3;

    // Databases with other schemas than public alone, or with a comment on that.
    private const byte WithSchemas = 3;

    // Tables with secondary indexes.
    private const byte WithIndexes = 4;

    // Tables whose ranges reject older schema versions, or with indexes that were added after the table was created.
    private const byte WithHistory = 5;

    // Tables with earlier versions, by which outcomes of requests may still be recorded.
    private const byte WithEarlier = 6;

    // Tables with added columns that are nullable and have a default.
    private const byte WithAddedDefaults = 7;

    // Tables with optional fields; see TableTags.
    private const byte WithTags = 8;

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

    /// <summary>Decodes the version of the cluster, which may be newer than this build. Null stands for a missing record.</summary>
    public static ClusterVersion DecodeVersion(byte[]? bytes) => bytes is null ? ClusterVersion.Initial : s_version.Decode(bytes);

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
        var format = DatabaseSchemas.AreNewer(spec) ? WithSchemas : spec.SuperRegions.IsEmpty ? Version : WithLocalities;
        var writer = Begin(format);
        writer.WriteInt64(id);
        writer.WriteString(spec.Name);
        writer.WriteString(spec.PrimaryRegion);
        writer.WriteStrings(spec.Regions);
        writer.WriteByte((byte)spec.Survive);
        writer.WriteByte((byte)spec.Placement);
        writer.WriteOptional(spec.SecondaryRegion);
        writer.WriteOptional(spec.WitnessRegion);
        if (format >= WithLocalities)
        {
            writer.WriteList(spec.SuperRegions, StoreCodec.Write);
        }

        if (format >= WithSchemas)
        {
            writer.WriteStrings(spec.Schemas);
            writer.WriteStrings([.. spec.Schemas.Select(schema => spec.SchemaComments.GetValueOrDefault(schema, ""))]);
        }

        return writer.ToArray();
    }

    /// <summary>Decodes a database; the version is that of the value.</summary>
    public static DatabaseRecord DecodeDatabase(ReadOnlySpan<byte> bytes, HlcTimestamp version)
    {
        var reader = new CodecReader(bytes);
        var format = reader.ReadVersion("a database record", WithSchemas);
        var id = reader.ReadInt64();
        var (name, primary) = (reader.ReadString(), reader.ReadString());
        var regions = reader.ReadStrings();
        var spec = new DatabaseSpec(
            name, primary, regions, reader.ReadEnum<SurvivalGoal>("survival goal"), reader.ReadEnum<PlacementPolicy>("placement policy"),
            reader.ReadOptionalString(), reader.ReadOptionalString())
        {
            SuperRegions = format >= WithLocalities ? reader.ReadList(StoreCodec.ReadSuperRegion) : [],
            Schemas = format >= WithSchemas ? reader.ReadStrings() : DatabaseSpec.FirstSchemas,
        };
        var comments = spec.Schemas.Zip(format >= WithSchemas ? reader.ReadStrings() : [], KeyValuePair.Create);
        reader.ExpectEnd("a database record");
        return new(id, spec with { SchemaComments = spec.SchemaComments.SetItems(comments.Where(static one => one.Value != "")) }, version);
    }

    /// <summary>Encodes a table.</summary>
    public static byte[] Encode(TableInfo table)
    {
        var isSettled = table.Becomes is null && table.Partitions.All(static partition => partition.TakesRows);
        var isPlain = isSettled && table.Spec.Failover.IsEmpty
            && table.Partitions is [var one] && one == new TablePartition(table.Id, table.HomeRegion);
        var hasIndexes = !table.Spec.Indexes.IsEmpty;
        var hasTags = TableTags.HasAny(table);
        var hasDefaults = hasTags || !table.AddedDefaults.IsEmpty;
        var hasEarlier = hasDefaults || !table.Earlier.IsEmpty;
        var hasHistory = hasEarlier || table.MinSchemaVersion > 0
            || table.IndexStates.Any(static state => state.ReadableFrom > HlcTimestamp.Zero);
        var isFull = hasIndexes || hasHistory;
        var writer = Begin(
            hasTags ? WithTags : hasDefaults ? WithAddedDefaults : hasEarlier ? WithEarlier : hasHistory ? WithHistory
            : hasIndexes ? WithIndexes : isPlain ? Version : isSettled ? WithLocalities : BetweenLocalities);
        writer.WriteInt64(table.Id);
        writer.WriteString(table.Database);
        writer.WriteString(table.Spec.Name);
        writer.WriteUInt64((ulong)table.Spec.Columns.Length);
        for (var i = 0; i < table.Spec.Columns.Length; i++)
        {
            writer.WriteInt32(table.ColumnIds[i]);
            WriteColumn(writer, table.Spec.Columns[i]);
        }

        writer.WriteStrings(table.Spec.PrimaryKey);
        StoreCodec.Write(writer, table.Spec.Locality);
        writer.WriteByte(table.Spec.Survive is { } own ? (byte)own : (byte)0);
        writer.WriteInt32(table.SchemaVersion);
        writer.WriteString(table.HomeRegion);
        writer.WriteByte((byte)table.EffectiveGoal);
        if (!isPlain || isFull)
        {
            writer.WriteList(table.Partitions, StoreCodec.Write);
            writer.WriteStrings(table.Spec.Failover);
        }

        if (!isSettled || isFull)
        {
            StoreCodec.WriteClosed(writer, table.Partitions);
            writer.WriteOptional(table.Becomes, StoreCodec.Write);
        }

        if (isFull)
        {
            writer.WriteList(table.Spec.Indexes, StoreCodec.Write);
            writer.WriteList(table.IndexStates, StoreCodec.Write);
        }

        if (hasHistory)
        {
            StoreCodec.WriteIndexHistory(writer, table);
        }

        if (hasEarlier)
        {
            writer.WriteList(table.Earlier, WriteEarlier);
        }

        if (hasDefaults)
        {
            writer.WriteBytes(RowCodec.Encode(table.AddedDefaults.AsSpan()));
        }

        if (hasTags)
        {
            TableTags.Write(writer, table);
        }

        return writer.ToArray();
    }

    /// <summary>Decodes a table; the version is that of the value.</summary>
    public static TableRecord DecodeTable(ReadOnlySpan<byte> bytes, HlcTimestamp version)
    {
        var reader = new CodecReader(bytes);
        var format = reader.ReadVersion("a table record", WithTags);
        var id = reader.ReadInt64();
        var (database, name) = (reader.ReadString(), reader.ReadString());
        var columns = new ColumnSpec[reader.ReadCount()];
        var columnIds = new int[columns.Length];
        for (var i = 0; i < columns.Length; i++)
        {
            columnIds[i] = reader.ReadInt32();
            columns[i] = ReadColumn(ref reader);
        }

        var primaryKey = reader.ReadStrings();
        var locality = StoreCodec.ReadTableLocality(ref reader);
        var spec = new TableSpec(name, [.. columns], primaryKey, locality, reader.ReadOptionalEnum<SurvivalGoal>("survival goal"));
        var info = new TableInfo(
            id, database, spec, [.. columnIds], reader.ReadInt32(), reader.ReadString(), reader.ReadEnum<SurvivalGoal>("survival goal"));
        if (format >= WithLocalities)
        {
            var partitions = reader.ReadList(StoreCodec.ReadTablePartition);
            info = info with { Partitions = partitions, Spec = spec with { Failover = reader.ReadStrings() } };
        }

        if (format >= BetweenLocalities)
        {
            info = info with
            {
                Partitions = StoreCodec.ReadClosed(ref reader, info.Partitions),
                Becomes = reader.ReadOptional(StoreCodec.ReadTableLocality),
            };
        }

        if (format >= WithIndexes)
        {
            info = info with
            {
                Spec = info.Spec with { Indexes = reader.ReadList(StoreCodec.ReadIndexSpec) },
                IndexStates = reader.ReadList(StoreCodec.ReadIndexState),
            };
        }

        info = format >= WithHistory ? StoreCodec.ReadIndexHistory(ref reader, info) : info;
        info = format >= WithEarlier ? info with { Earlier = reader.ReadList(ReadEarlier) } : info;
        info = format >= WithAddedDefaults ? info with { AddedDefaults = [.. RowCodec.Decode(reader.ReadBytes())] } : info;
        info = format >= WithTags ? TableTags.Read(ref reader, info) : info;
        reader.ExpectEnd("a table record");
        return new(info, version);
    }

    private static void WriteEarlier(CodecWriter writer, EarlierTable earlier)
    {
        writer.WriteBytes(Encode(earlier.Table));
        writer.WriteTimestamp(earlier.LeftAt);
    }

    private static EarlierTable ReadEarlier(ref CodecReader reader) =>
        new(DecodeTable(reader.ReadBytes(), HlcTimestamp.Zero).Info, reader.ReadTimestamp());

    private static void WriteColumn(CodecWriter writer, ColumnSpec column)
    {
        writer.WriteString(column.Name);
        writer.WriteByte((byte)column.Type);
        writer.WriteBool(column.Nullable);
        writer.WriteDatum(column.Default ?? Datum.Null);
        writer.WriteOptional(column.DefaultFunction);
    }

    private static ColumnSpec ReadColumn(ref CodecReader reader) => new(
        reader.ReadString(), reader.ReadEnum<DatumType>("column type"), reader.ReadBool(),
        reader.ReadBool() ? RowCodec.ReadValue(ref reader) : null, reader.ReadOptionalString());

    private static CodecWriter Begin(byte version)
    {
        var writer = new CodecWriter();
        writer.WriteByte(version);
        return writer;
    }
}
