using OrleansGeo.Requests;
using OrleansGeo.Transactions;

namespace OrleansGeo.Localities;

/// <summary>
/// One attempt to execute a batch of an import: in runs where that is possible, and otherwise as single writes.
/// <para>
/// The two ways keep different records, and a change of the table can change the way between two attempts. So rows are written one by one
/// only after the place of their run has recorded that it is declined. If a run was written there before, its record is the answer.
/// </para>
/// </summary>
internal sealed class RowImport(GatewayServices core, RowWrites singles, ImportRows request, TableInfo table, string idempotencyKey)
{
    /// <summary>Test builds only: rows are written one by one without a look at the records of runs.</summary>
    public const string BugSkipsRecords = "runs.skips-records";

    private readonly List<FailedWrite> _failures = [];
    private readonly bool[] _isDecided = new bool[request.Writes.Length];
    private SortedBatch _sorted = SortedBatch.Empty;
    private HlcTimestamp _version;
    private int _created;

    // Index entries change in a transaction with their row. A table that was regional by row may have the records of this request anywhere.
    private bool TakesRuns =>
        table.Spec.Indexes.IsEmpty && !IsByRow(table) && !table.Earlier.Any(static earlier => IsByRow(earlier.Table));

    public static async Task<GeoResult<ImportedRows>> RunAsync(
        GatewayServices core, CatalogReader catalog, RowWrites singles, RequestState scope, ImportRows request)
    {
        var key = scope.IdempotencyKey ?? Convert.ToHexStringLower(core.RandomId().AsSpan());
        for (RowImport? import = null; ;)
        {
            var (table, error) = await catalog.TableAsync(scope, request.Table);
            if (table is null)
            {
                return import is null ? scope.Fail<ImportedRows>(error!) : import.Answer(scope);
            }

            import = new(core, singles, request, table.Info, key);
            await import.WriteRunsAsync(scope);
            await import.WriteOthersAsync(scope);
            if (!await core.FollowSchemaAsync(scope, import._failures.Find(static one => GatewayServices.IsOutdated(one.Error))?.Error))
            {
                return import.Answer(scope);
            }
        }
    }

    private static bool IsByRow(TableInfo table) => table.Spec.Locality is TableLocality.RegionalByRow;

    private GeoResult<ImportedRows> Answer(RequestState scope) => scope.Ok(new ImportedRows(
        request.Writes.Length - _failures.Count, _created, _version, [.. _failures.OrderBy(static one => one.Position)]));

    private async Task WriteRunsAsync(RequestState scope)
    {
        var layout = IsByRow(table) ? table.Earlier.LastOrDefault(static earlier => !IsByRow(earlier.Table))?.Table : table;
        if (layout is null || core.View.Version < ClusterVersion.TaggedFields || (!TakesRuns && PlantedBug.Is(BugSkipsRecords)))
        {
            return;
        }

        _sorted = await core.Host.RunBesideAsync(() => SortedBatch.Of(layout, request.Table.Database, request.Writes, idempotencyKey));
        await SortedRuns.SendAsync(scope, 0, _sorted.Rows.Length, SendFirstAsync);
    }

    private async Task<int> SendFirstAsync(RequestState scope, int from, int to)
    {
        var name = _sorted.Name;
        var run = RunOf(name, _sorted.Rows.AsSpan(from..to));
        var end = await (IsByRow(table) ? FindRecordAsync(scope, run.Writes[0].Key, name) : core.AskAsync(scope, run.Writes[0].Key, run));
        switch (end.Outcome)
        {
            case RangeOutcome.RunDecided { Result: var result }:
                Count(scope, from, result);
                return PlantedBug.Is(SortedRuns.BugIgnoresRecordedRows) ? run.Writes.Length : result.Rows;
            case RangeOutcome.Refused { Reason: RefusalReason.Check }:
                return to - from;
            default:
                var error = end.Outcome is RangeOutcome.RequestMismatch ? IdempotencyTable.Mismatch
                    : end.Error ?? CatalogReader.Unexpected(end.Outcome);
                foreach (var position in _sorted.Positions.AsSpan(from..to))
                {
                    _isDecided[position] = true;
                    _failures.Add(new(position, error));
                }

                return to - from;
        }
    }

    // A row with invalid values is declined too. Its single write then reports the error, and a repeated request writes no run over it.
    private RangeOperation.Write RunOf(RequestName name, ReadOnlySpan<KeyWrite> rows)
    {
        var (isValid, alike) = (!rows[0].Value.IsEmpty, 1);
        while (alike < rows.Length && (!TakesRuns || rows[alike].Value.IsEmpty != isValid))
        {
            alike++;
        }

        var isWritten = isValid && TakesRuns;
        var writes = isWritten ? SortedRuns.FirstRun(core, rows[..alike]) : [KeyWrite.Nothing(rows[0].Key)];
        return new(writes, name.Id, name.BodyHash, name.RetainMs, MayRepeat: true)
        {
            Run = isWritten ? RunRules.Plain : RunRules.Plain with { Declined = alike },
            Expiry = isWritten ? RowLayout.Of(table).Expiry : null,
        };
    }

    // The row may belong to another super region now, so its key must not be recorded. Instead, the fence keeps late copies of runs out.
    private async Task<CallEnd> FindRecordAsync(RequestState scope, Key anchor, RequestName name)
    {
        for (var round = 0; ; round++)
        {
            var end = await core.AskAsync(scope, anchor, new RangeOperation.Fence(KeySpan.Of(anchor), table.MinSchemaVersion));
            if (end.Outcome is RangeOutcome.Described { Descriptors: [var range] } && range.MinSchemaVersion >= table.MinSchemaVersion)
            {
                return await core.AskAsync(scope, anchor, IdempotencyLookup.FindRecord(anchor, name));
            }

            if (end.Error is not null)
            {
                return end;
            }

            await core.BackOffAsync(scope, round);
        }
    }

    private void Count(RequestState scope, int from, RunResult result)
    {
        if (result.IsDeclined)
        {
            return;
        }

        var positions = _sorted.Positions.AsSpan(from, result.Rows);
        foreach (var position in positions)
        {
            _isDecided[position] = true;
        }

        foreach (var kept in result.Kept)
        {
            _failures.Add(new(positions[kept.Position], RowWrites.Refusal(table, new(0, RefusalReason.Exists, kept.Version))));
        }

        _created += result.Created;
        _version = result.Kept.Length < result.Rows ? HlcTimestamp.Later(_version, result.Version) : _version;
        scope.AddTimestamp(_version);
    }

    private async Task WriteOthersAsync(RequestState scope)
    {
        int[] others = [.. Enumerable.Range(0, _isDecided.Length).Where(position => !_isDecided[position])];
        ImmutableArray<RowWrite> writes = [.. others.Select(position => request.Writes[position])];
        var batch = new RowBatch(
            core, scope, request.Table, writes, (part, i) => singles.WriteAsync(part, request.Table, writes[i], idempotencyKey, others[i]));
        foreach (var (position, result) in others.Zip(await batch.RunAsync()))
        {
            if (result.IsOk)
            {
                (_created, _version) = (_created + (result.Value.Created ? 1 : 0), HlcTimestamp.Later(_version, result.Value.Version));
            }
            else
            {
                _failures.Add(new(position, result.Error));
            }
        }
    }
}
