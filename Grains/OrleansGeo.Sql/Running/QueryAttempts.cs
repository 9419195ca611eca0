using OrleansGeo.Sql.Reading;

namespace OrleansGeo.Sql.Running;

/// <summary>
/// Executes statements that only read, in the cheapest way that gives them one timestamp. A <see cref="Snapshot"/> for several calls asks
/// all ranges of the tables first. If these are many, or in several regions, a <see cref="TransactionAccess"/> is tried before, which asks
/// only the ranges that it reads. It is given up after a conflict or many rows, so a query never fails because of a writer.
/// </summary>
internal sealed class QueryAttempts(PartRun run)
{
    private const int FewRanges = 8;
    private const long TransactionRowsMax = 20_000;

    /// <summary>True if it would cost much to ask all ranges of some tables.</summary>
    public static bool AreWide(GatewayServices core, IEnumerable<TableDescriptor> tables) => tables.Any(table =>
        table.Spec.Locality is TableLocality.RegionalByRow
        || (core.Router.TryCover(core.View, TableKeys.Span(table.Id), out var ranges) && ranges.Count > FewRanges));

    /// <summary>Returns the results.</summary>
    /// <exception cref="SqlException">A statement failed.</exception>
    /// <exception cref="StoreFailedException">Rows could not be read in time.</exception>
    public async ValueTask<GeoResult<SqlResults>> RunAsync()
    {
        if (run.Prepared.Plan.ReadsAtMostOnce && await TryOneCallAsync() is { } ofOneCall)
        {
            return ofOneCall;
        }

        if (run.Prepared.Bound is ReadBound.StrongRead && AreWide(run.Core, run.Prepared.Plan.Tables)
            && await TryTransactionAsync() is { } ofTransaction)
        {
            return ofTransaction;
        }

        return await ReadAsync(isOneCall: false);
    }

    private async ValueTask<GeoResult<SqlResults>?> TryOneCallAsync()
    {
        try
        {
            return await ReadAsync(isOneCall: true);
        }
        catch (TimestampNeededException)
        {
            return null;
        }
    }

    private async Task<GeoResult<SqlResults>?> TryTransactionAsync()
    {
        var transaction = new TransactionAccess(run, mayAssume: false) { RowsReadMax = TransactionRowsMax };
        try
        {
            return transaction.Ok(await new RequestRun(run, transaction).RunAsync());
        }
        catch (StoreFailedException failure) when (TransactionAccess.IsConflict(failure.Error))
        {
            return null;
        }
    }

    /// <summary>Makes one attempt at one timestamp. Unless it is one call, it never has to begin again.</summary>
    public async ValueTask<GeoResult<SqlResults>> ReadAsync(bool isOneCall)
    {
        var snapshot = new Snapshot(run.Core, run.Rows, run.Scope, run.Prepared.Bound, run.Prepared.Plan.Tables)
        {
            MayLeave = run.MayLeave,
            MayAskAllRanges = !isOneCall,
        };
        var results = await new RequestRun(run, snapshot) { IsOnlyRead = isOneCall }.RunAsync();
        return snapshot.Taken is var (consistency, at, stalenessMs) ? run.Scope.Ok(results, consistency, at, stalenessMs)
            : run.Scope.Ok(results);
    }
}
