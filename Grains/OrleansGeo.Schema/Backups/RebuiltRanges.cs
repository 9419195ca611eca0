namespace OrleansGeo.Schema.Backups;

/// <summary>
/// Finds ranges that were rebuilt after the loss of their quorum. Such a range answers like any other, but may lack rows. A job checks this
/// before each step. Its view has the record of its previous step, and so every recovery that the tasks of that step could have met. Pure.
/// </summary>
internal static class RebuiltRanges
{
    /// <summary>Test builds only: a job ends well although a range with its rows was rebuilt.</summary>
    public const string BugIgnored = "backups.ignores-recovery";

    /// <summary>Returns why a job must fail if a range of some partitions was rebuilt at or after a moment; otherwise null.</summary>
    public static string? Check(SystemView view, IEnumerable<long> partitions, HlcTimestamp since) =>
        view.QuorumRecoveries.Values.FirstOrDefault(recovery => recovery.At >= since
            && partitions.Any(partition => recovery.Span.Overlaps(TableKeys.Span(partition)))) is { } rebuilt
        && !PlantedBug.Is(BugIgnored)
            ? $"a range of {rebuilt.Table} lost its quorum and was rebuilt at {rebuilt.At}, so rows may be missing"
            : null;
}
