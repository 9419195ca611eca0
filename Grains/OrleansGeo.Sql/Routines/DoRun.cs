using OrleansGeo.Sql.Planning.Syntax;
using OrleansGeo.Sql.Procedures;

namespace OrleansGeo.Sql;

/// <summary>
/// Executes the code of a DO in an <see cref="OpenBlock"/>. Each statement of SQL in it is a <see cref="BlockStatement"/> of its own, which
/// can begin again or become a large write. After an error the block has failed, so the earlier ones never commit.
/// </summary>
internal sealed class DoRun : ICallSite
{
    private static readonly ScriptPart s_empty = Script.ParsePart("SELECT")[0];

    private readonly BlockStatement _statement;
    private readonly MemoryShare _memory;
    private readonly HlcTimestamp _began;
    private readonly List<SqlSettingChange> _settings = [];

    private DoRun(SqlServices sql, BlockStatement statement, PartRequest request, CallStack stack, MemoryShare memory)
    {
        (Sql, _statement, Request, Stack, _memory) = (sql, statement, request, stack, memory);
        (Thread, _began) = (new(sql.Core.Host, isLight: false), request.StatementBegan!.Value);
    }

    public SqlServices Sql { get; }

    public PartRequest Request { get; }

    public CallStack Stack { get; }

    public QueryThread Thread { get; }

    public OpenTransaction Transaction => Block.State;

    public OpenBlock Block => _statement.Block;

    public bool IsOneStatement => Request.Part.IsWithinStatement;

    /// <inheritdoc cref="BlockDefinition.RunAsync"/>
    public static async Task<SqlResult> RunAsync(SqlServices sql, BlockStatement statement, PartRequest request, DoStatement code)
    {
        var routine = await sql.Planning.RunAsync(request.Scope, () => RoutineRunner.Of(code));
        request = request with { StatementBegan = request.StatementBegan ?? sql.Core.Defaults.Clock.Read() };
        var stack = request.Part.Inner?.Caller.Site.Stack ?? new((await sql.Preparer.PrepareAsync(request with { Part = s_empty })).Context)
        {
            View = request.Scope.View,
            MayWrite = true,
            MayDefine = true,
        };
        using var memory = sql.Memory.Open(request.Scope);
        var run = new DoRun(sql, statement, request, stack, memory);
        try
        {
            await run.Thread.RunAsync(run, site => CodeHost.CallAsync(site, routine, []));
        }
        catch (Exception failure) when (request.Part.Inner is null && stack.WithMessages(failure, request.Whole.Sql.Connection) is { } told)
        {
            throw new StoreFailedException(told);
        }

        var result = new SqlResult([], []) { Command = code.Command, Settings = [.. run._settings] };
        return request.Part.Inner is null ? stack.Finish(result, request.Scope.Whole) : result;
    }

    public GeoError? Obstacle() => Request.Scope.IsOver ? SqlErrors.OutOfTime : ChargeMemory();

    public GeoError? ChargeMemory() =>
        _memory.Set(Stack.Code.BytesWithMessages + Request.Scope.Whole.MessageBytes, isLasting: Stack.HasWaited);

    public void CheckBeside(PartPlan plan)
    {
    }

    public async Task<SqlResult> ExecuteAsync(SqlText text, ScriptPart part)
    {
        if (part.Statements[0] is SessionStatement.Set set)
        {
            return SetMessageLevel(set);
        }

        var scope = Request.Scope.Fork();
        try
        {
            return await _statement.RunWithinAsync(new(Sql, Block, scope, text) { Began = _began }, part);
        }
        finally
        {
            Request.Scope.Join([scope]);
        }
    }

    // Scripts silence the notices of DROP IF EXISTS in this way. The connection gets the change with the result.
    private SqlResult SetMessageLevel(SessionStatement.Set set)
    {
        var level = SessionSettings.Read(set.Name, set.Value)!;
        _settings.RemoveAll(earlier => earlier.IsLocal || !set.IsLocal);
        _settings.Add(new(set.Name, level, set.IsLocal));
        (Stack.Code.DropsNotices, Stack.Code.DropsWarnings) = (level is "warning" or "error", level == "error");
        return new([], []);
    }
}
