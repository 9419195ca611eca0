using OrleansGeo.Sql.Definitions;
using OrleansGeo.Sql.Planning.Syntax;
using OrleansGeo.Sql.Running;

namespace OrleansGeo.Sql.Sessions;

/// <summary>
/// Decides what one batch of a connection does. <see cref="Next"/> returns an action, and the node reports its outcome before it asks
/// again. Consecutive queries and writes are collected, and executed together with the commit that follows them, so they cost one round
/// trip. Any other statement first has the collected ones executed, and is then looked at again. Pure. See docs/adr/0045.
/// </summary>
/// <param name="batch">The commands, and the session before them.</param>
/// <param name="region">The region of this node.</param>
/// <param name="signedIn">See <see cref="RequestOptions.SignedIn"/>.</param>
internal sealed class BatchMachine(SqlBatch batch, string region, string? signedIn = null)
{
    private readonly BatchCursor _at = new(batch);
    private readonly BatchResults _results = new(batch);
    private readonly List<SessionQuery> _queued = new(1);

    // The error of the current statement. It counts only if the collected statements before it succeed.
    private GeoError? _failure;

    // Set while the block ends: true after a commit.
    private bool? _ending;
    private bool _hasRunLast;
    private DefinitionPlace _place;
    private RestartedStatements? _restarted;

    /// <inheritdoc cref="BatchCursor.Arguments"/>
    public SqlResult? Arguments => _at.Arguments;

    public SessionState State { get; } = new(batch.Session, signedIn);

    private SqlBlock Block => State.Block;

    private bool IsInLastTransaction => batch.Session is { Block: not null, Link.IsInLastTransaction: true };

    private bool HasStatement => !_results.HasEnded && !_at.IsAtEnd;

    /// <summary>Returns the next action; null when the batch has ended.</summary>
    public SessionAction? Next(long nowUnixMicros)
    {
        if (_restarted is { IsEmpty: false } && !_results.HasEnded)
        {
            var run = _restarted.TakeNext();
            _hasRunLast = run.Commit == CommitCause.EndOfBatch;
            return run;
        }

        while (HasStatement || _ending is not null)
        {
            try
            {
                if (Step(nowUnixMicros) is { } action)
                {
                    return action;
                }
            }
            catch (SqlException refusal)
            {
                Failed(ErrorOf(refusal)!);
            }
        }

        return EndBatch();
    }

    /// <summary>Returns the error of the current statement for an exception of an action; null if the exception is a bug.</summary>
    public GeoError? ErrorOf(Exception failure) => HasStatement && _ending is null ? SqlErrors.OfFailure(failure, _at.Command.Text) : null;

    /// <inheritdoc cref="BatchResults.HaveDeallocated"/>
    public bool HasDeallocated(string name) => _results.HaveDeallocated(name);

    /// <summary>Takes the error of any action.</summary>
    public void Failed(GeoError error) => _failure = error;

    /// <summary>Takes the statements of a text.</summary>
    public void Parsed(ScriptPart part)
    {
        if (_at.Parsed is null && part.Statements.Length > 1 && !_at.Command.IsSimple)
        {
            Failed(ErrorOf(SqlErrors.SeveralStatements())!);
            return;
        }

        _results.Reach(_at.Index);
        _at.Take(part);
    }

    /// <summary>Takes the reason why a statement may not change anything, or null. As in PostgreSQL, READ ONLY comes first.</summary>
    public void Admitted(GeoError? refusal) =>
        (_at.IsAdmitted, _failure) = (true, State.IsReadOnly ? ErrorOf(SqlErrors.ReadOnly(_at.Statement.Offset)) : refusal);

    /// <summary>Does the same for a change of the schema, and takes whether it is part of a transaction.</summary>
    public void AdmittedDefinition(GeoError? refusal, DefinitionPlace place)
    {
        _place = place;
        Admitted(refusal);
    }

    /// <summary>Takes the outcomes of statements, and of their commit.</summary>
    public void Ran(SessionAction.Run run, QueryOutcomes outcomes)
    {
        var (results, error) = outcomes;
        int? commitIn = run.Commit switch { CommitCause.None => null, CommitCause.EndOfBatch => BatchResults.AtEnd, _ => _at.Index };
        var shown = run.Queries is [{ IsOfArguments: true }] ? [] : results;
        _at.Arguments = shown.Length < results.Length ? results[0] : _at.Arguments;
        _results.Add(run.Queries, shown, error is null ? null : Reported(error), commitIn);
        State.NoteSequences(outcomes);
        foreach (var result in results)
        {
            foreach (var (name, value, isLocal) in result.Settings)
            {
                State.Execute(new SessionStatement.Set("SET", name, value, isLocal));
            }
        }

        if (outcomes.Restart is { } restart)
        {
            (_restarted ??= new(State)).Add(run, results.Length, restart);
        }
        else if (outcomes.IsPaused)
        {
            _results.Pause();
        }
        else if (error is null)
        {
            _ending = run.Commit == CommitCause.Statement ? true : null;
        }
        else if (commitIn is not null && (results.Length == run.Queries.Length || SqlErrors.State(error) == SqlStates.OutcomeUnknown))
        {
            _ending = false;
        }
    }

    /// <summary>Takes the timestamp that BEGIN or SET TRANSACTION names, and executes that statement.</summary>
    public void FoundSystemTime(HlcTimestamp at)
    {
        State.SetSystemTime(at);
        Completed(_at.Statement is TransactionStatement begin ? State.Begin(begin) : State.Execute((SessionStatement)_at.Statement));
    }

    /// <summary>Takes the statement that an EXECUTE names, with its arguments and their <see cref="SqlCommand.ArgumentTypes"/>.</summary>
    public void Bound(SqlPreparedStatement prepared, ScriptPart part, ImmutableArray<Datum> arguments, ImmutableArray<int> types)
    {
        var command = _at.Command with
        {
            Text = prepared.Text,
            Parameters = arguments,
            ParameterTypes = prepared.Description.ParameterTypes,
            ArgumentTypes = types,
            ResultTypes = _at.Command.ResultTypes is [_, ..] described ? described
                : [.. prepared.Description.Columns.Select(static column => column.TypeOid)],
        };
        _at.Substitute(command, part);
    }

    /// <summary>Takes the query that computes the arguments of an EXECUTE.</summary>
    public void ParsedArguments((string Text, int Start) query, ScriptPart part)
    {
        var text = TextOf(query.Text);
        text = text with { Connection = text.Connection! with { BinaryColumns = [true], ResultTypes = [] } };
        _at.Query = new(_at.Index, query.Start, text, State.IsReadOnly ? part with { IsReadOnly = true } : part) { IsOfArguments = true };
    }

    /// <summary>Ends the batch at a COPY, which continues with the batch that has its data.</summary>
    public void AskForData(SqlCopyRequest form) => _results.Copy = form;

    /// <summary>Takes the result of a statement about the catalog, and the position in the log of the catalog after it.</summary>
    public void Defined(SqlResult result, long catalogIndex)
    {
        if (_at.Statement is DefinitionStatement { Changes: true })
        {
            State.NoteDefinition(catalogIndex);
        }

        State.NoteSequences(new([result], Error: null));
        Completed(ConnectionRows.Of(result, _at.Command.BinaryColumns, State.Changed));
    }

    /// <summary>Takes the result of the current statement.</summary>
    public void Completed(SqlResult result)
    {
        _results.Add(_at.Index, ParserNotices.AddTo(result, _at.Statement), result.Columns.IsEmpty ? SqlSession.NoSettings : State.Changed);
        _at.Advance();
        OpenCursors.Of(State.Session)?.Follow(result);
        _ = LargeResult.HasRest(result) ? Pause() : null;
    }

    /// <summary>Returns the answer, after the last action.</summary>
    public SqlBatchAnswer ToAnswer(int node) => _results.ToAnswer(State, node);

    // Returns null if it has made progress without an action.
    private SessionAction? Step(long nowUnixMicros)
    {
        if (_ending is { } isCommitted)
        {
            return EndBlock(isCommitted, nowUnixMicros);
        }

        if (_failure is { } error)
        {
            return _queued.Count > 0 ? Run(CommitCause.None) : Fail(error);
        }

        if (_at.Parsed is null)
        {
            return new SessionAction.Parse(_at.Command.Text);
        }

        if (State.Session.Block is null && IsInLastTransaction)
        {
            return Pause();
        }

        State.Enter(_at.Statement, nowUnixMicros);
        OpenCursors.Of(State.Session)?.Follow(State.Changed);
        return _at.Statement switch
        {
            QueryStatement { Cursor: { } cursor } when _at.Alone is { } part =>
                _queued.Count > 0 ? Run(CommitCause.None) : Declare(part, cursor),

            // A block in the past has no open transaction, so each of its queries runs alone.
            QueryStatement or ExplainStatement when _queued.Count > 0 && State.SystemTime is not null => Run(CommitCause.None),
            QueryStatement or ExplainStatement => _at.Alone is { } part ? Queue(part) : new SessionAction.Parse(_at.Text),
            var timed when SystemTimeClause.Of(timed) is not null => _queued.Count > 0
                ? Run(CommitCause.None)
                : new SessionAction.FindSystemTime(TextOf(_at.Command.Text), _at.Parsed, timed),
            DefinitionStatement { Changes: false } or SessionStatement.LockTable { IsShared: false } when State.SystemTime is not null =>
                throw SqlException.Unsupported("this statement in a transaction with AS OF SYSTEM TIME", _at.Statement.Offset),
            TransactionStatement control => Control(control),
            DefinitionStatement definition => Define(definition),
            _ when _queued.Count > 0 => Run(CommitCause.None),
            SessionStatement.LockTable locking => _at.Alone is { } alone
                ? new SessionAction.LockTables(TextOf(_at.Command.Text), new(_at.Index, _at.Start, TextOf(_at.Text), alone), locking)
                : new SessionAction.Parse(_at.Text),
            SessionStatement.RollBackTo back => RollBackTo(back),
            SessionStatement.Set { Value: not null } or SessionStatement.Savepoint
                when SessionSettings.Reserve(State.Session.Link, _at.Statement) is { } refusal => throw refusal,
            SessionStatement.Execute when _at.Query is { } arguments => Queue(arguments.Part),
            SessionStatement.Execute or SessionStatement.Fetch when _results.IsFull => PauseFullResults(),
            SessionStatement.Fetch or SessionStatement.Close =>
                new SessionAction.UseCursor((SessionStatement)_at.Statement, TextOf("").Connection!, _at.Command.IsSimple),
            SessionStatement.Prepare or SessionStatement.Execute =>
                new SessionAction.UsePrepared(TextOf(_at.Command.Text), _at.Parsed, (SessionStatement)_at.Statement),
            SessionStatement.Cleanup or SessionStatement.DiscardAll when State.Session.Link?.Prepared is not null =>
                new SessionAction.Deallocate(State.Execute((SessionStatement)_at.Statement)),
            var other => Complete(ConnectionRows.Of(State.Execute((SessionStatement)other), _at.Command.BinaryColumns, State.Changed)),
        };
    }

    private SessionAction? PauseFullResults()
    {
        if (!batch.MayPause)
        {
            throw RequestRun.ResultTooLarge();
        }

        return Pause();
    }

    private SessionAction? Queue(ScriptPart part)
    {
        var isCopyFrom = _at.Statement is QueryStatement { Copy.IsFrom: true };
        if (_at.Query is null && _results.IsFull && !isCopyFrom)
        {
            return PauseFullResults();
        }

        // The form of its data depends on the settings that the earlier statements leave.
        var data = _at.IsFirstOfCommand ? _at.Command.CopyData : null;
        if (data is null && _queued.Count > 0 && isCopyFrom)
        {
            return Run(CommitCause.None);
        }

        State.CheckOptimistic();
        var query = _at.Query ??= new(_at.Index, _at.Start, TextOf(_at.Text), State.IsReadOnly ? part with { IsReadOnly = true } : part)
        {
            Arguments = _at.UsedArguments,
        };
        if (query.Writes && !_at.IsAdmitted)
        {
            return new SessionAction.AdmitWrite(query);
        }

        if (isCopyFrom)
        {
            if (data is null)
            {
                return new SessionAction.DescribeCopy(query);
            }

            query = query with { Sql = query.Sql with { Connection = query.Sql.Connection! with { CopyData = data } } };
        }

        _queued.Add(query);
        if (query.IsOfArguments)
        {
            _at.Query = null;
            return Run(CommitCause.None);
        }

        _at.Advance();
        return query.CopyPiece is null ? null : Run(CommitCause.None);
    }

    // The rows are collected after the query, which may still fail then. So no commit of other work goes with it.
    private SessionAction? Declare(ScriptPart part, CursorSyntax cursor)
    {
        CursorDeclaration.Check(State.Session, cursor, hasOtherStatements: _at.Parsed!.Statements.Length > 1);
        var isWhole = !Block.IsExplicit && !HasWorkToCommit() && _at.IsLast;
        return Queue(part) ?? (isWhole || _queued.Count == 0 ? null : Run(CommitCause.None, mayStream: true));
    }

    private SessionAction? Control(TransactionStatement control)
    {
        ChainedBlocks.Check(control, State, IsInLastTransaction);
        var commits = control.Command == TransactionCommand.Commit && !Block.HasFailed;
        var mayStream = _at.IsLast && control.Command != TransactionCommand.Begin;
        if (commits ? HasWorkToCommit() : _queued.Count > 0)
        {
            return Run(commits ? CommitCause.Statement : CommitCause.None, mayStream);
        }

        if (control.Command == TransactionCommand.Begin)
        {
            return Complete(State.Begin(control));
        }

        _ending = commits;
        return null;
    }

    // Others may wait for the later locks, so the transaction must not keep them until its next statement. An error has already released
    // those after the last savepoint.
    private SessionAction? RollBackTo(SessionStatement.RollBackTo statement)
    {
        var failedAfter = Block.HasFailed ? Block.Savepoints.Length : 0;
        var result = State.Execute(statement);
        var hasLaterLocks = Block is { Transaction: not null, HasOnlyRead: false, IsOptimistic: false, HasDroppedKeys: false }
            && Block.RollBackTo < Block.Steps && Block.Savepoints.Length != failedAfter;
        return hasLaterLocks ? new SessionAction.ReleaseRows(result) : Complete(result);
    }

    private SessionAction Define(DefinitionStatement definition)
    {
        var define = new SessionAction.Define(TextOf(_at.Command.Text), _at.Parsed!, definition);
        if (definition.Changes && !_at.IsAdmitted)
        {
            return new SessionAction.AdmitDefinition(define);
        }

        if (_queued.Count > 0)
        {
            return Run(CommitCause.None);
        }

        if (definition.Changes ? JoinsBlock(definition) : State.Session.MayHaveDraft)
        {
            return _at.Alone is { } part ? DefineInBlock(part) : new SessionAction.Parse(_at.Text);
        }

        if (definition.Changes && IsInLastTransaction)
        {
            throw BlockErrors.TokenHasExpired(definition);
        }

        if (definition.Changes && !IsWholeTransaction(definition))
        {
            throw BlockErrors.NotAlone(definition.Command, definition.Offset);
        }

        return define;
    }

    private bool JoinsBlock(DefinitionStatement definition) => _place == DefinitionPlace.InBlock
        || (_place != DefinitionPlace.Alone && DdlRules.IsTransactional(definition)
            && (!IsWholeTransaction(definition) || definition.NeedsBlock
                || (_place == DefinitionPlace.UnderLocks && !definition.IsConcurrent && !DdlRules.MovesTable(definition))));

    // As in PostgreSQL, CREATE and DROP DATABASE at the start of a pipeline are a transaction of their own.
    private bool IsWholeTransaction(DefinitionStatement definition) => !Block.IsExplicit && !HasWorkToCommit()
        && ((_at.IsLast && batch is { EndsImplicitBlock: true, EndsWithError: false })
            || (definition is CreateDatabaseStatement or DropDatabaseStatement && !_at.Command.IsSimple));

    private SessionAction.Run DefineInBlock(ScriptPart part)
    {
        _queued.Add(new(_at.Index, _at.Start, TextOf(_at.Text), part));
        _at.Advance();
        return Run(CommitCause.None);
    }

    // Returns null if the block has nothing on any node.
    private SessionAction? Release()
    {
        if (Block is not { Transaction: null, TableLocks: { } locks })
        {
            return Block.Transaction is null ? null : new SessionAction.RollBack();
        }

        State.NoteTableLocks(null);
        return new SessionAction.ReleaseTables(locks);
    }

    private SessionAction? EndBlock(bool isCommitted, long nowUnixMicros)
    {
        if (Release() is { } release)
        {
            return release;
        }

        var result = State.ResultOfEnd(isCommitted);
        ChainedBlocks.End(HasStatement ? _at.Statement : null, State, isCommitted, nowUnixMicros);
        _ending = null;
        return _results.HasEnded ? null : Complete(result);
    }

    private SessionAction? EndBatch()
    {
        OpenCursors.Of(State.Session)?.Follow(State.Changed);
        var commits = batch is { EndsImplicitBlock: true, EndsWithError: false } && State.Session.Block is { IsExplicit: false };
        if (!_results.HasEnded && !_hasRunLast && (commits ? HasWorkToCommit() : _queued.Count > 0))
        {
            _hasRunLast = true;
            return Run(commits ? CommitCause.EndOfBatch : CommitCause.None, mayStream: true);
        }

        if (commits && !_results.HasEnded)
        {
            State.End(isCommitted: true);
        }
        else if ((_results.HasFailed || batch.EndsWithError) && State.Session.Block is { } block)
        {
            State.Fail();

            // Only a savepoint can continue a failed block. Otherwise its memory and its locks are released now.
            if (block.Savepoints.IsEmpty && Release() is { } release)
            {
                return release;
            }

            if (!block.IsExplicit)
            {
                State.End(isCommitted: false);
            }
        }

        return null;
    }

    private bool HasWorkToCommit() => _queued.Count > 0 || Block is not { Transaction: null, TableLocks: null };

    private SessionAction.Run Run(CommitCause commit, bool mayStream = false)
    {
        SessionQuery[] queries = [.. _queued];
        _queued.Clear();
        return new(queries, commit, mayStream);
    }

    private SessionAction? Complete(SqlResult result)
    {
        Completed(result);
        return null;
    }

    private SessionAction? Pause()
    {
        _results.Pause();
        return null;
    }

    private SessionAction? Fail(GeoError error)
    {
        _results.Fail(_at.Index, Reported(error));
        return null;
    }

    private GeoError Reported(GeoError error) =>
        ConflictHints.AddTo(State.Session.Block?.Report(error, SqlErrors.State(error)) ?? error, State.Changed);

    private SqlText TextOf(string text) => new(text, _at.Command.Parameters)
    {
        Rights = batch.Rights,
        Caller = batch.Caller,
        CallerOpenMax = batch.CallerOpenMax,
        GatewayRegion = region,
        Connection = Block.ConnectionFor(_at.Command, State.Session.User, State.Changed),
    };
}
