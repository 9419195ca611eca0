namespace OrleansGeo.Api.Problems;

internal sealed partial class EdgeMiddleware
{
    [LoggerMessage(1, LogLevel.Error, "{Method} {Path} failed with an unexpected error")]
    private static partial void HandlerThrew(ILogger logger, Exception exception, string method, string path);
}
