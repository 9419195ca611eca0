namespace OrleansGeo.Localities;

/// <summary>
/// Applies writes that do not come from a plan of SQL, one after the other, each after its BEFORE triggers. The caller then enforces the
/// foreign keys, and fires the AFTER triggers. It must undo the writes after a fault.
/// </summary>
/// <param name="keys">Applies and places a write.</param>
/// <param name="scope">The state of the request.</param>
/// <param name="transaction">The transaction.</param>
/// <param name="triggers">Fires the triggers.</param>
/// <param name="caller">The region of new rows that name none.</param>
internal sealed class TriggeredWriter(KeySteps keys, RequestState scope, TransactionState transaction, ITriggerRun triggers, string caller)
{
    /// <summary>Test builds only: a request that fires triggers leaves no record, so its repetition fires them again.</summary>
    public const string BugFiresTwice = "triggers.fire-twice";

    // The statements of a trigger enforce the foreign keys of all unchecked writes. So those of this writer wait here.
    private ImmutableList<UncheckedWrite> _unchecked = [];

    public static bool IsNeededFor(StepWrite[] writes) =>
        Array.Exists(writes, static one => one.Row.Table.HasTriggersFor(one.Write.Kind));

    /// <summary>Applies the writes of a client.</summary>
    public async Task<ForeignKeyFault?> WriteAsync(IEnumerable<(StepWrite Step, RowWrite Given)> writes)
    {
        var changes = new List<TableEvent>();
        foreach (var (position, (step, given)) in writes.Index())
        {
            var before = transaction.Writes;
            var (stored, error) = await keys.Writer.SeeAsync(scope, transaction, step.Row);
            changes.Add(ChangeOf(step.Row.Table, given, exists: stored is not null));
            if ((TriggerErrors.FaultOf(error ?? await triggers.BeginAsync(changes[^1]), position)
                ?? await WriteAsync(changes[^1], [step], stored, before, position)) is { } fault)
            {
                return fault;
            }
        }

        return await EndAsync(changes, cause: 0);
    }

    /// <summary>Applies the action of a foreign key. As in PostgreSQL, it counts as a statement also if it has no children.</summary>
    public async Task<ForeignKeyFault?> ActAsync(ForeignKey key, LostParent[] parents, StepWrite[] writes)
    {
        var (before, inserts) = (transaction.Writes, writes.ToLookup(static one => one.Replaces));
        var changes = parents.Select(parent => key.ChangeOfChildren(isParentDeleted: parent.Next is null)!)
            .DistinctBy(static one => one.Kind).ToList();
        foreach (var change in changes)
        {
            if (TriggerErrors.FaultOf(await triggers.BeginAsync(change), parents[0].Cause) is { } fault)
            {
                return fault;
            }
        }

        foreach (var step in writes.Where(static one => one.Replaces is null).OrderBy(static one => one.Cause))
        {
            StepWrite[] steps = [step, .. inserts[step.Row.Name]];
            var kind = steps[^1].Write.Kind == WriteKind.Delete ? TriggerEvent.Delete : TriggerEvent.Update;
            var change = changes.Find(one => one.Kind == kind)!;
            var (stored, error) = await keys.Writer.SeeAsync(scope, transaction, step.Row);
            if ((TriggerErrors.FaultOf(error, step.Cause!.Value) ?? await WriteAsync(change, steps, stored, before, step.Cause.Value))
                is { } fault)
            {
                return fault is { Cause: { } cause, Error.Code: not TriggerErrors.Code }
                    ? ForeignKeyFault.Of(key, fault.Error, cause)
                    : fault;
            }
        }

        return await EndAsync(changes, parents[0].Cause);
    }

    /// <summary>Fires the AFTER triggers for the writes of a client, whose answer must show each row that it has written.</summary>
    public async Task<ForeignKeyFault?> FinishAsync(StepWrite[] writes)
    {
        var written = Array.FindAll(writes, one => FindWritten(one.Row) is not null);
        var error = await triggers.FinishAsync();
        if (error is null && Array.Find(written, one => FindWritten(one.Row) is null) is { } lost)
        {
            error = TriggerErrors.Unsupported(lost.Row.Table, "deletes the written row");
        }

        return TriggerErrors.FaultOf(error, cause: 0);
    }

    private static TableEvent ChangeOf(TableDescriptor table, RowWrite write, bool exists) => write.Kind switch
    {
        WriteKind.Delete => new(table, TriggerEvent.Delete, []),
        WriteKind.Put when exists => new(table, TriggerEvent.Update, [.. RowLayout.Of(table).ValuePositions]),
        WriteKind.Put or WriteKind.Insert => new(table, TriggerEvent.Insert, []),
        WriteKind.Upsert when !exists => new(table, TriggerEvent.Insert, []),
        _ => new(table, TriggerEvent.Update, [.. write.GivenValues().Select(value => table.IndexOf(value.Key))]),
    };

    private static Datum[]? Decode(RowLocations row, FoundValue? stored) =>
        stored is null ? null : RowLayout.Of(row.Table).Decode(row.Key.AsSpan(), stored.Key, stored.Value);

    // The answer of a request names its key, and an action must leave no orphan. So triggers must keep these values.
    private static GeoError? Remap(TableEvent change, Datum[]? old, Datum[] proposed, Datum[] next, ref StepWrite step)
    {
        var layout = RowLayout.Of(change.Table);
        if (layout.KeyPositions.Concat(step.Cause is null ? [] : change.Columns).Any(position => next[position] != proposed[position]))
        {
            return TriggerErrors.Unsupported(change.Table, "changes a key of the written row");
        }

        var kind = step.Write.Kind == WriteKind.Insert ? WriteKind.Insert : WriteKind.Put;
        var namesRegion = layout.Regions is { Position: var region } && (kind == WriteKind.Insert || next[region] != old?[region]);
        if (StepWrite.TryMapRow(layout, kind, next, namesRegion, out var mapped) is { } invalid)
        {
            return TriggerErrors.Of(invalid);
        }

        step = step with { Write = mapped.Write with { Precondition = step.Write.Precondition }, Regional = mapped.Regional };
        return null;
    }

    private async Task<ForeignKeyFault?> EndAsync(List<TableEvent> changes, int cause)
    {
        GeoError? error = null;
        foreach (var same in changes.GroupBy(static one => (one.Table.Id, one.Kind)))
        {
            var columns = same.SelectMany(static one => one.Columns).Distinct();
            error ??= await triggers.NoteEndAsync(same.First() with { Columns = [.. columns] }, cause);
        }

        transaction.Writes = transaction.Writes.With(_unchecked);
        return TriggerErrors.FaultOf(error, cause);
    }

    private FoundValue? FindWritten(RowLocations row) =>
        row.Places.Select(place => new FoundValue(place, HlcTimestamp.Zero, transaction.Writes.Find(place)?.Value))
            .FirstOrDefault(static one => one.Value is not null);

    // The change of a key has two steps: a deletion and an insert.
    private async Task<ForeignKeyFault?> WriteAsync(TableEvent change, StepWrite[] steps, FoundValue? stored, WriteBuffer before, int cause)
    {
        // Replicas of this node answer at once. Without a pause, all rows would be one piece of work.
        await Task.Yield();
        var error = await FireBeforeAsync(change, steps, stored);
        if (error is null && steps[0].Row.Places.Any(place => !ReferenceEquals(before.Find(place), transaction.Writes.Find(place))))
        {
            error = TriggerErrors.ChangedTwice(change.Table);
        }

        WriteFault? fault;
        if (error is null)
        {
            fault = await keys.Writer.WriteAsync(scope, transaction, steps, caller);
        }
        else
        {
            fault = new(error);
        }

        if (fault is not null)
        {
            return fault.Refusal is { } refusal ? new(RowWrites.Refusal(change.Table, refusal), cause)
                : TriggerErrors.FaultOf(fault.Error, cause);
        }

        // AFTER triggers must see the final region. The parent may still come with a later write.
        if (await keys.Following.PlaceEarlyAsync(scope, transaction) is { } unplaced)
        {
            return unplaced.Cause is null ? unplaced : unplaced with { Cause = cause };
        }

        _unchecked = _unchecked.AddRange(transaction.Writes.Unchecked.Select(one => one with { Cause = cause }));
        transaction.Writes = transaction.Writes.With([]);
        var (old, next) = (Decode(steps[0].Row, stored), Decode(steps[^1].Row, FindWritten(steps[^1].Row)));
        error = transaction.Limits.Check(transaction.Writes) ?? await triggers.NoteRowAsync(change, old, next, cause);
        return TriggerErrors.FaultOf(error, cause);
    }

    // Replaces the last step if the triggers change its row. It fires none for a write that the writer must refuse.
    private async Task<GeoError?> FireBeforeAsync(TableEvent change, StepWrite[] steps, FoundValue? stored)
    {
        var last = steps[^1];
        if (WriteRules.Refuses(steps[0].Write with { Precondition = Precondition.None }, stored is not null, HlcTimestamp.Zero) is not null
            || WriteRules.Result(last.Write, stored?.Value, RowLimit.BytesMax) is not (var value, null))
        {
            return null;
        }

        var (old, proposed) = (Decode(steps[0].Row, stored), value is null ? null : Propose(last, value, stored));
        Datum[]? next = proposed is null ? null : [.. proposed];
        var (isSkipped, error) = await triggers.FireBeforeAsync(change, old, next);
        if (error is not null || isSkipped)
        {
            return error ?? TriggerErrors.Unsupported(change.Table, "skips the row");
        }

        if (next is not null && RowLayout.Of(change.Table).Constraints.Calling is { } rules)
        {
            RowViolation? violation = null;
            error = await triggers.EvaluateAsync(rows: 1, async sql => violation = await rules.CompleteAsync(next, sql));
            if ((error ?? violation?.ToError(change.Table)) is { } refused)
            {
                return refused;
            }
        }

        return next is null || RowReferences.AreSpelledAlike(next, proposed!) ? null : Remap(change, old, proposed!, next, ref steps[^1]);
    }

    private Datum[]? Propose(StepWrite step, byte[]? value, FoundValue? stored)
    {
        // This rounds sums. A violation counts only if the triggers leave it.
        RowLayout.Of(step.Row.Table).Constraints.TestResult(step.Row.Key, step.Write, ref value);
        return Decode(step.Row, new(step.RegionPlace(value!) ?? stored?.Key ?? step.NewPlace(caller), HlcTimestamp.Zero, value));
    }
}
