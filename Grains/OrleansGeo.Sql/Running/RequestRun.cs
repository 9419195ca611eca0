using OrleansGeo.Sql.Execution;
using OrleansGeo.Sql.Planning.Catalog;

namespace OrleansGeo.Sql;

/// <summary>One execution of the statements of a request, which collects their rows.</summary>
internal sealed class RequestRun(
    PreparedRequest request, QueryThread thread, Snapshot snapshot, RequestState scope, SharedMemory.Share memory)
    : IRowSource, IRowSink, IQueryHost
{
    /// <summary>The maximum size of all results of a request.</summary>
    public const long ResultBytesMax = 16L << 20;

    private long _resultBytes;

    /// <summary>True to let the only read of the statements choose the timestamp.</summary>
    public bool IsOnlyRead { get; init; }

    /// <summary>Call it on the node's thread.</summary>
    /// <exception cref="SqlException">A statement failed.</exception>
    /// <exception cref="StoreFailedException">Rows could not be read in time.</exception>
    public Task<SqlResults> RunAsync() => thread.RunAsync(async () =>
    {
        var results = ImmutableArray.CreateBuilder<SqlResult>(request.Queries.Length);
        foreach (var query in request.Queries)
        {
            results.Add(await CollectAsync(query));
        }

        return new SqlResults(results.MoveToImmutable());
    });

    IRowCursor IRowSource.Open(TableRead read) => new StoreCursor(read, IsOnlyRead, thread, snapshot, request.Context);

    ValueTask IRowSink.WriteAsync(IReadOnlyList<RowChange> changes) => throw SqlException.Unsupported("writing rows");

    void IRowSink.Check(SqlTable table, SqlValue[] row) => throw SqlException.Unsupported("writing rows");

    ValueTask<long[]> IRowSink.NextValuesAsync(SqlTable table, int column, int count) => throw SqlException.Unsupported("nextval");

    ValueTask IRowSink.SetSequenceAsync(SqlTable table, int column, long? value, bool isCalled) => throw SqlException.Unsupported("setval");

    async ValueTask IQueryHost.YieldAsync(long heldBytes)
    {
        if (await thread.OnNodeAsync(() => Task.FromResult(Obstacle(heldBytes + _resultBytes))) is { } error)
        {
            throw new StoreFailedException(error);
        }
    }

    private GeoError? Obstacle(long heldBytes) =>
        scope.IsOver ? GatewayServices.Deadline("the deadline passed while the statement ran; give it more time, or let it read fewer rows")
        : memory.TrySet(heldBytes) ? null
        : new(GeoErrorKind.Overloaded, "overloaded", "the statements on this node use all their memory", RetryAfterMs: 1_000);

    private async Task<SqlResult> CollectAsync(PreparedQuery query)
    {
        var converters = query.Columns.Select(column => ResultValues.ConverterOf(column.Type, request.Context)).ToArray();
        var rows = ImmutableArray.CreateBuilder<ImmutableArray<Datum>>();
        await foreach (var batch in query.RunAsync(this, this, this))
        {
            foreach (var row in batch)
            {
                var bytes = MemoryBudget.BytesOf(row);
                (_resultBytes, request.Context.WorkBytes) = (_resultBytes + bytes, request.Context.WorkBytes + bytes);
                rows.Add(_resultBytes <= ResultBytesMax
                    ? [.. row.Select((value, i) => value.IsNull ? Datum.Null : converters[i](value))]
                    : throw new SqlException(
                        SqlStates.LimitExceeded, $"the result is larger than {ResultBytesMax >> 20} MiB; read it in parts, with LIMIT"));
            }
        }

        return new([.. query.Columns.Select(static column => new SqlResultColumn(column.Name, column.Type.Name))], rows.DrainToImmutable());
    }
}
