using OrleansGeo.Schema.Operations;

namespace OrleansGeo.Schema.Drafts;

/// <summary>The parts of a gateway that all its drafts share.</summary>
internal sealed class DraftServices
{
    /// <summary>The code of the error for rows that violate a new constraint or index.</summary>
    public const string ViolationCode = "rows-violate";

    public DraftServices(GatewayServices core, RowServices rows)
    {
        (Rows, Commit, Fences, Placement) = (rows, new(core), new(core), new(core));
        (Reads, Tests, Recovery) = (new(core, rows.TransactionReads), new(core, rows.FixedReads, rows.Reads), new(core, Commit));
    }

    public RowServices Rows { get; }

    public CatalogCommit Commit { get; }

    public SchemaFences Fences { get; }

    public PlacementPlanner Placement { get; }

    public OpenReads Reads { get; }

    public RowTests Tests { get; }

    public DraftRecovery Recovery { get; }

    public static GeoError Violation(string state, string detail) => DefinitionErrors.Of(state, ViolationCode, detail, "sql");

    /// <summary>Returns the error for work that has failed. Its writes belong to the draft, so their outcome does not matter.</summary>
    public static GeoError Unfinished(RequestState scope, string what) => scope.LastError switch
    {
        { Kind: GeoErrorKind.StorageFull or GeoErrorKind.QuorumUnavailable or GeoErrorKind.RegionUnavailable } error => error,
        var error => GatewayServices.Deadline(error is null ? $"{what} in time" : $"{what}: {error.Detail}"),
    };

    /// <summary>Returns the request that publishes a draft without rows.</summary>
    public static CatalogRequest PublicationOf(string database, string? idempotencyKey) =>
        new(database, SystemKeys.Definition, idempotencyKey, RequestIds.Hash("publish a draft")) { PassesDrafts = true };

    /// <summary>Tells whether a draft was published under an idempotency key.</summary>
    public async Task<(bool WasPublished, GeoError? Error)> FindPublicationAsync(RequestState scope, string database, string key)
    {
        var missing = new GeoError(GeoErrorKind.NotFound, "operation-not-found", "no draft was published under this key");
        var end = await Commit.RunAsync(
            scope, PublicationOf(database, key), () => Task.FromResult<(CatalogPlan?, GeoError?)>((null, missing)));
        return (end.Error is null, ReferenceEquals(end.Error, missing) ? null : end.Error);
    }

    /// <summary>Lets the transaction of a draft read at a timestamp or a later one. Returns null if its earlier reads allow that.</summary>
    public Task<GeoError?> MoveTimestampAsync(RequestState scope, CatalogDraft draft, HlcTimestamp to) =>
        to > (draft.Transaction.ReadAt ?? HlcTimestamp.Zero)
            ? Reads.MoveTimestampAsync(scope, draft.Transaction, to)
            : Task.FromResult<GeoError?>(null);
}
