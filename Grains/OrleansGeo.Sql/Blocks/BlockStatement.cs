using OrleansGeo.Sql.Planning.Syntax;
using OrleansGeo.Transactions;

namespace OrleansGeo.Sql;

/// <summary>Executes one statement of an <see cref="OpenBlock"/>. A statement that fails leaves none of its writes.</summary>
internal sealed class BlockStatement(SqlServices sql, OpenBlock block, RequestState scope, SqlText text)
{
    /// <summary>True if it may end with a <see cref="RowsElsewhereException"/>.</summary>
    public bool MayLeave { get; init; }

    /// <summary>The memory of the earlier results of the step.</summary>
    public long EarlierBytes { get; init; }

    /// <summary>The memory of its result.</summary>
    public long ResultBytes { get; private set; }

    /// <summary>Returns the result or the error, whose position counts in the text.</summary>
    /// <param name="parsed">The statement, if it is parsed already.</param>
    public async Task<(SqlResult? Result, GeoError? Error)> RunAsync(ScriptPart? parsed)
    {
        try
        {
            var part = parsed ?? (await sql.Preparer.ParseAsync(text.Text, isPart: true))[0];
            return (await RepeatAsync(Check(part)), null);
        }
        catch (SqlException failure)
        {
            return (null, SqlErrors.Of(failure, text.Text));
        }
        catch (StoreFailedException failure)
        {
            return (null, failure.Error);
        }
    }

    private PartRequest Check(ScriptPart part)
    {
        if (part.Statements is not [QueryStatement or ExplainStatement] || text.Connection is not { Settings: var settings })
        {
            throw new SqlException(SqlStates.ProtocolViolation, "a step must consist of single queries and writes of a connection");
        }

        part = SessionSettings.ValueOf(settings, SessionSettings.ReadOnly) == "on" ? part with { IsReadOnly = true } : part;
        var request = new PartRequest(scope, new(block.Database, text, ReadBound.Strong), part, RequestName.None);
        return EarlierBytes > RequestRun.ResultBytesMax ? throw RequestRun.ResultTooLarge()
            : part.FirstWritten is not null && CallerStore.RefusalOfWrites(request.Whole) is { } refusal
                ? throw new StoreFailedException(refusal)
            : request;
    }

    // The first statement of a block can always begin again. A later one can if only tables that it has added were outdated.
    private async Task<SqlResult> RepeatAsync(PartRequest request)
    {
        var (writes, tables) = (block.State.Writes, block.State.Tables.All.Count);
        for (var round = 0; ; round++)
        {
            GeoError error;
            try
            {
                return await AttemptAsync(request);
            }
            catch (StoreFailedException failure)
            {
                (error, block.State.Writes) = (failure.Error, writes);
            }
            catch (SqlException)
            {
                block.State.Writes = writes;
                throw;
            }

            var isRepeated = SqlTransaction.IsConflict(error) ? tables == 0 && !scope.IsOver
                : await sql.Core.FollowSchemaAsync(scope, error) && block.State.Tables.All.Take(tables).All(IsCurrent);
            if (!isRepeated)
            {
                throw new StoreFailedException(GatewayServices.IsOutdated(error) ? BlockErrors.TableChanged : error);
            }

            block.State.Tables.KeepFirst(tables);
            if (tables == 0)
            {
                block.Restart();
                await RemoveExpiredAsync();
                await sql.Core.BackOffAsync(scope, round);
            }
        }
    }

    private bool IsCurrent(TableInfo table) => sql.Core.View.TableOf(table.Id)?.Info.SchemaVersion == table.SchemaVersion;

    private async Task<SqlResult> AttemptAsync(PartRequest request)
    {
        var prepared = await sql.Preparer.PrepareAsync(request);
        var plan = prepared.Plan;
        if (prepared.Bound is not ReadBound.StrongRead)
        {
            throw SqlException.Unsupported("AS OF SYSTEM TIME in a transaction of several statements", request.Part.Offset);
        }

        if (plan.UsesSequences && TransactionRunner.RefusalOfSequences(request) is { } refusal)
        {
            throw new StoreFailedException(refusal);
        }

        var mayLeave = MayLeave && plan.ReadsRows;
        if (mayLeave && sql.Core.Homes.OfTables(plan.Tables) is { } home)
        {
            throw new RowsElsewhereException(home);
        }

        using var memory = sql.Memory.Open();
        var run = new PartRun(sql.Core, sql.Rows, request, prepared, memory)
        {
            MayLeave = mayLeave && !plan.Tables.Any(static table => table.Spec.Locality is TableLocality.Regional),
        };
        var statement = new RequestRun(run, new SqlTransaction(run, block.State));
        var results = await statement.RunAsync();
        ResultBytes = statement.ResultBytes;
        await RemoveExpiredAsync();
        return results.Items[0];
    }

    private async Task RemoveExpiredAsync()
    {
        if (scope.RowsToRemove is not null
            && await sql.Rows.Removal.RemoveBeforeAnswerAsync(scope, scope.Ok(new SqlResults([]))) is { Error: { } error })
        {
            throw new StoreFailedException(error);
        }
    }
}
