using OrleansGeo.Primitives;

namespace OrleansGeo.Demo.Silos;

/// <summary>Shows the user the errors that the product logs. Orleans' own logs are left out.</summary>
public sealed class SiloLog(Action<string> log) : ILoggerProvider
{
    public ILogger CreateLogger(string categoryName) => new Logger(log, categoryName.StartsWith("OrleansGeo.", StringComparison.Ordinal));

    public void Dispose()
    {
        // Nothing is held.
    }

    private sealed class Logger(Action<string> log, bool isOwn) : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => isOwn && logLevel >= LogLevel.Error;

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            if (IsEnabled(logLevel))
            {
                var message = formatter(state, exception);
                log(PrintableText.Of(exception is null ? message : $"{message} {exception.Message}"));
            }
        }
    }
}
