using OrleansGeo.Sql.Catalog;

namespace OrleansGeo.Sql.Running;

/// <summary>Computes each <see cref="GatewayFunction"/> for one execution of statements, on the gateway's thread.</summary>
internal sealed class GatewayCalls(PartRun run, RequestRun statement)
{
    // No request lasts so long.
    private const double SleepSecondsMax = 86_400;

    private const int WarningsMax = 1_000;

    // A cancellation by another session does not wake a pause.
    private static readonly TimeSpan s_sleepPiece = TimeSpan.FromMilliseconds(250);

    private readonly List<string> _warnings = [];
    private LiveReads? _live;
    private SessionCalls? _sessions;

    /// <summary>The reads of the running statement.</summary>
    public LiveReads Live => _live ??= new(run.Core, run.Scope, run.Request.Whole);

    private SessionCalls Sessions => _sessions ??= new(Live, Warn);

    /// <summary>Returns the value of one call. No argument of a strict function is null.</summary>
    /// <exception cref="SqlException">The call is wrong.</exception>
    /// <exception cref="StoreFailedException">The store could not answer.</exception>
    public Task<SqlValue> CallAsync(GatewayFunction function, SqlValue[] arguments) => function.Name switch
    {
        GatewayFunction.Sleep => SleepAsync(arguments[0].AsDouble),
        GatewayFunction.SetConfig => Task.FromResult(SetConfig(arguments)),
        GatewayFunction.BackendPid => Sessions.OwnPidAsync(),
        GatewayFunction.BlockingPids => Sessions.BlockersAsync((int)arguments[0].AsInt64),
        GatewayFunction.CancelBackend => Sessions.EndAsync((int)arguments[0].AsInt64, terminates: false),
        GatewayFunction.TerminateBackend =>
            Sessions.EndAsync((int)arguments[0].AsInt64, terminates: true, arguments is [_, var timeout] ? timeout.AsInt64 : 0),
        _ when function is AdvisoryFunction advisory => new AdvisoryFunctions(run, this).CallAsync(advisory, arguments),
        var name when StatisticsFunctions.Has(name) => StatisticsCalls.CallAsync(Live, function, arguments),
        var name when TenantFunctions.Has(name) => new TenantCalls(run).CallAsync(function, arguments),
        _ => throw new InvalidOperationException($"{function} has no body."),
    };

    /// <summary>Adds a warning to the result of the statement. Only the first thousand are kept.</summary>
    public void Warn(string message)
    {
        if (_warnings.Count < WarningsMax)
        {
            _warnings.Add(message);
        }
    }

    /// <summary>Returns the result of the statement that has ended, with its warnings.</summary>
    public SqlResult Finish(SqlResult result)
    {
        result = result with { Warnings = [.. result.Warnings, .. _live?.Warnings ?? [], .. _warnings] };
        (_live, _sessions) = (null, null);
        _warnings.Clear();
        return result;
    }

    private SqlValue SetConfig(SqlValue[] arguments)
    {
        if (arguments[0].IsNull)
        {
            throw new SqlException(SqlStates.NullNotAllowed, "SET requires parameter name");
        }

        var (name, isLocal) = (arguments[0].AsText.ToLowerInvariant(), !arguments[2].IsNull && arguments[2].IsTrue);
        var value = arguments[1].IsNull ? null : arguments[1].AsText;
        return SqlValue.Text(statement.Session.Set(name, value, isLocal, isInCode: run.Request.Part.Inner is not null));
    }

    private async Task<SqlValue> SleepAsync(double seconds)
    {
        var left = seconds > 0 ? TimeSpan.FromSeconds(Math.Min(seconds, SleepSecondsMax)) : TimeSpan.Zero;
        for (; left > TimeSpan.Zero && !run.Scope.IsOver; left -= s_sleepPiece)
        {
            await run.Core.PauseAsync(run.Scope, left < s_sleepPiece ? left : s_sleepPiece);
        }

        return GatewayFunction.Void;
    }
}
