using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.Logging;
using OrleansGeo.Primitives;
using OrleansGeo.Requests;

namespace OrleansGeo.Grains;

/// <summary>
/// Writes the audit log and the log of slow requests of a node, each with a log category of its own. Under overload most requests may be
/// slow, so only some of them are logged in each second.
/// </summary>
internal sealed partial class RequestLog(ILoggerFactory loggers, string node, int slowMs, TimeProvider time) : IRequestLog
{
    /// <summary>The log category of changes.</summary>
    public const string AuditCategory = "OrleansGeo.Audit";

    /// <summary>The log category of slow requests.</summary>
    public const string SlowCategory = "OrleansGeo.SlowRequests";

    /// <summary>The number of slow requests that are logged in a second.</summary>
    public const int SlowPerSecondMax = 10;

    // Names in requests that were refused may have any length and any characters.
    private const int NameCharsMax = 256;

    private const string None = "-";

    private readonly ILogger _audit = loggers.CreateLogger(AuditCategory);
    private readonly ILogger _slow = loggers.CreateLogger(SlowCategory);
    private readonly Lock _lock = new();
    private long _second = time.GetTimestamp();
    private int _inSecond;
    private int _skipped;

    /// <inheritdoc />
    public double SlowMs { get; } = slowMs == 0 ? double.PositiveInfinity : slowMs;

    /// <inheritdoc />
    public void Changed(ChangeEntry entry)
    {
        IgnoreFailures(() => LogChange(
            _audit, entry.Operation, Show(entry.Target), entry.Outcome, Show(entry.Source?.Key), entry.Source?.Address?.ToString(), node,
            entry.Source?.Id));
    }

    /// <inheritdoc />
    public void Slow(SlowRequest request)
    {
        if (Skipped() is not { } skipped)
        {
            return;
        }

        var meta = request.Meta;
        IgnoreFailures(() => LogSlow(
            _slow, request.Operation, Show(request.Table ?? None), Math.Round(meta.ElapsedMs, 1), request.Outcome, meta.RoundTrips,
            meta.WanPath.IsDefaultOrEmpty ? None : string.Join(',', meta.WanPath), request.Calls, Math.Round(request.SlowestCallMs, 1),
            request.SlowestCall ?? None, Math.Round(request.PausesMs, 1), Show(request.Source?.Key ?? None), node,
            request.Source?.Id ?? None, skipped));
        if (request.Statement is { } statement)
        {
            IgnoreFailures(() => LogSlowStatement(
                _slow, Show(statement.Database), Show(statement.Application ?? None), node, request.Source?.Id ?? None,
                Show(statement.Text)));
        }
    }

    [return: NotNullIfNotNull(nameof(name))]
    private static string? Show(string? name) =>
        name is null ? null : PrintableText.Of(name.Length <= NameCharsMax ? name : name[..NameCharsMax] + "…");

    // A host may have log targets of its own. If one fails, the logger throws, but the request must not fail.
    private static void IgnoreFailures(Action log)
    {
        try
        {
            log();
        }
        catch (AggregateException)
        {
            // There is no other place to report it.
        }
    }

    // Returns how many requests were skipped since the last entry; null to skip this one too.
    private int? Skipped()
    {
        lock (_lock)
        {
            var now = time.GetTimestamp();
            if (time.GetElapsedTime(_second, now) >= TimeSpan.FromSeconds(1))
            {
                (_second, _inSecond) = (now, 0);
            }

            if (++_inSecond > SlowPerSecondMax)
            {
                _skipped++;
                return null;
            }

            var skipped = _skipped;
            _skipped = 0;
            return skipped;
        }
    }

    // The sender chooses the target, so it comes last. Before other fields, a name could pose as them.
    [LoggerMessage(
        1, LogLevel.Information,
        "{Operation}: {Outcome}, key={Key} address={Address} node={Node} request={RequestId} target={Target}")]
    private static partial void LogChange(
        ILogger logger, string operation, string target, string outcome, string? key, string? address, string node, string? requestId);

    [LoggerMessage(
        2, LogLevel.Information,
        "Slow request {Operation} {Table}: {DurationMs} ms, {Outcome}. Round trips between regions: {RoundTrips} ({Path}). "
        + "Calls to replicas: {Calls}, the slowest {SlowestCallMs} ms ({SlowestCall}). Pauses before retries: {PausesMs} ms. "
        + "Key {Key}, node {Node}, request {RequestId}. Slow requests not logged before: {Skipped}")]
    private static partial void LogSlow(
        ILogger logger, string operation, string table, double durationMs, string outcome, int roundTrips, string path, int calls,
        double slowestCallMs, string slowestCall, double pausesMs, string key, string node, string requestId, int skipped);

    [LoggerMessage(
        3, LogLevel.Information,
        "Slowest statement of that request in {Database}, application {Application}, node {Node}, request {RequestId}: {Statement}")]
    private static partial void LogSlowStatement(
        ILogger logger, string database, string application, string node, string requestId, string statement);
}
