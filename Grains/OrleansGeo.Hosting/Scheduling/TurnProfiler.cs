using System.Globalization;
using System.Runtime;
using System.Runtime.CompilerServices;
using Microsoft.Win32.SafeHandles;
using OrleansGeo.Ranges;

namespace OrleansGeo.Hosting;

/// <summary>Reports each <see cref="LongTurn"/> of a scheduler. This costs some microseconds for each piece of work.</summary>
internal sealed class TurnProfiler(Action<LongTurn> report)
{
    // Linux: the nanoseconds on a core, the nanoseconds in a run queue, and the number of time slices.
    private const string Statistics = "/proc/thread-self/schedstat";

    private static readonly bool s_hasStatistics = File.Exists(Statistics);

    [ThreadStatic]
    private static SafeFileHandle? s_statistics;

    private LongTurn _began;

    private static TimeSpan Now => TimeProvider.System.GetElapsedTime(0);

    /// <summary>Creates a profiler with the same receiver, for another scheduler.</summary>
    public TurnProfiler Copy() => new(report);

    /// <summary>Called before a piece of work, on its thread.</summary>
    public void Begin() => _began = ReadTotals();

    /// <summary>Called after it.</summary>
    public void End(NodeWork work)
    {
        if (Now - _began.Duration >= LongTurn.Limit)
        {
            var ended = ReadTotals();
            report(new(
                NameOf(work), ended.Duration - _began.Duration, ended.Processor - _began.Processor, ended.Compiler - _began.Compiler,
                ended.AwaitedCore - _began.AwaitedCore, ended.Paused - _began.Paused));
        }
    }

    private static TimeSpan FromNanos(long nanos) => TimeSpan.FromTicks(nanos / TimeSpan.NanosecondsPerTick);

    // The clock is read last, because the thread often loses its core in these system calls.
    private static LongTurn ReadTotals()
    {
        var (processor, awaitedCore) = (FromNanos(BootTimeProvider.ThreadNanos()), FromNanos(s_hasStatistics ? ReadAwaitedCore() : 0));
        return new(string.Empty, Now, processor, JitInfo.GetCompilationTime(currentThread: true), awaitedCore, GC.GetTotalPauseDuration());
    }

    private static long ReadAwaitedCore()
    {
        Span<byte> text = stackalloc byte[64];
        text = text[..RandomAccess.Read(s_statistics ??= File.OpenHandle(Statistics), text, 0)];
        return long.Parse(text[(text.IndexOf((byte)' ') + 1)..text.LastIndexOf((byte)' ')], CultureInfo.InvariantCulture);
    }

    // The compiler puts lambdas and async methods into nested types, and the name of their method between angle brackets.
    private static string NameOf(NodeWork work)
    {
        var target = work.State is Action action ? action.Target : work.State;
        var machine = target?.GetType().GenericTypeArguments.FirstOrDefault(static type => type.IsAssignableTo(typeof(IAsyncStateMachine)));
        var method = (work.State as Action ?? work.Body as Delegate)?.Method;
        var (type, name) = machine is not null ? (machine, machine.Name) : (method?.DeclaringType, method?.Name);
        while (type?.Name.StartsWith('<') == true)
        {
            type = type.DeclaringType;
        }

        name = name?.TrimStart('<').Split('>')[0].Split('.')[^1];
        return type is null ? nameof(Task) : name == "ctor" ? type.Name : $"{type.Name}.{name}";
    }
}
