using OrleansGeo.Transactions;

namespace OrleansGeo.Localities;

/// <summary>
/// Writes single rows of tables that are regional by row.
/// <para>
/// <b>If the region is known or likely</b> (it follows from the key, the write names it, or it is the caller's own), the write is one
/// operation on one range, on condition that the row is there. So a row in its writer's region costs the same as in any other table. If the
/// row is not there, replicas in this region know where it was a moment ago, which is mostly where it still is.
/// <see cref="PlannedRequests"/> executes the rest: new rows whose key might exist in another region, moves, and requests whose
/// records are stored elsewhere.
/// </para>
/// <para>
/// A write without an idempotency key is a sequence of attempts. Each has its own request id, and has certainly ended before the next one
/// begins. All attempts with one idempotency key meet at its anchor.
/// </para>
/// <para>
/// A range ends an attempt whose answer was lost by recording its refusal beside the key. It must not do that for a row that may belong to
/// another super region, unless the write brings the row there in any case. So the outcome of such an attempt stays unknown.
/// </para>
/// </summary>
internal sealed class RegionalWrites(GatewayServices core, PlannedRequests planned, RegionalReads reads, Rehoming rehoming)
{
    /// <summary>Test builds only: a range records the refusal of a write whose row is in another super region.</summary>
    public const string BugRecordsForeignKey = "domicile.records-foreign-key";

    /// <summary>Writes a row.</summary>
    /// <param name="scope">The state of the request.</param>
    /// <param name="table">A table that is regional by row.</param>
    /// <param name="write">The write.</param>
    /// <param name="name">The request's id and body hash.</param>
    /// <param name="isNamed">The request has an idempotency key.</param>
    public async Task<GeoResult<WriteResult>> WriteAsync(
        RequestState scope, TableDescriptor table, RowWrite write, RequestName name, bool isNamed)
    {
        var regions = RowLayout.Of(table).Regions!;
        var origin = (core.Host.Self.Region, scope.Options.Region);
        if (SingleRegionFastPath.TryPlan(table, write, name.Id.AsSpan(), origin, isNamed, out var first) is { } invalid)
        {
            return scope.Fail<WriteResult>(invalid);
        }

        var (mapped, place, isOnlyPlace, isTried) = first;
        var there = mapped.Write with { Key = regions.In(place, mapped.Write.Key) };

        // In another region this attempt costs a round trip, which is wasted when the row is new.
        if (isTried && (isOnlyPlace || place.Region == core.Host.Self.Region
            || !await reads.WasAbsentAsync(scope, table, mapped.Key, there.Key)))
        {
            var bringsRow = mapped.Home is not null && there.Kind == WriteKind.Put && there.Precondition == Precondition.None;
            var hidesKey = !isOnlyPlace && !isNamed && !bringsRow && Domicile.ExcludesAny(core, table, place)
                && !PlantedBug.Is(BugRecordsForeignKey);
            var operation = Operation(table, there, name, isNamed, mustBeThere: !isOnlyPlace, isGuard: isNamed || hidesKey);
            var end = await core.AskAsync(scope, there.Key, operation);
            if (isNamed && end.Outcome is RangeOutcome.Written { Replayed: true } or RangeOutcome.Claimed
                && await planned.AnswerFromOutcomeAsync(scope, AsPlanned(table, write, mapped), end) is { } earlier)
            {
                return earlier.ToResult(scope, table, mapped.Key);
            }

            if (IsSettled(end) || (isOnlyPlace && end.Outcome is not RangeOutcome.Claimed))
            {
                return RowWrites.Answer(scope, table, mapped.Key, there, end);
            }

            if (hidesKey && end.IsOpen)
            {
                return scope.Fail<WriteResult>(RequestState.UnknownOutcome);
            }

            scope.HasOpenWrite |= isNamed && end.IsOpen;
            if (!isNamed && await WriteWhereSeenAsync(scope, mapped, new(table, mapped.Key, mapped.Write.Key), there.Key) is { } followed)
            {
                return followed;
            }

            if (end.Error is { } lost)
            {
                return scope.Fail<WriteResult>(lost);
            }
        }

        var answer = await planned.RunAsync(scope, AsPlanned(table, write, mapped), isNamed ? name : null);
        if (answer.Written is [{ Before: var before, Row: { Value: not null } row }] && before > HlcTimestamp.Zero)
        {
            rehoming.Note(table, mapped.Key, row with { Version = answer.Result!.CommitTimestamp }, before);
        }

        return answer.ToResult(scope, table, mapped.Key);
    }

    private static PlannedRequest AsPlanned(TableDescriptor table, RowWrite write, RegionalWrite mapped) =>
        PlannedRequest.Of(write, StepWrite.Of(table, mapped));

    // The row is not where it was expected. Replicas in this region know where it was a moment ago; this hint needs no wide-area hop.
    private async Task<GeoResult<WriteResult>?> WriteWhereSeenAsync(RequestState scope, RegionalWrite write, RowLocations row, Key notThere)
    {
        if (write.Home is not null || (await reads.FindRecentPlacesAsync(scope, [row]))[0] is not { } seen || seen == notThere)
        {
            return null;
        }

        var operation = Operation(
            row.Table, write.Write with { Key = seen }, RowWrites.Unnamed(core), isNamed: false, mustBeThere: true, isGuard: false);
        var end = await core.AskAsync(scope, seen, operation);
        if (!IsSettled(end))
        {
            return end.Error is { } lost ? scope.Fail<WriteResult>(lost) : null;
        }

        if (end.Outcome is RangeOutcome.Written { Checked: [var before] } written && write.Write.Kind != WriteKind.Delete)
        {
            rehoming.Note(row.Table, row.Key, new(seen, written.Version, null), before.Version);
        }

        return RowWrites.Answer(scope, row.Table, row.Key, write.Write with { Key = seen }, end);
    }

    // The failure of a guard is not recorded.
    private static RangeOperation.Write Operation(
        TableDescriptor table, KeyWrite write, RequestName name, bool isNamed, bool mustBeThere, bool isGuard) =>
        new([write], name.Id, name.BodyHash, name.RetainMs, isNamed)
        {
            Checks = mustBeThere ? [new(write.Key, GuardOf(table, write), null, false)] : [],
            ChecksAreGuards = mustBeThere && isGuard,
            Expiry = RowLayout.Of(table).Expiry,
        };

    // The range must not refuse a version that the row had before it was rehomed.
    private static Precondition GuardOf(TableDescriptor table, KeyWrite write) => RehomedVersions.Concerns(table, write.Precondition)
        ? Precondition.Exists with { IfMatch = write.Precondition.IfMatch }
        : Precondition.Exists;

    // The answer is not final if the row is not there, if an attempt over several ranges has claimed the request, or if the range cannot be
    // reached: the row may be in another region.
    private static bool IsSettled(CallEnd end) =>
        end.Outcome is not (RangeOutcome.Refused { Reason: RefusalReason.Check } or RangeOutcome.Claimed)
        && end.Error is not { Kind: GeoErrorKind.QuorumUnavailable or GeoErrorKind.RegionUnavailable };
}
