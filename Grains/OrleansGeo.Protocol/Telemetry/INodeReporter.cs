using OrleansGeo.Reports;

namespace OrleansGeo.Protocol;

/// <summary>Describes a node for the reports of its gateway. Called on the gateway's scheduler.</summary>
internal interface INodeReporter
{
    /// <summary>The process of the node; null if its host describes none.</summary>
    INodeProcess? Process { get; }

    /// <summary>Returns the work and the data of the node, without the figures of its gateway.</summary>
    NodeUsage MeasureUsage();

    /// <summary>Returns the first replicas of the node, by range.</summary>
    ImmutableArray<ReplicaReport> DescribeReplicas(int count);

    /// <summary>Returns the size of some indexes in each replica of their partitions that has data.</summary>
    Task<ImmutableArray<ReplicaSize>> MeasureReplicasAsync(ImmutableArray<StoredIndex> indexes);
}

/// <summary>The process in which a node runs. Its methods take milliseconds, so the node calls them beside its thread.</summary>
internal interface INodeProcess
{
    /// <summary>The processor time that the process has used.</summary>
    TimeSpan ProcessorTime { get; }

    /// <summary>The settings, without secrets.</summary>
    ImmutableArray<NodeSetting> Settings { get; }

    /// <summary>Returns the memory and the processors of the process.</summary>
    ProcessUsage MeasureUsage();

    /// <summary>Returns the latest warnings and errors of the log, oldest first.</summary>
    ImmutableArray<LoggedWarning> ListWarnings();

    /// <summary>Returns the metrics as Prometheus text; null if the host has no metrics page.</summary>
    string? RenderMetrics();
}
