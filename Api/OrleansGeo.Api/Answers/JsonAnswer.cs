using System.Text.Json;
using OrleansGeo.Api.Problems;
using OrleansGeo.Api.Requests;
using OrleansGeo.Api.Views;

namespace OrleansGeo.Api.Answers;

/// <summary>A JSON response with a value whose type is listed in <see cref="GeoJsonContext"/>.</summary>
internal sealed class JsonAnswer<T>(int status, T value, ResponseMeta meta, string? location = null) : IResult
{
    public Task ExecuteAsync(HttpContext httpContext)
    {
        httpContext.Response.StatusCode = status;
        MetaHeaders.Write(httpContext.Response, meta);
        httpContext.Response.Headers.Location = location;
        return JsonBuffer.SendAsync(
            httpContext.Response, "application/json", value, static (writer, value) =>
                JsonSerializer.Serialize(writer, value, typeof(T), GeoJsonContext.Default));
    }
}

/// <summary>Writes the members of a <see cref="ValuesAnswer"/>.</summary>
internal delegate void MembersWriter(Utf8JsonWriter writer, bool int64AsString);

/// <summary>A JSON object with values of rows or keys. Their int64 values have the form that the request asks for.</summary>
internal sealed class ValuesAnswer(ResponseMeta meta, MembersWriter writeMembers) : IResult
{
    /// <summary>True if a cache may keep the response, and so must know that it depends on that form.</summary>
    public bool Varies { get; init; }

    public Task ExecuteAsync(HttpContext httpContext)
    {
        MetaHeaders.Write(httpContext.Response, meta);
        if (Varies)
        {
            Int64Header.Vary(httpContext.Response);
        }

        var all = (WriteMembers: writeMembers, Strings: Int64Header.WantsStrings(httpContext));
        return JsonBuffer.SendAsync(httpContext.Response, "application/json", all, static (writer, state) =>
        {
            writer.WriteStartObject();
            state.WriteMembers(writer, state.Strings);
            writer.WriteEndObject();
        });
    }
}

/// <summary>Converts results of the store to HTTP responses.</summary>
internal static class Answer
{
    /// <summary>Returns the value, converted to a view, or the problem.</summary>
    public static IResult Of<T, TView>(
        GeoResult<T> result, Func<T, TView> view, int status = StatusCodes.Status200OK, string? location = null)
        where T : class =>
        result.IsOk
            ? new JsonAnswer<TView>(status, view(result.Value), result.Meta, location)
            : new GeoProblem(result.Error, result.Meta);

    /// <summary>Returns a response without content, or the problem.</summary>
    public static IResult Done<T>(GeoResult<T> result)
        where T : class =>
        result.IsOk ? new DoneAnswer(result.Meta) : new GeoProblem(result.Error, result.Meta);

    /// <summary>Returns 202 with the operation and its address, or the problem.</summary>
    public static IResult Accepted(HttpContext http, GeoResult<OperationInfo> begun) =>
        Of(begun, OperationView.Of, StatusCodes.Status202Accepted, $"{http.Request.PathBase}/v1/operations/{begun.Value?.Id}");
}

/// <summary>A response with status 204.</summary>
internal sealed class DoneAnswer(ResponseMeta meta) : IResult
{
    public Task ExecuteAsync(HttpContext httpContext)
    {
        httpContext.Response.StatusCode = StatusCodes.Status204NoContent;
        MetaHeaders.Write(httpContext.Response, meta);
        return Task.CompletedTask;
    }
}
