using System.Text.Json;
using OrleansGeo.Primitives;

namespace OrleansGeo.Api.Answers;

/// <summary>The response to a one-shot transaction: the rows that it read and wrote.</summary>
internal sealed class TransactionMadeAnswer(
    TransactionRequest transaction, IReadOnlyDictionary<string, TableInfo> tables, TransactionResult result, ResponseMeta meta)
    : ValuesAnswer(meta)
{
    protected override void WriteMembers(Utf8JsonWriter writer, bool int64AsString)
    {
        writer.WriteString("commitTimestamp", result.CommitTimestamp.ToString());
        TransactionJson.WriteReads(writer, transaction.Reads, tables, result.Reads, int64AsString);
        TransactionJson.WriteWritten(writer, result.Writes, int64AsString);
    }
}

/// <summary>The response with the rows that an open transaction reads.</summary>
internal sealed class TransactionReadsAnswer(
    ImmutableArray<TransactionRead> reads, IReadOnlyDictionary<string, TableInfo> tables, ImmutableArray<VersionedRow?> rows,
    ResponseMeta meta) : ValuesAnswer(meta)
{
    protected override void WriteMembers(Utf8JsonWriter writer, bool int64AsString) =>
        TransactionJson.WriteReads(writer, reads, tables, rows, int64AsString);
}

/// <summary>The response with the keys of the rows that a step writes.</summary>
internal sealed class TransactionKeysAnswer(ImmutableArray<ImmutableArray<Datum>> keys, ResponseMeta meta) : ValuesAnswer(meta)
{
    protected override void WriteMembers(Utf8JsonWriter writer, bool int64AsString)
    {
        writer.WriteStartArray("writes");
        foreach (var key in keys)
        {
            writer.WriteStartObject();
            RowJson.WriteKey(writer, key, int64AsString);
            writer.WriteEndObject();
        }

        writer.WriteEndArray();
    }
}

/// <summary>The response to the commit of an open transaction.</summary>
internal sealed class TransactionCommittedAnswer(TransactionResult result, ResponseMeta meta) : ValuesAnswer(meta)
{
    protected override void WriteMembers(Utf8JsonWriter writer, bool int64AsString)
    {
        writer.WriteString("commitTimestamp", result.CommitTimestamp.ToString());
        TransactionJson.WriteWritten(writer, result.Writes, int64AsString);
    }
}

/// <summary>Writes the parts that responses to transactions share.</summary>
internal static class TransactionJson
{
    public static void WriteReads(
        Utf8JsonWriter writer, ImmutableArray<TransactionRead> reads, IReadOnlyDictionary<string, TableInfo> tables,
        ImmutableArray<VersionedRow?> rows, bool int64AsString)
    {
        writer.WriteStartArray("reads");
        for (var i = 0; i < rows.Length; i++)
        {
            writer.WriteStartObject();
            writer.WriteString("table", reads[i].Table);
            RowJson.WriteKey(writer, reads[i].Key, int64AsString);
            writer.WritePropertyName("row");
            if (rows[i] is { } row)
            {
                RowJson.Write(writer, tables[reads[i].Table], row.Row, int64AsString);
            }
            else
            {
                writer.WriteNullValue();
            }

            writer.WriteString("version", RowJson.VersionOf(rows[i]));
            writer.WriteEndObject();
        }

        writer.WriteEndArray();
    }

    public static void WriteWritten(Utf8JsonWriter writer, ImmutableArray<TransactionWritten> writes, bool int64AsString)
    {
        writer.WriteStartArray("writes");
        foreach (var written in writes)
        {
            writer.WriteStartObject();
            RowJson.WriteKey(writer, written.Key, int64AsString);
            writer.WriteString("version", written.Version.ToString());
            writer.WriteBoolean("created", written.Created);
            writer.WriteEndObject();
        }

        writer.WriteEndArray();
    }
}
