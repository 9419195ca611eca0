using OrleansGeo.Requests;
using OrleansGeo.Sql.Planning.Plans;
using OrleansGeo.Sql.Planning.Syntax;
using OrleansGeo.Sql.Running;
using OrleansGeo.Transactions;
using OrleansGeo.Wire;

namespace OrleansGeo.Sql.Sessions;

/// <summary>Executes requests of SQL: parses the text, and runs its parts one after the other until one fails. See docs/adr/0038.</summary>
internal sealed class SqlRequests(SqlServices sql)
{
    private readonly GatewayServices _core = sql.Core;

    public async Task<GeoResult<SqlResults>> ExecuteAsync(RequestState scope, ExecuteSql request)
    {
        // Only another node may say which region was called.
        if (scope.ForwardedAs is null && request.Sql is { Connection: null, GatewayRegion: not null })
        {
            request = request with { Sql = request.Sql with { GatewayRegion = null } };
        }

        var result = await ParseAndRunAsync(scope, request);
        return result.Error is not { } error ? result
            : result with { Error = SqlErrors.WithState(request.Sql.Connection is null ? error : CurrentValues.AddTo(error, scope.Whole)) };
    }

    private static ImmutableArray<byte> HashOf(SqlText text)
    {
        var bytes = new CodecWriter();
        StoreCodec.Write(bytes, new SqlText(text.Text, text.Parameters));
        return RequestIds.Hash(bytes.Written);
    }

    private static RequestName NameOf(ExecuteSql request, string idempotencyKey, int position, ImmutableArray<byte> hash) =>
        IdempotencyTable.NameOf(RequestIds.FromKey(request.Database, idempotencyKey, position), hash);

    private static PartRequest RequestOf(RequestState scope, ExecuteSql request, ScriptPart part, ImmutableArray<byte>? hash) => new(
        scope, request, part,
        part.MayChange && scope.Options.IdempotencyKey is { } key ? NameOf(request, key, part.First, hash ?? HashOf(request.Sql))
            : RequestName.None);

    private async Task<GeoResult<SqlResults>> ParseAndRunAsync(RequestState scope, ExecuteSql request)
    {
        try
        {
            var parts = await sql.Scripts.ParseAsync(scope, request.Sql.Text, isPart: scope.ForwardedAs is not null);
            if (scope.ForwardedAs is { } name)
            {
                return await AutocommitRunner.RunAsync(sql, new(scope, request, parts[0], name));
            }

            if (RefusalOf(scope, request, parts) is { } refusal)
            {
                return scope.Fail<SqlResults>(refusal);
            }

            var running = scope.Options.IdempotencyKey is { } key && parts.Any(static part => part.MayChange || part.NeedsDraft)
                ? RunOnceAsync(scope, request, parts, key)
                : RunPartsAsync(scope, request, parts, hash: null);
            return ParserNotices.AddTo(await running, parts);
        }
        catch (Exception failure) when (SqlErrors.OfFailure(failure, request.Sql.Text) is { } error)
        {
            return scope.Fail<SqlResults>(error);
        }
    }

    private GeoError? RefusalOf(RequestState scope, ExecuteSql request, ImmutableArray<ScriptPart> parts)
    {
        var writes = parts.Any(static part => part.FirstWritten is not null);
        var first = parts.FirstOrDefault(static part => part.Changes || part.NeedsDraft);
        if (writes && CallerStore.RefusalOfWrites(request) is { } refusal)
        {
            foreach (var part in parts)
            {
                sql.Truncations.Add(scope, request.Database, part, refusal);
            }

            return refusal;
        }

        return first is null || request.Bound is ReadBound.StrongRead ? null
            : SqlErrors.Of(SqlErrors.StaleWrite(first.Offset), request.Sql.Text);
    }

    private async Task<GeoResult<SqlResults>> RunOnceAsync(
        RequestState scope, ExecuteSql request, ImmutableArray<ScriptPart> parts, string idempotencyKey)
    {
        var isSmall = request.Sql.Text.Length + HeapSize.Of(request.Sql.Parameters) <= 2 * StatementParameters.CheapBytesMax;
        ImmutableArray<byte> hash;
        if (isSmall)
        {
            hash = HashOf(request.Sql);
        }
        else
        {
            hash = await _core.Host.RunBesideAsync(() => HashOf(request.Sql));
        }

        var name = NameOf(request, idempotencyKey, position: 0, hash);
        return await sql.Rows.Idempotency.RunAsync(scope, name, () => RunPartsAsync(scope, request, parts, hash));
    }

    private async Task<GeoResult<SqlResults>> RunPartsAsync(
        RequestState scope, ExecuteSql request, ImmutableArray<ScriptPart> parts, ImmutableArray<byte>? hash)
    {
        var results = ImmutableArray.CreateBuilder<SqlResult>();
        var (done, unrecorded) = (default(GeoResult<SqlResults>), default(GeoResult<SqlResults>));
        var (executed, completed, bytes) = (0, 0, 0L);
        foreach (var parsed in parts)
        {
            var (part, meter) = (parsed, new WorkMeter(_core, scope));
            done = await RunPartAsync(RequestOf(scope, request, part, hash), results, bytes);
            if (StatementRestart.Of(done.Error) is { Needs: StatementNeeds.Transaction } && !part.MayChange && request.Changes)
            {
                part = part with { Needs = StatementNeeds.Transaction };
                done = await RunPartAsync(RequestOf(scope, request, part, hash), results, bytes);
            }

            sql.Truncations.Add(scope, request.Database, part, done.Error);
            var succeeded = done.Value?.Items ?? [];
            meter.Count(sql.Statements, request.Database, part.Statements.AsSpan(), static one => one.Fingerprint, succeeded.AsSpan());

            // The caller takes that error for the end of the whole request, so the later parts must still run.
            unrecorded ??= TransactionRefusals.IsCommitted(done.Error) ? done : null;
            if (!done.IsOk && !TransactionRefusals.IsCommitted(done.Error))
            {
                // After a change, a passed deadline would become an unknown outcome, and clients would repeat the request.
                var error = scope.Whole.IsCancelled ? SessionErrors.OfCancelled(done.Error) : done.Error;
                error = parts.Length > 1 ? SqlErrors.AmongParts(error, part.First, part.Statements.Length) : error;
                return done with { Error = SqlErrors.After(completed, SqlErrors.InText(error, request.Sql.Text, part.Offset)) };
            }

            if (parts.Length == 1)
            {
                return done;
            }

            results.AddRange(done.Value?.Items ?? []);
            bytes += done.Value?.Items.Sum(static result => result.Rows.Sum(HeapSize.Of)) ?? 0;
            executed += part.Statements.Length;
            completed = part.MayChange ? executed : completed;

            // The next part is a request of its own.
            scope.HasOpenWrite = false;
            scope.Schema.ForgetTables();
            scope.RestartAge();
            scope.Deadline.Prolong();
        }

        // Clients order their session tokens by the timestamp of the answer, and a change of the schema has none.
        done ??= scope.Ok(new SqlResults([]));
        var at = done.Meta.ReadTimestamp ?? (scope.Seen == HlcTimestamp.Zero ? null : scope.Seen);
        return unrecorded is not null ? scope.Fail<SqlResults>(unrecorded.Error!)
            : done with { Value = new(results.DrainToImmutable()), Meta = done.Meta with { ReadTimestamp = at } };
    }

    // SHOW reads only the catalog, which the transaction does not change. So it runs first, and nothing can fail after the commit.
    private async Task<GeoResult<SqlResults>> RunPartAsync(PartRequest request, IEnumerable<SqlResult> earlier, long earlierBytes)
    {
        var (scope, _, part, _) = request;
        if (earlierBytes > RequestRun.ResultBytesMax)
        {
            return scope.Fail<SqlResults>(SqlErrors.Of(RequestRun.ResultTooLarge(), ""));
        }

        if (part.First > 0 && earlier.SelectMany(static result => result.Settings).FirstOrDefault(static one => !one.IsLocal) is { } change)
        {
            var refusal = SqlException.Unsupported($"keeping the setting {change.Name} for a later transaction of a request");
            return scope.Fail<SqlResults>(SqlErrors.Of(refusal, ""));
        }

        if (part.NeedsDraft)
        {
            return await new RequestBlock(sql, request).RunAsync();
        }

        if (part.Queries.Length == part.Statements.Length)
        {
            return await AutocommitRunner.RunAsync(sql, request);
        }

        var defined = new Queue<SqlResult>();
        try
        {
            foreach (var statement in part.Statements.OfType<DefinitionStatement>())
            {
                defined.Enqueue(await sql.DefineAsync(request, statement));
            }
        }
        catch (Exception failure) when (request.ErrorOf(failure) is { } error)
        {
            return scope.Fail<SqlResults>(error);
        }

        var done = scope.Ok(new SqlResults([]));
        if (!part.Queries.IsEmpty)
        {
            done = await AutocommitRunner.RunAsync(sql, request);
        }

        var queried = new Queue<SqlResult>(done.Value?.Items ?? []);
        return !done.IsOk ? done : done with
        {
            Value = new([.. part.Statements.Select(statement => statement is TransactionStatement control
                ? new([], []) { Command = control.Tag }
                : (statement is DefinitionStatement ? defined : queried).Dequeue())]),
        };
    }
}
