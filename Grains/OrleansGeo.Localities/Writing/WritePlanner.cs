using OrleansGeo.Expressions;

namespace OrleansGeo.Localities;

/// <summary>An index entry, or a place of a new row, on which some writes depend.</summary>
/// <param name="Key">Its stored key.</param>
/// <param name="Table">Its table.</param>
/// <param name="Row">The key of the row that needs it.</param>
/// <param name="MayBeAssumed">It must be absent, and it is written. So the commit can find out instead of a read.</param>
internal readonly record struct NeededEntry(Key Key, TableDescriptor Table, ImmutableArray<Datum> Row, bool MayBeAssumed)
{
    /// <summary>True if it is the place of a new key or unique value in another region, and so must stay absent.</summary>
    public bool IsElsewhere { get; init; }

    /// <summary>True if it is one of the places of a given value that <see cref="ShownUuids"/> concern.</summary>
    public bool IsUuid { get; init; }
}

/// <summary>
/// Turns the writes of one step into the stored rows and index entries of a transaction. Every rule that needs the stored row is here, for
/// all requests and statements: preconditions, constraints, regions, indexes, and the writes that foreign keys must follow. Pure.
/// <para>
/// The caller reads. It passes the rows to <see cref="ApplyRows"/>, and then the <see cref="NeededEntries"/> to <see cref="ApplyEntries"/>.
/// It must add both to the reads of the transaction, and must undo the step after a fault.
/// </para>
/// </summary>
/// <param name="transaction">The transaction.</param>
/// <param name="writes">The writes, in order; a row may be written again.</param>
internal sealed class WritePlanner(TransactionState transaction, StepWrite[] writes)
{
    private IndexChanges? _entries;
    private List<(int Position, Key Target)>? _newRows;

    /// <summary>True if there are <see cref="PlacesOfNewRows"/>.</summary>
    public bool AddsRowsToRegions => _newRows is not null;

    /// <summary>True if <see cref="ApplyEntries"/> has work to do.</summary>
    public bool ChangesEntries => _entries is { } entries && (entries.Writes.Count > 0 || !entries.Incomplete.IsEmpty);

    /// <summary>True if the new entries alone exceed a log entry. The step must be refused, and its entries are incomplete.</summary>
    public bool AreEntriesTooLarge => _entries is { IsTooLarge: true };

    /// <summary>The fault of an index entry that does not depend on what is stored; null without one.</summary>
    public WriteFault? EntryFault => _entries switch
    {
        { Refusal: { } refusal } => WriteFault.Of(writes[refusal.Position].Row.Table, refusal),
        { Failure: var (position, violation) } => FaultOf(position, violation, HlcTimestamp.Zero),
        _ => null,
    };

    /// <summary>
    /// The entries that show whether unique values are free. Those that change in a scanned span are needed too, so that the commit checks
    /// each with its write.
    /// </summary>
    public IEnumerable<NeededEntry> NeededEntries()
    {
        if (_entries is null)
        {
            yield break;
        }

        foreach (var check in _entries.UniquenessChecks().Where(check => !IsRandom(check) && !transaction.Writes.ContainsKey(check.Entry)))
        {
            yield return new(check.Entry, check.Table, check.Row, check.IsWritten)
            {
                IsElsewhere = !check.IsWritten,
                IsUuid = ShownUuids.Concern(RowLayout.Of(check.Table), check.Index)
                    && !writes[check.Position].HasRandomValueIn(check.Index),
            };
        }

        foreach (var (entry, left) in _entries.Writes.Where(one => transaction.Reads.Spans.Contains(one.Key)))
        {
            yield return new(entry, left.Table, left.Row, MayBeAssumed: false);
        }

        foreach (var entry in _entries.Incomplete.Needed.Where(one => !transaction.Writes.ContainsKey(one.Key)))
        {
            yield return entry;
        }
    }

    /// <summary>Returns the places of the new rows whose keys other regions may have.</summary>
    public IEnumerable<NeededEntry> PlacesOfNewRows() =>
        from added in _newRows ?? []
        let row = writes[added.Position].Row
        let layout = RowLayout.Of(row.Table)
        from place in row.Places
        select new NeededEntry(place, row.Table, row.Key, MayBeAssumed: false)
        {
            IsElsewhere = place != added.Target,
            IsUuid = ShownUuids.Concern(layout, layout.KeyPositions),
        };

    /// <summary>Returns null, or the fault of an insert whose key is taken in a place that <see cref="ApplyRows"/> has not got.</summary>
    public WriteFault? CheckNewRows(IReadOnlyDictionary<Key, FoundValue> found)
    {
        foreach (var (position, _) in _newRows ?? [])
        {
            if (writes[position].Row.FoundIn(found) is { } taken)
            {
                return WriteFault.Of(writes[position].Row.Table, new(position, RefusalReason.Exists, taken.Version));
            }
        }

        return null;
    }

    /// <summary>Returns the rows whose new unique values other regions may have, for each index.</summary>
    public (RowIndex Index, RowLocations[] Rows)[] RowsWithNewValues() =>
    [
        .. (_entries?.UniquenessChecks() ?? []).Where(check => !check.IsWritten && !IsRandom(check))
            .GroupBy(static check => check.Index, static check => check.Position)
            .Select(same => (same.Key, same.Distinct().Select(position => writes[position].Row).ToArray())),
    ];

    /// <summary>Notes that no other region can have the new values of an index.</summary>
    public void CheckOnlyNearby(RowIndex index) => _entries!.CheckOnlyNearby(index);

    /// <summary>Applies the writes to the rows that the transaction sees. Returns null, or the fault of the first refused one.</summary>
    /// <param name="found">The rows as they are stored. A row that is missing here counts as absent.</param>
    /// <param name="caller">The region of new rows that name none.</param>
    public WriteFault? ApplyRows(IReadOnlyDictionary<Key, FoundValue> found, string caller)
    {
        var before = transaction.Writes;
        for (var position = 0; position < writes.Length; position++)
        {
            if (ApplyRow(position, found, caller) is { } fault)
            {
                return fault;
            }
        }

        UncheckedWrite.Note(transaction, before, found, writes);
        foreach (var write in writes)
        {
            foreach (var place in write.Row.Places)
            {
                transaction.Reads.Statement?.NoteWritten(place);
            }
        }

        if (Array.Exists(writes, static write => !write.Row.Table.Spec.Indexes.IsEmpty))
        {
            FindEntryChanges(before, found);
        }

        return _entries?.Failure is null ? null : EntryFault;
    }

    /// <summary>Deletes rows as they were read, in place of <see cref="ApplyRows"/>. No such deletion is refused.</summary>
    /// <param name="rows">The stored rows. The transaction must not have written them.</param>
    /// <param name="isHidden">They are expired rows in the way of a write, so users are not told about them.</param>
    public void RemoveRows(IEnumerable<(TableDescriptor Table, FoundValue Stored)> rows, bool isHidden)
    {
        _entries = new();
        foreach (var (position, (table, stored)) in rows.Index())
        {
            var (layout, key) = (RowLayout.Of(table), RowMapper.KeyOf(stored.Key));
            var all = transaction.Writes.With(stored.Key, new(table, key, null, transaction.Writes.NextOrder) { IsExpired = isHidden });
            if (!layout.References.IsEmpty)
            {
                var row = new RowLocations(table, key, layout.Regions?.NameOf(stored.Key) ?? stored.Key);
                all = all.With(all.Unchecked.Add(UncheckedWrite.Of(row, stored, position)));
            }

            transaction.Writes = all;
            _entries.Add(position, (table, key), stored.Key, stored.Value, null);
        }
    }

    /// <summary>
    /// Finds the entries of rows that the transaction has written before they had their indexes, in place of <see cref="ApplyRows"/>.
    /// </summary>
    public void AddRowsToIndexes()
    {
        _entries = new();
        foreach (var (position, (row, write, _)) in writes.Index())
        {
            _entries.Add(position, (row.Table, row.Key), write.Key, null, write.Value.ToArray());
        }
    }

    /// <summary>Writes the index entries. Returns null, or the fault of a write whose unique values another row has.</summary>
    /// <param name="found">The <see cref="NeededEntries"/> as they are stored. An entry that is missing here counts as absent.</param>
    public WriteFault? ApplyEntries(IReadOnlyDictionary<Key, FoundValue> found)
    {
        if (_entries is null)
        {
            return null;
        }

        var incomplete = _entries.Incomplete.Needed.Select(static one => one.Key).Distinct().ToDictionary(static place => place, Seen);
        if (_entries.Settle(incomplete) is var (refusal, table))
        {
            return WriteFault.Of(table, refusal);
        }

        foreach (var check in _entries.UniquenessChecks())
        {
            if (IsRandom(check))
            {
                (writes[check.Position].IsShown ? null : transaction.RandomKeys)?.Add(check.Entry, check.Table, check.Row);
            }
            else if (Seen(check.Entry) is { Value: not null } other)
            {
                var taken = new RangeOutcome.Refused(check.Position, RefusalReason.NotUnique, other.Version);
                return WriteFault.Of(check.Table, taken with { Index = check.Index.State.Id });
            }
        }

        foreach (var (entry, left) in _entries.Writes)
        {
            var isNew = transaction.Writes.Find(entry)?.IsNewEntry ?? left.IsNew;
            transaction.Writes = transaction.Writes.With(
                entry, new(left.Table, left.Row, left.Value, transaction.Writes.NextOrder) { IsEntry = true, IsNewEntry = isNew });
            transaction.Reads.Statement?.NoteWritten(entry);
        }

        return null;

        FoundValue Seen(Key entry) => transaction.Writes.Seen(found.GetValueOrDefault(entry) ?? new(entry, HlcTimestamp.Zero, null));
    }

    private WriteFault? ApplyRow(int position, IReadOnlyDictionary<Key, FoundValue> found, string caller)
    {
        var step = writes[position];
        var (row, write, _) = step;
        var here = TransactionRowLocator.Seen(transaction, row, found);
        var place = here?.Key ?? step.NewPlace(caller);
        var version = transaction.Reads.Rows.GetValueOrDefault(place) is { IsExpired: false } read ? read.Version : HlcTimestamp.Zero;
        var (after, reason) = (default(byte[]), WriteRules.Refuses(write, here is not null, version));
        if (reason is null)
        {
            (after, reason) = WriteRules.Result(write, here?.Value, RowLimit.BytesMax);
        }

        if (reason is not null)
        {
            return WriteFault.Of(row.Table, new(position, reason.Value, version));
        }

        if (RowLayout.Of(row.Table).Constraints.TestResult(row.Key, write, ref after) is { } violation)
        {
            return FaultOf(position, violation, version);
        }

        var (all, own) = (transaction.Writes, transaction.Writes.Find(place));

        // In a transaction that SQL has not begun, every write of SQL comes from a trigger.
        var isIndirect = step.Cause is not null || (step.Position is not null && !transaction.NamesWriters);
        var keepsStamp = step.FollowsParent && own is not { KeepsStamp: false };
        if (keepsStamp)
        {
            after = FollowerMove.KeepStamp(after, here!.Value!, version);
        }

        var written = new WrittenRow(row.Table, row.Key, after, own?.Order ?? all.NextOrder)
        {
            IsCascaded = isIndirect && own is not { IsCascaded: false },
            KeepsStamp = keepsStamp,
        };
        var target = after is null ? place : step.RegionPlace(after) ?? place;
        if (after is not null && target != here?.Key && KeyBlock.AreUsedBy(RowLayout.Of(row.Table)))
        {
            transaction.KeyBlocks.NoteArrival(row, target, here?.Key);
        }

        if (here is null && step is { Row.HasSeveralPlaces: true, IsNewEverywhere: false } && !row.Places.Any(all.ContainsKey))
        {
            (_newRows ??= []).Add((position, target));
        }

        all = all.With(target, written);
        transaction.Writes = target == place || here is null ? all
            : all.With(place, written with { Value = null, Order = all.NextOrder, HasMovedAway = true });
        return null;
    }

    private WriteFault FaultOf(int position, RowViolation violation, HlcTimestamp version) =>
        new(TransactionRefusals.Write(position, violation.ToError(writes[position].Row.Table)), violation.ToRefusal(position, version));

    // A step may write a row more than once, and the last write counts. Of two writes with the same unique value, the later is refused.
    private void FindEntryChanges(WriteBuffer before, IReadOnlyDictionary<Key, FoundValue> found)
    {
        var last = new Dictionary<Key, int>(writes.Length);
        foreach (var (position, write) in writes.Index())
        {
            last[write.Row.Name] = position;
        }

        _entries = new();
        foreach (var (position, write) in writes.Index().Where(one => last[one.Item.Row.Name] == one.Index))
        {
            foreach (var place in write.Row.Places)
            {
                var earlier = before.Find(place);
                if (transaction.Writes.Find(place) is { } row && !ReferenceEquals(row, earlier))
                {
                    var old = earlier is not null ? earlier.Value : found.GetValueOrDefault(place)?.Value;
                    _entries.Add(position, (row.Table, row.Key), place, old, row.Value);
                }
            }
        }
    }

    // No other region has a new random value.
    private bool IsRandom(UniquenessCheck check) => !check.IsWritten && writes[check.Position].HasRandomValueIn(check.Index);
}
