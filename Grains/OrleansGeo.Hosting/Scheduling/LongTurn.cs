namespace OrleansGeo.Hosting;

/// <summary>A piece of work that has held a node's thread for long, and what the thread did meanwhile.</summary>
/// <param name="Work">The type and method with which the piece began.</param>
/// <param name="Duration">The whole time.</param>
/// <param name="Processor">The time on a core, including a garbage collection that the thread has run itself.</param>
/// <param name="Compiler">The time for which it has compiled code that ran for the first time, with or without a core.</param>
/// <param name="AwaitedCore">The time for which the thread was ready to run and had no core; zero if the system does not tell.</param>
/// <param name="Paused">The time for which the garbage collector has stopped all threads.</param>
internal readonly record struct LongTurn(
    string Work, TimeSpan Duration, TimeSpan Processor, TimeSpan Compiler, TimeSpan AwaitedCore, TimeSpan Paused)
{
    /// <summary>A piece of work is long from this duration.</summary>
    public static TimeSpan Limit { get; } = TimeSpan.FromMilliseconds(10);
}
