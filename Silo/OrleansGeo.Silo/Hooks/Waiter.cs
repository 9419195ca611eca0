using System.Text.Json;

namespace OrleansGeo.Silo.Hooks;

/// <summary>A hook cannot complete its work. The message is for the user.</summary>
internal sealed class HookFailedException(string message) : Exception(message);

/// <summary>Repeats a step of a hook until it succeeds, and prints what it waits for.</summary>
internal sealed class Waiter(TimeProvider time, TimeSpan limit, TextWriter output)
{
    private static readonly TimeSpan s_pause = TimeSpan.FromSeconds(2);

    private long _since;

    /// <summary>Prints a line.</summary>
    public void Print(string line) => output.WriteLine(line);

    /// <summary>Begins the time limit of the current step again, because the step has advanced.</summary>
    public void Extend() => _since = time.GetTimestamp();

    /// <summary>Repeats an attempt until it returns null instead of an obstacle. A failed call is an obstacle too.</summary>
    /// <exception cref="HookFailedException">The time limit has passed.</exception>
    public async Task UntilAsync(Func<Task<string?>> attempt)
    {
        Extend();
        for (var printed = ""; await TryAsync(attempt) is { } obstacle; printed = obstacle)
        {
            if (time.GetElapsedTime(_since) >= limit)
            {
                throw new HookFailedException($"Stopped after waiting {limit.TotalSeconds:0} s: {obstacle}");
            }

            if (obstacle != printed)
            {
                Print($"waiting: {obstacle}");
            }

            await Task.Delay(s_pause, time);
        }
    }

    /// <summary>Repeats a call until it does not fail, and returns its result.</summary>
    public async Task<T> CallAsync<T>(Func<Task<T>> call)
    {
        T result = default!;
        await UntilAsync(async () =>
        {
            result = await call();
            return null;
        });
        return result;
    }

    private static async Task<string?> TryAsync(Func<Task<string?>> attempt)
    {
        try
        {
            return await attempt();
        }
        catch (Exception failure) when (failure is HttpRequestException or TaskCanceledException or JsonException)
        {
            return failure is TaskCanceledException ? "Kubernetes does not answer in time" : failure.Message;
        }
    }
}
