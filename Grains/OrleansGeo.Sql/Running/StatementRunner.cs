using System.Runtime.CompilerServices;
using OrleansGeo.Sql.Planning.Plans;
using OrleansGeo.Sql.Planning.Syntax;
using OrleansGeo.Sql.Reading;

namespace OrleansGeo.Sql.Running;

/// <summary>
/// Runs the queries and writes of SQL. A statement of a connection, of REST, of a function, of a trigger and of a DO passes the same
/// stages, in this order:
/// <list type="number">
/// <item><b>Bind.</b> <see cref="Preparer"/> returns the plan. The plan says which tables the statement uses, and what it needs from its
/// session. No later stage looks at the text.</item>
/// <item><b>Authorize.</b> The caller must have the rights for the plan, and the session must have met its needs. See
/// <see cref="StatementRunner.BindAsync"/>.</item>
/// <item><b>Route.</b> If the transaction has used no rows yet and its tables are in one other region, it moves there. Rows of a table
/// that is regional by row show their region only when they are read, so the execution may still ask for that move.</item>
/// <item><b>Admit.</b> The statement waits for tables that other transactions have locked. If a table has changed meanwhile, the statement
/// returns to the first stage.</item>
/// <item><b>Execute.</b> <see cref="RequestRun"/> runs the operators. A function or trigger sends its own statements through these stages
/// again, with the transaction and the <see cref="SessionContext"/> of its caller.</item>
/// </list>
/// <para>
/// The kind of transaction decides only how a statement moves, waits and reads, and what is retried after a conflict.
/// <see cref="AutocommitRunner"/> retries the whole transaction, because its client has seen nothing. <see cref="BlockRunner"/>
/// restarts only the statement. <see cref="NestedRunner"/> leaves both to the calling statement.
/// </para>
/// <para>
/// <b>Needs.</b> A session sends a statement with only its settings, because anything else would cost a round trip or keep the statement
/// from moving. If the plan or a nested statement needs more, such as an advisory lock or DDL, the statement ends without any effect and
/// returns a <see cref="StatementRestart"/>. The session meets the need, and sends the statement again.
/// </para>
/// </summary>
/// <typeparam name="TResult">The answer to the statement.</typeparam>
internal abstract class StatementRunner<TResult>(SqlServices sql)
    where TResult : class
{
    protected SqlServices Sql => sql;

    /// <summary>Makes one attempt.</summary>
    /// <exception cref="SqlException">The statement is wrong, or has failed.</exception>
    /// <exception cref="StoreFailedException">The statement was refused, has met a conflict, or must restart.</exception>
    /// <exception cref="RowsElsewhereException">The transaction should run in another region.</exception>
    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    protected async ValueTask<TResult> AttemptAsync(PartRequest request)
    {
        while (true)
        {
            var prepared = await StatementRunner.BindAsync(sql, request);
            var plan = prepared.Plan;
            Accept(request, prepared);

            var mayMove = plan.ReadsRows && !request.UsesAdvisoryLocks(plan) && MayMove(request, prepared);
            if (mayMove && sql.Core.Homes.OfTables(plan.Tables) is { } home)
            {
                return await MoveAsync(request, prepared, home);
            }

            var admission = await AdmitAsync(request, prepared);
            if (admission.BindAgain is null)
            {
                return admission.Answer ?? await RunPlanAsync(request, prepared, mayMove && !plan.HasRegionalTable);
            }

            request = admission.BindAgain;
        }
    }

    /// <summary>Executes a statement that was admitted, within a share of the node's memory.</summary>
    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    protected async ValueTask<TResult> RunPlanAsync(PartRequest request, PreparedPart prepared, bool mayMove)
    {
        using var memory = sql.Memory.Open(request.Scope);
        return await ExecuteAsync(new(sql, request, prepared, memory) { MayLeave = mayMove, Statement = this as BlockRunner });
    }

    /// <summary>Takes the plan, or throws if this kind of transaction cannot run it.</summary>
    protected virtual void Accept(PartRequest request, PreparedPart prepared)
    {
    }

    /// <summary>True if the transaction may still move to another region.</summary>
    protected abstract bool MayMove(PartRequest request, PreparedPart prepared);

    /// <summary>Moves the transaction. By default, the code that has begun it does so.</summary>
    protected virtual Task<TResult> MoveAsync(PartRequest request, PreparedPart prepared, RequestHome home) =>
        throw new RowsElsewhereException(home);

    protected abstract ValueTask<Admission> AdmitAsync(PartRequest request, PreparedPart prepared);

    protected abstract ValueTask<TResult> ExecuteAsync(PartRun run);

    /// <summary>The outcome of the admission. The default value lets the plan run.</summary>
    /// <param name="BindAgain">The request to bind instead, or null.</param>
    /// <param name="Answer">The answer if the statement needs no execution of its plan, or null.</param>
    protected readonly record struct Admission(PartRequest? BindAgain = null, TResult? Answer = null);
}

/// <summary>The first two stages of <see cref="StatementRunner{TResult}"/>. Code that plans a statement again uses them too.</summary>
internal static class StatementRunner
{
    /// <summary>Returns the plan, if the caller may run it.</summary>
    /// <exception cref="SqlException">The statement is wrong.</exception>
    /// <exception cref="StoreFailedException">The caller lacks a right, or the statement must restart.</exception>
    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    public static async ValueTask<PreparedPart> BindAsync(SqlServices sql, PartRequest request)
    {
        var prepared = await sql.Preparer.PrepareAsync(request);
        var plan = prepared.Plan;

        // DECLARE runs the whole query. In PostgreSQL, each FETCH would have the effects of its own rows.
        const StatementNeeds ChangesSession = StatementNeeds.ChangesSettings | StatementNeeds.AdvisoryLocks;
        if (request.Part.Cursor is not null && (plan.ChangesSequences || (plan.Queries[0].Needs & ChangesSession) != StatementNeeds.None))
        {
            throw SqlException.Unsupported("a cursor that changes a sequence, a setting or an advisory lock", request.Part.Offset);
        }

        // The parser does not see the clause in a view.
        if (request.Part.Cursor is not null && plan.Queries[0].Plan.Descendants()
            .Any(static node => node is LockNode { Locking: RowLocking.SkipLocked }))
        {
            throw SqlException.Unsupported("SKIP LOCKED in a cursor", request.Part.Offset);
        }

        SqlErrors.ThrowIf(request.RefusalOf(plan));
        RequireNeeds(request, plan.Needs);

        // The session of a statement from another node may have been unable to bind it.
        if (request is { Granted: null, Part.Inner: null, Whole.Sql.Connection.CurrentValues: null }
            && plan.Queries is [{ Needs: var own }] && own.HasFlag(StatementNeeds.CurrentValues))
        {
            throw CurrentValues.Restart();
        }

        return prepared;
    }

    /// <summary>Restarts a statement of a session before its execution, unless the session has met its needs.</summary>
    /// <exception cref="StoreFailedException">The statement must restart.</exception>
    public static void RequireNeeds(PartRequest request, StatementNeeds needs)
    {
        if (request is { Granted: { } granted, Part.Inner: null } && (needs & ~granted) != StatementNeeds.None)
        {
            throw StatementRestart.For(needs, "the statement needs more from its session than it was sent with");
        }
    }
}
