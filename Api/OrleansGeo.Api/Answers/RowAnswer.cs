using Microsoft.Net.Http.Headers;
using OrleansGeo.Api.Requests;
using OrleansGeo.Primitives;

namespace OrleansGeo.Api.Answers;

/// <summary>A response with one row, whose entity tag is the row's version; or without a row, because it is unchanged or deleted.</summary>
internal sealed class RowAnswer(
    int status, TableInfo table, HlcTimestamp version, Row? row, ResponseMeta meta, string? location = null) : IResult
{
    public Task ExecuteAsync(HttpContext httpContext)
    {
        var response = httpContext.Response;
        response.StatusCode = status;
        MetaHeaders.Write(response, meta);
        if (row is null && status == StatusCodes.Status204NoContent)
        {
            return Task.CompletedTask;
        }

        response.Headers.ETag = EntityTags.Of(version);
        Int64Header.Vary(response);
        if (location is not null)
        {
            response.Headers[HeaderNames.Location] = location;
        }

        return row is null
            ? Task.CompletedTask
            : JsonBuffer.SendAsync(
                response, "application/json", (table, row, Strings: Int64Header.WantsStrings(httpContext)),
                static (writer, state) => RowJson.Write(writer, state.table, state.row, state.Strings));
    }
}

/// <summary>A page of rows, with the requested columns or all columns.</summary>
internal sealed class PageAnswer(TableInfo table, ImmutableArray<string> columns, ScanPage page, ResponseMeta meta) : IResult
{
    public Task ExecuteAsync(HttpContext httpContext)
    {
        MetaHeaders.Write(httpContext.Response, meta);
        Int64Header.Vary(httpContext.Response);
        var all = (table, columns, page, Strings: Int64Header.WantsStrings(httpContext));
        return JsonBuffer.SendAsync(httpContext.Response, "application/json", all, static (writer, state) =>
        {
            writer.WriteStartObject();
            writer.WriteStartArray("rows");
            foreach (var row in state.page.Rows)
            {
                writer.WriteStartObject();
                writer.WritePropertyName("key");
                RowJson.WriteKey(writer, row.Key, state.Strings);
                writer.WriteString("version", RowJson.VersionOf(row));
                writer.WritePropertyName("row");
                RowJson.Write(writer, state.table, row.Row, state.Strings, state.columns);
                writer.WriteEndObject();
            }

            writer.WriteEndArray();
            writer.WriteString("next", state.page.Next);
            writer.WriteEndObject();
        });
    }
}
