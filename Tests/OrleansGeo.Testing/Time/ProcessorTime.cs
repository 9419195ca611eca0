using System.Runtime.InteropServices;

namespace OrleansGeo.Testing;

/// <summary>
/// Measures work that allocates nothing and that no counter shows. Unlike the time on a clock, it does not grow while other programs have
/// the processor.
/// </summary>
public static partial class ProcessorTime
{
    private const int ThreadClock = 3; // CLOCK_THREAD_CPUTIME_ID of Linux.

    /// <summary>The processor time that the calling thread has used; that of the whole process on systems other than Linux.</summary>
    public static TimeSpan OfThread => OperatingSystem.IsLinux() && ReadClock(ThreadClock, out var time) == 0
        ? TimeSpan.FromSeconds(time.Seconds) + TimeSpan.FromTicks(time.Nanos / TimeSpan.NanosecondsPerTick)
        : Environment.CpuUsage.TotalTime;

    [LibraryImport("libc", EntryPoint = "clock_gettime")]
    private static partial int ReadClock(int clock, out TimeSpec time);

    private readonly record struct TimeSpec(nint Seconds, nint Nanos);
}
