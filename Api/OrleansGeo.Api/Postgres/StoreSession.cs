using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using System.Text.RegularExpressions;
using OrleansGeo.Api.Requests;
using OrleansGeo.Pooling;
using OrleansGeo.Primitives;
using OrleansGeo.Sql;

namespace OrleansGeo.Api.Postgres;

/// <summary>Sends the commands of a connection to the store, and keeps the session between them.</summary>
[SuppressMessage("Design", "CA1001", Justification = "The source of cancellation has no timer and no wait handle.")]
internal sealed partial class StoreSession(IGeoStore store, ConnectionCaller caller, string database, SqlSession start)
{
    private const string Cancelled = "canceling statement due to user request";
    private const int ResetCharsMax = 256;

    private readonly Lock _lock = new();
    private readonly SettingsMemory _settingsMemory = new();
    private RequestOptions _options = new(TimeSpan.FromMilliseconds(GeoRequest.TimeoutMsMax)) { Source = caller.Source };
    private SqlSession _session = start;
    private ImmutableSortedDictionary<string, string> _reported = ImmutableSortedDictionary<string, string>.Empty;

    private CancellationTokenSource? _running;
    private bool _isAbandoned;

    // True if commands were sent since the last ReadyForQuery.
    private bool _hasExecuted;

    /// <summary>Its link to the node, from the start on.</summary>
    public SqlSessionLink Link => _options.Link!;

    /// <summary>Takes the encoding of the client at the start, and after each change. Null stands for UTF-8.</summary>
    public required Action<ClientEncoding?> OnEncoding { get; set; }

    public SqlSessionStatus Status => _session.Status;

    /// <summary>The approximate memory of its settings.</summary>
    public long SettingsBytes => _settingsMemory.BytesOf(_session);

    /// <summary>True while a transaction is open, with or without BEGIN.</summary>
    public bool HasBlock => _session.Block is not null;

    /// <summary>True if statements without BEGIN wait for their commit.</summary>
    public bool HasImplicitBlock => _session.Block is { IsExplicit: false };

    /// <summary>The error that ends the connection, once its node has ended it; else null.</summary>
    public GeoError? Termination => _options.Link?.Ending is { } ending ? Report(ending) : null;

    /// <summary>The error of a statement that was cancelled between two of its calls; else null.</summary>
    public GeoError? Cancellation => Link.IsCancelled ? PostgresError.Of(PostgresError.QueryCanceled, Cancelled) : null;

    /// <summary>Checks the database and the settings, and returns the id of the node.</summary>
    /// <param name="link">Lets the node cancel and end the connection.</param>
    /// <exception cref="ConnectionEndedException">They are refused.</exception>
    public async Task<int> StartAsync(SqlSessionLink link)
    {
        (_options, _session) = (_options with { Link = link }, _session with { Link = link });
        var answer = await SendAsync(NewBatch([]) with { IsStart = true });
        if (answer.Error is { } error)
        {
            throw new ConnectionEndedException(error);
        }

        return answer.Node;
    }

    /// <summary>Executes commands. If the request fails as a whole, the answer has its error and no results.</summary>
    /// <exception cref="ConnectionEndedException">The credential is no longer valid, or the state of the session is unknown.</exception>
    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    public async ValueTask<SqlBatchAnswer> ExecuteAsync(ImmutableArray<SqlCommand> commands, bool endsImplicitBlock)
    {
        Link.IsInLastTransaction = caller.CheckCredential(HasBlock, _hasExecuted);
        _hasExecuted = true;
        var refusal = caller.BeginRequest();
        try
        {
            // A caller above its limit can still end its transactions, and return connections to its pool.
            if (refusal is null || commands is [] || IsReset(commands)
                || (commands is [var only] && TransactionControl().IsMatch(only.Text)))
            {
                return await SendAsync(NewBatch(commands, endsImplicitBlock));
            }

            return await RefuseAsync(commands, refusal);
        }
        finally
        {
            if (refusal is null)
            {
                caller.EndRequest();
            }
        }
    }

    /// <summary>Binds a statement without executing it. After an error, the caller must call <see cref="FailBlockAsync"/>.</summary>
    public async Task<GeoResult<SqlDescription>> DescribeAsync(string text, ImmutableArray<int> parameterTypes)
    {
        caller.CheckCredential(HasBlock, _hasExecuted);
        if (caller.BeginRequest() is { } refusal)
        {
            return new(null, refusal, ResponseMeta.Local());
        }

        try
        {
            return EndCall(await store.DescribeSqlAsync(database, _session, text, parameterTypes, _options, BeginCall()));
        }
        finally
        {
            caller.EndRequest();
        }
    }

    /// <summary>Returns the next piece of a large result. The earlier ones must be written.</summary>
    public async Task<GeoResult<SqlResult>> FetchAsync(ImmutableArray<byte> stream)
    {
        caller.CheckCredential(isInTransaction: true, _hasExecuted);
        caller.Memory.ForgetAnswers();
        Link.BeginTransfer();
        GeoResult<SqlResult> piece;
        if (Cancellation is { } cancelled)
        {
            piece = new(null, cancelled, ResponseMeta.Local());
        }
        else
        {
            piece = EndCall(await store.FetchSqlRowsAsync(database, stream, false, _options, BeginCall()));
        }

        caller.CountAnswer(new(_session, [new(piece.IsOk ? [piece.Value] : [])]));
        return piece;
    }

    /// <summary>Ends the query of a large result, if it still runs.</summary>
    public Task EndStreamAsync(ImmutableArray<byte> stream) =>
        store.FetchSqlRowsAsync(database, stream, true, RequestOptions.Default, default);

    /// <summary>Makes the open transaction fail, after an error that no statement has caused.</summary>
    public async Task FailBlockAsync()
    {
        if (_session.Block is not { } block)
        {
            return;
        }

        // If the store is not reached, it ends the open transaction when that has been idle for too long.
        var failed = await store.ExecuteSqlBatchAsync(database, NewBatch([]) with { EndsWithError = true }, _options, default);
        Accept(failed.Value ?? new(
            block.IsExplicit
                ? _session with { Block = block with { HasFailed = true } }
                : _session with { Block = null, Settings = block.SettingsBefore },
            []));
        if (!HasBlock)
        {
            Link.Cursors?.EndBlock(isCommitted: false);
        }
    }

    /// <summary>See <see cref="SqlBlock.Report"/>.</summary>
    public GeoError Report(GeoError error) => _session.Block?.Report(error, PostgresError.StateOf(error)) ?? error;

    /// <summary>Rolls the open transaction back and releases the advisory locks, when the connection has ended.</summary>
    public Task RollBackAsync()
    {
        _options.Link?.IsClosing = true;
        var options = RequestOptions.Default with { Link = _options.Link };
        return _session.Block is null && _options.Link is not { HasAdvisoryLocks: true }
            ? Task.CompletedTask
            : store.ExecuteSqlBatchAsync(database, NewBatch([new("ROLLBACK", [], [])]), options, default);
    }

    /// <summary>Call it when a request of the client has ended, with ReadyForQuery.</summary>
    public void EndClientRequest()
    {
        _hasExecuted = false;
        Link.EndTransfer();
    }

    /// <summary>Returns the settings that have changed since the last call.</summary>
    public ImmutableSortedDictionary<string, string> TakeReported()
    {
        var reported = _reported;
        _reported = ImmutableSortedDictionary<string, string>.Empty;
        return reported;
    }

    /// <summary>Cancels the running request, if there is one. Any thread may call it.</summary>
    public void CancelCall()
    {
        lock (_lock)
        {
            _ = _running?.CancelAsync();
        }
    }

    /// <summary>Cancels the running request, and prevents further ones. Any thread may call it.</summary>
    public void Abandon()
    {
        lock (_lock)
        {
            _isAbandoned = true;
            _ = _running?.CancelAsync();
        }
    }

    /// <summary>Call it before an error is written.</summary>
    /// <exception cref="ConnectionEndedException">The connection is terminated, which has probably caused the error.</exception>
    public void CheckNotTerminated(GeoError error)
    {
        if (Termination is { } termination)
        {
            throw new ConnectionEndedException(PostgresError.StateOf(error) == PostgresError.OutcomeUnknown ? error : termination);
        }
    }

    /// <summary>True for the statements with which a pool resets a connection.</summary>
    public static bool IsReset(SqlCommand command) => command.Text.Length <= ResetCharsMax && Reset().IsMatch(command.Text);

    private static bool IsReset(ImmutableArray<SqlCommand> commands) => commands is [var only] && IsReset(only);

    private SqlBatch NewBatch(ImmutableArray<SqlCommand> commands, bool endsImplicitBlock = true) => new(_session, commands)
    {
        EndsImplicitBlock = endsImplicitBlock,
        IsReset = commands is [{ IsSimple: true, Skipped: 0 }] && IsReset(commands),
        MayPause = true,
        MayRunLong = true,
        Rights = caller.Rights,
        Caller = caller.QuotaName,
        CallerOpenMax = caller.OpenTransactionsMax,
    };

    private CancellationToken BeginCall()
    {
        lock (_lock)
        {
            if (_isAbandoned || Link.Ending is not null)
            {
                throw new OperationCanceledException();
            }

            _running = new();
            return _running.Token;
        }
    }

    // The store may still use the token for work after its answer, which a later cancel request must not end.
    private T EndCall<T>(T result)
    {
        lock (_lock)
        {
            _running = null;
            return result;
        }
    }

    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    private async ValueTask<SqlBatchAnswer> SendAsync(SqlBatch batch)
    {
        Link.ForgetCancel();
        var cancellation = BeginCall();
        var result = EndCall(await store.ExecuteSqlBatchAsync(database, batch, _options, cancellation));

        // A pool sends the next statement without waiting for its reset, and reports an error of the reset for it. So it must not run.
        if ((result.Error ?? result.Value!.Error) is { } failed && batch.Session.Block is null && IsReset(batch.Commands)
            && PostgresError.StateOf(failed) is ['5', ..])
        {
            throw new ConnectionEndedException(failed);
        }

        if (result.IsOk)
        {
            caller.CountAnswer(result.Value);

            // The store has one error for a deadline and for a cancellation.
            return Accept(cancellation.IsCancellationRequested && result.Value.Error is { Kind: GeoErrorKind.DeadlineExceeded } error
                ? result.Value with { Error = error with { Detail = Cancelled } }
                : result.Value);
        }

        // The batch may have committed. A connection that continued would confirm a ROLLBACK of it.
        if (PostgresError.StateOf(result.Error) == PostgresError.OutcomeUnknown)
        {
            throw new ConnectionEndedException(result.Error);
        }

        return await RefuseAsync(batch.Commands, result.Error);
    }

    private async Task<SqlBatchAnswer> RefuseAsync(ImmutableArray<SqlCommand> commands, GeoError error)
    {
        error = Report(error);
        await FailBlockAsync();

        // Drivers send statements without waiting for the answer to BEGIN. These must not commit one by one.
        if (!HasBlock && commands.Any(static command => Begin().IsMatch(command.Text)))
        {
            _session = _session with { Block = new(BeganUnixMs: 0, _session.Settings) { IsExplicit = true, HasFailed = true } };
        }

        return new(_session, []) { Error = error };
    }

    private SqlBatchAnswer Accept(SqlBatchAnswer answer)
    {
        _session = answer.Session;
        if (!answer.Reported.IsEmpty)
        {
            _reported = _reported.SetItems(answer.Reported);
            if (answer.Reported.TryGetValue(ClientEncoding.Setting, out var name))
            {
                OnEncoding(ClientEncoding.Find(name));
            }
        }

        return answer;
    }

    [GeneratedRegex(
        @"^(?>\s*(?:discard \w+|(?:reset|close|deallocate) all|unlisten \*|set session authorization default"
        + @"|select pg_advisory_unlock_all\(\))\s*(?:;|$))+\s*$",
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex Reset();

    [GeneratedRegex(@"^\s*(?:begin|start)\b", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex Begin();

    [GeneratedRegex(
        @"^\s*(?:begin|start|commit|end|rollback|abort)\b(?>[^;]*);?\s*$", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex TransactionControl();
}
