using System.Runtime.CompilerServices;

namespace OrleansGeo.Protocol;

/// <summary>
/// Decides how long old versions are kept: by the setting of a table, or else by that of the nodes. Pure. See docs/adr/0031.
/// </summary>
internal static class VersionRetention
{
    /// <summary>Test builds only: versions are collected although a running operation reads them.</summary>
    public const string BugIgnoresOperations = "garbage.ignores-operations";

    private static readonly ConditionalWeakTable<object, StrongBox<long>> s_longestMs = [];

    /// <summary>Returns how long a table keeps its versions. A table that is being restored or copied has no setting yet.</summary>
    public static long OfTable(TableDescriptor? table, long defaultMs) =>
        table is { Spec.KeepVersions: { } own, Spec.Name: var name } && (!UnfinishedTables.IsName(name) || AdvisoryTable.IsName(name))
            ? (long)own.TotalMilliseconds
            : defaultMs;

    /// <summary>
    /// Returns how long a table is kept after its drop, and its versions for an operation. A short setting does not shorten these times.
    /// </summary>
    public static long AtLeastDefault(TableDescriptor? table, long defaultMs) => Math.Max(OfTable(table, defaultMs), defaultMs);

    /// <summary>Returns how long the catalog keeps its versions. Backups and copies read it at the timestamp of their rows.</summary>
    public static long OfCatalog(SystemView view, long defaultMs) => Math.Max(defaultMs, s_longestMs.GetValue(
        view.TablesByPartition,
        _ => new(view.TablesByPartition.Values.Select(static table => OfTable(table.Info, 0)).DefaultIfEmpty().Max())).Value);

    /// <summary>Returns the timestamp from which the versions of a table must stay readable.</summary>
    /// <param name="view">The catalog.</param>
    /// <param name="table">The table; null if the view does not have it.</param>
    /// <param name="now">The current time, or the earlier one up to which the view is known to be complete.</param>
    /// <param name="defaultMs">The setting of the nodes.</param>
    public static HlcTimestamp NeededFrom(SystemView view, TableDescriptor? table, HlcTimestamp now, long defaultMs)
    {
        var from = now.AddMillis(-OfTable(table, defaultMs));
        if (table?.Spec.KeepVersions is null || PlantedBug.Is(BugIgnoresOperations))
        {
            return from;
        }

        foreach (var (_, operation) in view.Operations)
        {
            if (!operation.HasEnded && operation.Database == table.Database && ReadsFrom(operation, table) is { } at)
            {
                from = HlcTimestamp.Earlier(from, at);
            }
        }

        return HlcTimestamp.Later(from, now.AddMillis(-AtLeastDefault(table, defaultMs)));
    }

    // A backup or copy has its moment, at which a table may have had another name. The checks choose a timestamp after their beginning.
    // An erasure tells its rows from later ones with the same keys by their versions.
    private static HlcTimestamp? ReadsFrom(OperationRecord operation, TableDescriptor table) =>
        operation.Job?.AsOf ?? (operation.Job?.Kind == ErasureState.Kind || IsCheckOf(operation, table) ? operation.Begun : null);

    private static bool IsCheckOf(OperationRecord operation, TableDescriptor table) =>
        operation.Table == table.Spec.Name && (operation.Index?.Work is IndexWork.Verify || ValidationKinds.Contains(operation.Job));
}
