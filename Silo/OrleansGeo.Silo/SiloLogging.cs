using Microsoft.Extensions.Logging.Console;
using OrleansGeo.Api.Observability;
using OrleansGeo.Grains;

namespace OrleansGeo.Silo;

/// <summary>Configures a silo's log levels and format: text for people, or one JSON object per line for collectors.</summary>
internal static class SiloLogging
{
    /// <summary>One line of text for each entry.</summary>
    public const string Text = "text";

    /// <summary>One JSON object per line for each entry, with the named values of its message.</summary>
    public const string Json = "json";

    private const string Watchdog = "Orleans.Runtime.Watchdog";

    // They log an exception that ends the start, which the process prints itself.
    private static readonly string[] s_starting =
        ["Orleans.Runtime.SiloLifecycleSubject", "Orleans.Runtime.Silo", "Microsoft.Extensions.Hosting.Internal.Host"];

    /// <summary>The log levels that can be chosen, by name.</summary>
    public static IReadOnlyDictionary<string, LogLevel> Levels { get; } = new Dictionary<string, LogLevel>(StringComparer.Ordinal)
    {
        ["trace"] = LogLevel.Trace,
        ["debug"] = LogLevel.Debug,
        ["information"] = LogLevel.Information,
        ["warning"] = LogLevel.Warning,
        ["error"] = LogLevel.Error,
    };

    /// <summary>Configures the host's logging. Call the returned action when the silo has started.</summary>
    public static Action Add(ILoggingBuilder logging, SiloSettings settings)
    {
        var own = Levels[settings.LogLevel];
        if (settings.LogFormat == Json)
        {
            logging.AddJsonConsole(static console =>
            {
                console.UseUtcTimestamp = true;
                console.TimestampFormat = "yyyy-MM-dd'T'HH:mm:ss.fff'Z'";
                console.IncludeScopes = true;
            });
        }
        else
        {
            logging.AddSimpleConsole(static console => console.SingleLine = true);
            logging.AddConsole(static console => console.FormatterName = Text);
            logging.Services.AddSingleton<ConsoleFormatter, TextLogFormatter>();
        }

        // A program that reads the log too slowly must not stop the node.
        logging.Services.Configure<ConsoleLoggerOptions>(static console => console.QueueFullMode = ConsoleLoggerQueueFullMode.DropWrite);
        if (settings.AuditLog is { } audit)
        {
            logging.Services.AddSingleton<ILoggerProvider>(_ => new AuditFile(
                audit, RequestLog.AuditCategory, TimeProvider.System, static message => Console.Error.WriteLine($"geo-silo: {message}")));
            logging.AddFilter<ConsoleLoggerProvider>(RequestLog.AuditCategory, LogLevel.None);
        }

        logging.SetMinimumLevel(LogLevel.Trace);

        var hasStarted = false;
        logging.AddFilter((category, level) =>
            level >= LevelOf(category, own) && (Volatile.Read(ref hasStarted) || !IsNoiseOfStart(category, level)));
        return () => Volatile.Write(ref hasStarted, true);
    }

    /// <summary>Returns one error message for each invalid log setting.</summary>
    public static IEnumerable<string> Wrong(SiloSettings settings)
    {
        if (settings.LogFormat is not (Text or Json))
        {
            yield return $"--log-format is {settings.LogFormat}; it must be {Text} or {Json}.";
        }

        if (!Levels.ContainsKey(settings.LogLevel))
        {
            yield return $"--log-level is {settings.LogLevel}; it must be one of {string.Join(", ", Levels.Keys)}.";
        }
    }

    // Orleans' grain services log each change of the hash ring, which PeerService does not use. Orleans logs each rejected grain placement
    // as an error with a stack trace, although it is a normal reply to the caller.
    private static LogLevel LevelOf(string? category, LogLevel own) =>
        category is null ? own
        : category == RequestLog.AuditCategory ? LogLevel.Information
        : category.EndsWith("PeerService", StringComparison.Ordinal) ? Stricter(own, LogLevel.Warning)
        : category.StartsWith("OrleansGeo.", StringComparison.Ordinal) ? own
        : category.StartsWith("Orleans.Messaging", StringComparison.Ordinal) ? LogLevel.Critical
        : Stricter(own, LogLevel.Warning);

    // Orleans' watchdog measures its first health check from before it began, and reports it as stalled.
    private static bool IsNoiseOfStart(string? category, LogLevel level) =>
        category == Watchdog ? level < LogLevel.Error : level == LogLevel.Error && s_starting.Contains(category);

    private static LogLevel Stricter(LogLevel a, LogLevel b) => a > b ? a : b;
}
