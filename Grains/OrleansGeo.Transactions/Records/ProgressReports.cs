namespace OrleansGeo.Transactions;

/// <summary>
/// The attempts whose coordinators have recently reported progress to a leaseholder. Others wait for such an attempt instead of aborting
/// it. The reports are only in memory, because a lost report can cost a retry, but never a wrong outcome.
/// </summary>
internal sealed class ProgressReports
{
    /// <summary>Test builds only: reports are ignored, so a long commit is aborted.</summary>
    public const string BugIgnoresProgress = "transactions.ignores-progress";

    /// <summary>Test builds only: a report never expires.</summary>
    public const string BugTrustsOldProgress = "transactions.trusts-old-progress";

    private const long ValidMicros = 10_000_000;

    private readonly List<(TransactionId Id, MonoTime At)> _reports = [];

    public void Add(TransactionId id, MonoTime now)
    {
        _reports.RemoveAll(report => report.Id == id || !IsValid(report.At, now));
        _reports.Add((id, now));
    }

    public bool HasRecent(TransactionId id, MonoTime now) =>
        _reports.Exists(report => report.Id == id && IsValid(report.At, now)) && !PlantedBug.Is(BugIgnoresProgress);

    private static bool IsValid(MonoTime at, MonoTime now) => now.MicrosSince(at) < ValidMicros || PlantedBug.Is(BugTrustsOldProgress);
}
