using OrleansGeo.Requests;
using OrleansGeo.Sql.Planning.Syntax;
using OrleansGeo.Transactions;

namespace OrleansGeo.Sql;

/// <summary>
/// Executes one batch of a connection on the called node. Statements about the session need nothing else. Consecutive queries and writes
/// are collected, and executed together with the commit that follows them, so they cost one round trip. See docs/adr/0045.
/// </summary>
internal sealed class BatchRun(SqlServices sql, RequestState scope, ExecuteSqlBatch request)
{
    private readonly SqlBatch _batch = request.Batch;
    private readonly SessionState _state = new(request.Batch.Session);
    private readonly BatchResults _results = new(request.Batch);
    private readonly List<SessionQuery> _queued = new(1);

    private SessionTransaction Transaction => field ??= new(sql, scope, request, _state);

    public async Task<GeoResult<SqlBatchAnswer>> RunAsync()
    {
        using var cancelable = sql.Batches.Add(scope);
        scope.OmitsToken = true;
        if (_batch.IsStart && await RefusalOfStartAsync() is { } refusal)
        {
            return scope.Fail<SqlBatchAnswer>(SqlErrors.WithState(refusal));
        }

        sql.Connections.Begin(scope, request);
        try
        {
            for (var i = 0; i < _batch.Commands.Length && !_results.HasEnded; i++)
            {
                await RunCommandAsync(i);
            }

            await EndBatchAsync();
        }
        finally
        {
            sql.Connections.End(scope, _state.Session);
        }

        // Only a failed statement leaves such rows. An error of their removal would replace the answer with the session.
        scope.RowsToRemove = null;
        return scope.Ok(_results.ToAnswer(_state, sql.Core.Host.Self.Id.Value));
    }

    private async Task<GeoError?> RefusalOfStartAsync()
    {
        try
        {
            _state.Start();
            return await sql.Preparer.RefusalOfDatabaseAsync(scope, request.Database);
        }
        catch (SqlException failure)
        {
            return SqlErrors.Of(failure, "");
        }
    }

    private async Task RunCommandAsync(int index)
    {
        var command = _batch.Commands[index];
        try
        {
            var parsed = (await sql.Scripts.ParseAsync(command.Text, isPart: true))[0];
            if (parsed.Statements.Length > 1 && !command.IsSimple)
            {
                throw SqlErrors.SeveralStatements();
            }

            _results.Reach(index);
            for (var i = Math.Max(0, command.Skipped); i < parsed.Statements.Length && !_results.HasEnded; i++)
            {
                await RunStatementAsync(index, parsed, parsed.Statements[i]);
            }
        }
        catch (Exception failure) when (SqlErrors.OfFailure(failure, command.Text) is { } error)
        {
            if (await RunQueuedAsync())
            {
                _results.Fail(index, Reported(error));
            }
        }
    }

    private async Task RunStatementAsync(int index, ScriptPart parsed, SqlStatement statement)
    {
        _state.Enter(statement, sql.Core.Host.WallTime.WallMillis);
        switch (statement)
        {
            case SessionStatement.LockTable locking when await RunQueuedAsync():
                _results.Add(index, await LockTablesAsync(_batch.Commands[index], locking));
                break;
            case SessionStatement session when await RunQueuedAsync():
                _results.Add(index, ConnectionRows.Of(_state.Execute(session), _batch.Commands[index].BinaryColumns));
                break;
            case TransactionStatement control:
                Transaction.MayStream = index == _batch.Commands.Length - 1 && ReferenceEquals(statement, parsed.Statements[^1])
                    && control.Command != TransactionCommand.Begin;
                await ControlAsync(index, control);
                break;
            case DefinitionStatement definition:
                await DefineAsync(index, parsed, definition);
                break;
            case QueryStatement or ExplainStatement:
                await QueueAsync(index, parsed, statement);
                break;
        }
    }

    private Task<SqlResult> LockTablesAsync(SqlCommand command, SessionStatement.LockTable locking) =>
        Transaction.LimitedAsync(part => new LockTableRun(sql, _state, RequestOf(TextOf(command, ""))).RunAsync(part, locking));

    private async ValueTask QueueAsync(int index, ScriptPart parsed, SqlStatement statement)
    {
        var command = _batch.Commands[index];
        var (start, text) = parsed.Statements.Length == 1 ? (0, command.Text)
            : (statement.Offset, command.Text.Substring(statement.Offset, statement.Length));
        var part = parsed.Statements.Length == 1 ? parsed : (await sql.Scripts.ParseAsync(text, isPart: true))[0];
        var query = new SessionQuery(index, start, TextOf(command, text), _state.IsReadOnly ? part with { IsReadOnly = true } : part);
        if (_results.IsFull)
        {
            throw RequestRun.ResultTooLarge();
        }

        _state.CheckOptimistic();
        if (query.Writes)
        {
            var refusal = CallerStore.RefusalOfWrites(RequestOf(query.Sql));
            if (refusal is not null)
            {
                sql.Truncations.Add(scope, request.Database, part, refusal);
            }

            await CheckChangeAsync(statement, refusal);
        }

        if (statement is not QueryStatement { Copy.IsFrom: true })
        {
            _queued.Add(query);
        }
        else if (command.CopyData is { } data && ReferenceEquals(statement, parsed.Statements[Math.Max(0, command.Skipped)]))
        {
            _queued.Add(query with { Sql = query.Sql with { Connection = query.Sql.Connection! with { CopyData = data } } });
        }
        else if (await RunQueuedAsync())
        {
            await AskForDataAsync(query);
        }
    }

    private async Task AskForDataAsync(SessionQuery copy)
    {
        try
        {
            var prepared = await sql.Preparer.PrepareAsync(new(scope, RequestOf(copy.Sql), copy.Part, RequestName.None));
            _results.Copy = CopyRows.FormOf(prepared.Plan.Queries[0].Copy!);
        }
        catch (SqlException failure)
        {
            throw new SqlException(failure.State, failure.Message, copy.Start + failure.Offset);
        }
    }

    private async ValueTask CheckChangeAsync(SqlStatement statement, GeoError? refusal)
    {
        if (_state.IsReadOnly)
        {
            throw SqlErrors.ReadOnly(statement.Offset);
        }

        if ((refusal ?? await sql.RefusalOfVersionAsync(scope)) is { } error)
        {
            throw new StoreFailedException(error);
        }
    }

    private async Task ControlAsync(int index, TransactionStatement control)
    {
        if (control.Command == TransactionCommand.Commit && !_state.Block.HasFailed)
        {
            if (await RunQueuedAsync(commitIn: index))
            {
                _results.Add(index, await EndBlockAsync(isCommitted: true));
            }
        }
        else if (await RunQueuedAsync())
        {
            _results.Add(
                index, control.Command == TransactionCommand.Begin ? _state.Begin(control) : await EndBlockAsync(isCommitted: false));
        }
    }

    private async Task DefineAsync(int index, ScriptPart parsed, DefinitionStatement definition)
    {
        var command = _batch.Commands[index];
        var defining = new PartRequest(scope, RequestOf(TextOf(command, command.Text)), parsed, RequestName.None);
        if (definition.Changes)
        {
            // A statement that cannot run must not commit the writes before it.
            await CheckChangeAsync(definition, DefinitionRunner.RefusalOf(sql.DefinitionOf(defining), definition));
            var wouldDivide = _state.Block.IsExplicit || _state.Block.HasWritten || _queued.Exists(static query => query.Writes);
            if (wouldDivide && _state[SessionSettings.CommitsBeforeDefinition] == "off")
            {
                throw new SqlException(
                    SqlStates.ActiveTransaction, $"{definition.Command} is not transactional, and autocommit_before_ddl is off");
            }
        }

        if (!await RunQueuedAsync() || (definition.Changes && !await CommitBeforeDefinitionAsync(index)))
        {
            return;
        }

        var result = await Transaction.DefineAsync(defining, definition);
        if (definition.Changes)
        {
            _state.NoteDefinition(sql.Core.View.Applied.Value);
        }

        _results.Add(index, ConnectionRows.Of(result, command.BinaryColumns));
    }

    // A transaction cannot commit after its tables have changed. The block continues, so it must fail if this commit does.
    private async Task<bool> CommitBeforeDefinitionAsync(int index)
    {
        var hasWritten = _state.Block.HasWritten;
        var isCommitted = await RunQueuedAsync(commitIn: index, endsBlock: false);
        _state.NoteCommitBeforeDefinition(isCommitted, hasWritten);
        return isCommitted;
    }

    // Returns false after an error. The error of a commit belongs to the command with the given position.
    private async ValueTask<bool> RunQueuedAsync(int? commitIn = null, bool endsBlock = true)
    {
        if (_results.HasEnded || (_queued.Count == 0 && (commitIn is null || _state.Block is { Transaction: null, TableLocks: null })))
        {
            return !_results.HasEnded;
        }

        SessionQuery[] queries = [.. _queued];
        _queued.Clear();
        var (results, error) = await Transaction.RunAsync(queries, commits: commitIn is not null, isLast: commitIn == BatchResults.AtEnd);
        for (var i = 0; i < queries.Length; i++)
        {
            sql.Truncations.Add(scope, request.Database, queries[i].Part, i < results.Length && commitIn is null ? null : error);
        }

        _results.Add(queries, results, error is null ? null : Reported(error), commitIn);
        if (error is not null && commitIn is not null && endsBlock
            && (results.Length == queries.Length || SqlErrors.State(error) == SqlStates.OutcomeUnknown))
        {
            await EndBlockAsync(isCommitted: false);
        }

        return error is null;
    }

    private GeoError Reported(GeoError error) => _state.Session.Block?.Report(error, SqlErrors.State(SqlErrors.WithState(error))!) ?? error;

    private async Task<SqlResult> EndBlockAsync(bool isCommitted)
    {
        await Transaction.RollBackAsync();
        if (_state.Block.TableLocks is { } locks)
        {
            await sql.TableLocks.ReleaseAsync(locks);
        }

        var result = _state.ResultOfEnd(isCommitted);
        _state.End(isCommitted);
        return result;
    }

    private async Task EndBatchAsync()
    {
        Transaction.MayStream = true;
        var endsBlock = _batch is { EndsImplicitBlock: true, EndsWithError: false } && _state.Session.Block is { IsExplicit: false };
        if (await RunQueuedAsync(endsBlock ? BatchResults.AtEnd : null) && endsBlock)
        {
            _state.End(isCommitted: true);
        }
        else if ((_results.HasFailed || _batch.EndsWithError) && _state.Session.Block is { } block)
        {
            _state.Fail();

            // Only a savepoint can continue a failed block. Otherwise its memory and its locks are released now.
            if (block.Savepoints.IsEmpty)
            {
                await Transaction.RollBackAsync();
            }

            if (!block.IsExplicit)
            {
                _state.End(isCommitted: false);
            }
        }
    }

    private ExecuteSql RequestOf(SqlText text) => new(request.Database, text, ReadBound.Strong);

    private SqlText TextOf(SqlCommand command, string text) => new(text, command.Parameters)
    {
        Rights = _batch.Rights,
        GatewayRegion = sql.Core.Host.Self.Region,
        Connection = new(_state.Session.User, _state.Changed, _state.Block.BeganUnixMs, command.ParameterTypes, command.BinaryColumns)
        {
            ResultTypes = command.ResultTypes,
        },
    };
}
