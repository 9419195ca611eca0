namespace OrleansGeo.Sql;

/// <summary>Computes each <see cref="GatewayFunction"/> for one execution of statements, on the node's thread.</summary>
internal sealed class GatewayCalls(PartRun run)
{
    // No request lasts so long.
    private const double SleepSecondsMax = 86_400;

    private const int WarningsMax = 1_000;

    private readonly List<string> _warnings = [];

    /// <summary>Returns the value of one call. No argument is null.</summary>
    /// <exception cref="SqlException">The call is wrong.</exception>
    /// <exception cref="StoreFailedException">The store could not answer.</exception>
    public Task<SqlValue> CallAsync(GatewayFunction function, SqlValue[] arguments) => function.Name switch
    {
        GatewayFunction.Sleep => SleepAsync(arguments[0].AsDouble),
        _ when function is AdvisoryFunction advisory => new AdvisoryFunctions(run, this).CallAsync(advisory, arguments),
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
        result = result with { Warnings = result.Warnings.AddRange(_warnings) };
        _warnings.Clear();
        return result;
    }

    private async Task<SqlValue> SleepAsync(double seconds)
    {
        if (seconds > 0)
        {
            await run.Core.PauseAsync(run.Scope, TimeSpan.FromSeconds(Math.Min(seconds, SleepSecondsMax)));
        }

        return GatewayFunction.Void;
    }
}
