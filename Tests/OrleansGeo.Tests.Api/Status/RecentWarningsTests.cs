using Microsoft.Extensions.Logging;
using OrleansGeo.Grains;

namespace OrleansGeo.Tests.Api.Status;

/// <summary>The warnings that a node keeps for debug bundles.</summary>
public sealed partial class RecentWarningsTests : IDisposable
{
    private const string Own = "OrleansGeo.Grains.NodeLifecycle";

    private readonly HandTime _time = new();
    private readonly RecentWarnings _warnings;

    public RecentWarningsTests() => _warnings = new(_time);

    public void Dispose() => _warnings.Dispose();

    [Fact]
    public void Only_templates_numbers_and_names_of_nodes_are_kept()
    {
        var failure = Assert.Throws<InvalidOperationException>(Fail);
        Failed(_warnings.CreateLogger(Own), failure, "n1", "/rows/planted", 3);
        Failed(_warnings.CreateLogger("OrleansGeo.Sdk.ReminderTicks"), null, "planted", "planted", 4);
        Failed(_warnings.CreateLogger("Shop.Orders"), null, "planted", "planted", 5);
#pragma warning disable CA1848, CA2254 // Other libraries log in this way.
        _warnings.CreateLogger("Orleans.Runtime.Catalog").LogWarning($"grain {failure.Message}");
#pragma warning restore CA1848, CA2254
        var kept = _warnings.Latest();
        Assert.Equal(
            ["n1 failed at {Path} 3 times", "{Name} failed at {Path} 4 times", WarningText.NotShown], kept.Select(static one => one.Text));
        Assert.Matches(@"^System.InvalidOperationException\n +at .*\.Fail\(\)(.|\n)*System.IO.IOException$", kept[0].Exception);
        Assert.DoesNotContain("planted", kept[0].Exception, StringComparison.Ordinal);
    }

    [Fact]
    public void Repeated_entries_are_counted_and_the_oldest_are_dropped()
    {
        var log = _warnings.CreateLogger(Own);
        for (var i = 1; i <= 500; i++)
        {
            Failed(log, null, $"n{i}", "", 1);
            Failed(log, null, "n0", "", i);
        }

        var kept = _warnings.Latest();
        Assert.Equal((RecentWarnings.EntriesMax, "n402 failed at {Path} 1 times"), (kept.Length, kept[0].Text));
        Assert.Equal(("n0 failed at {Path} 500 times", 500), (kept[^1].Text, kept[^1].Count));
        Assert.True(_warnings.HasRecentErrors());
        _time.Advance(TimeSpan.FromMinutes(10));
        Assert.False(_warnings.HasRecentErrors());
    }

    private static void Fail() => throw new InvalidOperationException("planted", new IOException("Password=planted"));

    [LoggerMessage(LogLevel.Error, "{Name} failed at {Path} {Count} times")]
    private static partial void Failed(ILogger logger, Exception? failure, string name, string path, int count);
}
