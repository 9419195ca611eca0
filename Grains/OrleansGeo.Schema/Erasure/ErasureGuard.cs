using OrleansGeo.Schema.Tenants;

namespace OrleansGeo.Schema.Erasure;

/// <summary>
/// Keeps one restore of a tenant from undoing an erasure, which would take the restored rows for new ones with the same keys. The restore
/// looks for erasures before its commit, and again afterwards. If one has begun in between, a further erasure removes the restored rows.
/// </summary>
internal sealed class ErasureGuard(GatewayServices core, CatalogCommit commit, RequestState scope, Tenant tenant) : IRestoreGuard
{
    /// <summary>Test builds only: a restore misses an erasure that begins while it commits.</summary>
    public const string BugChecksOnce = "erasure.restore-checks-once";

    private readonly HlcTimestamp _started = core.Host.Clock;

    private TableDescriptor Root => tenant.Tables.Root;

    public async Task<GeoError?> CheckAsync(IReadOnlyCollection<(long Table, Key Name)> rows) => await core.RefreshSystemAsync(scope)
        ?? (Find(rows) is [var first, ..] ? Refusal(first.Operation, "nothing was changed") : null);

    public async Task<GeoError?> RecheckAsync(IReadOnlyCollection<(long Table, Key Name)> rows, HlcTimestamp committed)
    {
        // The beginning of an erasure writes the counter too. So the view then has that erasure, or the erasure begins above the commit.
        var error = (await CatalogChanges.AllocateIdsAsync(scope, commit, 1)).Error ?? await core.RefreshSystemAsync(scope);
        var found = PlantedBug.Is(BugChecksOnce) ? [] : Find(rows);
        if (error is null && found.Count > 0)
        {
            var content = $"erase again {found[0].Operation.Id}";
            error = (await commit.BeginOperationAsync(scope, Root.Database, content, id => Task.FromResult(Plan(id)))).Error;
        }

        return error is not null
            ? CatalogCommit.Unconfirmed($"the tenant was restored, but an erasure may have begun: {error.Detail}")
            : found.Count > 0 ? Refusal(found[0].Operation, "the tenant was restored meanwhile, so these rows are erased again") : null;

        (CatalogPlan? Plan, GeoError? Error) Plan(string id) => (new(
        [
            .. found.Select((one, i) => ErasureRules.Begin(
                i == 0 ? id : OperationRecords.NewId(core, Root.Database, $"{id} erasure {i}"), Root.Database, one.Operation.Table,
                one.Again, one.HasKeys ? committed : one.Operation.Begun)),
        ]), null);
    }

    private static GeoError Refusal(OperationRecord erasure, string result) => new(
        GeoErrorKind.Unprocessable, "erasure-running",
        $"the operation {erasure.Id} erases rows that this tenant may have; {result}", "key");

    // If the tenant begins in a table that follows the erased rows, only a search of the erasure can tell whether it is among them.
    private List<(OperationRecord Operation, ErasureState Again, bool HasKeys)> Find(IReadOnlyCollection<(long Table, Key Name)> rows)
    {
        var found = new List<(OperationRecord, ErasureState, bool)>();
        foreach (var operation in core.View.Operations.Values)
        {
            if (ErasureState.Of(operation) is not { Keys.Hashes.IsEmpty: false } state
                || (state.Stage == ErasureStage.Removing ? operation.HasEnded : state.Seal < _started))
            {
                continue;
            }

            var root = state.Tables.FirstOrDefault(static table => table.ColumnIds.IsEmpty)?.Id;
            var hashes = rows.Append((Table: Root.Id, Name: TenantTables.NameOf(tenant.Root.Name))).Where(row => row.Table == root)
                .Select(row => state.Keys.HashOf(row.Name));
            var keys = state.Keys with { Hashes = [.. state.Keys.Hashes.Intersect(hashes)] };
            if (!keys.Hashes.IsEmpty || state.Tables.Any(table => table.Id == Root.Id && table.Id != root))
            {
                var again = new ErasureState(keys.Hashes.IsEmpty ? state.Keys : keys, state.Tables) { Sources = state.Sources };
                found.Add((operation, again, !keys.Hashes.IsEmpty));
            }
        }

        return found;
    }
}
