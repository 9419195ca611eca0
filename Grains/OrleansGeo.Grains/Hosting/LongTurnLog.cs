using Microsoft.Extensions.Logging;
using OrleansGeo.Hosting;

namespace OrleansGeo.Grains;

/// <summary>Writes the long turns of a node to the log.</summary>
internal sealed partial class LongTurnLog(ILogger log, string node)
{
    /// <summary>The log category.</summary>
    public const string Category = "OrleansGeo.LongTurns";

    /// <summary>Returns the receiver of long turns; null if they are not logged, so that nothing is measured.</summary>
    public static Action<LongTurn>? Create(ILoggerFactory loggers, string node) =>
        loggers.CreateLogger(Category) is var log && log.IsEnabled(LogLevel.Debug) ? new LongTurnLog(log, node).Write : null;

    private static double Ms(TimeSpan time) => Math.Round(time.TotalMilliseconds, 1);

    private void Write(LongTurn turn) =>
        Log(turn.Work, node, Ms(turn.Duration), Ms(turn.Processor), Ms(turn.AwaitedCore), Ms(turn.Compiler), Ms(turn.Paused));

    [LoggerMessage(
        1, LogLevel.Debug,
        "Long turn {Work} on {Node}: {DurationMs} ms. On a core: {ProcessorMs} ms. Waiting for a core: {AwaitedCoreMs} ms. "
        + "Compiling: {CompilerMs} ms. Paused by the garbage collector: {PausedMs} ms")]
    private partial void Log(
        string work, string node, double durationMs, double processorMs, double awaitedCoreMs, double compilerMs, double pausedMs);
}
