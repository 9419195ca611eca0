using OrleansGeo.Sql.Catalog;
using OrleansGeo.Sql.Definitions;
using OrleansGeo.Sql.Planning.Catalog;
using OrleansGeo.Sql.Planning.Plans;
using OrleansGeo.Sql.Planning.Syntax;
using OrleansGeo.Sql.Procedures;

namespace OrleansGeo.Sql.Running;

/// <summary>Connects one call of a routine with the transaction of its statement. See docs/adr/0080.</summary>
internal sealed class CodeHost : ICodeHost
{
    public const int DepthMax = 200;

    private readonly ICallSite _site;
    private readonly CodeHost? _caller;
    private readonly int _depth;
    private readonly bool _isVolatile;
    private readonly bool _isAtomic;
    private Dictionary<string, SessionMark>? _savepoints;
    private (string? Path, StoreCatalog? Names) _catalog;

    private CodeHost(ICallSite site, BoundRoutine call)
    {
        var routine = call.Routine;
        (_site, _caller) = (site, site.Request.Part.Inner?.Caller);
        _depth = 1 + (_caller?._depth ?? 0);
        TriggerDepth = (_caller?.TriggerDepth ?? 0) + (site.IsInAction ? 1 : 0) + (routine.Syntax.Result is { IsTrigger: true } ? 1 : 0);
        _isVolatile = call.IsVolatile && _caller is not { _isVolatile: false };
        _isAtomic = _caller is { _isAtomic: true } || !(site is DoRun || routine.Syntax.IsProcedure);
    }

    public ICallSite Site => _site;

    /// <inheritdoc cref="ISessionFacts.TriggerDepth"/>
    public int TriggerDepth { get; }

    /// <summary>Only the statements of a trigger's own function see them.</summary>
    public TransitionTables? Transitions { get; private init; }

    public CodeState State => _site.Stack.Code;

    public ISqlCatalog Catalog
    {
        get
        {
            var (stack, path) = (_site.Stack, Session.Settings.GetValueOrDefault(SearchPath.Setting));
            if (_catalog.Names is not { } known || !ReferenceEquals(known.View.Tables, stack.View.Tables) || _catalog.Path != path)
            {
                var schemas = DatabaseSchemas.In(stack.View, Database);
                _catalog = (path, stack.CatalogOf(Database, SessionSettings.PathOf(Session.Connection, schemas)));
            }

            return _catalog.Names;
        }
    }

    private SessionContext Session => _site.Stack.Session;

    private bool IsBesideSequences => _site.ChangesSequences || _caller is { IsBesideSequences: true };

    private string Database => _site.Request.Whole.Database;

    /// <summary>Returns the value of a call. Call it in a piece of the site's thread, beside the node's own.</summary>
    public static async ValueTask<SqlValue> CallAsync(ICallSite site, BoundRoutine routine, SqlValue[] arguments)
    {
        var host = new CodeHost(site, routine) { Transitions = (TransitionTables?)routine.Transitions };
        if (host._depth > DepthMax)
        {
            throw new SqlException(SqlStates.TooComplex, $"functions call each other more than {DepthMax} levels deep");
        }

        var outside = host.Session.BeginFunction(routine.Routine.Syntax);
        host.FollowMessageLevel();
        try
        {
            return await RoutineRunner.CallAsync(routine, arguments, host);
        }
        catch (Exception failure) when (failure is SqlException or CodeException)
        {
            throw CodeErrors.OfCall(failure);
        }
        finally
        {
            if (outside is { } mark)
            {
                host.Session.EndFunction(routine.Routine.Syntax, mark);
                host.FollowMessageLevel();
            }
        }
    }

    public ValueTask<CodeRows> ExecuteAsync(CodeStatement statement) => ExecuteAsync(statement, new InnerStatement(this, statement));

    public ValueTask<T> ParseAsync<T>(Func<T> parse) => Interrupts.TryRunBriefly(parse, out var parsed) ? new(parsed)
        : new(_site.Thread.OnGatewayAsync(() => _site.Sql.Planning.RunLongAsync(_site.Request.Scope, parse)));

    public async ValueTask<ICodeCursor> OpenAsync(CodeStatement statement, bool? scrolls)
    {
        var isWhole = statement.Parsed[0] is not QueryStatement { FirstWritten: null };
        var cursor = new CodeCursor(_site.Sql.Core, _site.Stack) { Prefetches = _isAtomic, IsWhole = isWhole };
        var (inner, failure) = (new InnerStatement(this, statement) { Cursor = cursor }, default(Exception));
        try
        {
            try
            {
                await ExecuteAsync(statement, inner);
            }
            catch (Exception error) when (!isWhole && inner.Plan is not null && CodeException.Of(error) is not null)
            {
                failure = error;
            }

            // PostgreSQL would make the change for each row when that is fetched.
            if (!isWhole && inner.HasChangedSettings)
            {
                throw SqlException.Unsupported("a change of a setting by the query of a FOR or OPEN");
            }

            cursor.Open(inner, scrolls, failure);
            return cursor;
        }
        catch
        {
            cursor.Dispose();
            throw;
        }
    }

    /// <summary>Refuses the plan of one of its statements if it may not run here.</summary>
    /// <param name="plan">The plan.</param>
    /// <param name="own">The cursor whose query it is, or null.</param>
    public void Admit(PartPlan plan, CodeCursor? own)
    {
        foreach (var cursor in _site.Stack.Cursors)
        {
            (cursor == own ? null : cursor)?.Work.Admit(plan, _isVolatile);
        }

        if (plan.Queries[0].Needs.HasFlag(StatementNeeds.CurrentValues) && IsBesideSequences
            && Session.Connection?.CurrentValues is null)
        {
            // Without the values of its session, the calling statement has taken values for its later rows too.
            throw CurrentValues.Restart();
        }

        if (plan.LocksRows)
        {
            RequireVolatile();
            _site.Stack.LocksRows = true;
        }

        for (var host = this; host is { _isVolatile: true }; host = host._caller)
        {
            host._site.CheckBeside(plan);
        }
    }

    public string AddSavepoint()
    {
        var name = _site.Stack.NameSavepoint();
        if (_site.Transaction?.Savepoints.TryAdd(name, _site.Block?.Locks.Transaction.Count ?? 0) == false)
        {
            throw new SqlException(
                SqlStates.LimitExceeded, $"a transaction can have {GeoLimits.SavepointsMax} savepoints and blocks with EXCEPTION at once");
        }

        (_savepoints ??= []).Add(name, Session.Mark);
        return name;
    }

    public async ValueTask RollBackAsync(string savepoint) => await _site.Thread.OnGatewayAsync(() =>
    {
        if (_site.Block is { } block)
        {
            block.RollBackTo(savepoint);
        }
        else
        {
            _site.Transaction?.Savepoints.TryRollBackTo(savepoint);
        }

        Session.ReturnTo(_savepoints![savepoint]);
        return Task.FromResult(FollowStatement());
    });

    public void RemoveSavepoint(string savepoint)
    {
        _savepoints!.Remove(savepoint);
        _site.Transaction?.Savepoints.All.RemoveAll(one => one.Name == savepoint);
    }

    public async ValueTask YieldAsync()
    {
        SqlErrors.ThrowIf(_site.ChargeMemory());
        SqlErrors.ThrowIf(await _site.Thread.OnGatewayAsync(() => Task.FromResult(_site.Obstacle())));
    }

    private async ValueTask<CodeRows> ExecuteAsync(CodeStatement statement, InnerStatement inner)
    {
        if (statement.Parsed is [SessionStatement.Show { Name: { } name }])
        {
            var query = $"SELECT current_setting({Identifiers.QuoteText(name)}) AS {Identifiers.Quote(SessionSettings.DisplayName(name))}";
            statement = statement with { Parsed = SqlParser.Parse(query), Text = query };
        }

        var part = new ScriptPart(0, statement.Parsed) { Inner = inner, IsReadOnly = _site.Request.Part.IsReadOnly };
        try
        {
            Check(part);
            var result = await _site.Thread.OnGatewayAsync(() => ExecuteOnGatewayAsync(statement.Text, part));
            _site.Stack.Note(ParserNotices.AddTo(result, part.Statements[0]));
            return inner.RowsOf(result);
        }
        catch (Exception failure) when (SqlErrors.OfFailure(failure, statement.Text) is { } error)
        {
            throw CodeErrors.ToCode(error);
        }
    }

    private void FollowMessageLevel()
    {
        var level = Session.MessageLevel;
        (State.DropsNotices, State.DropsWarnings) = (level is "warning" or "error", level == "error");
    }

    private SystemView FollowStatement()
    {
        FollowMessageLevel();
        return _site.Stack.View = _site.Block?.View ?? _site.Sql.Core.View;
    }

    private void Check(ScriptPart part)
    {
        switch (part.Statements[0])
        {
            case var statement when CodeRules.RefusalOf(statement) is { } refusal:
                throw refusal;
            case var statement when CodeRules.ChangesSchema(statement):
                RequireWrites(part);
                if (!_site.Stack.MayDefine)
                {
                    throw StatementRestart.For(
                        StatementNeeds.ChangesSchema,
                        "code cannot change the schema during a write of rows over REST, or in an optimistic transaction");
                }

                break;
            case SessionStatement.Set { Tag: not "DO" } or SessionStatement.ResetAll:
                RequireVolatile();
                break;
            case var _ when part.FirstWritten is not null:
                RequireWrites(part);
                break;
        }
    }

    private void RequireVolatile()
    {
        if (!_isVolatile)
        {
            throw new SqlException(
                SqlStates.FeatureNotSupported, "a function that is not volatile, or is of an aggregate, cannot change or lock anything");
        }
    }

    private void RequireWrites(ScriptPart part)
    {
        RequireVolatile();
        if (part.IsReadOnly || !_site.ReadsPresent)
        {
            throw part.IsReadOnly ? SqlErrors.ReadOnly(0) : SqlErrors.StaleWrite(0);
        }

        SqlErrors.ThrowIf(CallerStore.RefusalOfWrites(_site.Request.Whole));
        if (!_site.Stack.MayWrite)
        {
            throw CodeErrors.NeedsTransaction();
        }
    }

    private async Task<SqlResult> ExecuteOnGatewayAsync(string text, ScriptPart part)
    {
        SqlErrors.ThrowIf(_site.Obstacle());
        try
        {
            switch (part.Statements[0])
            {
                case SessionStatement.Set last:
                    foreach (var set in last.Earlier.Add(last))
                    {
                        Session.Set(set.Name, set.Value, set.IsLocal, isInCode: true);
                    }

                    return new([], []);
                case SessionStatement.ResetAll:
                    Session.ResetAll();
                    return new([], []);
                default:
                    return await _site.ExecuteAsync(TextOf(text), part);
            }
        }
        finally
        {
            FollowStatement();
        }
    }

    // The parameters and the formats of the request do not reach the code.
    private SqlText TextOf(string text) => _site.Request.Whole.Sql with
    {
        Text = text,
        Parameters = [],
        Arrays = [],
        Connection = Session.Connection is not { } connection ? null : connection with
        {
            ParameterTypes = [],
            BinaryColumns = [],
            ResultTypes = [],
            ArgumentTypes = [],
            CurrentValues = Session.Taken is { } taken ? connection.CurrentValues?.Then(taken) : connection.CurrentValues,
        },
    };
}
