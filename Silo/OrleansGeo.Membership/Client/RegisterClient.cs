using System.Threading.Channels;

namespace OrleansGeo.Membership;

/// <summary>
/// A client of a register that a majority of acceptors stores. It reads the register, or changes it if it has an expected version. The
/// calls of one client run one after the other. It is safe for use by several threads. It only sends requests; <see cref="Proposer"/> makes
/// all decisions.
/// </summary>
public sealed class RegisterClient : IDisposable
{
    private readonly ImmutableArray<IAcceptor> _acceptors;
    private readonly RegisterOptions _options;
    private readonly TimeProvider _time;
    private readonly Prng _prng;
    private readonly Proposer _proposer;
    private readonly Action<string, RefusalKind, string> _alarm;
    private readonly string?[] _noAnswerReasons;
    private readonly SemaphoreSlim _lock = new(1, 1);
    private readonly Channel<Heard> _answers = Channel.CreateUnbounded<Heard>();

    /// <summary>
    /// Creates a client of a complete set of acceptors. The random generator determines the identity of this instance, so outside of
    /// simulations its seed must be truly random. The alarm is called for every acceptor that an operator must check, with its name, the
    /// kind of problem and a description.
    /// </summary>
    public RegisterClient(
        IEnumerable<IAcceptor> acceptors, RegisterOptions options, TimeProvider time, Prng prng, Action<string, RefusalKind, string> alarm)
    {
        _acceptors = [.. acceptors.OrderBy(acceptor => acceptor.Identity.Index)];
        Invariant.Holds(_acceptors.Select((acceptor, i) => acceptor.Identity.Index == i).All(isInPlace => isInPlace));
        Invariant.Holds(_acceptors.Length == _acceptors[0].Identity.Acceptors.Length);
        (_options, _time, _prng, _alarm) = (options, time, prng, alarm);
        _noAnswerReasons = new string?[_acceptors.Length];
        _proposer = new((long)(prng.NextUInt64() >> 1) | 1, _acceptors.Length);
    }

    /// <summary>Returns the content of the register at some time during the call.</summary>
    public async Task<ReadOutcome> ReadAsync(CancellationToken cancellation)
    {
        var started = _time.GetTimestamp();
        var outcome = await RunExclusive(ReadRounds, cancellation) ?? new ReadOutcome.Unavailable("cancelled before it started");
        RegisterMetrics.Called("read", outcome.GetType().Name, _time.GetElapsedTime(started));
        return outcome;
    }

    /// <summary>
    /// Returns the newest content that any acceptor of a majority has, and never writes. It includes every change that was made before the
    /// call. Unlike <see cref="ReadAsync"/>, it may include a change that is never completed, and does not detect a restored acceptor.
    /// </summary>
    public async Task<ReadOutcome> PeekAsync(CancellationToken cancellation)
    {
        var started = _time.GetTimestamp();
        var outcome = await RunExclusive(PeekRounds, cancellation) ?? new ReadOutcome.Unavailable("cancelled before it started");
        RegisterMetrics.Called("read", outcome.GetType().Name, _time.GetElapsedTime(started));
        return outcome;
    }

    /// <summary>
    /// Sets the register to these bytes if it has this version. The change is made at most once, however often it is retried. A cancelled
    /// call also returns an outcome, which is unknown if the change may have reached an acceptor.
    /// </summary>
    public async Task<ChangeOutcome> TryChangeAsync(long expectedVersion, ReadOnlyMemory<byte> bytes, CancellationToken cancellation)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan(bytes.Length, _options.ValueBytesMax, nameof(bytes));
        ArgumentOutOfRangeException.ThrowIfNegative(expectedVersion);
        var started = _time.GetTimestamp();
        var outcome = await RunExclusive(token => ChangeRounds(expectedVersion, bytes, token), cancellation)
            ?? new ChangeOutcome.Unavailable("cancelled before it started");
        RegisterMetrics.Called("change", outcome.GetType().Name, _time.GetElapsedTime(started));
        return outcome;
    }

    /// <inheritdoc />
    public void Dispose() => _lock.Dispose();

    private async Task<T?> RunExclusive<T>(Func<CancellationToken, Task<T>> call, CancellationToken cancellation)
        where T : class
    {
        try
        {
            await _lock.WaitAsync(cancellation);
        }
        catch (OperationCanceledException)
        {
            return null;
        }

        try
        {
            return await call(cancellation);
        }
        finally
        {
            _lock.Release();
        }
    }

    private async Task<ReadOutcome> ReadRounds(CancellationToken cancellation)
    {
        for (var round = 1; ; round++)
        {
            var end = await RunRound(_proposer.Read, cancellation);
            if (end is RoundEnd.Decided decided)
            {
                return new ReadOutcome.Found(decided.Value.Version, decided.Value.Bytes);
            }

            if (!await MayTryAgain(end, round, cancellation))
            {
                return new ReadOutcome.Unavailable(TextOf(end, round));
            }
        }
    }

    private async Task<ReadOutcome> PeekRounds(CancellationToken cancellation)
    {
        // An acceptor that is below the floor of a request writes its own exclusion. No acceptor is below this one.
        var inspect = new AcceptorRequest.Inspect(0);
        var majority = (_acceptors.Length / 2) + 1;
        for (var round = 1; ; round++)
        {
            var reports = new List<AcceptorReport>();
            await foreach (var reply in Task.WhenEach(_acceptors.Select((_, i) => AskAcceptor(i, inspect, cancellation))))
            {
                if (await reply is AcceptorReply.Answer answer)
                {
                    reports.Add(answer.Report);
                }

                if (reports.Count == majority)
                {
                    var newest = reports.MaxBy(static report => report.Accepted)!.Value;
                    return new ReadOutcome.Found(newest.Version, newest.Bytes);
                }
            }

            var end = new RoundEnd.NoQuorum(false, reports.Count, majority);
            if (!await MayTryAgain(end, round, cancellation))
            {
                return new ReadOutcome.Unavailable(TextOf(end, round));
            }
        }
    }

    private async Task<ChangeOutcome> ChangeRounds(long expectedVersion, ReadOnlyMemory<byte> bytes, CancellationToken cancellation)
    {
        var id = _proposer.NextChange();
        var mayBeMade = false;
        for (var round = 1; ; round++)
        {
            var change = new Change(id, expectedVersion, bytes, mayBeMade);
            var end = await RunRound(() => _proposer.Make(change), cancellation);
            if (end is RoundEnd.Decided decided)
            {
                return decided.Verdict switch
                {
                    ChangeVerdict.Made => new ChangeOutcome.Changed(expectedVersion + 1),
                    ChangeVerdict.Overtaken => new ChangeOutcome.Conflict(decided.Value.Version, decided.Value.Bytes),
                    _ => new ChangeOutcome.Unknown("after too many later changes the register no longer knows whether this one was made"),
                };
            }

            mayBeMade |= end is RoundEnd.Outbid { MayTakeEffect: true } or RoundEnd.NoQuorum { MayTakeEffect: true };
            if (!await MayTryAgain(end, round, cancellation))
            {
                var text = TextOf(end, round);
                return mayBeMade ? new ChangeOutcome.Unknown(text) : new ChangeOutcome.Unavailable(text);
            }
        }
    }

    // If another proposer had a higher ballot than the held one, retry without a pause, with an ordinary round.
    private async Task<bool> MayTryAgain(RoundEnd end, int round, CancellationToken cancellation)
    {
        if (round >= _options.RoundsMax || cancellation.IsCancellationRequested)
        {
            return false;
        }

        if (end is RoundEnd.Outbid { WasFast: true })
        {
            return true;
        }

        var pause = Math.Min(
            _options.RetryPause.TotalMilliseconds * Math.Pow(2, Math.Min(round - 1, 20)), _options.RetryPauseMax.TotalMilliseconds);
        try
        {
            await Task.Delay(TimeSpan.FromMilliseconds(Math.Ceiling(pause * (0.5 + (_prng.NextDouble() / 2)))), _time, cancellation);
            return true;
        }
        catch (OperationCanceledException)
        {
            return false;
        }
    }

    private async Task<RoundEnd> RunRound(Func<IReadOnlyList<RegisterEffect>> begin, CancellationToken cancellation)
    {
        ProcessLateAnswers();
        var end = Perform(begin(), cancellation);
        while (end is null)
        {
            end = Perform(Process(await _answers.Reader.ReadAsync(CancellationToken.None)), cancellation);
        }

        RegisterMetrics.RoundEnded(end.GetType().Name);
        return end;
    }

    // A late answer may require another request: an acceptor that is behind still gets the current value.
    private void ProcessLateAnswers()
    {
        while (_answers.Reader.TryRead(out var late))
        {
            Perform(Process(late), CancellationToken.None);
        }
    }

    private IReadOnlyList<RegisterEffect> Process(Heard heard) =>
        heard.Reply is { } reply ? _proposer.Answered(heard.Acceptor, heard.Token, reply) : _proposer.NoAnswer(heard.Acceptor, heard.Token);

    private RoundEnd? Perform(IReadOnlyList<RegisterEffect> effects, CancellationToken cancellation)
    {
        RoundEnd? end = null;
        foreach (var effect in effects)
        {
            switch (effect)
            {
                case RegisterEffect.Send send:
                    _ = Ask(send, cancellation);
                    break;
                case RegisterEffect.Alarm alarm:
                    var name = _acceptors[alarm.Acceptor].Identity.Acceptor;
                    RegisterMetrics.Refused(name, alarm.Kind);
                    _alarm(name, alarm.Kind, alarm.Reason);
                    break;
                case RegisterEffect.Ended ended:
                    end = ended.End;
                    break;
            }
        }

        return end;
    }

    // Every request adds exactly one entry to _answers within a bounded time, so a round always ends, even a cancelled one.
    private async Task Ask(RegisterEffect.Send send, CancellationToken cancellation)
    {
        _answers.Writer.TryWrite(new(send.Acceptor, send.Token, await AskAcceptor(send.Acceptor, send.Request, cancellation)));
        ProcessWhenIdle();
    }

    // Returns null if no answer came.
    private async Task<AcceptorReply?> AskAcceptor(int index, AcceptorRequest request, CancellationToken cancellation)
    {
        var acceptor = _acceptors[index];
        AcceptorReply? reply = null;
        try
        {
            using var timeout = new CancellationTokenSource(_options.AcceptorTimeout, _time);
            using var both = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellation);
            reply = await acceptor.AskAsync(request, both.Token);
            _noAnswerReasons[index] = (reply as AcceptorReply.Refused)?.Reason;
            RegisterMetrics.Answered(acceptor.Identity.Acceptor, reply is not AcceptorReply.Refused);
        }
        catch (Exception failure)
        {
            _noAnswerReasons[index] = failure is OperationCanceledException ? "no answer in time" : failure.Message;
            RegisterMetrics.NoAnswer(acceptor.Identity.Acceptor);
        }

        return reply;
    }

    // A running call processes the answers itself. If an answer arrives between the last check of a call and its end, the next answer or
    // call processes both.
    private void ProcessWhenIdle()
    {
        try
        {
            if (!_lock.Wait(0))
            {
                return;
            }

            try
            {
                ProcessLateAnswers();
            }
            finally
            {
                _lock.Release();
            }
        }
        catch (ObjectDisposedException)
        {
            // The client was disposed.
        }
    }

    private string TextOf(RoundEnd end, int rounds) => end switch
    {
        RoundEnd.NoQuorum none => $"{none.Answered} acceptors answered and {none.Needed} are needed, in the last of {rounds} rounds"
            + string.Concat(_acceptors.Select(
                (acceptor, i) => _noAnswerReasons[i] is { } why ? $"; '{acceptor.Identity.Acceptor}': {why}" : "")),
        _ => $"other proposers interfered in each of {rounds} rounds",
    };

    /// <summary>The answer of an acceptor to a request, or null if none came.</summary>
    private readonly record struct Heard(int Acceptor, long Token, AcceptorReply? Reply);
}
