using OrleansGeo.Sql.Execution;

namespace OrleansGeo.Sql;

/// <summary>One execution of the statements of a transaction, which collects their rows.</summary>
internal sealed class RequestRun(PartRun run, IStoreReads reads) : IRowSource, IQueryHost
{
    /// <summary>The maximum size of all results of a request.</summary>
    public const long ResultBytesMax = 16L << 20;

    /// <summary>Test builds only: replicas get no work but their spans. This must change no result.</summary>
    public const string WithoutPushdown = "sql.without-pushdown";

    private const long PieceBytes = 1L << 20;

    private readonly QueryThread _thread = new(run.Core.Host, run.Prepared.IsLight);
    private readonly EvaluationContext _context = run.Prepared.Context;
    private readonly SqlTransaction? _transaction = reads as SqlTransaction;
    private long _heldBytes;

    /// <summary>True to let the only read of the statements choose the timestamp.</summary>
    public bool IsOnlyRead { get; init; }

    /// <summary>The memory of the results so far.</summary>
    public long ResultBytes { get; private set; }

    public static SqlException ResultTooLarge() =>
        new(SqlStates.LimitExceeded, $"the result is larger than {ResultBytesMax >> 20} MiB; read it in parts, with LIMIT");

    /// <summary>Call it on the node's thread.</summary>
    /// <exception cref="SqlException">A statement failed.</exception>
    /// <exception cref="StoreFailedException">Rows could not be read in time, or a write was refused.</exception>
    public Task<SqlResults> RunAsync() => _thread.RunAsync(async () =>
    {
        run.Taken.BeginAttempt();
        _context.OwnRowVersion = _transaction is null ? null : () => _transaction.ShowRowVersion(_context.Random);
        var results = ImmutableArray.CreateBuilder<SqlResult>(run.Prepared.Queries.Length);
        foreach (var query in run.Prepared.Queries)
        {
            results.Add(await CollectAsync(query));
        }

        return new SqlResults(results.MoveToImmutable());
    });

    IRowCursor IRowSource.Open(TableRead read) => new StoreCursor(
        PlantedBug.Is(WithoutPushdown) ? read with { Hints = [], Fragment = null } : read, IsOnlyRead, _thread,
        _transaction?.ReadsOf(read) ?? reads, _context);

    async ValueTask IQueryHost.YieldAsync(long heldBytes)
    {
        _heldBytes = heldBytes;
        await _thread.LeaveNodeAsync();
        if (await _thread.OnNodeAsync(() => Task.FromResult(Obstacle())) is { } error)
        {
            throw new StoreFailedException(error);
        }
    }

    async ValueTask IQueryHost.SleepAsync(TimeSpan time) => await _thread.OnNodeAsync(async () =>
    {
        await run.Core.PauseAsync(run.Scope, time);
        return Obstacle() is { } error ? throw new StoreFailedException(error) : true;
    });

    private GeoError? Obstacle() =>
        run.Scope.IsOver ? SqlErrors.OutOfTime : run.Memory.Set(_heldBytes + ResultBytes + (_transaction?.Bytes ?? 0));

    private async Task<SqlResult> CollectAsync(PreparedQuery query)
    {
        var columns = query.Columns.Select(static column => (column.Name, column.Type)).ToArray();
        if (run.Request.Whole.Sql.Connection is { ResultTypes: [_, ..] described }
            && !described.SequenceEqual(columns.Select(static column => TypeNames.Oid(column.Type))))
        {
            // Drivers know this text, and prepare the statement again.
            throw new SqlException(SqlStates.FeatureNotSupported, "cached plan must not change result type");
        }

        IResultRows rows = query is { Copy: { } copy, ReturnsRows: true } ? new CopyRows(copy, _context)
            : run.Request.Whole.Sql.Connection is { } connection
                ? new ConnectionRows(columns, connection.BinaryColumns, query.ReturnsRows, _context)
            : new RequestRows(columns, _context);
        await foreach (var batch in query.RunAsync(this, new StoreSink(run, _thread, _transaction, Obstacle), this))
        {
            foreach (var row in batch)
            {
                var bytes = rows.Add(row);
                (ResultBytes, _context.WorkBytes) = (ResultBytes + bytes, _context.WorkBytes + bytes);
                if (ResultBytes > PieceBytes && run.Emit is { } emit && rows is IDivisibleRows divisible)
                {
                    var piece = divisible.TakePiece();
                    ResultBytes = await _thread.OnNodeAsync(() => emit(piece)) is { } error ? throw new StoreFailedException(error) : 0;
                }
                else if (ResultBytes > ResultBytesMax)
                {
                    throw ResultTooLarge();
                }
            }
        }

        if (_transaction is { HasUncheckedWrites: true })
        {
            await _thread.OnNodeAsync(_transaction.EndStatementAsync);
        }

        if (query.Command == "EXPLAIN")
        {
            var cost = new StatementCost(run, new(query, _context));
            foreach (var line in await _thread.OnNodeAsync(cost.DescribeAsync))
            {
                rows.Add([SqlValue.Text(line)]);
            }
        }

        var count = query.ChangedRows ?? (query.Command == "SELECT" ? rows.Count : null);
        return rows.ToResult() with { Command = query.Command, RowCount = count };
    }
}
