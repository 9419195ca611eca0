using OrleansGeo.Transactions;

namespace OrleansGeo.Localities;

/// <summary>A request with an idempotency key as it would have been executed when its table had other partitions. Pure.</summary>
/// <param name="Request">The request, mapped to the table as it was then.</param>
/// <param name="Anchor">The key beside which the record of the request would be.</param>
/// <param name="FenceVersion">Nodes with a schema version below this one may still record the request there; zero when none does.</param>
internal sealed record EarlierRequest(PlannedRequest Request, Key Anchor, int FenceVersion)
{
    /// <summary>The definition by which the request was mapped, if that table was replaced since; else null.</summary>
    public TableDescriptor? Replaced { get; init; }

    /// <summary>Maps a write of one row, once for each other key beside which its record may be. Mostly there is none.</summary>
    /// <param name="table">Its table.</param>
    /// <param name="write">The request as the user sent it.</param>
    /// <param name="requestId">The request's id.</param>
    /// <param name="region">The home region that the client named; null without one.</param>
    /// <param name="isRepeated">
    /// The request was probably executed before. The key beside which its record would be now then comes first, unless the write itself
    /// finds the record in one round trip.
    /// </param>
    public static IReadOnlyList<EarlierRequest> Of(
        TableDescriptor table, RowWrite write, ImmutableArray<byte> requestId, string? region, bool isRepeated = false)
    {
        var others = Of(table, region, then => Map(then, write, requestId.AsSpan(), region));
        return isRepeated && (table.Spec.Locality is TableLocality.RegionalByRow || RowLayout.Of(table).IsReadBefore(write))
            && Map(table, write, requestId.AsSpan(), region) is { } now
            ? [new(now, now.AnchorIn(region), 0), .. others]
            : others;
    }

    /// <summary>Maps a transaction, once for each other key beside which its record may be. Mostly there is none.</summary>
    /// <param name="request">The request as the user sent it.</param>
    /// <param name="tables">Its tables by name.</param>
    /// <param name="requestId">The request's id.</param>
    /// <param name="region">The home region that the client named; null without one.</param>
    public static IReadOnlyList<EarlierRequest> Of(
        TransactionRequest request, Dictionary<string, TableDescriptor> tables, ImmutableArray<byte> requestId, string? region) =>
        Of(tables[request.Writes[0].Table], region, then => Map(request, With(tables, then), requestId, region));

    /// <summary>Maps a transaction that is not valid now by the earlier versions of its tables, whose columns may have changed.</summary>
    public static IReadOnlyList<EarlierRequest> OfInvalid(
        TransactionRequest request, Dictionary<string, TableDescriptor> tables, ImmutableArray<byte> requestId, string? region)
    {
        var earlier = tables.Values.SelectMany(static table => table.Earlier).Select(static one => one.Table).ToList();
        var oldest = earlier.OrderByDescending(static table => (table.Id, table.SchemaVersion)).Aggregate(tables, With);
        var versions = earlier.Count == 0 ? [] : earlier.Select(then => With(tables, then)).Append(oldest);
        return [.. versions.Select(Mapped).OfType<EarlierRequest>().DistinctBy(static one => one.Anchor)];

        EarlierRequest? Mapped(Dictionary<string, TableDescriptor> all) => Map(request, all, requestId, region) is not { } mapped ? null
            : new(mapped, mapped.AnchorIn(region), 0)
            {
                Replaced = all[request.Writes[0].Table] is var first && first.Id != tables[request.Writes[0].Table].Id ? first : null,
            };
    }

    /// <summary>Maps a write with an idempotency key as every node does. Returns null if it is not valid.</summary>
    public static StepWrite? MapNamed(TableDescriptor table, RowWrite write, ReadOnlySpan<byte> requestId, string? region)
    {
        if (table.Spec.Locality is TableLocality.RegionalByRow)
        {
            return SingleRegionFastPath.TryPlan(table, write, requestId, (string.Empty, region), isNamed: true, out var first) is null
                ? StepWrite.Of(table, first.Write)
                : null;
        }

        return StepWrite.TryMap(table, write, requestId, region, out var mapped) is null ? mapped : null;
    }

    // A transaction may use a table under several names.
    private static Dictionary<string, TableDescriptor> With(Dictionary<string, TableDescriptor> tables, TableDescriptor then) =>
        tables.ToDictionary(static one => one.Key, one => one.Value.Identity == then.Identity ? then : one.Value, StringComparer.Ordinal);

    private static PlannedRequest? Map(
        TransactionRequest request, Dictionary<string, TableDescriptor> tables, ImmutableArray<byte> requestId, string? region) =>
        PlannedRequest.TryMap(
            GeneratedDefaults.WithExamples(request, tables, HlcTimestamp.Zero), tables, requestId.AsSpan(), region, out var mapped) is null
            ? mapped : null;

    // A request that was not valid for the table as it was then cannot have been executed then.
    private static List<EarlierRequest> Of(TableDescriptor table, string? region, Func<TableDescriptor, PlannedRequest?> map)
    {
        var all = new List<EarlierRequest>();
        if (table.Earlier.IsEmpty)
        {
            return all;
        }

        var now = map(table)?.AnchorIn(region);
        foreach (var (then, leftAt) in table.Earlier)
        {
            // Without partitions, the anchor is the key of the row. Only another default can give a valid request another key.
            var isSame = now is not null && then.Id == table.Id && KeyDefaultsOf(then).SequenceEqual(KeyDefaultsOf(table))
                && (table.Spec.Locality, then.Spec.Locality) is (not TableLocality.RegionalByRow, not TableLocality.RegionalByRow);
            if (!isSame && map(then) is { } request && request.AnchorIn(region) is var anchor && anchor != now)
            {
                var same = all.FindIndex(one => one.Anchor == anchor);
                var fenceVersion = leftAt == HlcTimestamp.Zero ? table.MinSchemaVersion : same < 0 ? 0 : all[same].FenceVersion;
                all.RemoveAll(one => one.Anchor == anchor);
                all.Add(new(request, anchor, fenceVersion) { Replaced = then.Id == table.Id ? null : then });
            }
        }

        return all;
    }

    private static IEnumerable<(Datum? Value, bool IsRandom)> KeyDefaultsOf(TableDescriptor table) => RowLayout.Of(table).KeyPositions
        .Select(position => table.Spec.Columns[position]).Select(static column => (column.Default, column.HasRandomUuid));

    private static PlannedRequest? Map(TableDescriptor table, RowWrite write, ReadOnlySpan<byte> requestId, string? region)
    {
        write = RowLayout.Of(table).Defaults.WithExamples(write, HlcTimestamp.Zero);
        return MapNamed(table, write, requestId, region) is { } mapped ? PlannedRequest.Of(write, mapped) : null;
    }
}

/// <summary>
/// Finds the outcome of requests that are sent again after their table was changed, so that their records would now be stored elsewhere.
/// <para>
/// The record of a request with an idempotency key is stored in its client's home region, or in the table's first partition if the table
/// has none in that region. So its place changes when a region is added, and when a table becomes regional by row or stops being so. The
/// record of the table lists its earlier versions for as long as request records from then are kept. A request whose place has changed is
/// looked up in the earlier places before it is executed.
/// </para>
/// <para>
/// <b>Two nodes never record one request in two places</b>, whatever they know of the change and whatever their clocks say. Before a node
/// looks in an earlier place, it makes sure that the range there rejects nodes that would still record the request there. The record of the
/// table says so; until it does, the node asks the range to reject them. Everything that was done there before is in that range's log: as
/// the request's outcome, or as an attempt that has locked the anchor. The lookup waits for such an attempt.
/// </para>
/// </summary>
internal sealed class IdempotencyLookup(GatewayServices core, TransactionRecovery recovery, PlannedRequests planned)
{
    /// <summary>
    /// Returns the answer to a request that was executed or refused before its table was changed. Null when it was not, and never will be.
    /// </summary>
    /// <param name="scope">The state of the request.</param>
    /// <param name="requests">The request, once for each key beside which its record may be.</param>
    /// <param name="name">The request's id and body hash.</param>
    public async Task<PlannedAnswer?> FindOutcomeAsync(RequestState scope, IReadOnlyList<EarlierRequest> requests, RequestName name)
    {
        foreach (var earlier in requests)
        {
            var search = earlier.Replaced is { } former
                ? FormerOutcomes.AskAsync(core, scope, former, part => FindOutcomeAsync(part, earlier, name))
                : FindOutcomeAsync(scope, earlier, name);
            var found = await search;
            if (found is { } known)
            {
                return known with { Replaced = earlier.Replaced };
            }
        }

        return null;
    }

    /// <summary>
    /// Returns the outcome that is recorded at an anchor, or an error; null if there is none. Nodes below a schema version can no longer
    /// record it there, and an attempt that has claimed the request is decided.
    /// </summary>
    public async Task<CallEnd?> FindRecordAsync(RequestState scope, Key anchor, int fenceVersion, RequestName name)
    {
        for (var round = 0; !scope.IsOver; round++)
        {
            var end = await FenceAsync(scope, anchor, fenceVersion) ?? await core.AskAsync(scope, anchor, FindRecord(anchor, name));
            if (end.Outcome is not (RangeOutcome.Claimed or RangeOutcome.Moved))
            {
                return end.Outcome is RangeOutcome.Refused { IsRecorded: false } ? null : end;
            }

            if (end.Outcome is RangeOutcome.Claimed claimed)
            {
                await recovery.DecideAsync(scope, claimed.By, mustEnd: true);
            }

            await core.BackOffAsync(scope, round);
        }

        return new(null, GatewayServices.Deadline("the deadline passed before it was known whether this request was already executed"));
    }

    private async Task<PlannedAnswer?> FindOutcomeAsync(RequestState scope, EarlierRequest earlier, RequestName name)
    {
        if (await FindRecordAsync(scope, earlier.Anchor, earlier.FenceVersion, name) is not { } end)
        {
            return null;
        }

        return await planned.AnswerFromOutcomeAsync(scope, earlier.Request, end);
    }

    // Null when the range rejects every node that could still record the request there.
    private async Task<CallEnd?> FenceAsync(RequestState scope, Key anchor, int version)
    {
        if (version == 0)
        {
            return null;
        }

        var fence = new RangeOperation.Fence(KeySpan.Of(anchor), version);
        var end = await core.AskAsync(scope, anchor, fence);
        return end.Outcome is not RangeOutcome.Described { Descriptors: [var range] } ? end
            : range.MinSchemaVersion >= version ? null
            : new(new RangeOutcome.Moved([]), null);
    }

    /// <summary>
    /// Makes an operation that finds the record of a request and changes nothing: a write with conditions that never hold together. The
    /// range answers with the recorded outcome if there is one. It first waits for a transaction that has locked the key.
    /// </summary>
    public static RangeOperation.Write FindRecord(Key anchor, RequestName name) =>
        new([KeyWrite.Nothing(anchor)], name.Id, name.BodyHash, name.RetainMs, MayRepeat: true)
        {
            Checks = [new(anchor, Precondition.Exists, null, false), new(anchor, Precondition.Absent, null, false)],
            ChecksAreGuards = true,
        };
}
