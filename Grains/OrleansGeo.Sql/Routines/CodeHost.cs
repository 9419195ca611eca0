using OrleansGeo.Sql.Planning.Catalog;
using OrleansGeo.Sql.Planning.Plans;
using OrleansGeo.Sql.Planning.Syntax;
using OrleansGeo.Sql.Procedures;

namespace OrleansGeo.Sql;

/// <summary>Connects one call of a routine with the transaction of its statement. See docs/adr/0080.</summary>
internal sealed class CodeHost : ICodeHost
{
    public const int DepthMax = 200;

    private readonly ICallSite _site;
    private readonly CodeHost? _caller;
    private readonly SqlConnection? _connection;
    private readonly int _depth;
    private readonly bool _isVolatile;
    private readonly bool _isAtomic;
    private int _savepoints;

    private CodeHost(ICallSite site, BoundRoutine call)
    {
        var routine = call.Routine;
        (_site, _caller) = (site, site.Request.Part.Inner?.Caller);
        _depth = 1 + (_caller?._depth ?? 0);
        TriggerDepth = (_caller?.TriggerDepth ?? 0) + (site.IsInAction ? 1 : 0) + (routine.Syntax.Result is { IsTrigger: true } ? 1 : 0);
        _isVolatile = call.IsVolatile && _caller is not { _isVolatile: false };
        _isAtomic = _caller is { _isAtomic: true } || !(site is DoRun || routine.Syntax.IsProcedure);
        _connection = routine.Syntax.SearchPath is { } path ? WithPath(path) : site.Request.Whole.Sql.Connection;
    }

    public ICallSite Site => _site;

    /// <inheritdoc cref="ISessionFacts.TriggerDepth"/>
    public int TriggerDepth { get; }

    /// <summary>Only the statements of a trigger's own function see them.</summary>
    public TransitionTables? Transitions { get; private init; }

    public CodeState State => _site.Stack.Code;

    public ISqlCatalog Catalog => field is StoreCatalog known && ReferenceEquals(known.View.Tables, _site.Stack.View.Tables) ? known
        : field = _site.Stack.CatalogOf(Database, SessionSettings.PathOf(_connection, DatabaseSchemas.In(_site.Stack.View, Database)));

    private bool IsBesideSequences => _site.ChangesSequences || _caller is { IsBesideSequences: true };

    private string Database => _site.Request.Whole.Database;

    /// <summary>Returns the value of a call. Call it in a piece of the site's thread, beside the node's own.</summary>
    public static async ValueTask<SqlValue> CallAsync(ICallSite site, BoundRoutine routine, SqlValue[] arguments)
    {
        var host = new CodeHost(site, routine) { Transitions = (TransitionTables?)routine.Transitions };
        try
        {
            return host._depth <= DepthMax ? await RoutineRunner.CallAsync(routine, arguments, host)
                : throw new SqlException(SqlStates.TooComplex, $"functions call each other more than {DepthMax} levels deep");
        }
        catch (Exception failure) when (failure is SqlException or CodeException)
        {
            throw CodeErrors.OfCall(failure);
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
        _savepoints++;
        var name = _site.Stack.NameSavepoint();
        return _site.Transaction?.TryAddSavepoint(name, _site.Block?.Locks.Transaction.Count ?? 0) != false ? name : throw new SqlException(
            SqlStates.LimitExceeded, $"a transaction can have {GeoLimits.SavepointsMax} savepoints and blocks with EXCEPTION at once");
    }

    public async ValueTask RollBackAsync(string savepoint) => await _site.Thread.OnGatewayAsync(() =>
    {
        if (_site.Block is { } block)
        {
            block.RollBackTo(savepoint);
        }
        else
        {
            _site.Transaction?.TryRollBackTo(savepoint);
        }

        return Task.FromResult(FollowCatalog());
    });

    public void RemoveSavepoint(string savepoint)
    {
        _savepoints--;
        _site.Transaction?.Savepoints.RemoveAll(one => one.Name == savepoint);
    }

    public async ValueTask YieldAsync()
    {
        StepErrors.Require(_site.ChargeMemory());
        StepErrors.Require(await _site.Thread.OnGatewayAsync(() => Task.FromResult(_site.Obstacle())));
    }

    private async ValueTask<CodeRows> ExecuteAsync(CodeStatement statement, InnerStatement inner)
    {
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

    // A request of REST has no settings of its own.
    private SqlConnection WithPath(string path)
    {
        var (ms, micros) = Math.DivRem(State.Context.NowUnixMicroseconds, 1_000);
        var connection = _site.Request.Whole.Sql.Connection
            ?? new(EvaluationContext.DefaultUser, SqlSession.NoSettings, ms, [], []) { NowMicros = (int)micros };
        return connection with { Settings = connection.Settings.SetItem(SearchPath.Setting, path) };
    }

    private SystemView FollowCatalog() => _site.Stack.View = _site.Block?.Draft?.View ?? _site.Sql.Core.View;

    private void Check(ScriptPart part)
    {
        switch (part.Statements[0])
        {
            case SessionStatement.Set { Name: SessionSettings.MessageLevel, Value: not null, Earlier.IsEmpty: true }
                when _site is DoRun && _caller is null && _savepoints == 0:
                break;
            case var statement when CodeRules.RefusalOf(statement) is { } refusal:
                throw refusal;
            case var statement when CodeRules.ChangesSchema(statement):
                RequireWrites(part);
                if (!_site.Stack.MayDefine)
                {
                    throw SqlException.Unsupported(
                        "a change of the schema by a function, other than within DO or a plain statement on the SQL port,");
                }

                break;
            case QueryStatement { ReadsCurrentValues: true } when IsBesideSequences:
                throw SqlException.Unsupported("currval or lastval in a function whose calling statement changes a sequence");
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
        StepErrors.Require(part.IsReadOnly ? throw SqlErrors.ReadOnly(0) : CallerStore.RefusalOfWrites(_site.Request.Whole));
        if (!_site.Stack.MayWrite)
        {
            throw SqlException.Unsupported("a write by a function that has a built-in name, or that a cursor or a view calls,");
        }
    }

    private async Task<SqlResult> ExecuteOnGatewayAsync(string text, ScriptPart part)
    {
        StepErrors.Require(_site.Obstacle());
        try
        {
            return await _site.ExecuteAsync(TextOf(text), part);
        }
        finally
        {
            FollowCatalog();
        }
    }

    // The parameters and the formats of the request do not reach the code.
    private SqlText TextOf(string text) => _site.Request.Whole.Sql with
    {
        Text = text,
        Parameters = [],
        Arrays = [],
        Connection = _connection is not { } connection ? null : connection with
        {
            ParameterTypes = [],
            BinaryColumns = [],
            ResultTypes = [],
            CurrentValues = _site.Stack.Taken is { } taken ? connection.CurrentValues?.Then(taken) : connection.CurrentValues,
        },
    };
}
