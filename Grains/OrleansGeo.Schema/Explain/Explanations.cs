using OrleansGeo.Placement;

namespace OrleansGeo.Schema.Explain;

/// <summary>
/// Estimates what requests would cost, without executing them. The plan uses only what this node knows. The cost of a real request is
/// counted while it runs and never taken from a plan.
/// </summary>
internal sealed class Explanations(
    GatewayServices core, CatalogReader catalog, ExplainedReads reads, ExplainedWrites writes)
{
    /// <summary>Plans a request.</summary>
    /// <param name="scope">The request for the plan.</param>
    /// <param name="request">The request to plan.</param>
    /// <param name="isNamed">Whether the request would have an idempotency key.</param>
    public async Task<GeoResult<Explanation>> ExplainAsync(RequestState scope, ExplainRequest request, bool isNamed)
    {
        var (tables, error) = await TablesAsync(scope, request);
        if (tables is null)
        {
            return scope.Fail<Explanation>(error!);
        }

        var ranges = new ExplainedRanges(core, await core.Distances.AllAsync(scope));
        var planned = await (request switch
        {
            ExplainRequest.Read read => ReadAsync(scope, ranges, tables[read.Table.Table], read),
            ExplainRequest.Scan scan => ScanAsync(scope, ranges, tables[scan.Table.Table], scan),
            ExplainRequest.Write write => WriteAsync(scope, ranges, tables[write.Table.Table], write.Writes, isNamed),
            ExplainRequest.NewRow insert => WriteAsync(scope, ranges, tables[insert.Table.Table], insert.Row, isNamed, isNew: true),
            ExplainRequest.Transact transact => TransactAsync(scope, ranges, tables, transact.Transaction, isNamed),
            _ => throw new InvariantViolationException($"a request of type {request.GetType().Name}"),
        });
        if (planned.Work is not { } work)
        {
            return scope.Fail<Explanation>(planned.Error!);
        }

        var isStale = request is
            ExplainRequest.Read { Bound: not ReadBound.StrongRead } or ExplainRequest.Scan { Bound: not ReadBound.StrongRead };
        var self = core.Host.Self;
        return scope.Ok(work.Explain(
            Describe(request), (self.Name, self.Region), ranges.Rtts, ranges.All, planned.Obstacle ?? (isStale ? null : ranges.Loss)));
    }

    private Task<Planned> ReadAsync(RequestState scope, ExplainedRanges ranges, TableDescriptor table, ExplainRequest.Read read) =>
        ranges.PlanAsync(
            core.Homes.OfRead(table, read.Keys, read.Bound), from => reads.ReadAsync(scope, from, table, read.Keys, read.Bound));

    private Task<Planned> ScanAsync(RequestState scope, ExplainedRanges ranges, TableDescriptor table, ExplainRequest.Scan scan) =>
        ranges.PlanAsync(
            core.Homes.OfScan(table, scan.Query, scan.Bound), from => reads.ScanAsync(scope, from, table, scan.Query, scan.Bound));

    // A forwarded write always has a name.
    private Task<Planned> TransactAsync(
        RequestState scope, ExplainedRanges ranges, Dictionary<string, TableDescriptor> tables, TransactionRequest request, bool isNamed)
    {
        var complete = GeneratedDefaults.WithExamples(request, tables, core.Host.WallTime);
        var home = core.Homes.OfTransaction(complete, tables);
        return AfterDefaultsAsync(
            scope, ranges, request.Writes.Where(one => tables.ContainsKey(one.Table)).Select(one => (tables[one.Table], one.Write)),
            isNamed, ranges.PlanAsync(home, from => writes.TransactAsync(scope, from, complete, tables, isNamed || home is not null)));
    }

    private Task<Planned> WriteAsync(
        RequestState scope, ExplainedRanges ranges, TableDescriptor table, RowWrite write, bool isNamed, bool isNew)
    {
        var complete = RowLayout.Of(table).Defaults.WithExamples(write, core.Host.WallTime);
        var home = core.Homes.OfWrite(table, complete);
        return AfterDefaultsAsync(
            scope, ranges, [(table, write)], isNamed,
            ranges.PlanAsync(home, from => writes.WriteAsync(scope, from, table, complete, isNamed || home is not null, isNew)));
    }

    private async Task<Planned> AfterDefaultsAsync(
        RequestState scope, ExplainedRanges ranges, IEnumerable<(TableDescriptor Table, RowWrite Write)> rows, bool isNamed,
        Task<Planned> rest)
    {
        var planned = await rest;
        return planned.Work is not { } work ? planned : planned with
        {
            Work = core.Defaults.UsedKeys(rows, isNamed, scope.Options.Region).Reverse().Aggregate(work, (later, used) =>
                RequestWork.Then(used.AreWritten ? ranges.Write(used.Keys) : ranges.ReadAtLeaseholder(used.Keys), later)),
        };
    }

    // Each write is a request of its own, and all run at once.
    private async Task<Planned> WriteAsync(
        RequestState scope, ExplainedRanges ranges, TableDescriptor table, ImmutableArray<RowWrite> all, bool isNamed)
    {
        var planned = await Task.WhenAll(all.Select(write => WriteAsync(scope, ranges, table, write, isNamed, isNew: false)));
        return Array.Find(planned, static one => one.Work is null) is { Error: { } error }
            ? Planned.Refused(error)
            : new(
                RequestWork.Together(planned.Select(static one => one.Work!)), null,
                planned.Select(static one => one.Obstacle).FirstOrDefault(static obstacle => obstacle is not null));
    }

    private async Task<(Dictionary<string, TableDescriptor>? Tables, GeoError? Error)> TablesAsync(
        RequestState scope, ExplainRequest request)
    {
        if (Check(request) is { } malformed)
        {
            return (null, malformed);
        }

        var tables = new Dictionary<string, TableDescriptor>(StringComparer.Ordinal);
        foreach (var name in TablesOf(request))
        {
            var (table, error) = await catalog.TableAsync(scope, name);
            if (table is null)
            {
                return (null, error);
            }

            tables[name.Table] = table.Info;
        }

        return (tables, null);
    }

    // Returns the error that the request itself would get.
    private static GeoError? Check(ExplainRequest request) => request switch
    {
        ExplainRequest.Read { Keys.Length: > GeoLimits.PageRowsMax } =>
            new(GeoErrorKind.TooLarge, "too-many-keys", $"{GeoLimits.PageRowsMax} keys are the limit", "keys"),
        ExplainRequest.Write { Writes.Length: > GeoLimits.BatchWritesMax } =>
            new(GeoErrorKind.TooLarge, "too-many-writes", $"{GeoLimits.BatchWritesMax} writes are the limit", "writes"),
        ExplainRequest.Transact { Transaction: var transaction } => TransactionMapper.Check(transaction),
        _ => null,
    };

    private static IEnumerable<TableRef> TablesOf(ExplainRequest request) => request switch
    {
        ExplainRequest.Read read => [read.Table],
        ExplainRequest.Scan scan => [scan.Table],
        ExplainRequest.Write write => [write.Table],
        ExplainRequest.NewRow insert => [insert.Table],
        ExplainRequest.Transact all => TransactionMapper.TableNames(all.Transaction).Select(table => new TableRef(all.Database, table)),
        _ => [],
    };

    private static string Describe(ExplainRequest request) => request switch
    {
        ExplainRequest.Read { Keys: [_], Table: var table } => $"read a row of {NameOf(table)}",
        ExplainRequest.Read read => $"read {read.Keys.Length} rows of {NameOf(read.Table)}",
        ExplainRequest.Scan scan => $"read a page of {NameOf(scan.Table)}",
        ExplainRequest.Write { Writes: [var write], Table: var table } =>
            $"{write.Kind.ToString().ToLowerInvariant()} a row of {NameOf(table)}",
        ExplainRequest.Write write => $"write {write.Writes.Length} rows of {NameOf(write.Table)}, each on its own",
        ExplainRequest.NewRow insert => $"insert a row of {NameOf(insert.Table)}",
        ExplainRequest.Transact { Transaction: var all } =>
            $"a transaction of {all.Reads.Length} reads, {all.Conditions.Length} conditions and {all.Writes.Length} writes",
        _ => string.Empty,
    };

    private static string NameOf(TableRef table) => $"{table.Database}.{table.Table}";
}
