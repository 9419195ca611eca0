namespace OrleansGeo.Schema;

/// <summary>
/// Makes a client's change of the catalog wait for the drafts that are in its way. A change copies the hold from the record that it has
/// read, and its write requires that this record is unchanged. So it sees every hold that matters, whatever this node's view has.
/// </summary>
internal sealed class DraftGate(GatewayServices core)
{
    /// <summary>Test builds only: a client changes a table that a draft holds.</summary>
    public const string BugIgnoresHolds = "drafts.gate-ignores-holds";

    /// <summary>Test builds only: a client changes a database in which a draft is announced.</summary>
    public const string BugIgnoresAnnouncement = "drafts.gate-ignores-announcement";

    /// <summary>Test builds only: a change by force waits for a draft that no range can decide.</summary>
    public const string BugKeepsUndecided = "drafts.keeps-undecided";

    /// <summary>
    /// Returns the write after which an announced draft of a database ends even if its range is lost; null if none is needed.
    /// </summary>
    public KeyWrite? Abandonment(string database) =>
        core.View.AnnouncedDraftIn(database) is { IsAbandoned: false } draft && !PlantedBug.Is(BugKeepsUndecided) ? draft.Abandon() : null;

    /// <summary>Returns true if the change has waited, and must be decided again.</summary>
    /// <param name="scope">The state of the request.</param>
    /// <param name="database">The database of the request.</param>
    /// <param name="plan">The writes; null if the change is refused.</param>
    /// <param name="refusal">The reason why it is refused.</param>
    public async Task<(bool HasWaited, GeoError? Error)> WaitAsync(
        RequestState scope, string database, CatalogPlan? plan, GeoError? refusal)
    {
        // An announced draft must find its names free and its database unchanged. Its announcement writes the record of the database.
        var ofDatabase = plan?.Writes.FirstOrDefault(write => write.Key == SystemKeys.Database(database));
        if (ofDatabase is { Precondition.IfMatch: [var read] } && !(core.View.Databases.GetValueOrDefault(database)?.Version >= read)
            && await core.RefreshSystemAsync(scope) is { } late)
        {
            return (false, late);
        }

        if ((plan is null || ofDatabase is not null) && core.View.AnnouncedDraftIn(database) is not null
            && !PlantedBug.Is(BugIgnoresAnnouncement))
        {
            // If the draft cannot end, an operator must still learn why a recovery is refused.
            var isFinal = refusal is { Kind: GeoErrorKind.Unprocessable };
            var error = await TableWait.AwaitPublicationAsync(core, isFinal ? scope.Fork(scope.Remaining / 2) : scope, database);
            return error is not null && isFinal ? (false, null) : (true, error);
        }

        // The drop of a database ends its transactions, and their drafts with them.
        if (plan is null || ofDatabase is { Kind: WriteKind.Delete } || FindHeld(plan) is not { } held || PlantedBug.Is(BugIgnoresHolds))
        {
            return (false, null);
        }

        var wait = new TableWait(core, holder: null) { Timeout = scope.Options.LockTimeout };
        return (true, await core.RefreshSystemAsync(scope) ?? await wait.AwaitEndAsync(scope, held));
    }

    private static TableDescriptor? FindHeld(CatalogPlan plan) =>
        plan.Writes.Where(static write => IsOfTable(write.Key) && !write.Value.IsEmpty)
        .Select(static write => SystemRecords.DecodeTable(write.Value.Span, HlcTimestamp.Zero).Info)
        .FirstOrDefault(static table => table.Hold is not null);

    private static bool IsOfTable(Key key) => SystemKeys.IsOfTable(key) || key.Span.StartsWith(SystemKeys.Dropped(0).Span[..2]);
}
