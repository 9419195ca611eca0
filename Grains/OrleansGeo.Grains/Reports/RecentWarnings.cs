using Microsoft.Extensions.Logging;
using OrleansGeo.Primitives;
using OrleansGeo.Reports;

namespace OrleansGeo.Grains;

/// <summary>
/// Keeps the latest warnings and errors of OrleansGeo, Orleans and the web server in memory, as <see cref="WarningText"/> words them. An
/// entry that is repeated, also with other numbers, is counted, so that it does not displace the others.
/// </summary>
internal sealed class RecentWarnings(TimeProvider time) : ILoggerProvider
{
    /// <summary>The number of different entries that are kept.</summary>
    public const int EntriesMax = 100;

    private static readonly string[] s_categories = ["OrleansGeo.", "Orleans.", "Microsoft.AspNetCore.", "Microsoft.Extensions.Hosting."];
    private static readonly TimeSpan s_recent = TimeSpan.FromMinutes(10);

    private readonly List<(string Kind, LoggedWarning Last)> _entries = [];
    private readonly Lock _lock = new();
    private long? _errorAt;

    public ILogger CreateLogger(string categoryName) => new Logger(
        this, categoryName, s_categories.Any(prefix => categoryName.StartsWith(prefix, StringComparison.Ordinal)));

    public void Dispose()
    {
        // Nothing is held.
    }

    /// <summary>Returns the entries, ordered by their last time.</summary>
    public ImmutableArray<LoggedWarning> Latest()
    {
        lock (_lock)
        {
            return [.. _entries.Select(static entry => entry.Last)];
        }
    }

    /// <summary>True if an error was logged in the last ten minutes.</summary>
    public bool HasRecentErrors()
    {
        lock (_lock)
        {
            return _errorAt is { } at && time.GetElapsedTime(at) < s_recent;
        }
    }

    private void Add(LogLevel level, string category, object? state, Exception? failure)
    {
        var (text, exception) = (WarningText.Of(category, state, withNumbers: true), failure is null ? null : WarningText.Of(failure));
        var kind = $"{category} {WarningText.Of(category, state, withNumbers: false)} {failure?.GetType()} {failure?.TargetSite}";
        var now = HlcTimestamp.FromMillis(time.GetUtcNow().ToUnixTimeMilliseconds());
        var entry = new LoggedWarning(now, now, 1, level.ToString().ToLowerInvariant(), category, text, exception);
        lock (_lock)
        {
            _errorAt = level >= LogLevel.Error ? time.GetTimestamp() : _errorAt;
            if (_entries.FindIndex(known => known.Kind == kind) is >= 0 and var same)
            {
                entry = entry with { First = _entries[same].Last.First, Count = _entries[same].Last.Count + 1 };
                _entries.RemoveAt(same);
            }
            else if (_entries.Count == EntriesMax)
            {
                _entries.RemoveAt(0);
            }

            _entries.Add((kind, entry));
        }
    }

    private sealed class Logger(RecentWarnings warnings, string category, bool isKept) : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => isKept && logLevel is >= LogLevel.Warning and < LogLevel.None;

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            if (IsEnabled(logLevel))
            {
                warnings.Add(logLevel, category, state, exception);
            }
        }
    }
}
