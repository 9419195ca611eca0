using System.Runtime.InteropServices;

namespace OrleansGeo.Hosting;

/// <summary>
/// System time whose timestamps continue while the machine is suspended, so that leases expire during a laptop's sleep. On 64-bit Linux
/// they are nanoseconds of CLOCK_BOOTTIME (clock_gettime(2)), elsewhere those of the platform's monotonic clock.
/// </summary>
internal sealed partial class BootTimeProvider : TimeProvider
{
    private const int ClockThreadTime = 3;
    private const int ClockBootTime = 7;
    private static readonly bool s_available = OperatingSystem.IsLinux() && Environment.Is64BitProcess && TryRead(ClockBootTime, out _);

    private BootTimeProvider()
    {
    }

    public static BootTimeProvider Instance { get; } = new();

    /// <summary>True if timestamps continue while the machine is suspended.</summary>
    public static bool CountsSuspendedTime => s_available;

    public override long TimestampFrequency => s_available ? 1_000_000_000 : base.TimestampFrequency;

    public override long GetTimestamp() => s_available && TryRead(ClockBootTime, out var nanos) ? nanos : base.GetTimestamp();

    /// <summary>The processor time of the calling thread, in nanoseconds. Where it cannot be read, the time that has passed.</summary>
    public static long ThreadNanos() =>
        s_available && TryRead(ClockThreadTime, out var nanos) ? nanos : System.GetElapsedTime(0).Ticks * TimeSpan.NanosecondsPerTick;

    private static bool TryRead(int clock, out long nanos)
    {
        var result = ReadClock(clock, out var time);
        nanos = (time.Seconds * 1_000_000_000) + time.Nanos;
        return result == 0;
    }

    // The call never blocks, and is short enough to skip the GC transition.
    [LibraryImport("libc", EntryPoint = "clock_gettime")]
    [SuppressGCTransition]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int ReadClock(int clock, out TimeSpec time);
}

/// <summary>The timespec of 64-bit Linux.</summary>
[StructLayout(LayoutKind.Sequential)]
internal struct TimeSpec
{
    public long Seconds;
    public long Nanos;
}
