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
        response.Headers.Location = location;
        return row is null
            ? Task.CompletedTask
            : JsonBuffer.SendAsync(
                response, "application/json", (table, row, Strings: Int64Header.WantsStrings(httpContext)),
                static (writer, state) => RowJson.Write(writer, state.table, state.row, state.Strings));
    }
}
