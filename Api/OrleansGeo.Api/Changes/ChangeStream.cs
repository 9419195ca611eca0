using System.Diagnostics;
using OrleansGeo.Api.Access;
using OrleansGeo.Api.Access.Callers;
using OrleansGeo.Api.Answers;
using OrleansGeo.Api.Problems;
using OrleansGeo.Api.Requests;
using OrleansGeo.Primitives;

namespace OrleansGeo.Api.Changes;

/// <summary>
/// The response of a change feed. It reads the next page when the client has taken the previous one, so it never holds more than one page.
/// </summary>
/// <param name="readPage">Reads a page of the feed.</param>
/// <param name="start">Where the first page begins.</param>
/// <param name="held">Has the first page, unless there is an error.</param>
/// <param name="first">The cost of the first page; and an error that is to be sent as an event, if the request has a cursor.</param>
/// <param name="until">The stream ends when this timestamp is resolved; null if it does not end.</param>
internal sealed class ChangeStream(
    Func<ChangeStart, Task<GeoResult<ChangePage>>> readPage, ChangeStart start, HeldPage held, (ResponseMeta Meta, GeoError? Error) first,
    HlcTimestamp? until) : IResult
{
    /// <summary>A client that takes no bytes for this long is disconnected. Each event that it has received has its cursor.</summary>
    public static readonly TimeSpan StallTimeout = TimeSpan.FromSeconds(30);

    // Without changes, the client gets a sign of life so often.
    private static readonly TimeSpan s_quietTime = TimeSpan.FromSeconds(1);

    private static readonly GeoError s_stopping = new(
        GeoErrorKind.RegionUnavailable, "node-stopping", "this node is stopping; continue with the cursor on another node");

    private static readonly GeoProblem s_revoked = GeoProblem.OfStatus(
        StatusCodes.Status403Forbidden, "The API key of this stream was removed, or may no longer read the database.");

    public async Task ExecuteAsync(HttpContext httpContext)
    {
        var response = httpContext.Response;
        var events = new ChangeEvents(
            AcceptHeader.Names(httpContext.Request.Headers.Accept, ChangeEvents.LinesType), Int64Header.WantsStrings(httpContext),
            GeoRequest.Of(httpContext).Query.IsTrue("before"));
        MetaHeaders.Write(response, first.Meta);
        response.ContentType = events.AsLines ? ChangeEvents.LinesType : ChangeEvents.ServerSentType;
        response.Headers.CacheControl = "no-store";
        response.Headers.XContentTypeOptions = "nosniff";

        // Without this header, nginx and the ingress controllers that are built on it hold events back.
        response.Headers["X-Accel-Buffering"] = "no";
        try
        {
            await response.StartAsync(httpContext.RequestAborted);
            if (first.Error is null)
            {
                await SendPagesAsync(httpContext, events);
            }
            else
            {
                await SendFirstErrorAsync(httpContext, events);
            }
        }
        catch (Exception ended) when (ended is OperationCanceledException or TimeoutException)
        {
            httpContext.Abort();
        }
    }

    private async Task SendFirstErrorAsync(HttpContext http, ChangeEvents events)
    {
        var cursor = ((ChangeStart.After)start).Cursor;
        events.WriteProblem(http.Response.BodyWriter, new(first.Error!), cursor, Activity.Current?.Id ?? http.TraceIdentifier);
        await http.Response.BodyWriter.FlushAsync(http.RequestAborted);
    }

    private async Task SendPagesAsync(HttpContext http, ChangeEvents events)
    {
        var time = http.RequestServices.GetRequiredService<TimeProvider>();
        var stopping = http.RequestServices.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping;
        var (page, resolved, hasUnresolved, sentAt) = (held.Page!, HlcTimestamp.Zero, true, time.GetTimestamp());
        var trace = Activity.Current?.Id ?? http.TraceIdentifier;

        // A trace would otherwise get a span for every page, without end.
        Activity.Current = null;
        while (true)
        {
            hasUnresolved |= !page.Changes.IsEmpty;
            var isLast = page.Resolved >= until && page.Resolved > HlcTimestamp.Zero;
            if (!page.Changes.IsEmpty)
            {
                await SendAsync(http, await events.Changes(page, time).TakeAsync(http.RequestAborted), time);
            }

            if (isLast || (hasUnresolved && page.Resolved > resolved) || time.GetElapsedTime(sentAt) >= s_quietTime)
            {
                events.WriteResolved(http.Response.BodyWriter, page);
                hasUnresolved &= page.Resolved == resolved;
                (resolved, sentAt) = (page.Resolved, time.GetTimestamp());
            }

            await FlushAsync(http, time);
            if (isLast)
            {
                return;
            }

            var next = await ReadNextAsync(page, stopping);
            var problem = !ApiKeyAuthentication.IsStillAllowed(http) ? s_revoked
                : ApiKeyAuthentication.Expiry(http) ?? (held.Replace(next) is { } error ? new GeoProblem(error) : null);
            if (problem is not null)
            {
                events.WriteProblem(http.Response.BodyWriter, problem, page.Cursor, trace);
                await FlushAsync(http, time);
                return;
            }

            page = next.Value!;
        }
    }

    private Task<GeoResult<ChangePage>> ReadNextAsync(ChangePage page, CancellationToken stopping) =>
        stopping.IsCancellationRequested
            ? Task.FromResult(new GeoResult<ChangePage>(null, s_stopping, first.Meta))
            : readPage(new ChangeStart.After(page.Cursor));

    // The last part is left in the buffer, so that it can leave together with the next event.
    private static async Task SendAsync(HttpContext http, List<byte[]> parts, TimeProvider time)
    {
        foreach (var (i, part) in parts.Index())
        {
            if (i > 0)
            {
                await FlushAsync(http, time);
            }

            // One buffer for the whole part. Write would cut it into chunks of 4 KiB, which cost the server and the client more.
            await FileTransfer.PaceAsync(http, part.Length);
            part.CopyTo(http.Response.BodyWriter.GetSpan(part.Length));
            http.Response.BodyWriter.Advance(part.Length);
        }
    }

    private static async Task FlushAsync(HttpContext http, TimeProvider time)
    {
        var flushed = await http.Response.BodyWriter.FlushAsync(http.RequestAborted).AsTask()
            .WaitAsync(StallTimeout, time, http.RequestAborted);
        if (flushed.IsCompleted || flushed.IsCanceled)
        {
            throw new OperationCanceledException("the client has closed the connection");
        }
    }
}
