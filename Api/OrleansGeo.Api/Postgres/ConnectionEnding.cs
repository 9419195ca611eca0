namespace OrleansGeo.Api.Postgres;

/// <summary>The tokens that end a connection, step by step, when its node stops or ends the session.</summary>
internal sealed class ConnectionEnding : IAsyncDisposable
{
    private static readonly TimeSpan s_lastMessageTimeout = TimeSpan.FromSeconds(1);

    // A cancelled batch ends within this time. Then only a client that does not read can keep the connection.
    private static readonly TimeSpan s_terminationTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan s_rollbackTimeout = TimeSpan.FromSeconds(10);

    private readonly Lock _lock = new();
    private readonly CancellationTokenSource _stopped;
    private readonly CancellationTokenSource _abandoned;
    private readonly CancellationTokenSource _betweenTransactions;
    private readonly CancellationTokenSource _betweenMessages;
    private readonly CancellationTokenRegistration _onStop;
    private Task? _termination;

    /// <summary>Creates the tokens.</summary>
    /// <param name="time">The clock.</param>
    /// <param name="stopTimeout">How long an open transaction may continue after the node has begun to stop.</param>
    /// <param name="stopping">Tells that the node has begun to stop.</param>
    public ConnectionEnding(TimeProvider time, TimeSpan stopTimeout, CancellationToken stopping)
    {
        (Stopping, _stopped, _abandoned) = (stopping, new(Timeout.InfiniteTimeSpan, time), new(Timeout.InfiniteTimeSpan, time));
        _betweenTransactions = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        _betweenMessages = CancellationTokenSource.CreateLinkedTokenSource(_stopped.Token);
        _onStop = stopping.Register(() =>
        {
            _stopped.CancelAfter(stopTimeout);
            _abandoned.CancelAfter(stopTimeout + s_lastMessageTimeout);
        });
    }

    /// <summary>The node has begun to stop.</summary>
    public CancellationToken Stopping { get; }

    /// <summary>The time of open transactions is over too.</summary>
    public CancellationToken Stopped => _stopped.Token;

    /// <summary>Ends a wait for the client outside a transaction.</summary>
    public CancellationToken BetweenTransactions => _betweenTransactions.Token;

    /// <summary>Ends any wait for the next message.</summary>
    public CancellationToken BetweenMessages => _betweenMessages.Token;

    /// <summary>Ends a write that the client does not read.</summary>
    public CancellationToken Abandoned => _abandoned.Token;

    /// <summary>Lets a terminated connection write its last error also after a slow rollback.</summary>
    public void BeginRollback()
    {
        if (_betweenMessages.IsCancellationRequested && !Stopping.IsCancellationRequested)
        {
            _abandoned.CancelAfter(s_rollbackTimeout);
        }
    }

    /// <summary>Limits the time for the error that ends the connection.</summary>
    public void BeginLastMessage() => _abandoned.CancelAfter(s_lastMessageTimeout);

    /// <summary>Ends the connection before its next message. Any thread may call it, also after the end, and it does not wait.</summary>
    public void Terminate()
    {
        lock (_lock)
        {
            if (_termination is null)
            {
                _abandoned.CancelAfter(s_terminationTimeout);
                _termination = Task.WhenAll(_betweenTransactions.CancelAsync(), _betweenMessages.CancelAsync());
            }
        }
    }

    public async ValueTask DisposeAsync()
    {
        lock (_lock)
        {
            _termination ??= Task.CompletedTask;
        }

        await _termination;
        await _onStop.DisposeAsync();
        _betweenTransactions.Dispose();
        _betweenMessages.Dispose();
        _stopped.Dispose();
        _abandoned.Dispose();
    }
}
