using OrleansGeo.Requests;
using OrleansGeo.Schema.Drafts;
using OrleansGeo.Schema.Operations;
using OrleansGeo.Sql.Definitions;

namespace OrleansGeo.Sql.Running;

/// <summary>
/// Executes the plan of a statement that is a transaction of its own. Its changes of tables take effect together, as a draft. A single
/// change that is atomic by itself is a call of the store, and so is each change of a database or of placement.
/// </summary>
/// <param name="sql">The parts of SQL.</param>
/// <param name="request">The circumstances of the statement.</param>
/// <param name="plan">The plan.</param>
/// <param name="origin">The catalog on which it was planned. Each attempt has the same, so all take the same way.</param>
internal sealed class PlanRun(SqlServices sql, DefinitionRequest request, DefinitionPlan plan, StatementOrigin origin)
{
    /// <summary>The words of an error after which earlier subcommands of the statement stay in effect.</summary>
    public const string Partly = "the statement was executed in part";

    private static readonly TimeSpan s_announceTimeout = TimeSpan.FromSeconds(2);

    private readonly GatewayServices _core = sql.Core;
    private readonly RequestState _scope = request.Scope;
    private readonly StoreCalls _calls = new(sql.Core, request);
    private bool _hasChanged;
    private bool _isInLast;

    /// <summary>False for a statement about a database, whose subcommands are all calls of the store.</summary>
    public required bool MayDraft { get; init; }

    /// <summary>Returns the notices; null if nothing was done, and the statement must be planned again.</summary>
    public async Task<List<string>?> TryRunAsync()
    {
        try
        {
            await RunAsync();
            return plan.Notices;
        }
        catch (SqlException failure) when (!_hasChanged && plan.NeedsRewrite(failure))
        {
            var rewriting = await sql.Planning.RunAsync(_scope, plan.WithRewrite!);
            return await new PlanRun(sql, request, rewriting, origin) { MayDraft = MayDraft }.TryRunAsync();
        }
        catch (SqlException failure) when (!_hasChanged && failure.State == SqlStates.SerializationFailure
            && request.IdempotencyKey is null && !_scope.IsOver)
        {
            return null;
        }
    }

    private async Task RunAsync()
    {
        // A draft would wait for the end of a build that the statement is to cancel.
        Subcommand[] subcommands = [.. plan.Subcommands.OrderBy(one => !CancelsBuild(one))];
        for (var first = 0; first < subcommands.Length;)
        {
            var drafted = MayDraft ? DraftedOf(subcommands[first..]) : [];
            _isInLast = first == subcommands.Length - 1;
            try
            {
                if (drafted.Length == 0)
                {
                    await RunAsync(subcommands[first], $"{first}");
                }
                else
                {
                    await DraftAsync(drafted, $"draft {first}");
                }
            }
            catch (SqlException failure) when (_hasChanged)
            {
                throw new SqlException(failure.State, $"{failure.Message}; {Partly}", failure.Offset);
            }
            catch (StoreFailedException failure) when (_hasChanged && failure.Error.Kind != GeoErrorKind.OutcomeUnknown)
            {
                throw OperationWait.IsCancelled(_scope) ? new SqlException(SqlStates.QueryCanceled, $"{SessionErrors.Cancelled}; {Partly}")
                    : DdlErrors.Unknown($"{Partly}, and then a subcommand ended with this error: {failure.Error.Detail}");
            }

            first += Math.Max(1, drafted.Length);
        }
    }

    // The draft rewrites a table whose key was dropped.
    private static bool NeedsDraft(Subcommand subcommand) =>
        subcommand.Request is SchemaChange or CommentChange or SequenceChange or ForeignKeyChange or TableReplacement or DefinitionChange
            or IndexChange
            or CreateTable { Spec: { Columns: [{ SequenceLimits: not null }] } or { Kind: not RecordKind.Table } }
            or AlterTable { Alteration: TableAlteration.NamePrimaryKey { Name: "" } }
        || (subcommand.Request is CreateTable create
            && create.Spec.Columns.Any(static one => one is not { SequenceName: null, GeneratedAs: null, IdentityLimits: null }))
        || subcommand.Request is AddCheck { Check.Tree.NeedsSql: true }
        || (subcommand.Request is SetSqlType set && TypeDeclaration.NamedIn(set.SqlType) is not []);

    // Only a draft updates the views that name an index.
    private bool RenamesUsedIndex(Subcommand subcommand) =>
        subcommand.Request is AlterTable { Alteration: TableAlteration.RenameIndex(var index, _) } alter
        && origin.FindTable(alter.Table.Table) is { } table
        && ObjectGraph.Of(origin.View, table.Database).UsesOf(table.Identity).Any(one => one.Use.Index == index);

    // Only a draft closes the table, so that no node still relies on the former FOLLOWS.
    private bool MayEndFollowing(Subcommand subcommand) =>
        subcommand.Request is AlterTable { Alteration: TableAlteration.DropForeignKey or TableAlteration.DropColumn } alter
        && origin.FindTable(alter.Table.Table) is { } table && FollowingKeys.Of(table.Spec) is not null;

    private bool CancelsBuild(Subcommand subcommand) => subcommand.Request is WorkOnIndex { Work: IndexWork.Drop } drop
        && origin.FindTable(drop.Table.Table)?.IndexStates.Any(index => index.Id == subcommand.DroppedId && index.Phase != IndexPhase.Ready)
            is true;

    private Subcommand[] DraftedOf(Subcommand[] rest)
    {
        Subcommand[] subcommands = [.. rest.TakeWhile(one => one.FitsDraft && !CancelsBuild(one))];
        return subcommands is [var single] && !NeedsDraft(single) && !RenamesUsedIndex(single) && !MayEndFollowing(single)
            && !SparesTransactions(single)
            ? []
            : subcommands;
    }

    // A draft waits for the open transactions that the call would abort. But it must not wait for a job, which may take hours.
    private bool SparesTransactions(Subcommand subcommand) => subcommand.Request switch
    {
        ChangeTable add => IsSettled(add.Table.Table),
        CreateTable { Spec.ForeignKeys: { IsEmpty: false } keys } => keys.All(key => IsSettled(key.ReferencedTable)),
        _ => false,
    };

    private bool IsSettled(string name) => origin.FindTable(name) is not { } table || DraftHolds.IsSettled(table, origin.Database!.Spec);

    private async Task DraftAsync(Subcommand[] subcommands, string name)
    {
        plan.Notices.AddRange(await new StatementDraft(sql, request, subcommands, _calls.KeyOf(name)).RunAsync());
        _hasChanged = true;
    }

    private async Task RunAsync(Subcommand subcommand, string name)
    {
        if (subcommand is not Subcommand.Operation operation)
        {
            await AwaitJobsAsync(subcommand);
            if (subcommand is Subcommand.OnTable table)
            {
                _hasChanged |= await CallAsync(table.Call, subcommand, name) is not null;
            }
            else
            {
                _hasChanged |= await CallAsync(((Subcommand.OnDatabase)subcommand).Call, subcommand, name) is not null;
            }
        }
        else if (await CallAsync(operation.Call, subcommand, name) is { } begun)
        {
            var failure = await new OperationWait(sql, request, operation, begun) { IsLast = _isInLast }.RunAsync();
            if (failure is not null || _isInLast)
            {
                await AnnounceAsync();
            }

            if (failure is not null)
            {
                throw failure;
            }

            _hasChanged = true;
        }
    }

    // Returns null if IF [NOT] EXISTS excuses the error.
    private async Task<T?> CallAsync<T>(StoreRequest<T> call, Subcommand subcommand, string name)
        where T : class
    {
        var result = await _calls.AskAsync(call, name, subcommand);
        if (result.IsOk)
        {
            return result.Value;
        }

        if (subcommand.Excuse is { } excuse && excuse.Code == result.Error.Code)
        {
            plan.Notices.Add(excuse.Notice);
            return null;
        }

        throw DdlErrors.IsRefusal(result.Error) ? DdlErrors.Of(result.Error, subcommand.Offset) : new StoreFailedException(result.Error);
    }

    // A new column is written at once, and then waits for the transactions that already hold up a job of its table.
    private async Task AwaitJobsAsync(Subcommand subcommand)
    {
        if (request.LockTimeout is { } timeout && subcommand.Request is ChangeTable add)
        {
            var jobs = new JobWaits(_core, waiter: null);
            var wait = new TableWait(_core, holder: null) { Timeout = timeout };
            SqlErrors.ThrowIf(await wait.RunAsync(_scope, async () =>
            {
                var table = _core.View.FindTable(add.Table)?.Info;
                var isHeldUp = table is not null && await jobs.IsHeldUpAsync(_scope, table);
                return isHeldUp ? new(table!.Id, Lock: null) : null;
            }));
        }
    }

    // The next request may go to another node, which must know the end of the operation too. A node that is late finds it out itself.
    private async Task AnnounceAsync()
    {
        var part = _scope.Fork(s_announceTimeout);
        await CatalogAnnouncement.AwaitNodesAsync(_core, part, _core.View.Applied);
        _scope.Cost.AddHops(part.Cost.Path);
    }
}
