using System.Diagnostics.CodeAnalysis;

namespace OrleansGeo.Expressions;

/// <summary>
/// Lets a caller stop parsing, binding and planning, which cannot yield. The code that every pass uses calls <see cref="Check"/>: the
/// lexer, the token cursor, the binder's budget, the walks and comparisons of trees, and the evaluation of constants.
/// </summary>
/// <remarks>
/// The caller's test is kept for the thread, because the equality of expressions can take no argument. A static initializer must not
/// reach a check, and a shared <see cref="Lazy{T}"/> needs <see cref="Hold"/>: both would keep the exception.
/// </remarks>
internal static class Interrupts
{
    /// <summary>The steps of a few milliseconds. A step is about the work of visiting one node of a tree.</summary>
    public const long BriefSteps = 200_000;

    /// <summary>The <see cref="EvaluationContext.WorkBytes"/> that count as one step.</summary>
    public const int BytesPerStep = 32;

    private const int StepsPerTest = 2_048;

    [ThreadStatic]
    private static Watch? s_watch;

    /// <summary>Counts work. Within <see cref="TryRun"/>, it may end that work.</summary>
    public static void Check(long steps = 1)
    {
        if (s_watch is { } watch && (watch.Steps += steps) >= watch.NextTest)
        {
            watch.Test();
        }
    }

    /// <summary>Runs work, and returns false if it was stopped. Other exceptions pass.</summary>
    /// <param name="work">It must leave nothing half changed that is used afterwards.</param>
    /// <param name="mustStop">Is asked at short intervals, with the steps so far.</param>
    /// <param name="result">The result of the work.</param>
    public static bool TryRun<T>(Func<T> work, Func<long, bool> mustStop, [MaybeNullWhen(false)] out T result)
    {
        try
        {
            result = RunWith(new(mustStop), work);
            return true;
        }
        catch (InterruptedException)
        {
            result = default;
            return false;
        }
    }

    /// <summary>Does the same, and stops the work after <see cref="BriefSteps"/>.</summary>
    public static bool TryRunBriefly<T>(Func<T> work, [MaybeNullWhen(false)] out T result) =>
        TryRun(work, static steps => steps > BriefSteps, out result);

    /// <summary>Runs work whose result other statements share. It is neither counted nor stopped.</summary>
    public static T Hold<T>(Func<T> work) => RunWith(watch: null, work);

    private static T RunWith<T>(Watch? watch, Func<T> work)
    {
        (var outer, s_watch) = (s_watch, watch);
        try
        {
            return work();
        }
        finally
        {
            s_watch = outer;
        }
    }

    private sealed class Watch(Func<long, bool> mustStop)
    {
        public long Steps { get; set; }

        public long NextTest { get; private set; } = StepsPerTest;

        public void Test()
        {
            if (mustStop(Steps))
            {
                throw new InterruptedException();
            }

            NextTest = Steps + StepsPerTest;
        }
    }

    // It is no SqlException, because passes catch those and try something else.
    private sealed class InterruptedException : Exception;
}
