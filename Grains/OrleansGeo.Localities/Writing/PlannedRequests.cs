using OrleansGeo.Transactions;

namespace OrleansGeo.Localities;

/// <summary>A row after a write.</summary>
/// <param name="Row">The row with its stored key; without a value when it was deleted.</param>
/// <param name="Before">The version before the write; zero when there was no row.</param>
internal readonly record struct RowAfterWrite(FoundValue Row, HlcTimestamp Before)
{
    /// <summary>The write created the row.</summary>
    public bool Created => Before == HlcTimestamp.Zero;
}

/// <summary>The answer to a <see cref="PlannedRequest"/>.</summary>
/// <param name="Result">The result; null when the request failed.</param>
/// <param name="Written">The row after each write, in the request's order; null when the request failed.</param>
/// <param name="Error">The error; null when the request was executed.</param>
internal readonly record struct PlannedAnswer(TransactionResult? Result, IReadOnlyList<RowAfterWrite>? Written, GeoError? Error)
{
    /// <summary>The table in which the request was executed, if that was replaced since; else null.</summary>
    public TableDescriptor? Replaced { get; init; }

    /// <summary>Converts the answer to a request with a single write.</summary>
    public GeoResult<WriteResult> ToResult(RequestState scope, TableDescriptor table, ImmutableArray<Datum> key)
    {
        if (Error is { } error)
        {
            return scope.Fail<WriteResult>(error);
        }

        var at = Result!.CommitTimestamp;
        var written = Written![0];
        scope.AddTimestamp(at);
        return scope.Ok(new WriteResult(written.Created, key, at, RowMapper.ToRow(Replaced ?? table, key, written.Row)?.Row));
    }
}

/// <summary>
/// Executes a <see cref="PlannedRequest"/>. It reads the rows, makes a <see cref="RequestPlan"/>, and commits on condition that what the
/// plan depends on has not changed.
/// <para>
/// <b>A key is in one region.</b> A row is created or moved in one transaction, which requires that the key has no row in any other
/// partition. So a reader that finds a row in any partition has found the row. Only a reader that finds none has to know that all
/// partitions were without it at one moment.
/// </para>
/// <para>
/// <b>Exactly once.</b> The record of a request with an idempotency key is stored beside the row's key in <i>one</i> region. That region
/// follows from the request and the home region that the client names, never from where the row is or which node was called
/// (<see cref="PlannedRequest.AnchorIn"/>). So a move of the row does not leave the record behind, every attempt finds it, and the
/// argument of <see cref="TransactionCoordinator"/> holds here too.
/// </para>
/// </summary>
internal sealed partial class PlannedRequests(
    GatewayServices core, TransactionReads transactionReads, IntentResolver resolver, RowReads rows)
{
    /// <summary>Test builds only: the record of a request is stored where its row is, and is lost when the row moves.</summary>
    public const string BugAnchorFollowsRow = "partitions.anchor-follows-row";

    /// <summary>Test builds only: an upsert is refused as a new row, although nothing has shown that its row is missing.</summary>
    public const string BugRefusesUnreadRow = "upserts.refuses-unread-row";

    /// <summary>Executes a request.</summary>
    /// <param name="scope">The state of the request.</param>
    /// <param name="request">The request.</param>
    /// <param name="name">The request's id and body hash; null without an idempotency key.</param>
    /// <param name="rehomed">
    /// If the request rehomes a row, its stored key. Each attempt is then named after the version that it moves: see
    /// <see cref="RehomedVersions"/>.
    /// </param>
    public async Task<PlannedAnswer> RunAsync(
        RequestState scope, PlannedRequest request, RequestName? name, Key? rehomed = null)
    {
        RelyOnSchema(scope, request);
        name = request.HasTriggers && PlantedBug.Is(TriggeredWriter.BugFiresTwice) ? null : name;
        var round = 0;
        for (; !scope.IsOver; round++)
        {
            if (await AttemptAsync(scope, request, name, rehomed, round == 0) is { } ended)
            {
                scope.Turn?.End(isDone: true);
                return ended;
            }

            core.Host.Metrics?.Retried("transaction");
            await core.BackOffAsync(scope, round);
        }

        scope.Turn?.End(isDone: true);
        return new(null, null, GatewayServices.Deadline(round == 0
            ? "the deadline passed before the request began; nothing was written"
            : "the request conflicted with others until its deadline; nothing was written"));
    }

    /// <summary>
    /// Tries once to execute several named writes in one transaction, which leaves the record of each. Returns null if it has written
    /// nothing because rows have changed, a write has a record, or the keys must not be stored together.
    /// </summary>
    /// <param name="scope">The state of the request.</param>
    /// <param name="request">The writes.</param>
    /// <param name="names">The name of each write, by its anchor.</param>
    public async Task<PlannedAnswer?> TryTogetherAsync(
        RequestState scope, PlannedRequest request, IReadOnlyDictionary<Key, RequestName> names)
    {
        RelyOnSchema(scope, request);
        var answer = await AttemptAsync(scope, request, null, null, isFirst: true, names);
        scope.Turn?.End(isDone: true);
        return answer;
    }

    private static void RelyOnSchema(RequestState scope, PlannedRequest request)
    {
        scope.Schema.IsReliedOn = true;
        foreach (var table in request.Tables)
        {
            scope.AddTable(table);
        }
    }

    private ValueTask<RequestPlan> PlanAsync(PlannedRequest request, Dictionary<Key, FoundValue> found, RequestOrigin origin) =>
        core.RunAsync(request.IsLarge || request.HasCostlyEntries, () => new RequestPlan(request, found, origin));

    /// <summary>Returns the answer to a request that was executed before.</summary>
    private Task<PlannedAnswer> ReplayAsync(RequestState scope, PlannedRequest request, HlcTimestamp at) =>
        ReplayAsync(scope, request, at, [.. request.Rows.SelectMany(row => row.Places)]);

    private async Task<PlannedAnswer> ReplayAsync(RequestState scope, PlannedRequest request, HlcTimestamp at, Key[] places)
    {
        var rowsAt = await scope.InParallelAsync([at, at.Previous], (part, moment) => ReadAtAsync(part, request, places, moment));
        var (after, before) = (rowsAt[0], rowsAt[1]);
        return after is null || before is null
            ? new(null, null, TransactionRefusals.CommittedWithoutResult(at))
            : request.AnswerAt(
                at, WithoutExpired(null, request, before, at), WithoutExpired(null, request, after, at), row => row.FoundIn(after));
    }

    // Null when it is not known where every row was. A row that was found does not have to be looked for in a region that is lost.
    private async Task<Dictionary<Key, FoundValue>?> ReadAtAsync(
        RequestState scope, PlannedRequest request, Key[] places, HlcTimestamp at)
    {
        // The tables may have changed since, so do not check their schema versions. Any replica that has resolved the timestamp can answer,
        // so one in this region is enough.
        scope.Schema.Tables = null;
        var pin = new FixedReadTimestamp(at, LocalOnly: false, "strong", 0, core.Host.Clock.WallMillis);
        var (all, _) = await rows.ReadPinnedAsync(scope, places, pin);
        if (all is not null)
        {
            return all;
        }

        var found = new Dictionary<Key, FoundValue>();
        foreach (var partition in places.GroupBy(static place => TableKeys.TableOf(place.Span)))
        {
            var (there, _) = await rows.ReadPinnedAsync(scope, [.. partition], pin);
            foreach (var (key, row) in there ?? [])
            {
                found[key] = row;
            }
        }

        return request.Rows.All(row => row.FoundIn(found) is not null || row.Places.Intersect(places).All(found.ContainsKey))
            ? found
            : null;
    }

    // Null when the request has to be tried again.
    private async Task<PlannedAnswer?> AttemptAsync(
        RequestState scope, PlannedRequest request, RequestName? name, Key? rehomed, bool isFirst,
        IReadOnlyDictionary<Key, RequestName>? carried = null)
    {
        var origin = request.OriginOf(core.Host.Self.Region, scope.Options.Region, isNamed: name is not null || carried is not null);
        origin = origin with { FiresTriggers = request.HasTriggers && rehomed is null && !scope.Options.SkipsTriggers };
        var (found, latest, at, error, plan) = await FindAsync(scope, request, origin, isFirst && !origin.FiresTriggers);
        if (found is null)
        {
            return error is null ? null : new(null, null, error);
        }

        // A strict read whose rows others keep changing has to lock them, and reads them then.
        var isOnlyRead = request.IsRead && (isFirst || !request.IsStrict);
        if (isOnlyRead)
        {
            found = WithoutExpired(scope, request, found, at);
        }
        else if (scope.Schema.Tables is { HasExpiry: true } && await RemoveExpiredAsync(scope, found, at) is (true, var unremoved))
        {
            return unremoved is null ? null : new(null, null, unremoved);
        }

        (request, error) = await AcceptMovesAsync(scope, request, found);
        name = rehomed is { } from ? RehomedVersions.NameOfMove(request.Rows.First(), from, found) : name;
        if (error is not null || (rehomed is not null && name is null))
        {
            return new(null, null, error ?? RowReads.NoRow(request.Tables.First()));
        }

        if (plan?.Request != request)
        {
            plan = await PlanAsync(request, found, origin);
        }

        if (plan.Refusal is not null && request.HasUnreadUpsert(found, origin) && !PlantedBug.Is(BugRefusesUnreadRow))
        {
            return null;
        }

        if (plan.Refusal is { Reason: RefusalReason.NotUnique })
        {
            var (now, unread) = await ReadTogetherAsync(scope, found, at);
            if (now is null || (plan = await PlanAsync(request, now, origin)).Refusal is null)
            {
                return unread is null ? null : new(null, null, unread);
            }
        }

        var refusal = plan.Refusal;
        if (refusal is null && (request.TouchesReferences || origin.FiresTriggers)
            && await plan.Transaction.EnforceAsync(core, transactionReads, rows, scope) is (false, var fault))
        {
            if (fault?.Cause is null)
            {
                return fault is null ? null : new(null, null, fault.Error);
            }

            refusal = TriggerErrors.ToRecord(fault, name is null || !Domicile.Restricts(core, plan.Transaction.State.Database)).ToRefusal();
        }

        if (refusal is not null)
        {
            return await RefuseAsync(scope, request, name, refusal, origin);
        }

        if (isOnlyRead)
        {
            scope.AddTimestamp(at);
            return await core.RunAsync(request.IsLarge, () => plan.AnswerAt(at));
        }

        return await CommitAsync(scope, plan, name, origin.Anchor, new(found, latest, at, null), isContended: !isFirst, carried);
    }

    // If others have changed the rows before an earlier attempt could write them, they may do so again. So the ranges then decide whatever
    // they can, and the result is read afterwards.
    private async Task<PlannedAnswer?> CommitAsync(
        RequestState scope, RequestPlan plan, RequestName? name, Key? anchor, FoundRows found, bool isContended,
        IReadOnlyDictionary<Key, RequestName>? carried)
    {
        var (request, state) = (plan.Request, plan.Transaction.State);
        var forRanges = isContended && !request.TouchesReferences && !request.HasTriggers ? plan.FindRowsForRanges() : null;
        var expiresAt = scope.Schema.Tables is { HasExpiry: true } ? FirstExpiry(scope.Schema.Tables, found.All!) : HlcTimestamp.Max;
        anchor = PlantedBug.Is(BugAnchorFollowsRow) ? null : anchor;
        var body = await core.RunAsync(state.Writes.Count > GeoLimits.TransactionStepsMax, () =>
            new GuardedBody(core, transactionReads, plan.ToCommit(anchor, forRanges, carried), found.Latest, found.At, state)
            {
                IsStrict = request.IsStrict,
                ExpiresAt = state.Reads.ExpiresAt < expiresAt ? state.Reads.ExpiresAt : expiresAt,
            });
        if (carried is not null && !Domicile.IsOne(core, body.Plan.Keys))
        {
            return null;
        }

        var coordinator = new TransactionCoordinator(
            core, resolver, transactionReads, scope, body, name ?? RowWrites.Unnamed(core), name is not null);
        var made = await coordinator.RunAsync();
        if (coordinator.Earlier is var (earlier, _))
        {
            return await ReplayAsync(scope, request, earlier);
        }

        if (!made.IsOk)
        {
            var error = body.FinalRefusal is { } recorded ? request.ErrorOf(recorded) : made.Error;
            return body.HasConflict ? null : new(null, null, error);
        }

        var at = made.Value.CommitTimestamp;
        if (forRanges is { Count: > 0 })
        {
            return await ReplayAsync(scope, request, at, [.. plan.StoredKeys]);
        }

        return await core.RunAsync(request.IsLarge, () => plan.AnswerAt(at));
    }

    private async ValueTask<(PlannedRequest Request, GeoError? Error)> AcceptMovesAsync(
        RequestState scope, PlannedRequest request, Dictionary<Key, FoundValue> found)
    {
        if (!request.Writes.Any(static one => RehomedVersions.Concerns(one.Step.Row.Table, one.Step.Write.Precondition))
            && !request.Conditions.Any(static one => RehomedVersions.Concerns(one.Row.Table, one.Check.Precondition)))
        {
            return (request, null);
        }

        var (versions, conditions) = (new RehomedVersions(core, rows), request.Conditions.ToArray());
        var (writes, error) = await versions.ExtendAsync(scope, [.. request.Writes.Select(static one => one.Step)], found);
        for (var i = 0; i < conditions.Length && error is null; i++)
        {
            var (row, check) = conditions[i];
            (var precondition, error) = await versions.ExtendAsync(scope, row, row.FoundIn(found), check.Precondition);
            conditions[i] = (row, check with { Precondition = precondition });
        }

        return (request.With(conditions, writes), error);
    }

    // Reads the likely places first, and the other places only for rows that were not there. The rows of the last read are valid at one
    // moment. Rows of earlier reads have to be checked again, unless the request writes them.
    private async Task<FoundRows> FindAsync(RequestState scope, PlannedRequest request, RequestOrigin origin, bool isFirst)
    {
        var isStrict = request.IsRead && request.IsStrict && isFirst;

        // A read of a global table stays in its region only at wall time. The expiry of its rows must not cost it that.
        var now = request.IsRead && scope.Schema.Tables is { HasExpiry: true }
            ? core.TimeToRead(request.Rows.SelectMany(static row => row.Places)) : core.Host.Clock;
        var from = HlcTimestamp.Later(now, scope.Whole.Session);
        var (found, readAt) = (new Dictionary<Key, FoundValue>(), from);
        RowLocations[] sought = [.. request.Rows.Where(row => row.HasSeveralPlaces && !request.IsNew(row, origin))];
        Key[] likely = [.. await rows.Regional.FindLikelyPlacesAsync(scope, sought)];
        if (likely.Length > 0)
        {
            var (there, at, error) = await transactionReads.ReadAsync(scope, likely, from, isStrict);
            if (there is null)
            {
                return new(null, [], at, error);
            }

            (found, readAt, from) = (there, at, HlcTimestamp.Later(core.Host.Clock, at.Next));
        }

        // A request that only reads needs one timestamp for everything. A request that writes gets one when it writes.
        var (latest, others) = (found, await core.RunAsync(request.IsLarge, () => request.KeysToRead(found, origin, isFirst)));
        others = request.IsRead && !others.IsEmpty ? [.. request.Rows.SelectMany(static row => row.Places)] : others;
        for (var awaited = new HashSet<Key>(); ; others = [])
        {
            // The index entries of a row may be known only once the row was read.
            RequestPlan? plan = null;
            if (request.NeedsEntries)
            {
                plan = await PlanAsync(request, found, origin);
            }

            Key[] keys = [.. others.Union(plan?.EntriesToRead(isFirst) ?? [])];
            Key[] uuids = [.. request.GivenUuids(found, origin).Concat(plan?.GivenUuids ?? []).Where(awaited.Add)];
            if (keys.Length == 0 && uuids.Length == 0)
            {
                return new(found, latest, readAt, null, plan);
            }

            keys = keys.Length > 0 ? keys : uuids;
            var reading = uuids.Length == 0
                ? transactionReads.ReadAsync(scope, keys, from, isStrict)
                : ShownUuids.ReadBesideAsync(core, scope, uuids, part => transactionReads.ReadAsync(part, keys, from, false));
            (var rest, readAt, var unread) = await reading;
            if (rest is null)
            {
                return new(null, [], readAt, unread);
            }

            (latest, found, from) = (rest, new(found), HlcTimestamp.Later(core.Host.Clock, readAt.Next));
            foreach (var (key, row) in rest)
            {
                found[key] = row;
            }
        }
    }

    // With an idempotency key, an earlier attempt may have been executed. So a refusal counts only once it is recorded beside the anchor,
    // where every attempt finds it.
    private async ValueTask<PlannedAnswer?> RefuseAsync(
        RequestState scope, PlannedRequest request, RequestName? name, RangeOutcome.Refused refusal, RequestOrigin origin)
    {
        if (name is null || request.IsRead)
        {
            return new(null, null, request.ErrorOf(refusal));
        }

        var anchor = origin.Anchor!.Value;
        var others = request.AnchorsInAllRegions.Remove(anchor);
        if (!others.IsEmpty)
        {
            var (isRecorded, answer) = await FindOutcomeAsync(scope, request, name, [anchor]);
            if (!isRecorded)
            {
                (isRecorded, answer) = await FindOutcomeAsync(scope, request, name, others);
            }

            if (isRecorded)
            {
                return answer;
            }
        }

        var end = await core.AskAsync(scope, anchor, new RangeOperation.RefuseRequest(anchor, name, refusal));
        return await AnswerFromOutcomeAsync(scope, request, end);
    }

    // Asks all anchors at once. The answer is null when the request has to be tried again.
    private async Task<(bool IsRecorded, PlannedAnswer? Answer)> FindOutcomeAsync(
        RequestState scope, PlannedRequest request, RequestName name, ImmutableArray<Key> anchors)
    {
        var ends = await scope.InParallelAsync(
            anchors, (part, anchor) => core.AskAsync(part, anchor, IdempotencyLookup.FindRecord(anchor, name)));
        var known = Array.FindIndex(ends, static end => end.Outcome is not RangeOutcome.Refused { IsRecorded: false });
        if (known < 0)
        {
            return (false, null);
        }

        return (true, await AnswerFromOutcomeAsync(scope, request, ends[known]));
    }

    /// <summary>
    /// Returns the answer to a request from the outcome that a range has recorded for it; null when the request has to be tried again.
    /// </summary>
    public async Task<PlannedAnswer?> AnswerFromOutcomeAsync(RequestState scope, PlannedRequest request, CallEnd end)
    {
        switch (end.Outcome)
        {
            case RangeOutcome.Refused recorded:
                return new(null, null, request.ErrorOf(recorded));
            case RangeOutcome.Written written:
                return await ReplayAsync(scope, request, written.Version);
            case RangeOutcome.RequestMismatch:
                return new(null, null, IdempotencyTable.Mismatch);
            case RangeOutcome.Claimed claimed:
                await resolver.Recovery.DecideAsync(scope, claimed.By, mustEnd: true);
                return null;
            case RangeOutcome.Moved:
                return null;
            default:
                return new(null, null, end.Error ?? CatalogReader.Unexpected(end.Outcome));
        }
    }

    /// <summary>The rows of a request that were read.</summary>
    /// <param name="All">The rows by stored key; null when they could not be read.</param>
    /// <param name="Latest">The rows of the last read.</param>
    /// <param name="At">The timestamp of the last read.</param>
    /// <param name="Error">The reason why the rows could not be read.</param>
    /// <param name="Plan">The plan from these rows, if one was needed to name the index entries.</param>
    private readonly record struct FoundRows(
        Dictionary<Key, FoundValue>? All, Dictionary<Key, FoundValue> Latest, HlcTimestamp At, GeoError? Error,
        RequestPlan? Plan = null);
}
