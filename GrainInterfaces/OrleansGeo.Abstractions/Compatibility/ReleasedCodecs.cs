using System.ComponentModel;

namespace OrleansGeo.Wire;

// Version 0.1.0 made these parts of the encoding public, so programs may call them. OrleansGeo itself uses StoreCodec.
#pragma warning disable CS1591
[EditorBrowsable(EditorBrowsableState.Never)]
public static class AlterationCodec
{
    public static void Write(CodecWriter writer, TableAlteration alteration) => StoreCodec.Write(writer, alteration);
    public static TableAlteration Read(ref CodecReader reader) => StoreCodec.ReadTableAlteration(ref reader);
    public static void WriteHistories(CodecWriter writer, ImmutableArray<ColumnHistory> histories) =>
        writer.WriteList(histories, StoreCodec.Write);
    public static ImmutableArray<ColumnHistory> ReadHistories(ref CodecReader reader) => reader.ReadList(StoreCodec.ReadColumnHistory);
}

[EditorBrowsable(EditorBrowsableState.Never)]
public static class IndexCodec
{
    public static void Write(CodecWriter writer, ImmutableArray<IndexSpec> indexes) => writer.WriteList(indexes, StoreCodec.Write);
    public static ImmutableArray<IndexSpec> Read(ref CodecReader reader) => reader.ReadList(StoreCodec.ReadIndexSpec);
    public static void WriteStates(CodecWriter writer, ImmutableArray<IndexState> states) => writer.WriteList(states, StoreCodec.Write);
    public static ImmutableArray<IndexState> ReadStates(ref CodecReader reader) => reader.ReadList(StoreCodec.ReadIndexState);
    public static void WriteHistory(CodecWriter writer, TableInfo table) => StoreCodec.WriteIndexHistory(writer, table);
    public static TableInfo ReadHistory(ref CodecReader reader, TableInfo table) => StoreCodec.ReadIndexHistory(ref reader, table);
    public static void WriteWork(CodecWriter writer, IndexWork work) => StoreCodec.Write(writer, work);
    public static IndexWork ReadWork(ref CodecReader reader) => StoreCodec.ReadIndexWork(ref reader);
    public static void WriteFindings(CodecWriter writer, ImmutableArray<IndexFinding> findings) =>
        writer.WriteList(findings, StoreCodec.Write);
    public static ImmutableArray<IndexFinding> ReadFindings(ref CodecReader reader) => reader.ReadList(StoreCodec.ReadIndexFinding);
}

[EditorBrowsable(EditorBrowsableState.Never)]
public static class LocalityCodec
{
    public static void Write(CodecWriter writer, TableLocality locality) => StoreCodec.Write(writer, locality);
    public static TableLocality Read(ref CodecReader reader) => StoreCodec.ReadTableLocality(ref reader);
    public static void WriteOptional(CodecWriter writer, TableLocality? locality) => writer.WriteOptional(locality, StoreCodec.Write);
    public static TableLocality? ReadOptional(ref CodecReader reader) => reader.ReadOptional(StoreCodec.ReadTableLocality);
    public static void WritePartitions(CodecWriter writer, ImmutableArray<TablePartition> partitions) =>
        writer.WriteList(partitions, StoreCodec.Write);
    public static ImmutableArray<TablePartition> ReadPartitions(ref CodecReader reader) => reader.ReadList(StoreCodec.ReadTablePartition);
    public static void WriteClosed(CodecWriter writer, ImmutableArray<TablePartition> partitions) =>
        StoreCodec.WriteClosed(writer, partitions);
    public static ImmutableArray<TablePartition> ReadClosed(ref CodecReader reader, ImmutableArray<TablePartition> partitions) =>
        StoreCodec.ReadClosed(ref reader, partitions);
    public static void WriteSuperRegions(CodecWriter writer, ImmutableArray<SuperRegion> groups) =>
        writer.WriteList(groups, StoreCodec.Write);
    public static ImmutableArray<SuperRegion> ReadSuperRegions(ref CodecReader reader) => reader.ReadList(StoreCodec.ReadSuperRegion);
}

[EditorBrowsable(EditorBrowsableState.Never)]
public static class PlacementChangeCodec
{
    public static void Write(CodecWriter writer, DatabaseChange change) => StoreCodec.Write(writer, change);
    public static DatabaseChange ReadDatabaseChange(ref CodecReader reader) => StoreCodec.ReadDatabaseChange(ref reader);
    public static void Write(CodecWriter writer, TableMove move) => StoreCodec.Write(writer, move);
    public static TableMove ReadTableMove(ref CodecReader reader) => StoreCodec.ReadTableMove(ref reader);
}

[EditorBrowsable(EditorBrowsableState.Never)]
public static class WireOpenTransactions
{
    public static void WriteStep(CodecWriter writer, TransactionStep step) => StoreCodec.Write(writer, step);
}

[EditorBrowsable(EditorBrowsableState.Never)]
public static class WireTransactions
{
    public static void WriteRequest(CodecWriter writer, TransactionRequest transaction) => StoreCodec.Write(writer, transaction);
}
