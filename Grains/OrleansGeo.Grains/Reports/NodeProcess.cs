using OrleansGeo.Reports;

namespace OrleansGeo.Grains;

/// <summary>The process of a silo, as its node reports it.</summary>
/// <param name="settings">The settings, without secrets.</param>
/// <param name="memoryLimitBytes">The memory that the process may use, or null.</param>
/// <param name="warnings">The warnings of its log.</param>
/// <param name="metrics">Its metrics page; null without a REST interface.</param>
internal sealed class NodeProcess(
    ImmutableArray<NodeSetting> settings, long? memoryLimitBytes, RecentWarnings warnings, MetricsPageSource? metrics) : INodeProcess
{
    public TimeSpan ProcessorTime => Environment.CpuUsage.TotalTime;

    public ImmutableArray<NodeSetting> Settings => settings;

    public ProcessUsage MeasureUsage() =>
        new(Environment.WorkingSet, memoryLimitBytes, Environment.ProcessorCount, warnings.HasRecentErrors());

    public ImmutableArray<LoggedWarning> ListWarnings() => warnings.Latest();

    public string? RenderMetrics() => metrics?.Render();
}
