using OrleansGeo.Wire;

namespace OrleansGeo.Protocol;

/// <summary>
/// Reads the records of databases and tables in the formats of cluster versions 1 and 2. Version 3 also wrote them for every record that
/// they can hold. They are in old data and in old backups. <b>They never change.</b>
/// </summary>
internal static class OldRecords
{
    public const byte NewestOfDatabase = WithLocalities;
    public const byte NewestOfTable = WithTags;

    // The first cluster version that has the records of DescriptorCodec.
    private const byte FirstWithDescriptors = 3;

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

    // Tables with optional fields; see OldTableFields.
    private const byte WithTags = 8;

    /// <summary>
    /// Returns the bytes by which a node recognises a retry of the request to create a database. The first attempt may have run on a node
    /// of the previous release. That node uses the old record format if the database fits into it.
    /// </summary>
    public static byte[] HashInputOf(DatabaseSpec spec)
    {
        if (DescriptorCodec.VersionOf(spec) >= FirstWithDescriptors)
        {
            return SystemRecords.Encode(0, spec);
        }

        var (format, writer) = (spec.SuperRegions.IsEmpty ? Version : WithLocalities, new CodecWriter());
        writer.WriteByte(format);
        writer.WriteInt64(0);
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

    /// <summary>Reads a table after its format.</summary>
    public static TableDescriptor ReadTable(ref CodecReader reader, byte format)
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
        var info = new TableDescriptor(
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

        info = format < WithHistory ? info
            : info with { MinSchemaVersion = reader.ReadInt32(), IndexStates = StoreCodec.ReadReadableFrom(ref reader, info.IndexStates) };
        info = format >= WithEarlier ? info with { Earlier = reader.ReadList(ReadEarlier) } : info;
        info = format >= WithAddedDefaults ? info with { AddedDefaults = [.. RowCodec.Decode(reader.ReadBytes())] } : info;
        return format >= WithTags ? OldTableFields.Read(ref reader, info) : info;
    }

    private static EarlierDescriptor ReadEarlier(ref CodecReader reader) =>
        new(SystemRecords.DecodeTable(reader.ReadBytes(), HlcTimestamp.Zero).Info, reader.ReadTimestamp());

    private static ColumnSpec ReadColumn(ref CodecReader reader) => new(
        reader.ReadString(), reader.ReadEnum<DatumType>("column type"), reader.ReadBool(),
        reader.ReadBool() ? RowCodec.ReadValue(ref reader) : null, reader.ReadOptionalString());
}
