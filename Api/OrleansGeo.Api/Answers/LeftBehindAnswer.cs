using OrleansGeo.Api.Requests;

namespace OrleansGeo.Api.Answers;

/// <summary>
/// A page of unrecovered writes: writes that only a returned node has, because its ranges lost their quorum and were replaced without it.
/// </summary>
internal sealed class LeftBehindAnswer(LeftBehindPage page, ResponseMeta meta) : IResult
{
    public Task ExecuteAsync(HttpContext httpContext)
    {
        MetaHeaders.Write(httpContext.Response, meta);
        var all = (page, Strings: Int64Header.WantsStrings(httpContext));
        return JsonBuffer.SendAsync(httpContext.Response, "application/json", all, static (writer, state) =>
        {
            writer.WriteStartObject();
            writer.WriteStartArray("rows");
            foreach (var row in state.page.Rows)
            {
                writer.WriteStartObject();
                writer.WriteString("table", row.Table);
                writer.WriteString("node", row.Node);
                writer.WritePropertyName("key");
                RowJson.WriteKey(writer, row.Key, state.Strings);
                writer.WriteString("version", row.Version.ToString());
                writer.WritePropertyName("row");
                WriteRow(writer, row.Row, state.Strings);
                writer.WriteEndObject();
            }

            writer.WriteEndArray();
            writer.WriteString("next", state.page.Next);
            writer.WriteEndObject();
        });
    }

    private static void WriteRow(System.Text.Json.Utf8JsonWriter writer, Row? row, bool int64AsString)
    {
        if (row is null)
        {
            writer.WriteNullValue();
            return;
        }

        writer.WriteStartObject();
        foreach (var (column, value) in row.Values)
        {
            writer.WritePropertyName(column);
            RowJson.WriteValue(writer, value, int64AsString);
        }

        writer.WriteEndObject();
    }
}
