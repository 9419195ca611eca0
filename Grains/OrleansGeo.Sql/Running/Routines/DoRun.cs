using OrleansGeo.Sql.Catalog;
using OrleansGeo.Sql.Planning.Syntax;
using OrleansGeo.Sql.Procedures;
using OrleansGeo.Sql.Reading;

namespace OrleansGeo.Sql.Running;

/// <summary>
/// Executes the code of a DO in an <see cref="OpenBlock"/>. Each statement of SQL in it has its own <see cref="BlockRunner"/>,
/// so it can restart or become a large write. After an error the block has failed, so the earlier statements never commit.
/// </summary>
internal sealed class DoRun : ICallSite
{
    private static readonly ScriptPart s_empty = Script.ParsePart("SELECT")[0];

    private readonly BlockRunner _statement;
    private readonly MemoryShare _memory;
    private readonly HlcTimestamp _began;

    private DoRun(SqlServices sql, BlockRunner statement, PartRequest request, CallStack stack, MemoryShare memory)
    {
        (Sql, _statement, Request, Stack, _memory) = (sql, statement, request, stack, memory);
        (Thread, _began) = (new(sql.Core.Host, isLight: false), request.StatementBegan!.Value);
    }

    public SqlServices Sql { get; }

    public PartRequest Request { get; }

    public CallStack Stack { get; }

    public QueryThread Thread { get; }

    public TransactionState Transaction => Block.State;

    public OpenBlock Block => _statement.Block;

    public bool IsOneStatement => Request.Part.IsWithinStatement;

    /// <inheritdoc cref="BlockDefinition.RunAsync"/>
    public static async Task<SqlResult> RunAsync(SqlServices sql, BlockRunner statement, PartRequest request, DoStatement code)
    {
        var routine = await sql.Planning.RunAsync(request.Scope, () => RoutineRunner.Of(code));
        request = request with { StatementBegan = request.StatementBegan ?? sql.Core.Defaults.Clock.Read() };
        if (request.Part.Inner?.Caller.Site.Stack is { } outer)
        {
            return await CallAsync(outer);
        }

        var catalog = StoreCatalog.OfNames(request.Scope.View, request.Whole.Database, request.Whole.Sql.Connection);
        if (request.Granted is not null)
        {
            StatementRunner.RequireNeeds(request, await sql.Planning.RunAsync(request.Scope, () => CodeNeeds.Of(code, catalog)));
        }

        var prepared = await sql.Preparer.PrepareAsync(request with { Part = s_empty });
        using var session = new SessionContext(request, prepared, statement.Block.Holder);
        var stack = new CallStack(prepared.Context, session) { View = request.Scope.View, MayWrite = true, MayDefine = true };
        try
        {
            return session.AddTo(stack.Finish(await CallAsync(stack), request.Scope.Whole));
        }
        catch (Exception failure) when (session.HasSetSequence && StatementRestart.HasNeeds(failure))
        {
            throw new StoreFailedException(StatementRestart.RefusalAfter("setval"));
        }
        catch (Exception failure) when (stack.WithMessages(failure, request.Whole.Sql.Connection) is { } told)
        {
            throw new StoreFailedException(told);
        }

        async Task<SqlResult> CallAsync(CallStack calls)
        {
            using var memory = sql.Memory.Open(request.Scope);
            var run = new DoRun(sql, statement, request, calls, memory);
            await run.Thread.RunAsync(run, site => CodeHost.CallAsync(site, routine, []));
            return new([], []) { Command = code.Command };
        }
    }

    public GeoError? Obstacle() => Request.Scope.IsOver ? SqlErrors.OutOfTime : ChargeMemory();

    public GeoError? ChargeMemory() =>
        _memory.Set(Stack.Code.BytesWithMessages + Request.Scope.Whole.MessageBytes, isLasting: Stack.HasWaited);

    public void CheckBeside(PartPlan plan)
    {
    }

    public async Task<SqlResult> ExecuteAsync(SqlText text, ScriptPart part)
    {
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
}
