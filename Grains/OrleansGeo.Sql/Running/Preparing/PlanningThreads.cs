namespace OrleansGeo.Sql.Running;

/// <summary>
/// Parses, binds and plans beside the gateway's thread. Work first gets a few milliseconds on the threads that all queries share. If it
/// needs more, it restarts on a thread of its own, where it ends with its request. The node has one such thread more than one caller can
/// use. Used on the gateway's thread.
/// </summary>
internal sealed class PlanningThreads(IGatewayHost host)
{
    /// <summary>Planted bug: a statement that is being planned ignores its deadline.</summary>
    public const string BugIgnoresDeadline = "sql.planning-ignores-deadline";

    /// <summary>Planted bug: one caller can use all threads.</summary>
    public const string BugOneCallerTakesAll = "sql.one-caller-takes-all-planning";

    // Some steps are much slower than others. This is long enough for the compilation of code at its first use.
    private static readonly TimeSpan s_briefTimeMax = TimeSpan.FromMilliseconds(200);

    private static readonly GeoError s_outOfTime =
        GatewayServices.Deadline("the deadline passed before the statement was planned; give it more time, or make it shorter");

    // The limit of running requests bounds these lists.
    private readonly List<Turn> _waiting = [];
    private readonly List<Turn> _running = [];

    private int ThreadsOfCallerMax => host.ScanThreads + (PlantedBug.Is(BugOneCallerTakesAll) ? 1 : 0);

    /// <summary>Returns the result of the work.</summary>
    /// <param name="scope">The request.</param>
    /// <param name="work">It may run twice, and may continue for a moment after the request has ended.</param>
    /// <param name="timeout">The setting statement_timeout, if the deadline of the request may be later; else null.</param>
    /// <param name="textLength">The length of the statements, if it is known. A long text gets no first attempt.</param>
    /// <exception cref="StoreFailedException">The deadline has passed, the request was cancelled, or memory has run out.</exception>
    public async Task<T> RunAsync<T>(RequestState scope, Func<T> work, TimeSpan? timeout = null, int textLength = 0)
    {
        if (textLength <= KeptScripts.CharsMax && await host.ScanBesideAsync(() => TryBriefly(work)) is (true, var result))
        {
            return result!;
        }

        return await RunLongAsync(timeout is { } within ? scope.Fork(within) : scope, work);
    }

    /// <summary>Does the same for work that is known to take long.</summary>
    public async Task<T> RunLongAsync<T>(RequestState scope, Func<T> work)
    {
        var turn = await TakeTurnAsync(scope);
        using var stop = new CancellationTokenSource();
        var token = stop.Token;
        var running = StartAsync(() => TryRun(work, _ => token.IsCancellationRequested));
        host.StartShared(turn, own => EndTurnAsync(own, running));

        // The request does not wait until the work has noticed the signal, because one call of a function can take a second.
        if (!PlantedBug.Is(BugIgnoresDeadline) && !await scope.TryWaitAsync(running))
        {
            await stop.CancelAsync();
            throw new StoreFailedException(s_outOfTime);
        }

        return (await running).Result!;
    }

    // The system may refuse another thread. That must fail the task, so that the turn ends.
    private async Task<T> StartAsync<T>(Func<T> work)
    {
        try
        {
            return await host.RunOnOwnThreadAsync(work);
        }
        catch (TaskSchedulerException)
        {
            throw new StoreFailedException(NodeMemory.AllocationFailed);
        }
    }

    private static (bool IsDone, T? Result) TryRun<T>(Func<T> work, Func<long, bool> mustStop)
    {
        try
        {
            return (Interrupts.TryRun(work, mustStop, out var result), result);
        }
        catch (OutOfMemoryException)
        {
            throw new StoreFailedException(NodeMemory.AllocationFailed);
        }
    }

    private (bool IsDone, T? Result) TryBriefly<T>(Func<T> work)
    {
        var (time, began) = (host.Time, host.Time.GetTimestamp());
        return TryRun(work, steps => steps > Interrupts.BriefSteps || time.GetElapsedTime(began) > s_briefTimeMax);
    }

    private async Task<Turn> TakeTurnAsync(RequestState scope)
    {
        var turn = new Turn(scope.Options.Source?.Caller);
        _waiting.Add(turn);
        StartNext();
        await scope.TryWaitAsync(turn.Task);
        if (_waiting.Remove(turn))
        {
            throw new StoreFailedException(s_outOfTime);
        }

        return turn;
    }

    private async Task EndTurnAsync(Turn turn, Task running)
    {
        // The request reports a failure, unless it has ended.
        _ = (await Task.WhenAny(running)).Exception;
        _running.Remove(turn);
        StartNext();
    }

    // The caller with the fewest threads is next, and of its statements the oldest.
    private void StartNext()
    {
        if (_running.Count <= host.ScanThreads && _waiting.MinBy(ThreadsOfCaller) is { } next && ThreadsOfCaller(next) < ThreadsOfCallerMax)
        {
            _waiting.Remove(next);
            _running.Add(next);
            next.SetResult();
        }
    }

    private int ThreadsOfCaller(Turn turn) => _running.Count(other => Equals(other.Caller, turn.Caller));

    // Requests that name no caller, such as those of other nodes, count as one caller.
    private sealed class Turn(object? caller) : TaskCompletionSource
    {
        public object? Caller => caller;
    }
}
