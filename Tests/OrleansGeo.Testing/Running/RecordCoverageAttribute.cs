using System.Reflection;
using System.Text.Json;
using Xunit.v3;

namespace OrleansGeo.Testing;

/// <summary>
/// Reports the branches that each test has reached, for <c>./geo check --record</c>. That command inserts the probes into copies of the
/// assemblies, and runs one test at a time. The build adds this attribute to all test projects; in other runs it does nothing.
/// </summary>
[AttributeUsage(AttributeTargets.Assembly)]
public sealed class RecordCoverageAttribute : BeforeAfterTestAttribute
{
    private const int ProbesMax = 1 << 20;

    /// <summary>Each probe sets its element to 1.</summary>
    public static readonly byte[] Probes = new byte[ProbesMax];

    private static readonly string? s_report = Environment.GetEnvironmentVariable("GEO_COVERAGE_REPORT");
    private static TimeSpan s_reportedTime;

    /// <summary>Reports all that has run since the previous test, so that constructors and fixtures count for this one.</summary>
    public override void After(MethodInfo methodUnderTest, IXunitTest test)
    {
        if (s_report is null)
        {
            return;
        }

        var reached = new List<int>();
        for (var next = Array.IndexOf(Probes, (byte)1); next >= 0; next = Array.IndexOf(Probes, (byte)1, next))
        {
            reached.Add(next);
            Probes[next] = 0;
        }

        // The time of the processor does not depend on what else the machine is doing.
        var seconds = (Environment.CpuUsage.TotalTime - s_reportedTime).TotalSeconds;
        var group = test.TestCase.TestClassName + (test.Traits.ContainsKey("Tier") ? $"/{methodUnderTest.Name}" : "");
        var line = JsonSerializer.Serialize(new { Group = group, Seconds = seconds, Probes = reached });
        File.AppendAllLines(s_report, [line]);
        s_reportedTime = Environment.CpuUsage.TotalTime;
    }
}
