using OrleansGeo.Transactions;

namespace OrleansGeo.Localities;

/// <summary>
/// Lets a precondition on the version of a row hold after <see cref="Rehoming"/> has moved the row. The move makes a new version, but no
/// client has changed the row. Each move is recorded as a request whose id follows from the version that it moved. So it is told apart from
/// a client's change of the region, for as long as outcomes of requests are kept.
/// </summary>
internal sealed class RehomedVersions(GatewayServices core, RowReads rows)
{
    /// <summary>Test builds only: a move to the region that uses a row counts as a change of the row.</summary>
    public const string BugMoveIsChange = "rehome.move-is-change";

    /// <summary>True if a precondition may name a version that a row had before it was rehomed.</summary>
    public static bool Concerns(TableDescriptor table, Precondition precondition) => !precondition.IfMatch.IsEmpty
        && table.Spec.Locality is TableLocality.RegionalByRow { Rehome: not RehomePolicy.Never } && !PlantedBug.Is(BugMoveIsChange);

    /// <summary>Returns the name of the request that moves a row as it was read; null if it has left the stored key meanwhile.</summary>
    public static RequestName? NameOfMove(RowLocations row, Key from, IReadOnlyDictionary<Key, FoundValue> found) =>
        row.FoundIn(found) is { } here && here.Key == from ? NameOf(row.Name, here.Version) : null;

    /// <summary>Adds the stored version to a precondition, if only moves have led to it from a version that is accepted.</summary>
    /// <param name="scope">The state of the request.</param>
    /// <param name="row">The row.</param>
    /// <param name="here">The stored row; null if there is none.</param>
    /// <param name="precondition">The precondition of the client.</param>
    public async Task<(Precondition Precondition, GeoError? Error)> ExtendAsync(
        RequestState scope, RowLocations row, FoundValue? here, Precondition precondition)
    {
        if (here is null || !Concerns(row.Table, precondition))
        {
            return (precondition, null);
        }

        var (earlier, oldest) = (here, precondition.IfMatch.Min());
        while (earlier?.Version > oldest && !precondition.IfMatch.Contains(earlier.Version))
        {
            (earlier, var error) = await FindMovedAsync(scope, row, earlier!);
            if (error is not null)
            {
                return (precondition, error);
            }
        }

        var isMoved = earlier is not null && earlier.Version != here.Version && precondition.IfMatch.Contains(earlier.Version);
        return (isMoved ? precondition with { IfMatch = precondition.IfMatch.Add(here.Version) } : precondition, null);
    }

    /// <summary>Does the same for the preconditions of some writes, given their stored rows.</summary>
    public async ValueTask<(StepWrite[] Writes, GeoError? Error)> ExtendAsync(
        RequestState scope, StepWrite[] writes, IReadOnlyDictionary<Key, FoundValue> found)
    {
        var (extended, error) = (writes.ToArray(), default(GeoError));
        for (var i = 0; i < writes.Length && error is null; i++)
        {
            var (row, write, _) = writes[i];
            if (Concerns(row.Table, write.Precondition))
            {
                (var precondition, error) = await ExtendAsync(scope, row, row.FoundIn(found), write.Precondition);
                extended[i] = writes[i] with { Write = write with { Precondition = precondition } };
            }
        }

        return (extended, error);
    }

    private static RequestName NameOf(Key row, HlcTimestamp version)
    {
        var text = new CodecWriter();
        text.WriteString("rehome");
        text.WriteKey(row);
        text.WriteTimestamp(version);
        var id = RequestIds.Hash(text.Written);
        return IdempotencyTable.NameOf(id, id);
    }

    // Returns the version from which a move has made another one; null if a client has written that.
    private async Task<(FoundValue? Moved, GeoError? Error)> FindMovedAsync(RequestState scope, RowLocations row, FoundValue after)
    {
        // Most rows were in the same partition before, and then no other region has to be asked.
        var pin = new FixedReadTimestamp(after.Version.Previous, LocalOnly: false, "strong", 0, core.Host.Clock.WallMillis);
        var (found, failed) = await rows.ReadPinnedAsync(scope, [after.Key], pin);
        if (found is not null && found[after.Key].Value is null)
        {
            (found, failed) = await rows.ReadPinnedAsync(scope, [.. row.Places], pin);
        }

        if (found is null || row.FoundIn(found) is not { } before || before.Key == after.Key)
        {
            return (null, found is not null || failed.Outcome is RangeOutcome.TooOld ? null : ErrorOf(failed));
        }

        var end = await core.AskAsync(scope, after.Key, IdempotencyLookup.FindRecord(after.Key, NameOf(row.Name, before.Version)));
        return end.Outcome switch
        {
            RangeOutcome.Written move => (move.Version == after.Version ? before : null, null),
            RangeOutcome.Refused => (null, null),
            _ => (null, ErrorOf(end)),
        };
    }

    // The lookup is a write that changes nothing, so its outcome does not matter.
    private static GeoError ErrorOf(CallEnd end) => end.Error is { Kind: not GeoErrorKind.OutcomeUnknown } error ? error
        : GatewayServices.Deadline("it was not found out in time whether the row has only moved; nothing was written");
}
