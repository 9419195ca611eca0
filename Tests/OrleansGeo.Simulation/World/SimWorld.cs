using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Text;
using OrleansGeo.Ranges;

namespace OrleansGeo.Simulation;

/// <summary>
/// A simulation broke a rule of the simulation or of the product. The message contains the rule, the time, and the last events.
/// </summary>
public sealed class SimFailureException(string message, Exception? inner = null) : Exception(message, inner);

/// <summary>
/// One simulated run: virtual time, a heap of events, and the random generator of the seed. Everything runs on the thread that created the
/// world. Work on another thread fails the run, because its order would not be deterministic. Events with the same time run in the order in
/// which they were created.
/// </summary>
internal sealed class SimWorld
{
    /// <summary>The number of events after which a run counts as endless.</summary>
    public const long EventsMaxDefault = 100_000_000;

    private const int RecentMax = 32;

    private readonly PriorityQueue<SimEvent, (long At, long Order)> _events = new();
    private readonly Dictionary<string, ulong> _labels = new(StringComparer.Ordinal);
    private readonly SortedDictionary<string, long> _counts = new(StringComparer.Ordinal);
    private readonly (long At, string Label)[] _recent = new (long, string)[RecentMax];
    private readonly int _thread = Environment.CurrentManagedThreadId;
    private readonly long _eventsMax;
    private long _order;
    private volatile SimFailureException? _failure;

    /// <summary>True while a check outside all nodes reads their clocks, which changes nothing.</summary>
    public bool IsObserved { get; set; }

    /// <summary>Creates a world at time zero.</summary>
    public SimWorld(ulong seed, long eventsMax = EventsMaxDefault)
    {
        Seed = seed;
        Prng = new(seed);
        _eventsMax = eventsMax;
        Digest = seed;
    }

    /// <summary>The seed, which determines the whole run.</summary>
    public ulong Seed { get; }

    /// <summary>
    /// The random generator of the world. A component with its own random values forks it, so that it does not change the values of other
    /// components.
    /// </summary>
    public Prng Prng { get; }

    /// <summary>Virtual time in microseconds.</summary>
    public long NowMicros { get; private set; }

    /// <summary>The longest random time that a piece of work beside the scheduler of a node takes; zero for none.</summary>
    public long BesideMicrosMax { get; set; }

    /// <summary>Whether each gateway has a scheduler of its own, as on silos.</summary>
    public bool HasGatewayThreads { get; init; } = true;

    /// <summary>The cost of the work of nodes; null if it takes only the short random time of all work.</summary>
    public WorkCosts? Costs { get; set; }

    /// <summary>Events run so far.</summary>
    public long Events { get; private set; }

    /// <summary>
    /// A digest of the time and label of every event and of all traced data. Two runs have the same digest only if they were identical.
    /// </summary>
    public ulong Digest { get; private set; }

    /// <summary>The counters of <see cref="Count"/>.</summary>
    public IReadOnlyDictionary<string, long> Counts => _counts;

    /// <summary>Counts events for the report of a run. This does not influence the run or its digest.</summary>
    public void Count(string what, long times = 1)
    {
        if (times > 0)
        {
            _counts[what] = _counts.GetValueOrDefault(what) + times;
        }
    }

    /// <summary>Schedules an action. A time in the past means now. Use only a few different labels, because the world keeps them.</summary>
    public SimEvent At(long micros, string label, Action<object?> action, object? state)
    {
        AssertInside("an event");
        var made = new SimEvent(Math.Max(micros, NowMicros), label, action, state);
        _events.Enqueue(made, (made.AtMicros, _order++));
        return made;
    }

    /// <summary>Schedules an action after a delay.</summary>
    public SimEvent After(long micros, string label, Action action) =>
        At(NowMicros + micros, label, static state => ((Action)state!)(), action);

    /// <summary>
    /// Runs events until the condition holds. Returns false if the virtual deadline comes first. Throws if the run has failed.
    /// </summary>
    public bool RunUntil(Func<bool> condition, long deadlineMicros)
    {
        AssertInside("a run");
        ThrowIfFailed();
        while (!condition())
        {
            if (!_events.TryPeek(out var next, out _) || next.AtMicros > deadlineMicros)
            {
                NowMicros = Math.Max(NowMicros, deadlineMicros);
                Settle();
                return condition();
            }

            _events.Dequeue();
            Step(next);
        }

        Settle();
        return true;
    }

    /// <summary>Runs events for some virtual time.</summary>
    public void RunFor(long micros) => RunUntil(static () => false, NowMicros + micros);

    /// <summary>Starts a task on a scheduler and runs until it ends. Throws if the virtual deadline comes first.</summary>
    public T RunTask<T>(NodeScheduler scheduler, Func<Task<T>> start, long timeoutMicros)
    {
        // The task is awaited on the scheduler. Otherwise, if its continuations run asynchronously, the thread pool would unwrap it at an
        // unpredictable time while the world continues.
        var task = Task.Factory
            .StartNew(async () => await start(), CancellationToken.None, TaskCreationOptions.DenyChildAttach, scheduler)
            .Unwrap();
        if (!RunUntil(() => task.IsCompleted, NowMicros + timeoutMicros))
        {
            throw Describe($"a task did not end within {timeoutMicros} us");
        }

        return task.GetAwaiter().GetResult();
    }

    /// <summary>Reads the state of nodes from outside; see <see cref="IsObserved"/>.</summary>
    public T Observe<T>(Func<T> read)
    {
        IsObserved = true;
        var value = read();
        IsObserved = false;
        return value;
    }

    /// <summary>Mixes a number into the digest.</summary>
    public void Trace(ulong value) => Digest = (Digest ^ value) * 0x9E3779B97F4A7C15UL ^ (Digest >> 29);

    /// <summary>Mixes bytes into the digest.</summary>
    public void Trace(ReadOnlySpan<byte> bytes)
    {
        // This is FNV-1a. string.GetHashCode and HashCode use a different seed in every process.
        var hash = 14695981039346656037UL;
        foreach (var b in bytes)
        {
            hash = (hash ^ b) * 1099511628211UL;
        }

        Trace(hash);
    }

    /// <summary>Fails the run. Only the first failure is kept. Can be called from any thread.</summary>
    public void Fail(string what, Exception? cause = null) => _failure ??= Describe(what, cause);

    /// <summary>Fails the run and throws if the caller is not on the thread of the world.</summary>
    public void AssertInside(string what)
    {
        if (!CheckInside(what))
        {
            throw _failure!;
        }
    }

    /// <summary>
    /// Fails the run and returns false if the caller is not on the thread of the world. Use it where an exception would end the process.
    /// </summary>
    public bool CheckInside(string what)
    {
        if (Environment.CurrentManagedThreadId == _thread)
        {
            return true;
        }

        Fail(
            $"{what} was used on thread {Environment.CurrentManagedThreadId}, which is not the thread of the world: "
            + "a continuation left its scheduler, as Task.Run and ConfigureAwait(false) make it do",
            new InvalidOperationException(Environment.StackTrace));
        return false;
    }

    private void Step(SimEvent next)
    {
        NowMicros = next.AtMicros;
        if (next.IsCancelled)
        {
            return;
        }

        if (++Events > _eventsMax)
        {
            throw Describe($"more than {_eventsMax} events: the run seems to be endless");
        }

        _recent[Events % RecentMax] = (NowMicros, next.Label);
        Trace((ulong)NowMicros);
        Trace(HashOf(next.Label));
        next.Run();
        ThrowIfFailed();
    }

    // Work that leaked to the thread pool is noticed only when it runs. These markers are queued after it, so it has run when they are set.
    // A marker must wait for a free core, so there is none while the pool has no work.
    private void Settle()
    {
        for (var i = 0; i < 3 && ThreadPool.PendingWorkItemCount > 0; i++)
        {
            using var passed = new ManualResetEventSlim();
            ThreadPool.UnsafeQueueUserWorkItem(static marker => marker.Set(), passed, preferLocal: false);
            passed.Wait();
        }

        ThrowIfFailed();
    }

    private void ThrowIfFailed()
    {
        if (_failure is not null)
        {
            throw _failure;
        }
    }

    private ulong HashOf(string label)
    {
        if (!_labels.TryGetValue(label, out var hash))
        {
            hash = 14695981039346656037UL;
            foreach (var c in label)
            {
                hash = (hash ^ c) * 1099511628211UL;
            }

            _labels[label] = hash;
        }

        return hash;
    }

    [SuppressMessage("Performance", "CA1851", Justification = "The ring is an array.")]
    private SimFailureException Describe(string what, Exception? cause = null)
    {
        var text = new StringBuilder();
        text.Append(CultureInfo.InvariantCulture, $"seed {Seed}, {NowMicros} us, event {Events}: {what}");
        for (var i = Math.Max(1, Events - RecentMax + 1); i <= Events; i++)
        {
            var (at, label) = _recent[i % RecentMax];
            text.Append(CultureInfo.InvariantCulture, $"\n  {at,12} us  {label}");
        }

        return new(text.ToString(), cause);
    }
}

/// <summary>A scheduled event.</summary>
public sealed class SimEvent(long atMicros, string label, Action<object?> action, object? state)
{
    /// <summary>The virtual time of the event.</summary>
    public long AtMicros { get; } = atMicros;

    /// <summary>The name in traces.</summary>
    public string Label { get; } = label;

    /// <summary>True if the event was cancelled.</summary>
    public bool IsCancelled { get; private set; }

    /// <summary>Cancels the event.</summary>
    public void Cancel() => IsCancelled = true;

    internal void Run() => action(state);
}
