using OrleansGeo.Requests;
using OrleansGeo.Transactions;

namespace OrleansGeo.Localities;

/// <summary>
/// Executes one batch of an import: in runs where that is possible, and otherwise as single writes, which may go in groups.
/// <para>
/// The two ways keep different records, and a change of the table can change the way between two attempts. So rows are written one by one
/// only after the place of their run has recorded that it is declined. If a run was written there before, its record is the answer.
/// </para>
/// </summary>
internal sealed class RowImport(
    GatewayServices core, CatalogReader catalog, GroupedWrites groups, RowWrites singles, ImportRows request, string idempotencyKey)
{
    /// <summary>Test builds only: rows are written one by one without a look at the records of runs.</summary>
    public const string BugSkipsRecords = "runs.skips-records";

    // A row that is not decided has an error if its run has failed, and none if it is left to a single write.
    private readonly bool[] _isDecided = new bool[request.Writes.Length];
    private readonly bool[] _beginsCountedRun = new bool[request.Writes.Length];
    private readonly GeoError?[] _errors = new GeoError?[request.Writes.Length];
    private ImportRows _batch = null!;
    private SortedBatch _sorted = SortedBatch.Empty;
    private TableRecord _table = null!;
    private HlcTimestamp _version;
    private int _created;

    // True if an attempt has begun in a table that this one has replaced.
    private bool _hasBegunBefore;

    private TableDescriptor Table => _table.Info;

    // Index entries change in a transaction with their row. A table that was regional by row may have the records of this request anywhere.
    private bool TakesRuns => !NeedsTransactions(Table) && !Table.Earlier.Any(static earlier => IsByRow(earlier.Table));

    public async Task<GeoResult<ImportedRows>> RunAsync(RequestState scope)
    {
        if (await Upserts.RequireVersionAsync(core, scope, request.Writes) is { } tooNew)
        {
            return scope.Fail<ImportedRows>(tooNew);
        }

        var (table, error) = await catalog.TableAsync(scope, request.Table);
        var writes = request.Writes;
        if (table is not null)
        {
            (writes, error) = await core.Defaults.CompleteBatchAsync(scope, table.Info, writes);
        }

        if (error is not null)
        {
            return scope.Fail<ImportedRows>(error);
        }

        _batch = request with { Writes = writes };
        while (table is not null)
        {
            await WriteRunsAsync(scope, table);
            if (!await core.FollowSchemaAsync(scope, Array.Find(_errors, GatewayServices.IsOutdated)))
            {
                break;
            }

            table = (await catalog.TableAsync(scope, request.Table)).Table;
        }

        await WriteSinglesAsync(scope, await WriteGroupsAsync(scope));
        ImmutableArray<FailedWrite> failures =
            [.. _errors.Index().Where(static one => one.Item is not null).Select(static one => new FailedWrite(one.Index, one.Item!))];
        return scope.Ok(new ImportedRows(_errors.Length - failures.Length, _created, _version, failures));
    }

    private static bool IsByRow(TableDescriptor table) => table.Spec.Locality is TableLocality.RegionalByRow;

    private static bool NeedsTransactions(TableDescriptor table) =>
        IsByRow(table) || !table.Spec.Indexes.IsEmpty || !table.Spec.ForeignKeys.IsEmpty || table.HasTriggersFor(WriteKind.Put);

    private async Task WriteRunsAsync(RequestState scope, TableRecord table)
    {
        (_table, _hasBegunBefore) = (table, false);
        for (var position = 0; position < _errors.Length; position++)
        {
            _errors[position] = _isDecided[position] ? _errors[position] : null;
        }

        await SearchPredecessorsAsync(scope);
        var layout = !IsByRow(Table) ? Table
            : Table.Earlier.LastOrDefault(earlier => earlier.Table.Id == Table.Id && !IsByRow(earlier.Table))?.Table;
        if (layout is null || _hasBegunBefore || (!TakesRuns && PlantedBug.Is(BugSkipsRecords)))
        {
            return;
        }

        _sorted = await core.Host.RunBesideAsync(() => SortedBatch.Of(layout, request.Table.Database, _batch.Writes, idempotencyKey));
        await SortedRuns.SendAsync(scope, 0, _sorted.Rows.Length, SendFirstAsync);
    }

    // An attempt records its first run before it writes any row. So one question shows that a predecessor has nothing of the batch.
    private async Task SearchPredecessorsAsync(RequestState scope)
    {
        foreach (var former in TableSuccession.WithOutcomes(Table).Where(static former => !IsByRow(former)))
        {
            _sorted = await core.Host.RunBesideAsync(() => SortedBatch.Of(former, request.Table.Database, _batch.Writes, idempotencyKey));
            await FormerOutcomes.AskAsync(core, scope, former, async part =>
            {
                await SortedRuns.SendAsync(part, 0, _sorted.Rows.Length, FindFirstAsync);
                return true;
            });
            if (_hasBegunBefore)
            {
                return;
            }

            var rest = Table.Earlier.RemoveAll(one => _sorted.Rows.Length > 0 && one.Table.Id == former.Id && !IsByRow(one.Table));
            _table = _table with { Info = Table with { Earlier = rest } };
        }
    }

    private async Task<int> FindFirstAsync(RequestState scope, int from, int to)
    {
        var anchor = _sorted.Rows[from].Key;
        var end = await core.AskAsync(scope, anchor, IdempotencyLookup.FindRecord(anchor, _sorted.Name));
        _hasBegunBefore |= end.Outcome is not RangeOutcome.Refused { Reason: RefusalReason.Check };
        return Take(scope, end, from, to);
    }

    private async Task<int> SendFirstAsync(RequestState scope, int from, int to)
    {
        var (anchor, run) = (_sorted.Rows[from].Key, RunOf(_sorted.Rows.AsSpan(from..to)));
        CallEnd end;
        if (IsByRow(Table))
        {
            end = await FindRecordAsync(scope, anchor);
        }
        else
        {
            end = await core.AskAsync(scope, anchor, run);
        }

        var taken = Take(scope, end, from, to);
        return end.Outcome is RangeOutcome.RunDecided && PlantedBug.Is(SortedRuns.BugIgnoresRecordedRows) ? run.Writes.Length : taken;
    }

    // Returns the number of rows that need no further run.
    private int Take(RequestState scope, CallEnd end, int from, int to)
    {
        switch (end.Outcome)
        {
            case RangeOutcome.RunDecided { Result: var result }:
                Count(scope, _sorted.Positions.AsSpan(from, result.Rows), result);
                return result.Rows;
            case RangeOutcome.Refused { Reason: RefusalReason.Check }:
                return to - from;
            default:
                var error = end.Outcome is RangeOutcome.RequestMismatch ? IdempotencyTable.Mismatch
                    : end.Error ?? CatalogReader.Unexpected(end.Outcome);
                foreach (var position in _sorted.Positions.AsSpan(from..to))
                {
                    _errors[position] = _isDecided[position] ? _errors[position] : error;
                }

                return to - from;
        }
    }

    // A row with invalid values is declined too. Its single write then reports the error, and a repeated request writes no run over it.
    private RangeOperation.Write RunOf(ReadOnlySpan<KeyWrite> rows)
    {
        var (name, takesRuns, isValid) = (_sorted.Name, TakesRuns, !rows[0].Value.IsEmpty);
        var alike = takesRuns ? 1 : rows.Length;
        while (alike < rows.Length && rows[alike].Value.IsEmpty != isValid)
        {
            alike++;
        }

        var isWritten = isValid && takesRuns;
        var writes = isWritten ? SortedRuns.FirstRun(core, rows[..alike]) : [KeyWrite.Nothing(rows[0].Key)];
        return new(writes, name.Id, name.BodyHash, name.RetainMs, MayRepeat: true)
        {
            Run = isWritten ? RunRules.Plain : RunRules.Plain with { Declined = alike },
            Expiry = isWritten ? RowLayout.Of(Table).Expiry : null,
        };
    }

    // The row may belong to another super region now, so its key must not be recorded. Instead, the fence keeps late copies of runs out.
    private async Task<CallEnd> FindRecordAsync(RequestState scope, Key anchor)
    {
        for (var round = 0; ; round++)
        {
            var end = await core.AskAsync(scope, anchor, new RangeOperation.Fence(KeySpan.Of(anchor), Table.MinSchemaVersion));
            if (end.Outcome is RangeOutcome.Described { Descriptors: [var range] } && range.MinSchemaVersion >= Table.MinSchemaVersion)
            {
                return await core.AskAsync(scope, anchor, IdempotencyLookup.FindRecord(anchor, _sorted.Name));
            }

            if (end.Error is not null)
            {
                return end;
            }

            await core.BackOffAsync(scope, round);
        }
    }

    // After a change of the schema, the runs that were counted before are answered again.
    private void Count(RequestState scope, ReadOnlySpan<int> positions, RunResult result)
    {
        if (result.IsDeclined || _beginsCountedRun[positions[0]])
        {
            return;
        }

        _beginsCountedRun[positions[0]] = true;
        foreach (var position in positions)
        {
            _isDecided[position] = true;
        }

        // An upsert that the range could not execute alone is left to a group or a single write, like a row that is declined.
        foreach (var kept in result.Kept)
        {
            var position = positions[kept.Position];
            _isDecided[position] = _batch.Writes[position].Kind != WriteKind.Upsert;
            _errors[position] = _isDecided[position] ? RowWrites.Refusal(Table, new(0, RefusalReason.Exists, kept.Version)) : null;
        }

        _created += result.Created;
        _version = result.Kept.Length < result.Rows ? HlcTimestamp.Later(_version, result.Version) : _version;
        scope.AddTimestamp(_version);
    }

    private int[] Undecided() => [.. Enumerable.Range(0, _errors.Length).Where(one => !_isDecided[one] && _errors[one] is null)];

    // Returns the positions of the rows whose groups have an unknown outcome.
    private async Task<HashSet<int>> WriteGroupsAsync(RequestState scope)
    {
        var (table, layout, others, open) = (Table, RowLayout.Of(Table), Undecided(), new HashSet<int>());
        if (others.Length < 2
            || !(NeedsTransactions(table) || Array.Exists(others, one => layout.Constraints.NeedsStoredRow(_batch.Writes[one]))))
        {
            return open;
        }

        var formed = await core.Host.RunBesideAsync(() => RowGroup.Of(table, _batch, others, idempotencyKey, scope.Options.Region));
        foreach (var (position, written) in await groups.WriteAsync(scope, formed))
        {
            if (written is null)
            {
                open.Add(position);
            }
            else
            {
                CountRow(position, written.Version, written.Created);
            }
        }

        return open;
    }

    // Only an outcome that a range has recorded ends what a group has left open.
    private async Task WriteSinglesAsync(RequestState scope, HashSet<int> open)
    {
        var others = Undecided();
        ImmutableArray<RowWrite> writes = [.. others.Select(position => _batch.Writes[position])];
        var batch = new RowBatch(
            core, scope, request.Table, writes, (part, i) => singles.WriteAsync(part, request.Table, writes[i], idempotencyKey, others[i]));
        foreach (var (position, result) in others.Zip(await batch.RunAsync()))
        {
            if (result.IsOk)
            {
                CountRow(position, result.Value.Version, result.Value.Created);
            }
            else
            {
                var isFinal = !open.Contains(position) || result.Error.Kind is GeoErrorKind.AlreadyExists or GeoErrorKind.OutcomeUnknown;
                _errors[position] = isFinal ? result.Error : RequestState.UnknownOutcome;
            }
        }
    }

    private void CountRow(int position, HlcTimestamp version, bool isCreated) =>
        (_isDecided[position], _created, _version) = (true, _created + (isCreated ? 1 : 0), HlcTimestamp.Later(_version, version));
}
