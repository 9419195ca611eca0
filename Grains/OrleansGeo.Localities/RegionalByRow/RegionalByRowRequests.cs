using System.Runtime.InteropServices;
using OrleansGeo.Transactions;

namespace OrleansGeo.Localities;

/// <summary>The answer to a request over rows that may be in any region.</summary>
/// <param name="Result">The result; null when the request failed.</param>
/// <param name="Written">The row after each write, in the request's order; null when the request failed.</param>
/// <param name="Error">The error; null when the request was executed.</param>
internal readonly record struct RegionalByRowAnswer(
    TransactionResult? Result, IReadOnlyList<RowAfterWrite>? Written, GeoError? Error)
{
    /// <summary>Converts the answer to a request with a single write.</summary>
    public GeoResult<WriteResult> ToResult(RequestState scope, TableInfo table, ImmutableArray<Datum> key)
    {
        if (Error is { } error)
        {
            return scope.Fail<WriteResult>(error);
        }

        var at = Result!.CommitTimestamp;
        var written = Written![0];
        scope.AddTimestamp(at);
        return scope.Ok(new WriteResult(written.Created, key, at, RowMapper.ToRow(table, key, written.Row)?.Row));
    }
}

/// <summary>
/// Executes requests over rows that may be in any region. It reads the rows, decides what to write, and writes on condition that what the
/// decision depends on has not changed.
/// <para>
/// <b>A key is in one region.</b> A row is created or moved in one transaction, which requires that the key has no row in any other
/// partition. So a reader that finds a row in any partition has found the row. Only a reader that finds none has to know that all
/// partitions were without it at one moment.
/// </para>
/// <para>
/// <b>Exactly once.</b> The record of a request with an idempotency key is stored beside the row's key in <i>one</i> region. That region
/// follows from the request and the home region that the client names, never from where the row is or which node was called
/// (<see cref="RegionalByRowRequest.AnchorIn"/>). So a move of the row does not leave the record behind, every attempt finds it, and the
/// argument of <see cref="TransactionCoordinator"/> holds here too.
/// </para>
/// </summary>
internal sealed partial class RegionalByRowRequests(
    GatewayServices core, TransactionReads transactionReads, IntentResolver resolver, RowReads rows)
{
    /// <summary>Test builds only: the record of a request is stored where its row is, and is lost when the row moves.</summary>
    public const string BugAnchorFollowsRow = "partitions.anchor-follows-row";

    private readonly PlannedReferences _references = new(core, transactionReads, rows);

    /// <summary>Executes a request.</summary>
    /// <param name="scope">The state of the request.</param>
    /// <param name="request">The request.</param>
    /// <param name="name">The request's id and body hash; null without an idempotency key.</param>
    /// <param name="rehomed">
    /// If the request rehomes a row, its stored key. Each attempt is then named after the version that it moves: see
    /// <see cref="RehomedVersions"/>.
    /// </param>
    public async Task<RegionalByRowAnswer> RunAsync(
        RequestState scope, RegionalByRowRequest request, RequestName? name, Key? rehomed = null)
    {
        RelyOnSchema(scope, request);
        var round = 0;
        for (; !scope.IsOver; round++)
        {
            if (await AttemptAsync(scope, request, name, rehomed, round == 0) is { } ended)
            {
                return ended;
            }

            core.Host.Metrics?.Retried("transaction");
            await core.BackOffAsync(scope, round);
        }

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
    public Task<RegionalByRowAnswer?> TryTogetherAsync(
        RequestState scope, RegionalByRowRequest request, IReadOnlyDictionary<Key, RequestName> names)
    {
        RelyOnSchema(scope, request);
        return AttemptAsync(scope, request, null, null, isFirst: true, names);
    }

    private static void RelyOnSchema(RequestState scope, RegionalByRowRequest request)
    {
        scope.ReliesOnSchema = true;
        foreach (var table in request.Tables)
        {
            scope.AddTable(table);
        }
    }

    private async ValueTask<T> PlanAsync<T>(RegionalByRowRequest request, Func<T> plan) =>
        request.IsLarge ? await core.Host.RunBesideAsync(plan) : plan();

    /// <summary>Returns the answer to a request that was executed before.</summary>
    private Task<RegionalByRowAnswer> ReplayAsync(RequestState scope, RegionalByRowRequest request, HlcTimestamp at) =>
        ReplayAsync(scope, request, at, [.. request.Rows.SelectMany(row => row.Places)]);

    private async Task<RegionalByRowAnswer> ReplayAsync(RequestState scope, RegionalByRowRequest request, HlcTimestamp at, Key[] places)
    {
        var rowsAt = await scope.InParallelAsync([at, at.Previous], (part, moment) => ReadAtAsync(part, request, places, moment));
        var (after, before) = (rowsAt[0], rowsAt[1]);
        return after is null || before is null
            ? new(null, null, TransactionRefusals.CommittedWithoutResult(at))
            : new(
                request.Result(at, WithoutExpired(null, request, after, at), WithoutExpired(null, request, before, at)),
                request.WrittenIn(after, WithoutExpired(null, request, before, at)),
                null);
    }

    // Null when it is not known where every row was. A row that was found does not have to be looked for in a region that is lost.
    private async Task<Dictionary<Key, FoundValue>?> ReadAtAsync(
        RequestState scope, RegionalByRowRequest request, Key[] places, HlcTimestamp at)
    {
        // The tables may have changed since, so do not check their schema versions. Any replica that has resolved the timestamp can answer,
        // so one in this region is enough.
        scope.Tables = null;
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
    private async Task<RegionalByRowAnswer?> AttemptAsync(
        RequestState scope, RegionalByRowRequest request, RequestName? name, Key? rehomed, bool isFirst,
        IReadOnlyDictionary<Key, RequestName>? carried = null)
    {
        var origin = request.OriginOf(core.Host.Self.Region, scope.Region, isNamed: name is not null || carried is not null);
        var (found, latest, at, error) = await FindAsync(scope, request, origin, isFirst);
        if (found is null)
        {
            return error is null ? null : new(null, null, error);
        }

        // A strict read whose rows others keep changing has to lock them, and reads them then.
        var isOnlyRead = request.IsRead && (isFirst || !request.IsStrict);
        var hasExpiry = scope.Tables is { HasExpiry: true };
        if (isOnlyRead)
        {
            found = WithoutExpired(scope, request, found, at);
        }
        else if (hasExpiry && await RemoveExpiredAsync(scope, found, at) is (true, var unremoved))
        {
            return unremoved is null ? null : new(null, null, unremoved);
        }

        (request, error) = await AcceptMovesAsync(scope, request, found);
        name = rehomed is { } from ? RehomedVersions.NameOfMove(request.Rows.First(), from, found) : name;
        if (error is not null || (rehomed is not null && name is null))
        {
            return new(null, null, error ?? RowReads.NoRow(request.Tables.First()));
        }

        var hasReferences = PlannedReferences.AreTouchedBy(request);
        var plan = await PlanAsync(request, () => request.Decide(found, origin, isContended: !isFirst && !hasReferences));
        if (plan.Refusal is { Reason: RefusalReason.NotUnique })
        {
            var (now, unread) = await ReadTogetherAsync(scope, found, at);
            if (now is null || await PlanAsync(request, () => request.Decide(now, origin)) is not { Refusal: not null } again)
            {
                return unread is null ? null : new(null, null, unread);
            }

            plan = again;
        }

        var isTooLarge = plan.Entries.IsTooLarge || LogEntryLimit.IsExceeded(CollectionsMarshal.AsSpan(plan.Writes));
        var refusal = plan.Refusal ?? (isTooLarge ? LogEntryLimit.Refusal(core.View.Version) : null);
        if (refusal is null && hasReferences
            && await _references.ExtendAsync(scope, plan, [.. request.Writes.Select(static one => one.Row)], found) is (false, var fault))
        {
            if (fault?.Cause is null)
            {
                return fault is null ? null : new(null, null, fault.Error);
            }

            refusal = fault.ToRefusal();
        }

        if (refusal is not null)
        {
            return name is null || request.IsRead
                ? new(null, null, request.ErrorOf(refusal))
                : await RefuseAsync(scope, request, name, refusal, origin.Anchor!.Value);
        }

        if (isOnlyRead)
        {
            scope.AddTimestamp(at);
            return new(request.Result(plan, at), [], null);
        }

        return carried is not null && !Domicile.IsOne(core, plan.Carry(carried)) ? null
            : await WriteAsync(scope, request, name, plan, origin, new(found, latest, at, null));
    }

    private async Task<RegionalByRowAnswer?> WriteAsync(
        RequestState scope, RegionalByRowRequest request, RequestName? name, RegionalByRowPlan plan, RequestOrigin origin, FoundRows found)
    {
        var anchor = origin.Anchor is not null && PlantedBug.Is(BugAnchorFollowsRow) ? plan.Writes[0].Key : origin.Anchor;
        var body = new RegionalByRowBody(transactionReads, plan, anchor, found.Latest, found.At, core.Host.ClosedTargetMs / 2)
        {
            IsStrict = request.IsStrict,
            ExpiresAt = scope.Tables is { HasExpiry: true } ? FirstExpiry(scope.Tables, found.All!) : HlcTimestamp.Max,
        };
        var made = await new TransactionCoordinator(
            core, resolver, transactionReads, scope, body, name ?? RowWrites.Unnamed(core), name is not null).RunAsync();
        return body.CommittedAt is { } earlier ? await ReplayAsync(scope, request, earlier)
            : made.IsOk && plan.MustReadResult ? await ReplayAsync(scope, request, made.Value.CommitTimestamp, [.. plan.StoredKeys])
            : made.IsOk ? new(request.Result(plan, made.Value.CommitTimestamp), plan.Written, null)
            : body.FinalRefusal is { } recorded ? new(null, null, request.ErrorOf(recorded))
            : body.HasConflict ? null
            : new(null, null, made.Error);
    }

    private async ValueTask<(RegionalByRowRequest Request, GeoError? Error)> AcceptMovesAsync(
        RequestState scope, RegionalByRowRequest request, Dictionary<Key, FoundValue> found)
    {
        if (!request.Preconditions.Any(static one => RehomedVersions.Concerns(one.Row.Table, one.Precondition)))
        {
            return (request, null);
        }

        var (versions, extended) = (new RehomedVersions(core, rows), new List<Precondition>());
        foreach (var (row, given) in request.Preconditions)
        {
            var (precondition, error) = await versions.ExtendAsync(scope, row, row.FoundIn(found), given);
            if (error is not null)
            {
                return (request, error);
            }

            extended.Add(precondition);
        }

        return (request.With(extended), null);
    }

    // Reads the likely places first, and the other places only for rows that were not there. The rows of the last read are valid at one
    // moment. Rows of earlier reads have to be checked again, unless the request writes them.
    private async Task<FoundRows> FindAsync(
        RequestState scope, RegionalByRowRequest request, RequestOrigin origin, bool isFirst)
    {
        var isStrict = request.IsRead && request.IsStrict && isFirst;

        // A read of a global table stays in its region only at wall time. The expiry of its rows must not cost it that.
        var now = request.IsRead && scope.Tables is { HasExpiry: true }
            ? core.TimeToRead(request.Rows.SelectMany(static row => row.Places)) : core.Host.Clock;
        var from = HlcTimestamp.Later(now, scope.Session);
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

        var latest = found;

        // A request that only reads needs one timestamp for everything. A request that writes gets one when it writes.
        var keys = await PlanAsync<Key[]>(request, () => request.KeysToRead(found, origin, isFirst) is var others
            && request.IsRead && !others.IsEmpty
            ? [.. request.Rows.SelectMany(row => row.Places)]
            : [.. others.Union(request.EntriesToRead(found, origin, isFirst))]);
        while (keys.Length > 0)
        {
            (var rest, readAt, var unread) = await transactionReads.ReadAsync(scope, keys, from, isStrict);
            if (rest is null)
            {
                return new(null, [], readAt, unread);
            }

            latest = rest;
            found = new(found);
            foreach (var (key, row) in rest)
            {
                found[key] = row;
            }

            // The index entries of a row may be known only once the row was read.
            from = HlcTimestamp.Later(core.Host.Clock, readAt.Next);
            keys = [.. await PlanAsync(request, () => request.EntriesToRead(found, origin, isFirst))];
        }

        return new(found, latest, readAt, null);
    }

    // With an idempotency key, an earlier attempt may have been executed. So a refusal counts only once it is recorded beside the anchor,
    // where every attempt finds it.
    private async Task<RegionalByRowAnswer?> RefuseAsync(
        RequestState scope, RegionalByRowRequest request, RequestName name, RangeOutcome.Refused refusal, Key anchor)
    {
        var others = request.AnchorsInAllRegions.Remove(anchor);
        if (!others.IsEmpty)
        {
            var (isRecorded, answer) = await FindOutcomeAsync(scope, request, name, [anchor]);
            (isRecorded, answer) = isRecorded ? (true, answer) : await FindOutcomeAsync(scope, request, name, others);
            if (isRecorded)
            {
                return answer;
            }
        }

        var end = await core.AskAsync(scope, anchor, new RangeOperation.RefuseRequest(anchor, name, refusal));
        return await AnswerFromOutcomeAsync(scope, request, end);
    }

    // Asks all anchors at once. The answer is null when the request has to be tried again.
    private async Task<(bool IsRecorded, RegionalByRowAnswer? Answer)> FindOutcomeAsync(
        RequestState scope, RegionalByRowRequest request, RequestName name, ImmutableArray<Key> anchors)
    {
        var ends = await scope.InParallelAsync(
            anchors, (part, anchor) => core.AskAsync(part, anchor, IdempotencyLookup.FindRecord(anchor, name)));
        var known = Array.FindIndex(ends, static end => end.Outcome is not RangeOutcome.Refused { IsRecorded: false });
        return known < 0 ? (false, null) : (true, await AnswerFromOutcomeAsync(scope, request, ends[known]));
    }

    /// <summary>
    /// Returns the answer to a request from the outcome that a range has recorded for it; null when the request has to be tried again.
    /// </summary>
    public async Task<RegionalByRowAnswer?> AnswerFromOutcomeAsync(RequestState scope, RegionalByRowRequest request, CallEnd end)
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
    private readonly record struct FoundRows(
        Dictionary<Key, FoundValue>? All, Dictionary<Key, FoundValue> Latest, HlcTimestamp At, GeoError? Error);
}
