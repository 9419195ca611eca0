using System.Text.Json;
using OrleansGeo.Sql;

namespace OrleansGeo.Api.Answers;

/// <summary>The response with the results of statements. A row is an array, because the names of columns need not be unique.</summary>
internal sealed class SqlAnswer(SqlResults results, ResponseMeta meta) : ValuesAnswer(meta)
{
    protected override void WriteMembers(Utf8JsonWriter writer, bool int64AsString)
    {
        writer.WriteStartArray("results");
        foreach (var result in results.Items)
        {
            writer.WriteStartObject();
            writer.WriteString("command", result.Command);
            if (result.RowCount is { } count)
            {
                writer.WriteNumber("rowCount", count);
            }

            WriteColumns(writer, result.Columns);
            WriteRows(writer, result, int64AsString);
            WriteNotices(writer, result.Notices.AddRange(result.Warnings));
            writer.WriteEndObject();
        }

        writer.WriteEndArray();
    }

    private static void WriteNotices(Utf8JsonWriter writer, ImmutableArray<string> notices)
    {
        if (notices.IsEmpty)
        {
            return;
        }

        writer.WriteStartArray("notices");
        foreach (var notice in notices)
        {
            writer.WriteStringValue(notice);
        }

        writer.WriteEndArray();
    }

    private static void WriteColumns(Utf8JsonWriter writer, ImmutableArray<SqlResultColumn> columns)
    {
        writer.WriteStartArray("columns");
        foreach (var column in columns)
        {
            writer.WriteStartObject();
            writer.WriteString("name", column.Name);
            writer.WriteString("type", column.Type);
            writer.WriteEndObject();
        }

        writer.WriteEndArray();
    }

    private static void WriteRows(Utf8JsonWriter writer, SqlResult result, bool int64AsString)
    {
        writer.WriteStartArray("rows");
        foreach (var row in result.Rows)
        {
            writer.WriteStartArray();
            foreach (var value in row)
            {
                RowJson.WriteValue(writer, value, int64AsString);
            }

            writer.WriteEndArray();
        }

        writer.WriteEndArray();
    }
}
