using System.Buffers;
using System.Text.Json;
using OrleansGeo.Api.Access;
using OrleansGeo.Api.Access.Callers;
using OrleansGeo.Api.Answers;
using OrleansGeo.Api.Problems;
using OrleansGeo.Api.Requests;
using OrleansGeo.Api.Resources;
using OrleansGeo.Files;
using OrleansGeo.Primitives;
using OrleansGeo.Reports;

namespace OrleansGeo.Api.Files;

/// <summary>
/// A request to export the rows of a tenant. If a later page fails, the connection is cut: a response that ended in the usual way would
/// look like the whole tenant.
/// </summary>
internal sealed class TenantExport(HttpContext http, IGeoStore store, TableRef table, ImmutableArray<Datum> key)
{
    public async Task<IResult> RunAsync()
    {
        var (given, at) = (GeoRequest.Of(http).Query["at"], default(HlcTimestamp));
        if (given is not null && !ConsistencyHeader.TryTimestamp(given, out at))
        {
            return new GeoProblem(
                Refusal.Malformed("at", "bad-parameter", $"'at' must be a version or an RFC 3339 time, not {DatumText.Quote(given)}."));
        }

        // The response begins with the first row, so that a tenant without rows gets a status.
        var page = await ReadAsync(given is null ? null : at, []);
        for (; page.IsOk && ApiKeyAuthentication.IsStillAllowed(http); page = await ReadAsync(page.Value.At, page.Value.Pending))
        {
            await SendAsync(page.Value, page.Meta);
            if (page.Value.Pending.IsEmpty)
            {
                return http.Response.HasStarted ? Results.Empty : new GeoProblem(
                    new(GeoErrorKind.NotFound, "tenant-not-found", $"{table.Table} has no row or follower with this key", "key"),
                    page.Meta);
            }
        }

        if (!http.Response.HasStarted && page.Error is { } error)
        {
            return new GeoProblem(error, page.Meta);
        }

        http.Abort();
        return Results.Empty;
    }

    private Task<GeoResult<TenantPage>> ReadAsync(HlcTimestamp? at, ImmutableArray<FollowerScan> pending) =>
        FileSteps.RunAsync(http, (options, cancellation) => store.ReadTenantAsync(table, key, at, pending, options, cancellation));

    private async Task SendAsync(TenantPage page, ResponseMeta meta)
    {
        if (page.Rows.IsEmpty)
        {
            return;
        }

        if (!http.Response.HasStarted)
        {
            MetaHeaders.Write(http.Response, meta);
            http.Response.ContentType = FileEndpoints.Ndjson;
            http.Response.Headers.XContentTypeOptions = "nosniff";
            http.Response.Headers.CacheControl = "no-store";
            await http.Response.StartAsync(http.RequestAborted);
        }

        var lines = Render(page, Int64Header.WantsStrings(http));
        await FileTransfer.PaceAsync(http, lines.Length);
        await http.Response.Body.WriteAsync(lines, http.RequestAborted);
    }

    private static ReadOnlyMemory<byte> Render(TenantPage page, bool int64AsString)
    {
        var buffer = new ArrayBufferWriter<byte>();
        using var json = new Utf8JsonWriter(buffer, JsonBuffer.WriterOptions);
        foreach (var row in page.Rows)
        {
            json.WriteStartObject();
            json.WriteString("table", page.Table);
            RowJson.WriteMember(json, "row", row.Row, int64AsString);
            JsonTexts.Write(json, JsonTexts.BesideRow, row.Row.Values);
            json.WriteEndObject();
            json.Flush();
            json.Reset();
            buffer.Write("\n"u8);
        }

        return buffer.WrittenMemory;
    }
}
