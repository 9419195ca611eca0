using OrleansGeo.Sql.Planning.Catalog;
using OrleansGeo.Sql.Planning.Explaining;

namespace OrleansGeo.Sql.Execution;

/// <summary>Shares the processor between statements, and makes their calls of the gateway.</summary>
internal interface IQueryHost
{
    /// <summary>The memory above which the statement should spill now, if that is less than its own limit.</summary>
    long WorkBytesMax => long.MaxValue;

    ITriggerHost Triggers => throw new NotSupportedException($"{GetType().Name} has no triggers");

    /// <summary>Called after each bounded amount of work. It lets other work run, and throws to end the statement.</summary>
    /// <param name="heldBytes">The memory that the statement holds now.</param>
    ValueTask YieldAsync(long heldBytes);

    /// <summary>Returns the work of the request so far, for EXPLAIN ANALYZE.</summary>
    WorkReading ReadWork() => default;

    /// <summary>Returns the file of the statement. From then on, the statement runs on threads that may wait for the disk.</summary>
    ValueTask<ISpillFile> CreateFileAsync() => throw new NotSupportedException($"{GetType().Name} has no disk");

    /// <summary>Returns a system table with its present rows. They are the same for all scans of a statement.</summary>
    Task<SystemTable> LoadAsync(ILiveTable table) => throw new NotSupportedException($"{GetType().Name} knows no nodes");

    /// <summary>Returns the value of a function of the gateway, or throws to end the statement. Strict ones get no null.</summary>
    ValueTask<SqlValue> CallAsync(GatewayFunction function, SqlValue[] arguments);

    /// <summary>Does the same for a routine of a user.</summary>
    /// <param name="routine">The routine.</param>
    /// <param name="arguments">The values of its inputs.</param>
    /// <param name="changes">The changes of the statement so far, or null.</param>
    ValueTask<SqlValue> CallAsync(Planning.Plans.BoundRoutine routine, SqlValue[] arguments, PendingChanges? changes) =>
        throw new NotSupportedException($"{GetType().Name} has no routines");
}

internal sealed record QueryLimits
{
    /// <summary>The memory of a statement above which it spills rows. Values that cannot be spilled must fit into it.</summary>
    public long MemoryBytesMax { get; init; } = 64L << 20;

    /// <summary>The bytes of the rows that one statement changes. Text takes two bytes for each character here.</summary>
    public long ChangedBytesMax { get; init; } = 192L << 20;
}
