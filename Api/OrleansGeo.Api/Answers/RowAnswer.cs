using System.Text.Json;
using Microsoft.Net.Http.Headers;
using OrleansGeo.Api.Requests;
using OrleansGeo.Files;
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
internal sealed class PageAnswer(TableInfo table, ImmutableArray<string> columns, ScanPage page, ResponseMeta meta) : ValuesAnswer(meta)
{
    public override Task ExecuteAsync(HttpContext httpContext)
    {
        Int64Header.Vary(httpContext.Response);
        return base.ExecuteAsync(httpContext);
    }

    protected override void WriteMembers(Utf8JsonWriter writer, bool int64AsString)
    {
        writer.WriteStartArray("rows");
        foreach (var row in page.Rows)
        {
            writer.WriteStartObject();
            RowJson.WriteKey(writer, row.Key, int64AsString);
            writer.WriteString("version", RowJson.VersionOf(row));
            writer.WritePropertyName("row");
            RowJson.Write(writer, table, row.Row, int64AsString, columns);
            JsonTexts.Write(writer, JsonTexts.BesideRow, row.Row.Values);
            writer.WriteEndObject();
        }

        writer.WriteEndArray();
        writer.WriteString("next", page.Next);
    }
}
