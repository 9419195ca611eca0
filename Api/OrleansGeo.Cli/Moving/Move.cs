using OrleansGeo.Cli.Moving.Source;
using OrleansGeo.Cli.Moving.Target;

namespace OrleansGeo.Cli.Moving;

/// <summary>The two ends of a move, and the options of its command.</summary>
internal sealed record Move(SourceDatabase Source, TargetDatabase Target, MoveProgress Progress, TimeProvider Time)
{
    public SourceSlot Slot { get; } = new(Source, Target.Name);

    /// <summary>The number of connections that copy or compare at once.</summary>
    public required int Jobs { get; init; }

    /// <summary>The size above which a table is copied in ranges of its key.</summary>
    public required long SplitBytes { get; init; }

    /// <summary>The program pg_dump.</summary>
    public required string PgDump { get; init; }

    /// <summary>Removes a dropped database permanently, which SQL cannot do.</summary>
    public required Func<string, Task> PurgeAsync { get; init; }

    /// <summary>The localities of tables; null if the command names no file.</summary>
    public LocalityFile? Localities { get; init; }

    /// <summary>True if objects that cannot arrive are left out, instead of preventing the move.</summary>
    public bool IsPartial { get; init; }

    /// <summary>The titles of the objects that the user leaves out.</summary>
    public ImmutableArray<string> LeftOut { get; init; } = [];

    /// <summary>True if the move ends as soon as the writes to the source have stopped.</summary>
    public bool Finishes { get; init; }

    /// <summary>Users of the source whose sessions only read.</summary>
    public ImmutableArray<string> Readers { get; init; } = [];

    /// <summary>The size of the log that the slot may keep without a warning.</summary>
    public required long WarningBytes { get; init; }

    /// <summary>Works on several items at once. The first failure cancels the others, and is the one that is thrown.</summary>
    public Task ForEachAsync<T>(IEnumerable<T> items, Func<T, CancellationToken, ValueTask> work, CancellationToken cancellation) =>
        Parallel.ForEachAsync(items, new ParallelOptions { MaxDegreeOfParallelism = Jobs, CancellationToken = cancellation }, work);
}
