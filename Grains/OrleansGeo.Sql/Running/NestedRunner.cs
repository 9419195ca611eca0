using OrleansGeo.Sql.Reading;

namespace OrleansGeo.Sql.Running;

/// <summary>Runs a statement of a function or trigger whose calling statement has no open transaction.</summary>
/// <param name="sql">The parts of SQL.</param>
/// <param name="reads">The reads of the calling statement.</param>
/// <param name="mayMove">True if the transaction has used no rows yet, and may move to another region.</param>
internal sealed class NestedRunner(SqlServices sql, IStoreReads reads, bool mayMove) : StatementRunner<SqlResult>(sql)
{
    /// <inheritdoc cref="StatementRunner{TResult}.AttemptAsync"/>
    public ValueTask<SqlResult> RunAsync(PartRequest request) => AttemptAsync(request);

    protected override void Accept(PartRequest request, PreparedPart prepared)
    {
        if (reads is not TransactionAccess && !prepared.Plan.Tables.IsEmpty && request.Whole.Bound is not ReadBound.At)
        {
            throw CodeErrors.NeedsTransaction();
        }
    }

    protected override bool MayMove(PartRequest request, PreparedPart prepared) => mayMove;

    protected override async ValueTask<Admission> AdmitAsync(PartRequest request, PreparedPart prepared)
    {
        if (reads is not TransactionAccess { State: var transaction })
        {
            return default;
        }

        foreach (var table in prepared.Plan.Tables)
        {
            request.Scope.Schema.UseTablesOf(transaction);
            request.Scope.AddTable(table);
            SqlErrors.ThrowIf(await Sql.Drafts.Reads.ReachAsync(request.Scope, transaction, table));
        }

        return default;
    }

    protected override async ValueTask<SqlResult> ExecuteAsync(PartRun run)
    {
        var own = reads switch
        {
            TransactionAccess caller => new TransactionAccess(run, caller.State) { Locks = caller.Locks },
            _ when run.Request.Whole.Bound is ReadBound.At at => new Snapshot(run.Core, run.Rows, run.Scope, at, run.Prepared.Plan.Tables),
            _ => reads,
        };
        return (await new RequestRun(run, own).RunAsync()).Items[0];
    }
}
