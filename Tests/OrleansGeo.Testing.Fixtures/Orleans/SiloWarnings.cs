using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;

namespace OrleansGeo.Tests.Orleans;

/// <summary>The first warnings and errors that the silos of a test have logged.</summary>
internal sealed class SiloWarnings : ILoggerProvider, ILogger
{
    private const int LinesMax = 40;
    private readonly ConcurrentQueue<string> _lines = [];

    public ILogger CreateLogger(string categoryName) => this;

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Warning && _lines.Count < LinesMax;

    public void Log<TState>(
        LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
    {
        if (IsEnabled(logLevel))
        {
            _lines.Enqueue($"{formatter(state, exception)} {exception?.Message}");
        }
    }

    public override string ToString() => string.Join('\n', _lines);

    public void Dispose()
    {
    }
}
