namespace OrleansGeo.Protocol;

/// <summary>A node, as its metrics see it.</summary>
internal interface IMeasuredNode
{
    /// <summary>Its clocks.</summary>
    TimeProvider Time { get; }

    /// <summary>Its counters since it started.</summary>
    NodeCounters Counters { get; }

    /// <summary>The longest piece of work on its thread or on that of its gateway, in the last 30 to 60 seconds.</summary>
    TimeSpan LongestTurn { get; }

    /// <summary>The processor time that the node's thread has used.</summary>
    TimeSpan BusyTime { get; }

    /// <summary>The same for the thread of its gateway. The calls that this executes on an idle node count for both.</summary>
    TimeSpan GatewayBusyTime { get; }

    /// <summary>Its latest statistics; null before the first ones, and while the metrics are not read.</summary>
    NodeStatistics? Figures { get; }
}
