namespace OrleansGeo.Sql.Running;

/// <summary>Retries a transaction of which no client has seen anything.</summary>
internal static class TransactionRetries
{
    // A conflict gives the request a position in the queue of the row, and others wait while it pauses.
    private const int RoundsWithoutPause = 2;

    /// <summary>Returns the first answer. An attempt gets its number, and returns null to ask for another.</summary>
    public static async ValueTask<T> RunAsync<TState, T>(
        GatewayServices core, RequestState scope, TState state, Func<TState, int, ValueTask<T?>> attempt)
        where T : class
    {
        for (var round = 0; ; round++)
        {
            if (await attempt(state, round) is { } ended)
            {
                return ended;
            }

            core.Host.Metrics?.Retried("transaction");
            scope.Whole.Statistics.AddRetry();
            scope.Whole.Messages = default;
            if (round >= RoundsWithoutPause)
            {
                await core.BackOffAsync(scope, round - RoundsWithoutPause);
            }
        }
    }
}
