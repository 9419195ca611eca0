using System.Text.Json;
using OrleansGeo.Api.Problems;
using OrleansGeo.Api.Resources;
using OrleansGeo.Files;
using OrleansGeo.Primitives;
using OrleansGeo.Sql;

namespace OrleansGeo.Api.Answers;

/// <summary>The responses that contain rows or keys. They are written directly; their views only describe them for OpenAPI.</summary>
internal static class ValuesAnswers
{
    /// <summary>A page of rows, with the requested columns or all columns.</summary>
    public static ValuesAnswer Page(TableInfo table, ImmutableArray<string> columns, ScanPage page, ResponseMeta meta) =>
        new(meta, (writer, strings) =>
        {
            writer.WriteObjects("rows", page.Rows, row =>
            {
                RowJson.WriteKey(writer, row.Key, strings);
                writer.WriteString("version", RowJson.VersionOf(row));
                writer.WritePropertyName("row");
                RowJson.Write(writer, table, row.Row, strings, columns);
                JsonTexts.Write(writer, JsonTexts.BesideRow, row.Row.Values);
            });
            writer.WriteString("next", page.Next);
        })
        { Varies = true };

    /// <summary>A page of writes that only a returned node has, because its ranges lost their quorum and were replaced.</summary>
    public static ValuesAnswer LeftBehind(LeftBehindPage page, ResponseMeta meta) => new(meta, (writer, strings) =>
    {
        writer.WriteObjects("rows", page.Rows, row =>
        {
            writer.WriteString("table", row.Table);
            writer.WriteString("node", row.Node);
            RowJson.WriteKey(writer, row.Key, strings);
            writer.WriteString("version", row.Version.ToString());
            RowJson.WriteMember(writer, "row", row.Row, strings);
        });
        writer.WriteString("next", page.Next);
    });

    /// <summary>The outcomes of a batch.</summary>
    public static ValuesAnswer Batch(Listing<GeoResult<WriteResult>> results, ResponseMeta meta) => new(meta, (writer, strings) =>
        writer.WriteObjects("results", results.Items, result =>
        {
            if (result.IsOk)
            {
                writer.WriteNumber("status", BatchEndpoints.StatusOf(result.Value));
                RowJson.WriteKey(writer, result.Value.Key, strings);
                writer.WriteString("version", result.Value.Version.ToString());
            }
            else
            {
                WriteFailure(writer, result.Error);
            }
        }));

    /// <summary>The outcomes of a batch that was written like an import. They have no key and no version for each row.</summary>
    public static ValuesAnswer MinimalBatch(ImportedRows imported, ResponseMeta meta) => new(meta, (writer, _) =>
    {
        var errors = imported.Failures.ToDictionary(static failure => failure.Position, static failure => failure.Error);
        writer.WriteObjects("results", Enumerable.Range(0, imported.Written + errors.Count), position =>
        {
            if (errors.TryGetValue(position, out var error))
            {
                WriteFailure(writer, error);
            }
            else
            {
                writer.WriteNumber("status", StatusCodes.Status204NoContent);
            }
        });
        writer.WriteNumber("created", imported.Created);
        if (imported.Written > 0)
        {
            writer.WriteString("newestVersion", imported.Version.ToString());
        }
    });

    /// <summary>The results of statements. A row is an array, because the names of columns need not be unique.</summary>
    public static ValuesAnswer Sql(SqlResults results, ResponseMeta meta) => new(meta, (writer, strings) =>
        writer.WriteObjects("results", results.Items, result =>
        {
            writer.WriteString("command", result.Command);
            if (result.RowCount is { } count)
            {
                writer.WriteNumber("rowCount", count);
            }

            writer.WriteObjects("columns", result.Columns, column =>
            {
                writer.WriteString("name", column.Name);
                writer.WriteString("type", column.Type);
            });
            writer.WriteArray("rows", result.Rows, row => RowJson.WriteValues(writer, row, strings));
            if (result.Notices.AddRange(result.Warnings) is [_, ..] notices)
            {
                writer.WriteArray("notices", notices, writer.WriteStringValue);
            }
        }));

    /// <summary>The rows that a one-shot transaction has read and written.</summary>
    public static ValuesAnswer Transaction(
        TransactionRequest transaction, IReadOnlyDictionary<string, TableInfo> tables, TransactionResult result, ResponseMeta meta) =>
        new(meta, (writer, strings) =>
        {
            writer.WriteString("commitTimestamp", result.CommitTimestamp.ToString());
            WriteReads(writer, transaction.Reads, tables, result.Reads, strings);
            WriteWritten(writer, result.Writes, strings);
        });

    /// <summary>The rows that a step of an open transaction has read.</summary>
    public static ValuesAnswer Reads(
        ImmutableArray<TransactionRead> reads, IReadOnlyDictionary<string, TableInfo> tables, ImmutableArray<VersionedRow?> rows,
        ResponseMeta meta) => new(meta, (writer, strings) => WriteReads(writer, reads, tables, rows, strings));

    /// <summary>The keys of the rows that a step of an open transaction has written.</summary>
    public static ValuesAnswer Keys(ImmutableArray<ImmutableArray<Datum>> keys, ResponseMeta meta) =>
        new(meta, (writer, strings) => writer.WriteObjects("writes", keys, key => RowJson.WriteKey(writer, key, strings)));

    /// <summary>The commit of an open transaction.</summary>
    public static ValuesAnswer Commit(TransactionResult result, ResponseMeta meta) => new(meta, (writer, strings) =>
    {
        writer.WriteString("commitTimestamp", result.CommitTimestamp.ToString());
        WriteWritten(writer, result.Writes, strings);
    });

    private static void WriteReads(
        Utf8JsonWriter writer, ImmutableArray<TransactionRead> reads, IReadOnlyDictionary<string, TableInfo> tables,
        ImmutableArray<VersionedRow?> rows, bool strings) => writer.WriteObjects("reads", reads.Zip(rows), pair =>
        {
            var (read, row) = pair;
            writer.WriteString("table", read.Table);
            RowJson.WriteKey(writer, read.Key, strings);
            writer.WritePropertyName("row");
            if (row is null)
            {
                writer.WriteNullValue();
            }
            else
            {
                RowJson.Write(writer, tables[read.Table], row.Row, strings);
            }

            writer.WriteString("version", RowJson.VersionOf(row));
        });

    private static void WriteWritten(Utf8JsonWriter writer, ImmutableArray<TransactionWritten> writes, bool strings) =>
        writer.WriteObjects("writes", writes, written =>
        {
            RowJson.WriteKey(writer, written.Key, strings);
            writer.WriteString("version", written.Version.ToString());
            writer.WriteBoolean("created", written.Created);
        });

    private static void WriteFailure(Utf8JsonWriter writer, GeoError error)
    {
        writer.WriteNumber("status", ProblemKinds.Of(error.Kind).Status);
        writer.WritePropertyName("problem");
        new GeoProblem(error).Write(writer, trace: null);
    }

    private static void WriteObjects<T>(this Utf8JsonWriter writer, string name, IEnumerable<T> items, Action<T> writeMembers) =>
        writer.WriteArray(name, items, item =>
        {
            writer.WriteStartObject();
            writeMembers(item);
            writer.WriteEndObject();
        });

    private static void WriteArray<T>(this Utf8JsonWriter writer, string name, IEnumerable<T> items, Action<T> write)
    {
        writer.WriteStartArray(name);
        foreach (var item in items)
        {
            write(item);
        }

        writer.WriteEndArray();
    }
}
