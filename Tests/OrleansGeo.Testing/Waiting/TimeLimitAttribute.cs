using System.Diagnostics;
using System.Reflection;
using Xunit.v3;

namespace OrleansGeo.Testing;

/// <summary>
/// Gives every test of an assembly a time limit; the build adds it to all test projects. xunit's own timeout would have to be set on each
/// test, and covers neither fixtures nor loops that never await.
/// </summary>
[AttributeUsage(AttributeTargets.Assembly)]
public sealed class TimeLimitAttribute : BeforeAfterTestAttribute
{
    private const int ExitCode = 70;

    private static readonly TimeSpan s_period = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_limit = TimeSpan.FromMinutes(5) * TestSeeds.Factor;
    private static readonly TimeSpan s_longLimit = TimeSpan.FromMinutes(15) * TestSeeds.Factor;
    private static readonly TestWatchdog s_watchdog = new(s_longLimit);

    // A thread of its own, because tests that hang may hold all threads of the pool.
    static TimeLimitAttribute() => new Thread(Watch) { IsBackground = true, Name = "time limits" }.Start();

    /// <summary>Gives the running test its whole time again. A test of many seeds calls it after each, so the limit is for one.</summary>
    public static void Renew() => s_watchdog.Renew(TestContext.Current.Test!.UniqueID);

    public override void Before(MethodInfo methodUnderTest, IXunitTest test) => s_watchdog.Begin(
        test.UniqueID,
        test.TestDisplayName,
        test.Traits.ContainsKey("Tier") ? s_longLimit : s_limit,
        TestContext.Current.CancelCurrentTest);

    public override void After(MethodInfo methodUnderTest, IXunitTest test) =>
        Assert.True(s_watchdog.End(test.UniqueID), "the test has exceeded its time limit");

    private static void Watch()
    {
        while (true)
        {
            Thread.Sleep(s_period);
            if (!Debugger.IsAttached && s_watchdog.Advance(s_period) is { } stuck)
            {
                Console.Error.WriteLine(string.Join("\n  waiting until ", [stuck, .. Eventually.Pending]));
                Environment.Exit(ExitCode);
            }
        }
    }
}
