using OrleansGeo.Expressions;
using OrleansGeo.Transactions;

namespace OrleansGeo.Localities;

/// <summary>
/// Writes rows. Each row is one write to one range; <see cref="RangeRequestSender"/> explains why it is executed exactly once. If index
/// entries change with the row, the write is a small transaction, which <see cref="PlannedRequests"/> executes. The request id is
/// derived from the idempotency key, the database and the position in a batch, so it is the same on every node. Without an idempotency key
/// the id is random, and serves only the retries of this node.
/// </summary>
internal sealed class RowWrites(
    GatewayServices core, CatalogReader catalog, IdempotencyTable idempotency, PlannedRequests planned, RegionalWrites regional,
    IdempotencyLookup lookup)
{
    /// <summary>The code of the error for a write whose row does not exist.</summary>
    public const string MissingCode = "row-not-found";

    /// <summary>The body hash of a request without an idempotency key.</summary>
    public static ImmutableArray<byte> EmptyBodyHash { get; } = [.. new byte[16]];

    /// <summary>Makes a random request id, for a request without an idempotency key.</summary>
    public static RequestName Unnamed(GatewayServices core) => new(core.RandomId(), EmptyBodyHash, RequestName.UnnamedRetainMs);

    /// <summary>Sends one write of a stored key that no client has named.</summary>
    public static Task<CallEnd> WriteUnnamedAsync(GatewayServices core, RequestState scope, KeyWrite write)
    {
        var name = Unnamed(core);
        return core.AskAsync(scope, write.Key, new RangeOperation.Write([write], name.Id, name.BodyHash, name.RetainMs, false));
    }

    /// <summary>Names a write with an idempotency key. The position is that in its batch.</summary>
    public static RequestName NameOf(TableRef name, TableDescriptor table, RowWrite write, string idempotencyKey, int position) =>
        IdempotencyTable.NameOf(RequestIds.FromKey(name.Database, idempotencyKey, position), RequestIds.BodyHash(table.Identity, write));

    /// <summary>Executes a request that writes one row.</summary>
    public Task<GeoResult<WriteResult>> WriteAsync(RequestState scope, TableRef name, RowWrite write) =>
        WriteAsync(scope, name, write, scope.Options.IdempotencyKey, null);

    /// <summary>Executes a write. If it has a position in a batch, the defaults of the whole batch must have been generated.</summary>
    public async Task<GeoResult<WriteResult>> WriteAsync(
        RequestState scope, TableRef name, RowWrite write, string? idempotencyKey, int? position)
    {
        if (write.Kind == WriteKind.Upsert && await Upserts.RequireVersionAsync(core, scope, [write]) is { } tooNew)
        {
            return scope.Fail<WriteResult>(tooNew);
        }

        var (table, error) = await catalog.TableAsync(scope, name);
        if (table is not null && GeneratedDefaults.AreMissing(table.Info, write))
        {
            (write, error) = await CompleteAsync(scope, table.Info, write, idempotencyKey, isInBatch: position is not null);
        }

        if (table is null || error is not null)
        {
            return scope.Fail<WriteResult>(error!);
        }

        var writing = scope.ForwardedAs is { } forwarded
            ? WriteAsync(scope, table.Info, write, forwarded, mayRepeat: true, isRepeated: false)
            : idempotencyKey is null ? WriteFirstAsync(scope, name, table.Info, write, Unnamed(core), isNamed: false)
            : WriteOnceAsync(scope, name, table.Info, write, NameOf(name, table.Info, write, idempotencyKey, position ?? 0));
        var result = await writing;
        return write.Kind == WriteKind.Upsert ? Upserts.WithRefusalOfNewRow(result, table.Info, write) : result;
    }

    /// <summary>Executes many writes, each on its own.</summary>
    public async Task<GeoResult<Listing<GeoResult<WriteResult>>>> WriteManyAsync(
        RequestState scope, TableRef name, ImmutableArray<RowWrite> given)
    {
        var (table, error) = await catalog.TableAsync(scope, name);
        if (table is null)
        {
            return scope.Ok(new Listing<GeoResult<WriteResult>>([.. given.Select(_ => scope.Fail<WriteResult>(error!))]));
        }

        var (writes, invalid) = await core.Defaults.CompleteBatchAsync(scope, table.Info, given);
        if (invalid is not null)
        {
            return scope.Fail<Listing<GeoResult<WriteResult>>>(invalid);
        }

        var batch = new RowBatch(
            core, scope, name, writes,
            (part, position) => WriteAsync(part, name, writes[position], scope.Options.IdempotencyKey, position));
        return scope.Ok(new Listing<GeoResult<WriteResult>>(await batch.RunAsync()));
    }

    // A write of a batch lacks values if its table was changed meanwhile. It must not get a key then: a repeated batch would get another.
    private async Task<(RowWrite Write, GeoError? Error)> CompleteAsync(
        RequestState scope, TableDescriptor table, RowWrite write, string? idempotencyKey, bool isInBatch)
    {
        var layout = RowLayout.Of(table);
        if (isInBatch && layout.Defaults.MissingIn(write).Intersect(layout.KeyPositions).Any())
        {
            return (write, null);
        }

        ImmutableArray<byte>? id = idempotencyKey is null || isInBatch ? null : RequestIds.FromKey(table.Database, idempotencyKey, 0);
        var (writes, error) = await core.Defaults.CompleteAsync(scope, table, [write], id);
        return (writes[0], error);
    }

    // A request that is repeated through this node is not forwarded, because one read finds its outcome.
    private Task<GeoResult<WriteResult>> WriteOnceAsync(
        RequestState scope, TableRef tableName, TableDescriptor table, RowWrite write, RequestName name) =>
        idempotency.RunAsync(scope, name, () => idempotency.Remembers(new([.. name.Id]))
            ? WriteAsync(scope, table, write, name, mayRepeat: true, isRepeated: true)
            : WriteFirstAsync(scope, tableName, table, write, name, isNamed: true));

    private Task<GeoResult<WriteResult>> WriteFirstAsync(
        RequestState scope, TableRef tableName, TableDescriptor table, RowWrite write, RequestName name, bool isNamed) =>
        core.Homes.OfWrite(table, write) is { } home && !(scope.Options.SkipsTriggers && table.HasTriggersFor(write.Kind))
            ? ForwardAsync(scope, home, new(tableName, write), table, isNamed ? name : RequestForwarder.NameOf(name.Id), isNamed)
            : WriteAsync(scope, table, write, name, mayRepeat: isNamed, isRepeated: false);

    // A method of its own, so that other writes do not allocate the closure.
    private Task<GeoResult<WriteResult>> ForwardAsync(
        RequestState scope, RequestHome home, Requests.WriteRow request, TableDescriptor table, RequestName name, bool isNamed) =>
        core.Forwarder.RunAsync(
            scope, home, request, name, [new(request.Table, table)],
            isOpen => WriteAsync(scope, table, request.Write, name, mayRepeat: isNamed || isOpen, isRepeated: false));

    private async Task<GeoResult<WriteResult>> WriteAsync(
        RequestState scope, TableDescriptor table, RowWrite write, RequestName name, bool mayRepeat, bool isRepeated)
    {
        if (mayRepeat && (isRepeated || !table.Earlier.IsEmpty)
            && await FindOutcomeAsync(scope, table, write, name, isRepeated) is { } known)
        {
            return known.ToResult(scope, table, known.Result?.Writes[0].Key ?? write.Key);
        }

        if (table.Spec.Locality is TableLocality.RegionalByRow)
        {
            return await regional.WriteAsync(scope, table, write, name, mayRepeat);
        }

        if (RowMapper.TryMap(table, write, name.Id.AsSpan(), out var key, out var mapped) is { } invalid)
        {
            return scope.Fail<WriteResult>(invalid);
        }

        var layout = RowLayout.Of(table);
        if (layout.IsReadBefore(write))
        {
            var request = PlannedRequest.Of(write, StepWrite.Of(table, key, mapped));
            return (await planned.RunAsync(scope, request, mayRepeat ? name : null)).ToResult(scope, table, key);
        }

        var operation = new RangeOperation.Write([mapped], name.Id, name.BodyHash, name.RetainMs, mayRepeat) { Expiry = layout.Expiry };
        var end = await core.AskAsync(scope, mapped.Key, operation);
        if (end.Outcome is not (RangeOutcome.Written { Keys.IsEmpty: true } or RangeOutcome.Claimed))
        {
            return Answer(scope, table, key, mapped, end);
        }

        // An earlier attempt wrote to several ranges, because it also changed entries of an index that the table had then.
        scope.HasOpenWrite |= end.IsOpen;
        var several = PlannedRequest.Of(write, StepWrite.Of(table, key, mapped));
        var answer = await planned.AnswerFromOutcomeAsync(scope, several, end) ?? await planned.RunAsync(scope, several, name);
        return answer.ToResult(scope, table, key);
    }

    private async Task<PlannedAnswer?> FindOutcomeAsync(
        RequestState scope, TableDescriptor table, RowWrite write, RequestName name, bool isRepeated)
    {
        var earlier = await core.RunAsync(
            CostlyWork.HasCostlyHistory(table), () => EarlierRequest.Of(table, write, name.Id, scope.Options.Region, isRepeated));
        return await lookup.FindOutcomeAsync(scope, earlier, name);
    }

    /// <summary>Converts the result of a call to the answer to a write of one row.</summary>
    public static GeoResult<WriteResult> Answer(
        RequestState scope, TableDescriptor table, ImmutableArray<Datum> key, KeyWrite write, CallEnd end)
    {
        switch (end.Outcome)
        {
            case RangeOutcome.Written written:
                scope.AddTimestamp(written.Version);
                var stored = written.Keys[0].Value ?? (write.Kind is WriteKind.Put or WriteKind.Insert ? write.Value.ToArray() : null);
                var row = write.Kind == WriteKind.Delete ? null
                    : RowMapper.ToRow(table, key, new FoundValue(write.Key, written.Version, stored))?.Row;
                return scope.Ok(new WriteResult(written.Keys[0].Created, key, written.Version, row));
            case RangeOutcome.Refused refused:
                return scope.Fail<WriteResult>(Refusal(table, refused));
            case RangeOutcome.RequestMismatch:
                return scope.Fail<WriteResult>(IdempotencyTable.Mismatch);
            default:
                return scope.Fail<WriteResult>(end.Error ?? CatalogReader.Unexpected(end.Outcome));
        }
    }

    /// <summary>Converts the refusal of a write to an error.</summary>
    public static GeoError Refusal(TableDescriptor table, RangeOutcome.Refused refused)
    {
        var facts = refused.Current == HlcTimestamp.Zero
            ? null
            : ImmutableSortedDictionary<string, string>.Empty.Add("version", refused.Current.ToString());
        return refused.Reason switch
        {
            RefusalReason.Exists =>
                new GeoError(GeoErrorKind.AlreadyExists, "row-exists", $"{table.Spec.Name} has a row with this key", "key", Facts: facts)
                    .WithState(SqlStates.UniqueViolation, table, constraint: table.Spec.KeyName()),
            RefusalReason.Violation when RowViolation.Of(refused).ToError(table) is var error =>
                error with { Facts = facts?.AddRange(error.Facts!) ?? error.Facts },
            RefusalReason.ForeignKey => ForeignKeyFault.ErrorOf(refused),
            RefusalReason.Missing => new(GeoErrorKind.NotFound, MissingCode, $"{table.Spec.Name} has no row with this key", "key"),
            RefusalReason.OutOfRange => TransactionRefusals.OutOfRange().WithState(SqlStates.NumericOutOfRange, table),
            RefusalReason.NotUnique => IndexErrors.Violation(table, refused.Index),
            RefusalReason.EntryTooLarge => TransactionRefusals.StoresTooMuch with { Field = null },
            RefusalReason.TooLarge when refused.Index != 0 => new(
                GeoErrorKind.TooLarge, "key-too-large", $"an index entry of the row would take more than {GeoLimits.KeyBytesMax} bytes"),
            RefusalReason.TooLarge => TransactionRefusals.RowTooLarge,
            _ => new(
                GeoErrorKind.PreconditionFailed,
                "precondition-failed",
                refused.Current == HlcTimestamp.Zero ? "there is no row with this key" : $"the row has version {refused.Current}",
                Facts: facts),
        };
    }
}
