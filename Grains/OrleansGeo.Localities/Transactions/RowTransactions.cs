using OrleansGeo.Transactions;

namespace OrleansGeo.Localities;

/// <summary>Executes transactions as users send them. Maps names to tables, values to bytes, and idempotency keys to request ids.</summary>
internal sealed class RowTransactions(
    GatewayServices core, CatalogReader catalog, IdempotencyTable idempotency, TransactionReads transactionReads, IntentResolver resolver,
    PlannedRequests planned, IdempotencyLookup lookup)
{
    // Executes a valid transaction on this node. The name is null unless another node may execute the transaction too.
    private delegate Task<GeoResult<TransactionResult>> Attempt(RequestName? name);

    public async Task<GeoResult<TransactionResult>> RunAsync(RequestState scope, Requests.Transact transact)
    {
        var (database, request, idempotencyKey) = (transact.Database, transact.Transaction, scope.Options.IdempotencyKey);
        if (TransactionMapper.Check(request) is { } malformed)
        {
            return scope.Fail<TransactionResult>(malformed);
        }

        var (tables, error) = await TablesAsync(scope, database, request);
        if (tables is null)
        {
            return scope.Fail<TransactionResult>(error!);
        }

        var id = scope.ForwardedAs?.Id ?? (idempotencyKey is null ? core.RandomId() : RequestIds.FromKey(database, idempotencyKey, 0));
        if (GeneratedDefaults.AreMissing(tables, request.Writes))
        {
            (var writes, error) = await core.Defaults.CompleteAsync(scope, tables, request.Writes, idempotencyKey is null ? null : id);
            if (error is not null)
            {
                return scope.Fail<TransactionResult>(error);
            }

            request = request with { Writes = writes };
            transact = transact with { Transaction = request };
        }

        var isWrite = !request.Writes.IsEmpty;
        var isCostly = transact.IsBulk || (request.Writes.Length > 1 && tables.Values.Any(CostlyWork.HasCostlyChecks));
        var ((attempt, invalid), bodyHash) = await core.RunAsync(isCostly, Prepare);
        if (attempt is null)
        {
            return await RefuseAsync(scope, request, tables, idempotencyKey is null ? null : id, invalid!);
        }

        var named = IdempotencyTable.NameOf(id, bodyHash);
        if (scope.ForwardedAs is { } forwarded)
        {
            return await ExecuteHereAsync(forwarded);
        }

        if (idempotencyKey is not null && isWrite)
        {
            return await idempotency.RunAsync(scope, named, () => ExecuteAsync(named, isNamed: true));
        }

        return await ExecuteAsync(isWrite ? RequestForwarder.NameOf(id) : RequestName.None, isNamed: false);

        ((Attempt?, GeoError?), ImmutableArray<byte>) Prepare() => (
            Map(scope, request, tables, id, isNamed: idempotencyKey is not null),
            idempotencyKey is not null && isWrite ? RequestIds.BodyHash(request) : []);

        Task<GeoResult<TransactionResult>> ExecuteAsync(RequestName name, bool isNamed) =>
            core.Homes.OfTransaction(request, tables) is not { } home ? ExecuteHereAsync(isNamed ? name : RequestName.None)
            : core.Forwarder.RunAsync(
                scope, home, transact, name,
                [.. TransactionMapper.TableNames(request)
                    .Select(table => KeyValuePair.Create(new TableRef(database, table), tables[table]))],
                isOpen => ExecuteHereAsync(isNamed || isOpen ? name : RequestName.None));

        async Task<GeoResult<TransactionResult>> ExecuteHereAsync(RequestName name)
        {
            if (name.IsSome && await lookup.FindOutcomeAsync(
                scope, await MapEarlierAsync(tables, () => EarlierRequest.Of(request, tables, id, scope.Options.Region)), name)
                is { } known)
            {
                return Answer(scope, known);
            }

            return await attempt(name.IsSome ? name : null);
        }
    }

    // The versions of one table make the rows of all tables be mapped again.
    private ValueTask<T> MapEarlierAsync<T>(Dictionary<string, TableDescriptor> tables, Func<T> map) => core.RunAsync(
        tables.Values.Any(static table => !table.Earlier.IsEmpty)
        && tables.Values.Any(static table => CostlyWork.HasCostlyChecks(table) || CostlyWork.HasCostlyHistory(table)), map);

    // It uses no state of the node that can change. The attempt does.
    private (Attempt? Attempt, GeoError? Invalid) Map(
        RequestState scope, TransactionRequest request, Dictionary<string, TableDescriptor> tables, ImmutableArray<byte> id, bool isNamed)
    {
        if (PlannedRequest.IsFor(request, tables))
        {
            var region = scope.Options.Region ?? (isNamed ? null : core.Host.Self.Region);
            return PlannedRequest.TryMap(request, tables, id.AsSpan(), region, out var rows) is { } refused
                ? (null, refused)
                : (async name => Answer(scope, await planned.RunAsync(scope, rows, name)), null);
        }

        if (TransactionMapper.TryMap(request, tables, id.AsSpan(), out var mapped) is { } invalid)
        {
            return (null, invalid);
        }

        var body = new OneShotBody(transactionReads, request, mapped, tables);
        return (name => mapped.Writes.IsEmpty ? ReadAsync(scope, body)
            : CoordinateAsync(scope, body, name ?? new(id, RowWrites.EmptyBodyHash, RequestName.UnnamedRetainMs), name is not null), null);
    }

    // A transaction with an idempotency key may have been valid, and executed, before a column was changed.
    private async Task<GeoResult<TransactionResult>> RefuseAsync(
        RequestState scope, TransactionRequest request, Dictionary<string, TableDescriptor> tables, ImmutableArray<byte>? id,
        GeoError invalid)
    {
        if (id is not { } named || request.Writes.IsEmpty
            || await MapEarlierAsync(tables, () => EarlierRequest.OfInvalid(request, tables, named, scope.Options.Region))
                is not { Count: > 0 } earlier)
        {
            return scope.Fail<TransactionResult>(invalid);
        }

        var known = await lookup.FindOutcomeAsync(scope, earlier, IdempotencyTable.NameOf(named, RequestIds.BodyHash(request)));
        return known is { } outcome ? Answer(scope, outcome) : scope.Fail<TransactionResult>(invalid);
    }

    private static GeoResult<TransactionResult> Answer(RequestState scope, PlannedAnswer answer) => answer.Error is { } error
        ? scope.Fail<TransactionResult>(error)
        : scope.Ok(answer.Result!, "strong", answer.Result!.CommitTimestamp);

    private async Task<GeoResult<TransactionResult>> ReadAsync(RequestState scope, OneShotBody body)
    {
        var from = HlcTimestamp.Later(core.TimeToRead(body.KeysRead), scope.Whole.Session);
        var (found, at, error) = await transactionReads.ReadAsync(scope, body.KeysRead, from, body.IsStrict);
        if (found is null)
        {
            if (error is not null)
            {
                return scope.Fail<TransactionResult>(error);
            }

            return await CoordinateAsync(scope, body, RowWrites.Unnamed(core), false);
        }

        scope.AddTimestamp(at);
        return body.Plan.FirstFailed(found) is { } failed
            ? scope.Fail<TransactionResult>(body.Refusal(failed))
            : scope.Ok(body.Result(at, found, []), "strong", at);
    }

    private Task<GeoResult<TransactionResult>> CoordinateAsync(RequestState scope, OneShotBody body, RequestName name, bool isNamed) =>
        new TransactionCoordinator(core, resolver, transactionReads, scope, body, name, isNamed).RunAsync();

    // A table that does not exist is left out. The mapping then reports the step that uses it.
    private async Task<(Dictionary<string, TableDescriptor>? Tables, GeoError? Error)> TablesAsync(
        RequestState scope, string database, TransactionRequest request)
    {
        var tables = new Dictionary<string, TableDescriptor>(StringComparer.Ordinal);
        foreach (var name in TransactionMapper.TableNames(request))
        {
            var (record, error) = await catalog.TableAsync(scope, new(database, name));
            if (record is not null)
            {
                tables.Add(name, record.Info);
            }
            else if (error is not { Code: "table-not-found" })
            {
                return (null, error);
            }
        }

        return (tables, null);
    }
}
