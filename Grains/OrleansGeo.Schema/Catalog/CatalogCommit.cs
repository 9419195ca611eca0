using OrleansGeo.Transactions;

namespace OrleansGeo.Schema;

/// <summary>The writes of one decision about a change of the catalog.</summary>
/// <param name="Writes">Conditional writes of the system range. The key of the first one is the anchor of the request.</param>
internal sealed record CatalogPlan(ImmutableArray<KeyWrite> Writes)
{
    /// <summary>True if the caller accepts the loss of ranges, and so of a draft that one of them would decide.</summary>
    public bool IsForced { get; init; }
}

/// <summary>A client's request to change the catalog.</summary>
/// <param name="Database">The database. The client's idempotency key is unique within it.</param>
/// <param name="Anchor">The key next to which the record of the request is stored.</param>
/// <param name="IdempotencyKey">The client's idempotency key, or null.</param>
/// <param name="Body">A hash of the content of the request.</param>
/// <param name="Everywhere">Whether to answer only after every live node has applied the change.</param>
internal sealed record CatalogRequest(
    string Database, Key Anchor, string? IdempotencyKey, ImmutableArray<byte> Body, bool Everywhere = true)
{
    /// <summary>
    /// True if it publishes a draft, or only raises a version. It waits for no draft, and its foreign keys agree already.
    /// </summary>
    public bool PassesDrafts { get; init; }
}

/// <summary>The end of a change: the record that it wrote or removed at the anchor, or the error.</summary>
internal readonly record struct CatalogEnd(byte[]? Record, HlcTimestamp Version, GeoError? Error);

/// <summary>
/// Changes the catalog: reads strongly, decides, and writes on condition that nothing it read has changed. If something has, it decides
/// again.
/// <para>
/// Each decision has a request id of its own, because a failed condition ends the decision but not the change. With a client's key, the ids
/// are counted up from the first decision.
/// </para>
/// <para>
/// A decision may be that the change is impossible, because the record exists or is gone. The cause may be an earlier attempt of the same
/// request. So before a request with a client's key is refused, the records of its decisions are looked up, until one has none. The
/// lookup is a write with contradictory conditions: it can return a recorded outcome, but can never be executed.
/// </para>
/// <para>
/// A change is answered after every live node has applied it, so that the next request finds it on any node.
/// </para>
/// </summary>
internal sealed class CatalogCommit(GatewayServices core)
{
    /// <summary>Test builds only: each search for an earlier attempt leaves a refused decision, which all later ones must pass.</summary>
    public const string BugSearchUsesDecision = "catalog.search-uses-decision";

    private static readonly Precondition s_contradiction = new([], true, true, []);
    private readonly IdempotencyTable _idempotency = new(core.Host.Time);
    private readonly CatalogReader _reader = new(core);
    private readonly DraftGate _drafts = new(core);
    private readonly FormerTables _formers = new(core);

    // The attempts of a statement with a draft outlast their requests, so several may run on this node.
    public Task<CatalogEnd> RunAsync(RequestState scope, CatalogRequest request, Func<Task<(CatalogPlan? Plan, GeoError? Error)>> decide) =>
        request is not { IdempotencyKey: { } key, PassesDrafts: false } ? DecideAsync(scope, request, decide) : _idempotency.RunAsync(
            IdempotencyTable.NameOf(RequestIds.FromKey(request.Database, key, -1), request.Body), () => DecideAsync(scope, request, decide),
            static end => end.Error, static refusal => new(null, default, refusal));

    /// <summary>Does the same for decisions that begin with a read of some keys. Each gets their values in that order.</summary>
    public Task<CatalogEnd> RunAsync(
        RequestState scope, CatalogRequest request, Key[] keys,
        Func<ImmutableArray<FoundValue>, Task<(CatalogPlan? Plan, GeoError? Error)>> decide) =>
        RunAsync(scope, request, async () =>
        {
            var (found, error) = await _reader.ReadAsync(scope, keys);
            if (found is null)
            {
                return (null, error);
            }

            return await decide(found.Values);
        });

    /// <summary>Does the same for decisions that need nothing else.</summary>
    public Task<CatalogEnd> RunAsync(
        RequestState scope, CatalogRequest request, Key[] keys,
        Func<ImmutableArray<FoundValue>, (CatalogPlan? Plan, GeoError? Error)> decide) =>
        RunAsync(scope, request, keys, found => Task.FromResult(decide(found)));

    /// <summary>Executes a client's request that begins an operation. Each decision gets its id, and the result is its record.</summary>
    public Task<CatalogEnd> BeginOperationAsync(
        RequestState scope, string database, string content, Func<string, Task<(CatalogPlan? Plan, GeoError? Error)>> decide)
    {
        var key = scope.Options.IdempotencyKey;
        var id = OperationRecords.NewId(core, database, key);
        return RunAsync(scope, new(database, SystemKeys.Operation(id), key, RequestIds.Hash(content)), () => decide(id));
    }

    /// <summary>
    /// Returns the end of an earlier attempt of a request with a client's key; the default if none has made its change. It records nothing,
    /// so it does not stop a delayed attempt, and later decisions do not have to pass it.
    /// </summary>
    public Task<CatalogEnd> FindAsync(RequestState scope, CatalogRequest request) =>
        ReplayAsync(scope, request, PlantedBug.Is(BugSearchUsesDecision) ? Contradiction(request) : null, error: null);

    /// <summary>Executes writes that were decided already, all or none. The records show whether they were executed.</summary>
    public Task<CallEnd> WriteOnceAsync(RequestState scope, params ImmutableArray<KeyWrite> writes) =>
        WriteAsync(scope, new(string.Empty, writes[0].Key, null, RequestIds.Hash("write once")), 0, writes);

    private async Task<CatalogEnd> DecideAsync(
        RequestState scope, CatalogRequest request, Func<Task<(CatalogPlan? Plan, GeoError? Error)>> decide)
    {
        for (var decision = 0; !scope.IsOver; decision++)
        {
            CatalogPlan? plan;
            GeoError? error;
            if (request.PassesDrafts)
            {
                (plan, error) = await decide();
            }
            else
            {
                (plan, error) = await DecideForClientAsync(scope, request, decide);
            }

            if (plan is null)
            {
                if (request.IdempotencyKey is not null
                    && error!.Kind is GeoErrorKind.AlreadyExists or GeoErrorKind.NotFound or GeoErrorKind.Unprocessable)
                {
                    return await ReplayAsync(scope, request, Contradiction(request), error);
                }

                return new(null, default, error);
            }

            // The refusals of earlier attempts say nothing about this plan.
            var end = await WriteAsync(scope, request, decision, plan.Writes);
            while (end.Outcome is RangeOutcome.Refused { IsRecorded: true } && request.IdempotencyKey is not null)
            {
                end = await WriteAsync(scope, request, ++decision, plan.Writes);
            }

            switch (end.Outcome)
            {
                case RangeOutcome.Written written:
                    return await CompleteAsync(scope, request, written);
                case RangeOutcome.Refused:
                    await core.BackOffAsync(scope, decision);
                    break;
                case RangeOutcome.RequestMismatch:
                    return new(null, default, IdempotencyTable.Mismatch);
                default:
                    return new(null, default, end.Error ?? CatalogReader.Unexpected(end.Outcome));
            }
        }

        return new(null, default, GatewayServices.Deadline("the catalog kept changing; nothing was changed"));
    }

    private async Task<(CatalogPlan? Plan, GeoError? Error)> DecideForClientAsync(
        RequestState scope, CatalogRequest request, Func<Task<(CatalogPlan? Plan, GeoError? Error)>> decide)
    {
        while (true)
        {
            var (plan, error) = await decide();
            var isForced = plan?.IsForced is true;
            plan = plan is null ? null : plan with { Writes = RequestedExpressions.Bind(core.View, plan.Writes) };
            if (plan is { Writes: var writes } && (SequenceLinks.AreConcerned(writes) || ForeignKeyRecords.AreConcerned(core.View, writes)
                || UseLinks.AreConcerned(core.View, writes)))
            {
                var late = await core.RefreshSystemAsync(scope);
                (plan, error) = late is null ? WithDependents(writes) : (null, late);
            }

            if (isForced && plan is not null && _drafts.Abandonment(request.Database) is { } abandon)
            {
                await WriteOnceAsync(scope.Fork(), abandon);
            }

            if (plan is not null && await _formers.CloseForAsync(scope, plan.Writes) is { } open)
            {
                return (null, open);
            }

            var (hasWaited, blocked) = await _drafts.WaitAsync(scope, request.Database, plan, error);
            if (blocked is not null || !hasWaited)
            {
                return blocked is null ? (plan, error) : (null, blocked);
            }
        }
    }

    private (CatalogPlan? Plan, GeoError? Error) WithDependents(ImmutableArray<KeyWrite> writes)
    {
        var (plan, error) = SequenceLinks.AreConcerned(writes) ? SequenceLinks.Follow(core.View, writes) : (new(writes), null);
        (plan, error) = plan is not null && ForeignKeyRecords.AreConcerned(core.View, plan.Writes)
            ? ForeignKeyRecords.Follow(core.View, plan.Writes)
            : (plan, error);
        return plan is null ? (null, error) : UseLinks.Follow(core.View, plan.Writes);
    }

    private static KeyWrite Contradiction(CatalogRequest request) =>
        new(WriteKind.Put, request.Anchor, ReadOnlyMemory<byte>.Empty, s_contradiction);

    // With a refused write, the first decision without a record gets one.
    private async Task<CatalogEnd> ReplayAsync(RequestState scope, CatalogRequest request, KeyWrite? refused, GeoError? error)
    {
        for (var decision = 0; !scope.IsOver; decision++)
        {
            CallEnd end;
            if (refused is { } write)
            {
                end = await WriteAsync(scope, request, decision, [write]);
            }
            else
            {
                end = await core.AskAsync(scope, request.Anchor, IdempotencyLookup.FindRecord(request.Anchor, NameOf(request, decision)));
            }

            switch (end.Outcome)
            {
                case RangeOutcome.Written written:
                    return await CompleteAsync(scope, request, written);
                case RangeOutcome.RequestMismatch:
                    return new(null, default, IdempotencyTable.Mismatch);
                case RangeOutcome.Refused { IsRecorded: true }:
                    break;
                case RangeOutcome.Refused:
                    return new(null, default, error);
                default:
                    return new(null, default, end.Error ?? CatalogReader.Unexpected(end.Outcome));
            }
        }

        return new(null, default, GatewayServices.Deadline("earlier attempts of this request could not be looked up in time"));
    }

    private Task<CallEnd> WriteAsync(RequestState scope, CatalogRequest request, int decision, ImmutableArray<KeyWrite> writes)
    {
        var name = NameOf(request, decision);
        var write = new RangeOperation.Write(writes, name.Id, name.BodyHash, name.RetainMs, request.IdempotencyKey is not null);
        return core.AskAsync(scope, request.Anchor, write);
    }

    private RequestName NameOf(CatalogRequest request, int decision) => IdempotencyTable.NameOf(
        request.IdempotencyKey is { } key ? RequestIds.FromKey(request.Database, key, -1 - decision) : core.RandomId(), request.Body);

    // Returns the record at the anchor after the change, or before it if the change removed the record. A replay cannot know it otherwise.
    private async Task<CatalogEnd> CompleteAsync(RequestState scope, CatalogRequest request, RangeOutcome.Written written)
    {
        scope.AddTimestamp(written.Version);
        if (request.Everywhere && await AwaitEverywhereAsync(scope, written.Index) is { } late)
        {
            return new(null, default, late);
        }

        if (written.Keys.Length > 0 && written.Keys[0].Value is { } record)
        {
            return new(record, written.Version, null);
        }

        var before = await core.AskAsync(scope, request.Anchor, new RangeOperation.Get([request.Anchor], written.Version.Previous));
        return before.Outcome is RangeOutcome.Found { Values: [{ Value: { } removed }] }
            ? new(removed, written.Version, null)
            : new(null, default, before.Error ?? NotEverywhere("its record could not be read again"));
    }

    /// <summary>Waits until every live node has applied an index of the system range. Returns null then, or the error.</summary>
    public async Task<GeoError?> AwaitEverywhereAsync(RequestState scope, LogIndex index)
    {
        if (!await CatalogAnnouncement.AwaitNodesAsync(core, scope, index))
        {
            return NotEverywhere("not every live node has applied it");
        }

        var late = await core.AwaitViewAsync(scope, index);
        return late is null ? null : NotEverywhere("this node has not applied it");
    }

    /// <summary>The error for a change that was made, but may not be in effect everywhere yet.</summary>
    public static GeoError Unconfirmed(string detail) => new(GeoErrorKind.OutcomeUnknown, "outcome-unknown", detail, RetryAfterMs: 1000);

    private static GeoError NotEverywhere(string what) => Unconfirmed($"the change was made, but {what}: some nodes may not use it yet");
}
