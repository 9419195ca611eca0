using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Logging.Console;
using OrleansGeo.Primitives;

namespace OrleansGeo.Silo;

/// <summary>
/// The simple format of .NET's console, with escapes for control characters. Any message or exception can quote a request, a row or the
/// certificate of a peer.
/// </summary>
internal sealed class TextLogFormatter(IServiceProvider services) : ConsoleFormatter(SiloLogging.Text)
{
    // This formatter is one of the list, so it cannot receive the list in its constructor.
    private readonly Lazy<ConsoleFormatter> _simple =
        new(() => services.GetServices<ConsoleFormatter>().First(static one => one.Name == ConsoleFormatterNames.Simple));

    public override void Write<TState>(in LogEntry<TState> logEntry, IExternalScopeProvider? scopeProvider, TextWriter textWriter)
    {
        var message = logEntry.Formatter(logEntry.State, logEntry.Exception);
        var line = (logEntry.Exception is { } exception ? $"{message} {exception}" : message)
            .Replace(Environment.NewLine, " ", StringComparison.Ordinal);
        _simple.Value.Write(
            new LogEntry<string>(
                logEntry.LogLevel, logEntry.Category, logEntry.EventId, PrintableText.Of(line), null, static (text, _) => text),
            scopeProvider, textWriter);
    }
}
