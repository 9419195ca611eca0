using OrleansGeo.Wire;

namespace OrleansGeo.Protocol;

/// <summary>
/// The formats of databases and tables that builds before <see cref="ClusterVersion.Third"/> read and write. <b>They never change.</b> A
/// newer property is stored by <see cref="DescriptorCodec"/>.
/// </summary>
internal static class ReleasedRecords
{
    public const byte NewestOfDatabase = WithLocalities;
    public const byte NewestOfTable = WithTags;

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

    /// <summary>Encodes a database.</summary>
    public static byte[] Encode(long id, DatabaseSpec spec)
    {
        var format = spec.SuperRegions.IsEmpty ? Version : WithLocalities;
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

        return writer.ToArray();
    }

    /// <summary>Reads a database after its id.</summary>
    public static DatabaseSpec ReadDatabase(ref CodecReader reader, byte format)
    {
        var (name, primary) = (reader.ReadString(), reader.ReadString());
        var regions = reader.ReadStrings();
        return new(
            name, primary, regions, reader.ReadEnum<SurvivalGoal>("survival goal"), reader.ReadEnum<PlacementPolicy>("placement policy"),
            reader.ReadOptionalString(), reader.ReadOptionalString())
        {
            SuperRegions = format >= WithLocalities ? reader.ReadList(StoreCodec.ReadSuperRegion) : [],
        };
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

    /// <summary>Reads a table after its format.</summary>
    public static TableInfo ReadTable(ref CodecReader reader, byte format)
    {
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
        return format >= WithTags ? TableTags.Read(ref reader, info) : info;
    }

    private static void WriteEarlier(CodecWriter writer, EarlierTable earlier)
    {
        writer.WriteBytes(Encode(earlier.Table));
        writer.WriteTimestamp(earlier.LeftAt);
    }

    private static EarlierTable ReadEarlier(ref CodecReader reader) =>
        new(SystemRecords.DecodeTable(reader.ReadBytes(), HlcTimestamp.Zero).Info, reader.ReadTimestamp());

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
