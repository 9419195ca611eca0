using OrleansGeo.Transactions;

namespace OrleansGeo.Localities;

/// <summary>
/// The decision about a <see cref="PlannedRequest"/> from the rows that were read: a refusal, or a transaction. Its commit requires that a
/// row that was found still has the same version, and that a row that was not found is still in no partition. Pure.
/// </summary>
internal sealed class RequestPlan
{
    /// <summary>Test builds only: a new row is written without checking other regions.</summary>
    public const string BugNotUnique = "partitions.not-unique";

    private readonly IReadOnlyDictionary<Key, FoundValue> _found;
    private readonly RequestOrigin _origin;
    private NeededEntry[] _needed = [];

    /// <summary>Decides.</summary>
    /// <param name="request">The request.</param>
    /// <param name="found">The rows and index entries that were read, by stored key.</param>
    /// <param name="origin">The inputs of the request besides its content.</param>
    public RequestPlan(PlannedRequest request, IReadOnlyDictionary<Key, FoundValue> found, RequestOrigin origin)
    {
        (Request, _found, _origin) = (request, found, origin);
        Transaction = new(request.Tables.First().Database, TransactionLimits.OfStatements);
        Refusal = FindFailedCondition() ?? ApplyWrites();
    }

    public PlannedRequest Request { get; }

    public GuardedTransaction Transaction { get; }

    /// <summary>The reason to refuse the request, with the position in the request; null without one.</summary>
    public RangeOutcome.Refused? Refusal { get; }

    /// <summary>The stored keys of the request's rows before and after the writes. No other region has to be asked for them.</summary>
    public IEnumerable<Key> StoredKeys => Request.Rows.SelectMany(static row => row.Places).Where(Transaction.State.Reads.Rows.ContainsKey);

    /// <summary>The places of its new unique values that <see cref="ShownUuids"/> concern.</summary>
    public IEnumerable<Key> GivenUuids => _needed.Where(entry => entry.IsUuid && Refusal is null).Select(static entry => entry.Key);

    /// <summary>
    /// Returns the index entries that must still be read, with the other keys that are not written, so that all are valid at one moment.
    /// The first attempt leaves out the entries that its writes check. Later ones read them too, to find out what has prevented it.
    /// </summary>
    public IEnumerable<Key> EntriesToRead(bool isFirst)
    {
        var unknown = _needed.Where(entry => !(isFirst && entry.MayBeAssumed) && !_found.ContainsKey(entry.Key));
        var unwritten = Transaction.State.Reads.Rows.Keys.Where(key => key != _origin.Anchor && !Transaction.State.Writes.ContainsKey(key));
        return Refusal is null && unknown.Any() ? unknown.Select(static entry => entry.Key).Union(unwritten.Order()) : [];
    }

    /// <summary>
    /// Returns the rows that the ranges can decide about when they write, because it is enough that they are still in their places. This
    /// does not hold for a row that can expire, because another write may change when it does.
    /// </summary>
    public Dictionary<Key, RowLocations> FindRowsForRanges()
    {
        var planned = Request.Writes.Where(one => one.Step.Regional is { DependsOnRow: true }
            || RowLayout.Of(one.Step.Row.Table).DependsOnStoredRow(one.Given)).Select(static one => one.Step.Row.Name).ToHashSet();
        return Request.Rows
            .Where(row => !planned.Contains(row.Name) && row.Table.Spec.Expiry is null && row.FoundIn(_found) is { } here
                && !row.Places.Any(place => place != here.Key && Transaction.State.Writes.ContainsKey(place)))
            .ToDictionary(row => row.FoundIn(_found)!.Key);
    }

    /// <summary>Returns the commit. The anchor is its first key. Where an anchor gets no row, it is written as empty.</summary>
    /// <param name="anchor">The key beside which the record of the request is stored; null when it needs none.</param>
    /// <param name="forRanges">Rows of <see cref="FindRowsForRanges"/>, which may change again before they are written.</param>
    /// <param name="carried">See <see cref="WritePlan.Requests"/>.</param>
    public WritePlan ToCommit(
        Key? anchor, Dictionary<Key, RowLocations>? forRanges = null, IReadOnlyDictionary<Key, RequestName>? carried = null)
    {
        var (writes, checks) = (Transaction.Writes.ToList(), Transaction.Checks);
        if (forRanges is not null)
        {
            writes = writes.ConvertAll(write =>
                forRanges.TryGetValue(write.Key, out var row) ? Request.WriteTo(row)!.Write with { Key = write.Key } : write);
            checks = checks.SelectMany(check => forRanges.TryGetValue(check.Key, out var row) ? ConditionsOn(row) : [check]);
        }

        if (carried is not null)
        {
            writes.AddRange([.. carried.Keys.Except(writes.Select(static write => write.Key)).Order().Select(KeyWrite.Nothing)]);
        }

        if (anchor is { } first && writes[0].Key != first)
        {
            writes = [writes.Find(write => write.Key == first) ?? KeyWrite.Nothing(first), .. writes.Where(write => write.Key != first)];
        }

        return new([.. writes], [.. checks]) { Requests = carried };
    }

    /// <summary>Returns the answer after a commit that has left no row to the ranges.</summary>
    public PlannedAnswer AnswerAt(HlcTimestamp at) =>
        Request.AnswerAt(at, _found, _found, row => TransactionRowLocator.Seen(Transaction.State, row, _found));

    // The region is not stored in the row, it follows from the partition. Add it to a condition that compares it.
    private static KeyCheck WithRegion(KeyCheck check, RowLocations row, FoundValue? here)
    {
        if (here is null || check.Row is not { } comparison || RowLayout.Of(row.Table).Regions is not { IsInKey: false } regions)
        {
            return check;
        }

        var region = Datum.FromString(regions.PartitionOf(here.Key).Region);
        return check with { Row = comparison.WithDefault(row.Table.ColumnIds[regions.Position], region) };
    }

    private IEnumerable<KeyCheck> ConditionsOn(RowLocations row)
    {
        var here = row.FoundIn(_found)!;
        return Request.Conditions.Where(condition => condition.Row.Name == row.Name)
            .Select(condition => WithRegion(condition.Check, row, here) with { Key = here.Key })
            .Prepend(new(here.Key, Precondition.Exists, null, false));
    }

    private RangeOutcome.Refused? FindFailedCondition()
    {
        foreach (var (position, (row, check)) in Request.Conditions.Index())
        {
            var here = row.FoundIn(_found);
            var version = here?.Version ?? HlcTimestamp.Zero;
            if (!WriteRules.Holds(WithRegion(check, row, here), version, here?.Value))
            {
                return new(position, RefusalReason.Check, version);
            }
        }

        return null;
    }

    private RangeOutcome.Refused? ApplyWrites()
    {
        foreach (var row in Request.Rows)
        {
            if (row.FoundIn(_found) is { } here)
            {
                Transaction.Guard(here.Key, row.Table, row.Key, here);
            }
        }

        if (_origin.FiresTriggers)
        {
            GuardAbsentPlaces();
            Transaction.Triggered = [.. Request.Writes];
            return null;
        }

        var planner = new WritePlanner(Transaction.State, [.. Request.Writes.Select(one => _origin.Complete(one.Step, one.Given))]);
        var fault = planner.ApplyRows(_found, _origin.Home);
        if (fault is null && !planner.AreEntriesTooLarge)
        {
            GuardAbsentPlaces();
            var state = Transaction.State;
            var blocks = state.UsesKeyBlocks ? state.KeyBlocks : null;
            _needed = [.. planner.NeededEntries(), .. blocks?.NeededMarkers(state, _origin.Home) ?? []];
            fault = planner.EntryFault ?? Transaction.ApplyEntries(planner, _needed, _found);
            blocks?.Revoke(state, _origin.Home, _found);
        }

        var isTooLarge = planner.AreEntriesTooLarge || LogEntryLimit.IsExceeded(Transaction.State.Writes.Bytes);
        return fault?.Refusal ?? (isTooLarge ? new(0, RefusalReason.EntryTooLarge, HlcTimestamp.Zero) : null);
    }

    // A row that is in one partition is in no other, and a generated key is in none. Then only a place that is written must be checked.
    private void GuardAbsentPlaces()
    {
        foreach (var row in Request.Rows)
        {
            var isKnown = row.FoundIn(_found) is not null || (Request.WriteTo(row) is { Regional: var regional }
                && ((regional is { HasGeneratedKey: true } && _origin.GeneratesNewValues) || PlantedBug.Is(BugNotUnique)));
            foreach (var place in row.Places.Where(place => !isKnown || Transaction.State.Writes.ContainsKey(place)))
            {
                Transaction.Guard(place, row.Table, row.Key, null);
            }
        }
    }
}
