using OrleansGeo.Placement;

namespace OrleansGeo.Schema.Explain;

/// <summary>
/// Plans writes and transactions. <see cref="RowWrites"/>, <see cref="RegionalWrites"/>, <see cref="PlannedRequests"/> and
/// <see cref="TransactionCoordinator"/> explain which ranges are asked, and in which order. The same code as there makes the decisions, on
/// rows as nearby replicas know them.
/// </summary>
internal sealed class ExplainedWrites(GatewayServices core, TransactionReads reads, LastKnownRows known)
{
    // Generated values are derived from this id. For a plan, any range they fall into is as good as another.
    private static readonly byte[] s_id = new byte[16];

    /// <summary>Plans one write; with <paramref name="isNew"/>, as if no row had its key.</summary>
    public async Task<Planned> WriteAsync(
        RequestState scope, ExplainedRanges ranges, TableDescriptor table, RowWrite write, bool isNamed, bool isNew)
    {
        var planned = await PlanAsync(scope, ranges, table, write, isNamed, isNew ? null : LastKnownRows.Bound);
        if (planned.LacksRow && !isNew)
        {
            planned = await PlanAsync(scope, ranges, table, write, isNamed, LastKnownRows.Current);
        }

        return isNamed ? WithLookups(ranges, EarlierRequest.Of(table, write, [.. s_id], scope.Options.Region), planned) : planned;
    }

    /// <summary>Plans a transaction whose tables all exist.</summary>
    public async Task<Planned> TransactAsync(
        RequestState scope, ExplainedRanges ranges, TransactionRequest request, Dictionary<string, TableDescriptor> tables, bool isNamed)
    {
        var planned = await PlanAsync(scope, ranges, request, tables, isNamed, LastKnownRows.Bound);
        if (planned.LacksRow)
        {
            planned = await PlanAsync(scope, ranges, request, tables, isNamed, LastKnownRows.Current);
        }

        return isNamed && !request.Writes.IsEmpty
            ? WithLookups(ranges, EarlierRequest.Of(request, tables, [.. s_id], scope.Options.Region), planned)
            : planned;
    }

    // If the table was changed, an earlier execution of the request may be recorded elsewhere. The request reads there first.
    private static Planned WithLookups(ExplainedRanges ranges, IReadOnlyList<EarlierRequest> earlier, Planned planned) =>
        planned.Work is not { } work ? planned : planned with
        {
            Work = earlier.Reverse().Aggregate(work, (rest, one) => RequestWork.Then(ranges.Read([one.Anchor]), rest)),
        };

    private async Task<Planned> PlanAsync(
        RequestState scope, ExplainedRanges ranges, TableDescriptor table, RowWrite write, bool isNamed, ReadBound.Bounded? age)
    {
        if (table.Spec.Locality is not TableLocality.RegionalByRow)
        {
            if (RowMapper.TryMap(table, write, s_id, out var key, out var mapped) is { } invalid)
            {
                return Planned.Refused(invalid);
            }

            if (RowLayout.Of(table).IsReadBefore(write))
            {
                return await PlaceAsync(scope, ranges, PlannedRequest.Of(write, StepWrite.Of(table, key, mapped)), isNamed, age);
            }

            return new(ranges.Write([mapped.Key]));
        }

        var origin = (core.Host.Self.Region, scope.Options.Region);
        if (SingleRegionFastPath.TryPlan(table, write, s_id, origin, isNamed, out var first) is { } refused)
        {
            return Planned.Refused(refused);
        }

        var target = RowLayout.Of(table).Regions!.In(first.Place, first.Write.Write.Key);
        if (first is { IsOnlyPlace: true, IsTried: true })
        {
            return new(ranges.Write([target]));
        }

        var row = new RowLocations(table, first.Write.Key, first.Write.Write.Key);
        var found = await known.FindAsync(scope, row.Places, age);
        var at = row.FoundIn(found)?.Key;
        if (first.IsTried && at == target)
        {
            return new(ranges.Write([target]));
        }

        // A write fails at once where the row is missing. It is not even tried in another region that is known to lack the row.
        var isTried = first.IsTried && (first.Place.Region == core.Host.Self.Region || !found.ContainsKey(target));
        var missed = isTried ? ranges.Read([target]) : RequestWork.None;
        if (isTried && !isNamed && first.Write.Home is null && at is { } elsewhere)
        {
            return new(RequestWork.Then(missed, ranges.Write([elsewhere])));
        }

        var rest = Place(scope, ranges, PlannedRequest.Of(write, StepWrite.Of(table, first.Write)), found, isNamed);
        return rest with { Work = RequestWork.Then(missed, rest.Work!) };
    }

    private async Task<Planned> PlanAsync(
        RequestState scope, ExplainedRanges ranges, TransactionRequest request, Dictionary<string, TableDescriptor> tables, bool isNamed,
        ReadBound.Bounded age)
    {
        if (PlannedRequest.IsFor(request, tables))
        {
            var region = scope.Options.Region ?? (isNamed ? null : core.Host.Self.Region);
            if (PlannedRequest.TryMap(request, tables, s_id, region, out var rows) is { } refused)
            {
                return Planned.Refused(refused);
            }

            return await PlaceAsync(scope, ranges, rows, isNamed, age);
        }

        if (TransactionMapper.TryMap(request, tables, s_id, out var mapped) is { } invalid)
        {
            return Planned.Refused(invalid);
        }

        var body = new OneShotBody(reads, request, mapped, tables);
        return new(
            mapped.Writes.IsEmpty ? ReadRows(ranges, body.KeysRead, body.IsStrict) : Coordinate(ranges, body, isNamed, isFresh: false));
    }

    private async Task<Planned> PlaceAsync(
        RequestState scope, ExplainedRanges ranges, PlannedRequest request, bool isNamed, ReadBound.Bounded? age) =>
        Place(scope, ranges, request, await known.FindAsync(scope, [.. request.Rows.SelectMany(static row => row.Places)], age), isNamed);

    private Planned Place(
        RequestState scope, ExplainedRanges ranges, PlannedRequest request, Dictionary<Key, FoundValue> found, bool isNamed)
    {
        var near = core.Host.Self.Region;
        var origin = request.OriginOf(near, scope.Options.Region, isNamed);
        var sought = request.Rows.Where(row => row.HasSeveralPlaces && !request.IsNew(row, origin));
        Key[] likely = [.. sought.Select(row => row.FoundIn(found)?.Key ?? row.In(near)).OfType<Key>()];
        var plan = new RequestPlan(request, found, origin);
        var others = request.KeysToRead(found.Where(row => likely.Contains(row.Key)).ToDictionary(), origin, isFirst: true)
            .Union(plan.EntriesToRead(isFirst: true)).ToImmutableArray();
        var work = ranges.Read(likely);
        if (!others.IsEmpty)
        {
            var keys = request.IsRead ? [.. request.Rows.SelectMany(static row => row.Places)] : others;
            work = RequestWork.Then(work, ReadRows(ranges, keys, request.IsRead && request.IsStrict));
        }

        if (plan.Refusal is { } refusal)
        {
            // With an idempotency key, a refusal is recorded, which costs a write.
            var anchor = origin.Anchor is { } place ? ranges.Write([place]) : RequestWork.None;
            return new(RequestWork.Then(work, anchor), null, request.ErrorOf(refusal).Detail)
            {
                LacksRow = refusal.Reason == RefusalReason.Missing,
            };
        }

        if (request.IsRead)
        {
            return new(work);
        }

        var latest = others.IsEmpty ? [.. likely] : others;
        var body = new GuardedBody(core, reads, plan.ToCommit(origin.Anchor), found, HlcTimestamp.Zero) { IsStrict = request.IsStrict };
        var isFresh = !body.IsStrict && body.ReadOnlyKeys.All(latest.Contains);
        return new(RequestWork.Then(work, Coordinate(ranges, body, isNamed, isFresh)));
    }

    private static RequestWork ReadRows(ExplainedRanges ranges, ImmutableArray<Key> keys, bool isStrict) =>
        isStrict && ranges.Holding(keys).Length > 1 ? RequestWork.Then(ranges.Read(keys), ranges.Read(keys)) : ranges.Read(keys);

    // In one range, all is one write. Over several ranges, the rows to check are read first, then everything is written at once. A strict
    // transaction locks the rows to check while it writes the others. A large transaction is written in parts, as if over several ranges.
    // MixedGoals explains the rounds of a transaction with both goals.
    private RequestWork Coordinate(ExplainedRanges ranges, ITransactionBody body, bool isNamed, bool isFresh)
    {
        Key[] all = [.. body.Plan.Keys, .. body.ReadOnlyKeys];
        var large = LargePlan.Of(body.Plan, core.Host.TransactionPartBytes);
        if (large is null && ranges.Holding(all).Length == 1)
        {
            return ranges.Write(all);
        }

        var read = body.IsStrict || isFresh ? RequestWork.None : ranges.Read(body.ReadOnlyKeys);
        ImmutableArray<Key> locked = body.IsStrict ? [.. all] : body.Plan.Keys;
        if (MixedGoals.Of(core.View, locked) is not { } goals)
        {
            var parts = large is null ? ranges.Write(body.Plan.Keys) : ranges.WriteInParts(body.Plan.Keys, large);
            return RequestWork.Then(read, RequestWork.Together([parts, ranges.Write(locked.Skip(body.Plan.Keys.Length))]));
        }

        var (zone, region) = (locked.RemoveAll(goals.HasRegionGoal), locked.RemoveAll(key => !goals.HasRegionGoal(key)));
        var finish = isNamed && zone[0] == locked[0] ? RequestWork.Then(ranges.Write([zone[0]]), ranges.Write(region)) : RequestWork.None;
        return RequestWork.Then(read, Write(zone), Write(region), finish);

        RequestWork Write(ImmutableArray<Key> keys) => large is null ? ranges.Write(keys) : ranges.WriteInParts(keys, large);
    }
}
