using System.Collections.Concurrent;
using Xunit.Sdk;

namespace OrleansGeo.Testing;

/// <summary>The time that passes during a wait.</summary>
public interface IWaitClock
{
    /// <summary>The time since any fixed moment.</summary>
    TimeSpan Now { get; }

    /// <summary>Lets some time pass.</summary>
    Task PauseAsync(TimeSpan time);
}

/// <summary>
/// The way in which tests wait: they check a condition until it holds. A wait that reaches its limit, or whose test is cancelled, fails
/// with the condition and the last state.
/// </summary>
public static class Eventually
{
    /// <summary>The longest wait. It ends a test that would never end; no correct run comes near it.</summary>
    public static readonly TimeSpan Limit = TimeSpan.FromMinutes(2);

    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(20);
    private static readonly ConcurrentDictionary<object, string> s_pending = new();

    /// <summary>The conditions for which tests of this process are waiting now.</summary>
    public static IReadOnlyList<string> Pending => [.. s_pending.Values];

    /// <summary>Waits until a condition holds.</summary>
    public static Task HoldsAsync(string what, Func<bool> holds) => HoldsAsync(what, () => Task.FromResult(holds()));

    /// <summary>Waits until a condition holds.</summary>
    public static Task HoldsAsync(string what, Func<Task<bool>> holds, IWaitClock? clock = null) =>
        GetAsync(what, holds, static isSo => isSo, clock: clock);

    /// <summary>Reads a state until it is as expected, and returns it.</summary>
    /// <param name="what">The condition, as it continues the words "waiting until".</param>
    /// <param name="read">Reads the state. An exception ends the wait.</param>
    /// <param name="isExpected">Checks the state.</param>
    /// <param name="describe">Describes the last state for the message of a failure; null for its own text.</param>
    /// <param name="clock">Virtual time; null for real time.</param>
    public static async Task<T> GetAsync<T>(
        string what, Func<Task<T>> read, Func<T, bool> isExpected, Func<T, string>? describe = null, IWaitClock? clock = null)
    {
        clock ??= RealClock.Instance;
        var (wait, began, cancellation) = (new object(), clock.Now, TestContext.Current.CancellationToken);
        var (last, hasState) = (default(T), false);
        s_pending[wait] = what;
        try
        {
            while (clock.Now - began < Limit)
            {
                var reading = read();
                if (!await EndsAsync(reading, cancellation))
                {
                    throw Failure($"a read has taken {Limit.TotalSeconds} s");
                }

                (last, hasState) = (await reading, true);
                if (isExpected(last))
                {
                    return last;
                }

                await clock.PauseAsync(s_pause);
                cancellation.ThrowIfCancellationRequested();
            }

            throw Failure($"{Limit.TotalSeconds} s have passed");
        }
        catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
        {
            throw Failure("the test was cancelled");
        }
        finally
        {
            s_pending.TryRemove(wait, out _);
        }

        FailException Failure(string why) => FailException.ForFailure(
            $"{why} while waiting until {what}; last state: {(hasState ? describe?.Invoke(last!) ?? $"{last}" : "none was read")}");
    }

    private static async Task<bool> EndsAsync(Task reading, CancellationToken cancellation)
    {
        await reading.WaitAsync(Limit, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancellation.ThrowIfCancellationRequested();
        return reading.IsCompleted;
    }

    private sealed class RealClock : IWaitClock
    {
        public static RealClock Instance { get; } = new();

        public TimeSpan Now => TimeSpan.FromMilliseconds(Environment.TickCount64);

        public Task PauseAsync(TimeSpan time) => Task.Delay(time);
    }
}
