using OrleansGeo.Requests;

namespace OrleansGeo.Localities;

/// <summary>The parts of a gateway that read and write rows, and the requests that they execute.</summary>
internal sealed class RowServices
{
    public RowServices(GatewayServices core, RequestHandlers handlers)
    {
        (Catalog, FixedReads) = (new(core), new(core));
        (TransactionReads, Resolver) = (new(core), new(core, new(core)));
        Reads = new(core, Catalog, FixedReads, TransactionReads);
        Scans = new(core, Catalog, FixedReads, new(core, Reads, FixedReads, TransactionReads));
        Fragments = new(core, FixedReads, Scans.Timestamps);
        (Removal, Idempotency) = (new(core, TransactionReads, Resolver, Reads), new(core.Host.Time));
        var planned = new PlannedRequests(core, TransactionReads, Resolver, Reads);
        Lookup = new(core, Resolver.Recovery, planned);
        core.Sequences.Grants = new(core, TransactionReads, Resolver);
        AddReads(core, handlers);
        AddWrites(core, handlers, planned);
    }

    public CatalogReader Catalog { get; }

    public FixedTimestampReads FixedReads { get; }

    public TransactionReads TransactionReads { get; }

    public IntentResolver Resolver { get; }

    public RowReads Reads { get; }

    public TableScans Scans { get; }

    public FragmentReads Fragments { get; }

    public RowRemoval Removal { get; }

    public IdempotencyTable Idempotency { get; }

    public IdempotencyLookup Lookup { get; }

    private void AddReads(GatewayServices core, RequestHandlers handlers)
    {
        var (counts, estimates) = (new RowCounts(core, Scans, new(core, FixedReads)), new RowEstimates(core, Catalog));
        var feeds = new ChangeFeeds(core, Catalog, new(core, FixedReads));
        handlers.Add("read-row", (RequestState scope, Requests.ReadRow request) =>
            Reads.ReadAsync(scope, request.Table, request.Key, request.Bound));
        handlers.Add("read-rows", (RequestState scope, ReadRows request) => core.Forwarder.ReadAsync(
            scope, request, table => core.Homes.OfRead(table, request.Keys, request.Bound),
            () => Reads.ReadManyAsync(scope, request.Table, request.Keys, request.Bound)));
        handlers.Add("scan", (RequestState scope, Scan request) => core.Forwarder.ReadAsync(
            scope, request, table => core.Homes.OfScan(table, request.Query, request.Bound),
            () => Scans.ScanAsync(scope, request.Table, request.Query, request.Bound)));
        handlers.Add("count", (RequestState scope, CountRows request) => core.Forwarder.ReadAsync(
            scope, request, table => core.Homes.OfScan(table, request.Query, request.Bound),
            () => counts.CountAsync(scope, request.Table, request.Query, request.Bound)));
        handlers.Add("estimate", (RequestState scope, EstimateRows request) =>
            estimates.EstimateAsync(scope, request.Table, request.Query));
        handlers.Add("read-changes", (RequestState scope, ReadChanges request) => feeds.ReadAsync(scope, request.Request));
    }

    private void AddWrites(GatewayServices core, RequestHandlers handlers, PlannedRequests byRow)
    {
        Reads.Regional.Rehoming = new(core, byRow, Reads.Regional);
        var writes = new RowWrites(core, Catalog, Idempotency, byRow, new(core, byRow, Reads.Regional, Reads.Regional.Rehoming), Lookup);
        var transactions = new RowTransactions(core, Catalog, Idempotency, TransactionReads, Resolver, byRow, Lookup);
        var groups = new GroupedWrites(core, byRow, Idempotency);
        var open = new OpenTransactions(core, new(core, Catalog, Reads, Scans, FixedReads, TransactionReads, Resolver));
        handlers.Add("write-row", (RequestState scope, WriteRow request) =>
            writes.WriteAsync(scope, request.Table, request.Write));
        handlers.Add("write-rows", (RequestState scope, WriteRows request) => WriteManyAsync(writes, scope, request));
        handlers.Add("import-rows", (RequestState scope, ImportRows request) => RefuseBatch(request.Writes) is { } error
            ? Task.FromResult(scope.Fail<ImportedRows>(error))
            : new RowImport(
                core, Catalog, groups, writes, request, scope.Options.IdempotencyKey ?? Convert.ToHexString([.. core.RandomId()]))
                .RunAsync(scope));
        handlers.Add("transact", (RequestState scope, Transact request) => transactions.RunAsync(scope, request));
        handlers.Add("begin-transaction", (RequestState scope, BeginTransaction request) =>
            open.BeginAsync(scope, request.Database, request.Begin));
        handlers.Add("step-transaction", (RequestState scope, StepTransaction request) =>
            open.StepAsync(scope, request.Database, request.Transaction, request.Step));
    }

    private static GeoError? RefuseBatch(ImmutableArray<RowWrite> writes) => writes.Length > GeoLimits.BatchWritesMax
        ? new(GeoErrorKind.TooLarge, "too-many-writes", $"{writes.Length} writes; the limit is {GeoLimits.BatchWritesMax}", "writes")
        : null;

    private static async Task<GeoResult<Listing<GeoResult<WriteResult>>>> WriteManyAsync(
        RowWrites writes, RequestState scope, WriteRows request)
    {
        if (RefuseBatch(request.Writes) is { } error)
        {
            return scope.Fail<Listing<GeoResult<WriteResult>>>(error);
        }

        return await writes.WriteManyAsync(scope, request.Table, request.Writes);
    }
}
