namespace OrleansGeo.Schema.Drafts;

/// <summary>
/// Makes a draft take effect once under an idempotency key. The write that publishes it is a named request of the system range, whose first
/// value is the answer. Only one draft has a key at a time, so a draft that finds no such record is the only one that can leave it.
/// </summary>
internal sealed class DraftReceipts(GatewayServices core, CatalogCommit commit)
{
    /// <summary>Test builds only: a draft continues although another has its idempotency key.</summary>
    public const string BugSharesKey = "drafts.shares-idempotency-key";

    /// <summary>Publishes a draft.</summary>
    /// <param name="scope">The state of the request.</param>
    /// <param name="draft">Its record, which may lack a receipt.</param>
    /// <param name="decide">Returns the conditional writes. It is called again, with a newer catalog, if a condition fails.</param>
    public async Task<GeoError?> PublishAsync(
        RequestState scope, DraftRecord draft, Func<Task<(CatalogPlan? Plan, GeoError? Error)>> decide)
    {
        var isFirst = true;
        return (await commit.RunAsync(scope, RequestOf(draft.Database, draft.Receipt), DecideAsync)).Error;

        async Task<(CatalogPlan? Plan, GeoError? Error)> DecideAsync()
        {
            if (!isFirst && await core.RefreshSystemAsync(scope) is { } late)
            {
                return (null, late);
            }

            isFirst = false;
            var (plan, error) = await decide();
            if (plan is null)
            {
                return (null, error);
            }

            KeyWrite answer = new(WriteKind.Put, SystemKeys.Definition, (draft.Receipt?.Answer ?? [0]).AsMemory(), Precondition.None);
            return (new([answer, .. plan.Writes]), null);
        }
    }

    /// <summary>Returns the answer of the publication with the key of a receipt, which is null if there is none.</summary>
    public Task<CatalogEnd> FindAsync(RequestState scope, string database, DraftReceipt receipt) =>
        commit.FindAsync(scope, RequestOf(database, receipt));

    /// <summary>Returns null when no draft has the key of a receipt.</summary>
    public async Task<GeoError?> AwaitFreeAsync(RequestState scope, DraftReceipt receipt)
    {
        while (IsTaken(receipt, besides: null))
        {
            if (await core.AwaitViewAsync(scope, core.View.Applied.Next) is not null)
            {
                return CatalogCommit.Unconfirmed(
                    "an earlier attempt of the request continues, and takes effect whole or not at all; repeat the request later");
            }
        }

        return null;
    }

    /// <summary>Stores a draft with a receipt. Of two drafts with one key, at least the later one gets a conflict.</summary>
    public async Task<GeoError?> ClaimAsync(RequestState scope, DraftHolds holds, CatalogDraft draft, DraftReceipt receipt)
    {
        draft.NoteReceipt(receipt);
        return await holds.StoreAsync(scope)
            ?? (IsTaken(receipt, draft.Record.Id) ? OpenTransactionErrors.Conflict("another attempt of the request has begun") : null);
    }

    private static CatalogRequest RequestOf(string database, DraftReceipt? receipt) =>
        new(database, SystemKeys.Definition, receipt?.Key, receipt?.BodyHash ?? RowWrites.EmptyBodyHash) { PassesDrafts = true };

    private bool IsTaken(DraftReceipt receipt, string? besides) =>
        core.View.Drafts.Values.Any(draft => draft.Receipt?.Key == receipt.Key && draft.Id != besides) && !PlantedBug.Is(BugSharesKey);
}
