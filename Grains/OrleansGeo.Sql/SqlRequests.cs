using OrleansGeo.Requests;
using OrleansGeo.Transactions;

namespace OrleansGeo.Sql;

/// <summary>
/// Executes requests of SQL. The called node binds the statements to learn their tables. If those are at home in one other region, it
/// sends the text there, so that the whole request crosses the wide-area network once. See docs/adr/0038.
/// </summary>
internal sealed class SqlRequests(GatewayServices core, RowServices rows)
{
    /// <summary>The maximum number of requests that a node executes at once.</summary>
    public const int RunningMax = 256;

    private readonly SharedMemory _memory = new();
    private int _running;

    public async Task<GeoResult<SqlResults>> ExecuteAsync(RequestState scope, ExecuteSql request)
    {
        var result = _running < RunningMax ? await CountedAsync(scope, request) : scope.Fail<SqlResults>(new(
            GeoErrorKind.Overloaded, "overloaded", $"this node is executing {RunningMax} requests of SQL, which is the limit",
                RetryAfterMs: 100));
        return result.Error is { } error ? result with { Error = SqlErrors.WithState(error) } : result;
    }

    private async Task<GeoResult<SqlResults>> CountedAsync(RequestState scope, ExecuteSql request)
    {
        _running++;
        try
        {
            var prepared = await PrepareAsync(scope, request);
            var home = scope.ForwardedAs is null && prepared is { Bound: ReadBound.StrongRead, ReadsRows: true }
                ? core.Homes.OfTables(prepared.Tables)
                : null;
            return home is null ? await RunHereAsync(false) : await core.Forwarder.RunAsync(
                scope, home.Value, request with { Sql = request.Sql with { GatewayRegion = core.Host.Self.Region } }, RequestName.None,
                [.. prepared.Tables.Select(static table => KeyValuePair.Create(new TableRef(table.Database, table.Spec.Name), table))],
                RunHereAsync);

            Task<GeoResult<SqlResults>> RunHereAsync(bool _) => RunAsync(scope, prepared, prepared.ReadsAtMostOnce);
        }
        catch (SqlException failure)
        {
            return scope.Fail<SqlResults>(SqlErrors.Of(failure, request.Sql.Text));
        }
        catch (StoreFailedException failure)
        {
            return scope.Fail<SqlResults>(failure.Error);
        }
        finally
        {
            _running--;
        }
    }

    // Other nodes may know a table or a column already.
    private async Task<PreparedRequest> PrepareAsync(RequestState scope, ExecuteSql request)
    {
        if (await rows.Catalog.DatabaseAsync(scope, request.Database) is (_, { } missing))
        {
            throw new StoreFailedException(missing);
        }

        var known = core.View;
        try
        {
            return await BindAsync(request);
        }
        catch (SqlException unknown) when (unknown.State is SqlStates.UndefinedTable or SqlStates.UndefinedColumn
            && !FixedTimestampReads.IsLocalOnly(request.Bound))
        {
            if (await core.RefreshSystemAsync(scope) is { } late)
            {
                throw new StoreFailedException(late);
            }

            if (ReferenceEquals(known.Tables, core.View.Tables))
            {
                throw;
            }

            return await BindAsync(request);
        }
    }

    private Task<PreparedRequest> BindAsync(ExecuteSql request)
    {
        var node = new NodeFacts(core.View, core.Host.WallTime, core.Host.Prng.Fork(0), core.Host.Self.Region);
        return core.Host.ScanBesideAsync(() => new PreparedRequest(request, node));
    }

    // An error of the store is a result here, because the forwarder may still get an answer from the other node.
    private async Task<GeoResult<SqlResults>> RunAsync(RequestState scope, PreparedRequest prepared, bool isOnlyRead)
    {
        var snapshot = new Snapshot(core, rows, scope, prepared.Bound, prepared.Tables);
        using var memory = _memory.Open();
        try
        {
            var results = await new RequestRun(prepared, new(core.Host), snapshot, scope, memory) { IsOnlyRead = isOnlyRead }.RunAsync();
            return snapshot.Taken is var (consistency, at, stalenessMs) ? scope.Ok(results, consistency, at, stalenessMs)
                : scope.Ok(results);
        }
        catch (StoreFailedException failure)
        {
            return scope.Fail<SqlResults>(failure.Error);
        }
        catch (TimestampNeededException)
        {
            memory.TrySet(0);
            return await RunAsync(scope, prepared, isOnlyRead: false);
        }
    }
}
