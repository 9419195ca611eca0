namespace OrleansGeo.Localities;

/// <summary>
/// Executes the writes of an import that need a transaction, many in each.
/// <para>
/// <b>Exactly once.</b> The transaction leaves the records that the single writes would leave, and fails if one of them exists. So it does
/// not matter which attempt has written which rows in a group. What a group does not write is left to single writes, which also find the
/// reason for each row.
/// </para>
/// </summary>
internal sealed class GroupedWrites(GatewayServices core, PlannedRequests planned, IdempotencyTable idempotency)
{
    // A group with a row that is refused is halved, unless it is smaller than this.
    private const int HalvedRowsMin = 16;

    // The end of the last batch of each table with triggers.
    private readonly Dictionary<long, Task> _lastBatches = [];

    /// <summary>
    /// Executes the groups in half of the time that is left, so that one row that is blocked does not fail the others. Returns the
    /// positions of the writes that were executed, each with its result, and of those that may have been, without one.
    /// </summary>
    public async Task<IEnumerable<(int Position, TransactionWritten? Written)>> WriteAsync(
        RequestState scope, IReadOnlyList<RowGroup> groups)
    {
        var part = scope.Fork(scope.Remaining / 2);
        var writing = groups is [{ Table: var table }, ..] && table.HasTriggersFor(WriteKind.Put)
            ? WriteInTurnAsync(part, table.Id, groups)
            : WriteAllAsync(part, groups);
        var written = await writing;
        scope.Join([part]);
        return written;
    }

    // Triggers often write one row for all others, such as a total. Parallel groups would conflict, and leave their rows to single writes.
    private async Task<IEnumerable<(int, TransactionWritten?)>> WriteInTurnAsync(
        RequestState scope, long table, IReadOnlyList<RowGroup> groups)
    {
        var own = WriteAfterAsync(_lastBatches.GetValueOrDefault(table) ?? Task.CompletedTask);
        _lastBatches[table] = own;
        try
        {
            return await own;
        }
        finally
        {
            if (_lastBatches.GetValueOrDefault(table) == own)
            {
                _lastBatches.Remove(table);
            }
        }

        async Task<IEnumerable<(int, TransactionWritten?)>> WriteAfterAsync(Task earlier)
        {
            await scope.TryWaitAsync(earlier);
            return await WriteAllAsync(scope, groups);
        }
    }

    private async Task<IEnumerable<(int, TransactionWritten?)>> WriteAllAsync(RequestState scope, IReadOnlyList<RowGroup> groups)
    {
        if (groups is not [{ KeepsOrder: true }, ..])
        {
            return (await scope.InParallelAsync(groups, WriteOneAsync)).SelectMany(static written => written);
        }

        var all = new List<(int, TransactionWritten?)>();
        foreach (var group in groups.TakeWhile(_ => !scope.IsOver))
        {
            all.AddRange(await WriteOneAsync(scope, group));
        }

        return all;
    }

    private async Task<IEnumerable<(int, TransactionWritten?)>> WriteOneAsync(RequestState scope, RowGroup group)
    {
        // A single write finds the outcome of a repeated one with one read.
        GroupedRow[] rows =
            [.. group.Rows.Where(row => !idempotency.Remembers(row.Id) && idempotency.Begin(row.Id, row.Name.BodyHash) is null)];
        PlannedAnswer? answer = null;
        try
        {
            if (rows.Length > 0)
            {
                answer = await TryAsync(scope, group with { Rows = rows });
            }
        }
        finally
        {
            var mayBeExecuted = answer is { Error: null or { Kind: GeoErrorKind.OutcomeUnknown } };
            Array.ForEach(rows, row => idempotency.End(row.Id, row.Name.BodyHash, mayBeExecuted));
        }

        var half = rows.Length / 2;
        return answer switch
        {
            { Result: { } result } => rows.Select((row, i) => (row.Position, (TransactionWritten?)result.Writes[i])),
            { Error.Kind: GeoErrorKind.OutcomeUnknown } => rows.Select(static row => (row.Position, (TransactionWritten?)null)),
            { Error: { Kind: GeoErrorKind.AlreadyExists or GeoErrorKind.TooLarge } or { Code: RowReferences.ViolationCode } }
                or { Error.Code: TriggerErrors.Code or RowWrites.MissingCode }
                when rows.Length >= HalvedRowsMin =>
                await WriteAllAsync(scope, [group with { Rows = rows[..half] }, group with { Rows = rows[half..] }]),
            _ => [],
        };
    }

    private async Task<PlannedAnswer?> TryAsync(RequestState scope, RowGroup group)
    {
        var (request, names) = await core.Host.RunBesideAsync(group.ToTransaction);
        scope.RestartAge();
        return await planned.TryTogetherAsync(scope, request, names);
    }
}
