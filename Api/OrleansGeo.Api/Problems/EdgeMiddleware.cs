using OrleansGeo.Api.Access;
using OrleansGeo.Api.Access.Callers;
using OrleansGeo.Api.Requests;
using OrleansGeo.Api.Resources;
using OrleansGeo.Wire;

namespace OrleansGeo.Api.Problems;

/// <summary>
/// The outermost middleware of a host. It returns every error as problem+json, including errors of routing and of the server. It also
/// handles dot segments in paths before routing could remove them. Errors of the host's own endpoints are not changed.
/// </summary>
internal sealed partial class EdgeMiddleware(RequestDelegate next, ILogger<EdgeMiddleware> log)
{
    /// <summary>Runs the rest of the pipeline.</summary>
    public async Task InvokeAsync(HttpContext http)
    {
        try
        {
            if (RowPath.TrySettleDotSegments(http))
            {
                await next(http);
                await FillInAsync(http);
            }
            else
            {
                await new GeoProblem(Refusal.Malformed("path", "dot-segment", "'.' and '..' are allowed only as keys after /rows/"))
                    .ExecuteAsync(http);
            }
        }
        catch (OperationCanceledException) when (http.RequestAborted.IsCancellationRequested)
        {
            // The client has closed the connection.
        }
        catch (CallerLimitException refused) when (MustRespond(http))
        {
            await new GeoProblem(refused.Error).ExecuteAsync(http);
        }
        catch (BadHttpRequestException refused) when (MustRespond(http))
        {
            await GeoProblem.OfStatus(refused.StatusCode, refused.Message).ExecuteAsync(http);
        }
        catch (OutOfMemoryException) when (MustRespond(http))
        {
            http.Response.Clear();
            await new GeoProblem(HttpMethods.IsGet(http.Request.Method) ? NodeMemory.AllocationFailed : NodeMemory.OutcomeUnknown)
                .ExecuteAsync(http);
        }
        catch (Exception bug) when (MustRespond(http))
        {
            HandlerThrew(log, bug, http.Request.Method, http.Request.Path);
            http.Response.Clear();
            await GeoProblem.OfStatus(500, "An internal error occurred. The server logged it with this traceId.").ExecuteAsync(http);
        }
    }

    // The host's own endpoints fail as they would without this interface.
    private static bool MustRespond(HttpContext http) => !http.Response.HasStarted && EndpointRights.IsDeclared(http);

    private static Task FillInAsync(HttpContext http)
    {
        var response = http.Response;
        if (!MustRespond(http) || response.StatusCode < 400 || response.ContentType is not null || response.ContentLength > 0)
        {
            return Task.CompletedTask;
        }

        var (detail, field) = response.StatusCode switch
        {
            404 => ($"There is nothing at {http.Request.Path}.", null),
            405 => ($"{http.Request.Path} accepts {response.Headers.Allow}, not {http.Request.Method}.", null),
            415 when http.Request.Path.StartsWithSegments(StoreEndpoints.Path) =>
                ($"The body must be {StoreWire.MediaType}, not {http.Request.ContentType}.", "Content-Type"),
            415 => ($"The body must be JSON in UTF-8, or for PATCH a JSON merge patch, not {http.Request.ContentType}.", "Content-Type"),
            var status => ($"The request was rejected with status {status}.", (string?)null),
        };
        return GeoProblem.OfStatus(response.StatusCode, detail, field).ExecuteAsync(http);
    }

    [LoggerMessage(1, LogLevel.Error, "{Method} {Path} failed with an unexpected error")]
    private static partial void HandlerThrew(ILogger logger, Exception exception, string method, string path);
}

/// <summary>Adds the <see cref="EdgeMiddleware"/> before all middleware of the host, so that no host can forget it.</summary>
internal sealed class EdgeStartupFilter : IStartupFilter
{
    public Action<IApplicationBuilder> Configure(Action<IApplicationBuilder> next) => app =>
    {
        app.UseMiddleware<ConnectionClosing>();
        app.UseMiddleware<EdgeMiddleware>();
        next(app);
    };
}
