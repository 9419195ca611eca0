using OrleansGeo.Wire;

namespace OrleansGeo.Protocol;

/// <summary>The cluster: its id, and the secret with which every node signs tokens.</summary>
public sealed record ClusterRecord(string ClusterId, ImmutableArray<byte> TokenSecret);

/// <summary>
/// Encodes and decodes the values of the system range, each after a version byte. The MVCC version of a record is not part of it, but comes
/// with the value. Decoding throws <see cref="CodecException"/> for anything that was not written here. A record is written in the oldest
/// format that can represent it, so that a node with an older build can still read it.
/// </summary>
public static class SystemRecords
{
    private const byte Version = 1;

    // Databases with super regions; tables with several partitions or a failover list.
    private const byte WithLocalities = 2;

    // Tables that are changing their locality: with partitions that accept no rows, or with a future locality.
    private const byte BetweenLocalities = 3;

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

    /// <summary>Encodes a node.</summary>
    public static byte[] Encode(NodeRecord node)
    {
        var writer = Begin();
        writer.WriteInt32(node.Id.Value);
        writer.WriteString(node.Name);
        writer.WriteString(node.Region);
        writer.WriteString(node.Zone);
        writer.WriteOptional(node.HttpAddress);
        return writer.ToArray();
    }

    /// <summary>Decodes a node.</summary>
    public static NodeRecord DecodeNode(ReadOnlySpan<byte> bytes)
    {
        var reader = Begin(bytes, "a node record");
        var node = new NodeRecord(
            new(reader.ReadInt32()), reader.ReadString(), reader.ReadString(), reader.ReadString(), reader.ReadOptionalString());
        reader.ExpectEnd("a node record");
        return node;
    }

    /// <summary>Encodes a requested lifecycle change of a node.</summary>
    public static byte[] Encode(NodeLifecycleRecord record)
    {
        var writer = Begin();
        writer.WriteByte((byte)record.Action);
        writer.WriteInt64(record.For.Value);
        return writer.ToArray();
    }

    /// <summary>Decodes a requested lifecycle change of a node.</summary>
    public static NodeLifecycleRecord DecodeNodeLifecycle(ReadOnlySpan<byte> bytes)
    {
        var reader = Begin(bytes, "a node lifecycle record");
        var record = new NodeLifecycleRecord(reader.ReadEnum<NodeLifecycleAction>("node lifecycle change"), new(reader.ReadInt64()));
        reader.ExpectEnd("a node lifecycle record");
        return record;
    }

    /// <summary>Encodes the cluster.</summary>
    public static byte[] Encode(ClusterRecord cluster)
    {
        var writer = Begin();
        writer.WriteString(cluster.ClusterId);
        writer.WriteBytes(cluster.TokenSecret.AsSpan());
        return writer.ToArray();
    }

    /// <summary>Decodes the cluster.</summary>
    public static ClusterRecord DecodeCluster(ReadOnlySpan<byte> bytes)
    {
        var reader = Begin(bytes, "the cluster record");
        var cluster = new ClusterRecord(reader.ReadString(), [.. reader.ReadBytes()]);
        reader.ExpectEnd("the cluster record");
        return cluster;
    }

    /// <summary>Encodes the version of the cluster.</summary>
    public static byte[] Encode(ClusterVersion version)
    {
        var writer = Begin();
        writer.WriteInt32((int)version);
        return writer.ToArray();
    }

    /// <summary>Decodes the version of the cluster, which may be newer than this build. Null stands for a missing record.</summary>
    public static ClusterVersion DecodeVersion(byte[]? bytes)
    {
        if (bytes is null)
        {
            return ClusterVersion.Initial;
        }

        var reader = Begin(bytes, "the cluster version");
        var version = (ClusterVersion)reader.ReadInt32();
        reader.ExpectEnd("the cluster version");
        return version;
    }

    /// <summary>Encodes the instance id of the cluster.</summary>
    public static byte[] EncodeInstanceId(ReadOnlySpan<byte> id)
    {
        var writer = Begin();
        writer.WriteBytes(id);
        return writer.ToArray();
    }

    /// <summary>Decodes the instance id of the cluster, as hexadecimal digits.</summary>
    public static string DecodeInstanceId(ReadOnlySpan<byte> bytes)
    {
        var reader = Begin(bytes, "the instance id");
        var id = Convert.ToHexStringLower(reader.ReadBytes());
        reader.ExpectEnd("the instance id");
        return id;
    }

    /// <summary>Encodes the next id to assign.</summary>
    public static byte[] EncodeNextId(long next)
    {
        var writer = Begin();
        writer.WriteInt64(next);
        return writer.ToArray();
    }

    /// <summary>Decodes the next id to assign.</summary>
    public static long DecodeNextId(ReadOnlySpan<byte> bytes)
    {
        var reader = Begin(bytes, "the id counter");
        var next = reader.ReadInt64();
        reader.ExpectEnd("the id counter");
        return next;
    }

    /// <summary>Encodes which node joined under a name.</summary>
    public static byte[] EncodeJoin(NodeId node, ReadOnlySpan<byte> token)
    {
        var writer = Begin();
        writer.WriteInt32(node.Value);
        writer.WriteBytes(token);
        return writer.ToArray();
    }

    /// <summary>Decodes which node joined under a name.</summary>
    public static (NodeId Node, ImmutableArray<byte> Token) DecodeJoin(ReadOnlySpan<byte> bytes)
    {
        var reader = Begin(bytes, "a join record");
        var join = (new NodeId(reader.ReadInt32()), ImmutableArray.Create(reader.ReadBytes()));
        reader.ExpectEnd("a join record");
        return join;
    }

    /// <summary>Encodes a database.</summary>
    public static byte[] Encode(long id, DatabaseSpec spec)
    {
        var writer = Begin(spec.SuperRegions.IsEmpty ? Version : WithLocalities);
        writer.WriteInt64(id);
        writer.WriteString(spec.Name);
        writer.WriteString(spec.PrimaryRegion);
        writer.WriteStrings(spec.Regions);
        writer.WriteByte((byte)spec.Survive);
        writer.WriteByte((byte)spec.Placement);
        writer.WriteOptional(spec.SecondaryRegion);
        writer.WriteOptional(spec.WitnessRegion);
        if (!spec.SuperRegions.IsEmpty)
        {
            LocalityCodec.WriteSuperRegions(writer, spec.SuperRegions);
        }

        return writer.ToArray();
    }

    /// <summary>Decodes a database; the version is that of the value.</summary>
    public static DatabaseRecord DecodeDatabase(ReadOnlySpan<byte> bytes, HlcTimestamp version)
    {
        var reader = new CodecReader(bytes);
        var format = reader.ReadVersion("a database record", WithLocalities);
        var id = reader.ReadInt64();
        var (name, primary) = (reader.ReadString(), reader.ReadString());
        var regions = reader.ReadStrings();
        var spec = new DatabaseSpec(
            name, primary, regions, reader.ReadEnum<SurvivalGoal>("survival goal"), reader.ReadEnum<PlacementPolicy>("placement policy"),
            reader.ReadOptionalString(), reader.ReadOptionalString())
        {
            SuperRegions = format >= WithLocalities ? LocalityCodec.ReadSuperRegions(ref reader) : [],
        };
        reader.ExpectEnd("a database record");
        return new(id, spec, version);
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
        LocalityCodec.Write(writer, table.Spec.Locality);
        writer.WriteByte(table.Spec.Survive is { } own ? (byte)own : (byte)0);
        writer.WriteInt32(table.SchemaVersion);
        writer.WriteString(table.HomeRegion);
        writer.WriteByte((byte)table.EffectiveGoal);
        if (!isPlain || isFull)
        {
            LocalityCodec.WritePartitions(writer, table.Partitions);
            writer.WriteStrings(table.Spec.Failover);
        }

        if (!isSettled || isFull)
        {
            LocalityCodec.WriteClosed(writer, table.Partitions);
            LocalityCodec.WriteOptional(writer, table.Becomes);
        }

        if (isFull)
        {
            IndexCodec.Write(writer, table.Spec.Indexes);
            IndexCodec.WriteStates(writer, table.IndexStates);
        }

        if (hasHistory)
        {
            IndexCodec.WriteHistory(writer, table);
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
        var locality = LocalityCodec.Read(ref reader);
        var spec = new TableSpec(name, [.. columns], primaryKey, locality, reader.ReadOptionalEnum<SurvivalGoal>("survival goal"));
        var info = new TableInfo(
            id, database, spec, [.. columnIds], reader.ReadInt32(), reader.ReadString(), reader.ReadEnum<SurvivalGoal>("survival goal"));
        if (format >= WithLocalities)
        {
            var partitions = LocalityCodec.ReadPartitions(ref reader);
            info = info with { Partitions = partitions, Spec = spec with { Failover = reader.ReadStrings() } };
        }

        if (format >= BetweenLocalities)
        {
            info = info with
            {
                Partitions = LocalityCodec.ReadClosed(ref reader, info.Partitions),
                Becomes = LocalityCodec.ReadOptional(ref reader),
            };
        }

        if (format >= WithIndexes)
        {
            info = info with
            {
                Spec = info.Spec with { Indexes = IndexCodec.Read(ref reader) },
                IndexStates = IndexCodec.ReadStates(ref reader),
            };
        }

        info = format >= WithHistory ? IndexCodec.ReadHistory(ref reader, info) : info;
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
        writer.WriteBool(column.Default is { IsNull: false });
        if (column.Default is { IsNull: false } value)
        {
            RowCodec.WriteValue(writer, value);
        }

        writer.WriteOptional(column.DefaultFunction);
    }

    private static ColumnSpec ReadColumn(ref CodecReader reader) => new(
        reader.ReadString(), reader.ReadEnum<DatumType>("column type"), reader.ReadBool(),
        reader.ReadBool() ? RowCodec.ReadValue(ref reader) : null, reader.ReadOptionalString());

    private static CodecWriter Begin(byte version = Version)
    {
        var writer = new CodecWriter();
        writer.WriteByte(version);
        return writer;
    }

    private static CodecReader Begin(ReadOnlySpan<byte> bytes, string what)
    {
        var reader = new CodecReader(bytes);
        reader.ReadVersion(what, Version);
        return reader;
    }
}
