using OrleansGeo.Cli.Commands;

namespace OrleansGeo.Cli.Requests;

/// <summary>Repeats requests of long work while the cluster cannot execute them, such as during the loss of a region.</summary>
internal static class Patience
{
    private static readonly TimeSpan s_limit = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(500);

    /// <summary>Sends a request until it succeeds, is refused permanently, or a minute has passed.</summary>
    public static Task<RestReply> SendAsync(CliSession session, RestRequest request, Func<RestReply, bool>? isIncomplete = null) =>
        RunAsync(session, () => session.SendAsync(request), isIncomplete);

    /// <summary>
    /// Sends a request with a new idempotency key, so that it takes effect once. If a node answers that the outcome is unknown, the request
    /// is repeated as by <see cref="SendAsync"/>. The user could not do that: another command has another key.
    /// </summary>
    public static async Task<RestReply> SendOnceAsync(CliSession session, RestRequest request)
    {
        request = request.With("Idempotency-Key", Guid.NewGuid().ToString("N"));
        try
        {
            return await session.SendAsync(request);
        }
        catch (CommandFailedException failed) when (failed.IsOutcomeUnknown)
        {
            session.Say($"{failed.Message}; repeating the request for up to a minute.");
            return await SendAsync(session, request);
        }
    }

    /// <summary>Repeats an attempt until it succeeds, is refused permanently, or a minute has passed.</summary>
    /// <param name="session">The session.</param>
    /// <param name="attempt">The attempt, which can be repeated without harm.</param>
    /// <param name="isIncomplete">True for a result that is worth another attempt.</param>
    public static async Task<T> RunAsync<T>(CliSession session, Func<Task<T>> attempt, Func<T, bool>? isIncomplete = null)
    {
        var began = session.Host.Time.GetTimestamp();
        while (true)
        {
            var isLast = session.Host.Time.GetElapsedTime(began) > s_limit;
            try
            {
                var result = await attempt();
                if (isLast || isIncomplete?.Invoke(result) != true)
                {
                    return result;
                }
            }
            catch (CommandFailedException failed) when (failed.IsTemporary && !isLast)
            {
                // The next attempt follows after the pause.
            }

            await Task.Delay(s_pause, session.Host.Time, session.Cancellation);
        }
    }
}
