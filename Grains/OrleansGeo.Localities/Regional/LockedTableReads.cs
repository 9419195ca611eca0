namespace OrleansGeo.Localities;

/// <summary>
/// Reads a table at a fixed timestamp while another transaction has its exclusive lock. The ranges then refuse every schema version that
/// this node knows. But the version only protects a read from changes up to its timestamp. So once the catalog shows that this node has
/// missed none of these, the read is sent without a version, and does not wait for the transaction.
/// </summary>
/// <param name="core">The services of the gateway.</param>
/// <param name="table">The record of the table, with the schema version that the read uses.</param>
/// <param name="pin">The timestamp of the read.</param>
internal sealed class LockedTableReads(GatewayServices core, TableRecord table, FixedReadTimestamp pin)
{
    /// <summary>Test builds only: a stale read waits for the transaction that has locked its table.</summary>
    public const string BugWaits = "drafts.stale-read-waits";

    /// <summary>Test builds only: a stale read waits for a commit of DDL that cannot end without a lost quorum.</summary>
    public const string BugAwaitsLostCommit = "drafts.stale-read-awaits-lost-commit";

    /// <summary>The newest timestamp at which a read of a range waits neither for a commit of DDL nor for the catalog.</summary>
    public static HlcTimestamp NewestWithoutWait(GatewayServices core, RangeDescriptor range)
    {
        if (core.View.Drafts.IsEmpty || core.View.TableOf(range.PartitionId) is not { Info.Hold: { IsClosed: true } hold } locked
            || PlantedBug.Is(FixedTimestampReads.BugIgnoresAnnouncement))
        {
            return HlcTimestamp.Max;
        }

        var resolved = hold.Next is null ? core.Host.LocalReplica(SystemKeys.RangeId)?.Resolved : null;
        return HlcTimestamp.Later(locked.Version.Previous, resolved ?? HlcTimestamp.Zero);
    }

    /// <summary>Returns the table of a key if another transaction has locked it, and the request uses its present definition.</summary>
    public static TableRecord? FindLocked(GatewayServices core, RequestState scope, Key route, bool before)
    {
        if (core.View.Drafts.IsEmpty || scope.Schema.Tables is not { } used || PlantedBug.Is(BugWaits)
            || core.Router.Find(core.View, route, before) is not { } range)
        {
            return null;
        }

        return core.View.TableOf(range.PartitionId) is { Info: { Hold.IsClosed: true } info } locked
            && used.Find(info.Id)?.SchemaVersion == info.SchemaVersion && scope.Schema.Draft?.Has(info.Id) != true
            ? locked
            : null;
    }

    /// <summary>Runs a read, without the schema version if that is safe.</summary>
    public async Task<CallEnd> ReadAsync(RequestState scope, Func<RequestState, Task<CallEnd>> read)
    {
        var part = scope.Fork();
        part.Schema.ForgetTables();
        var (isComplete, error) = await HasAllChangesAsync(part);
        if (isComplete)
        {
            var end = await read(part);
            scope.Join([part]);
            return end;
        }

        scope.Cost.AddHops(part.Cost.Path);
        if (error is not null)
        {
            return new(null, error);
        }

        return await read(scope);
    }

    // Rows with a new definition commit after the write of the record that announces it.
    private async Task<(bool IsComplete, GeoError? Error)> HasAllChangesAsync(RequestState scope)
    {
        if (table.Version > pin.At)
        {
            return (true, null);
        }

        if (table.Info.Hold is { Next: not null } hold)
        {
            return (false, LossDuringCommit(core.View.Drafts.GetValueOrDefault(hold.Draft)));
        }

        var isResolved = core.Host.LocalReplica(SystemKeys.RangeId)?.Resolved >= pin.At;
        if (isResolved || pin.LocalOnly)
        {
            return (isResolved, null);
        }

        // After this read, the leaseholder gives every write of the record a later timestamp.
        var key = core.View.Dropped.ContainsKey(table.Info.Id)
            ? SystemKeys.Dropped(table.Info.Id)
            : SystemKeys.Table(table.Info.Database, table.Info.Spec.Name);
        var end = await core.AskAsync(scope, key, new RangeOperation.Get([key], pin.At));
        return (end.Outcome is RangeOutcome.Found { Values: [{ Value: not null } then] } && then.Version == table.Version, end.Error);
    }

    // The read must wait for the end of the commit, which needs the catalog and the table that records the outcome.
    private GeoError? LossDuringCommit(DraftRecord? draft)
    {
        if (draft is null || PlantedBug.Is(BugAwaitsLostCommit))
        {
            return null;
        }

        return core.View.RangesByStart.Values.Where(range => range.Id == SystemKeys.RangeId || range.PartitionId == draft.AnchorTable)
            .Select(core.Availability.KnownLoss).FirstOrDefault(static loss => loss is not null);
    }
}
