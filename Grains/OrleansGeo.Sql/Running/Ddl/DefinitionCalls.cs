using OrleansGeo.Sql.Catalog;
using OrleansGeo.Sql.Planning.Binding;
using OrleansGeo.Sql.Planning.Catalog;

namespace OrleansGeo.Sql.Running;

/// <summary>
/// Calls the functions in checks, defaults and generated columns when a write has no query plan. Such writes come from other interfaces,
/// from foreign key actions, and from DDL that changes existing rows. See docs/adr/0093.
/// </summary>
/// <param name="run">The statement on whose behalf the calls are made.</param>
/// <param name="transaction">Its transaction.</param>
/// <param name="site">Runs the functions.</param>
/// <param name="rows">The number of values that it takes from a sequence at once.</param>
internal sealed class DefinitionCalls(PartRun run, TransactionAccess transaction, QueryCalls site, int rows)
{
    // A function that needs no statement never waits, so the request must be able to end between its calls.
    private const int CallsBetweenChecks = 256;

    private readonly StoreCatalog _catalog = StoreCatalog.OfNames(site.Stack.View, run.Request.Whole.Database, connection: null);
    private readonly Dictionary<ObjectLink, Queue<long>> _numbers = [];
    private int _calls;

    public TreeEvaluation Evaluation => new(run.Prepared.Context, AnswerAsync);

    // Only then can anything read currval. So the numbers need no record otherwise.
    private bool HasSession => run.Request.Whole.Sql.Connection is not null;

    /// <summary>Returns the functions that the checks and generated columns of a table call.</summary>
    public static IEnumerable<SqlRoutine> FunctionsOf(TableDescriptor table, StoreCatalog catalog) =>
        !RowLayout.Of(table).HasCallingRules ? []
        : RowLayout.Of(table).Constraints.Calling!.Calls.Select(call => catalog.FindRoutine(call.Link)).OfType<SqlRoutine>();

    /// <summary>Returns the value of a field in a row.</summary>
    public static SqlValue FieldOf(RowField field, SqlValue row, StoreCatalog catalog) =>
        row.IsNull ? row : RecordValue.Of(row).Values[DefinitionLinker.PositionOf(field, catalog)];

    private async ValueTask<SqlValue> AnswerAsync(LinkedCall call, SqlValue[] arguments)
    {
        if (++_calls % CallsBetweenChecks == 0)
        {
            SqlErrors.ThrowIf(await site.Thread.OnGatewayAsync(() => Task.FromResult(site.Obstacle())));
        }

        if (call is FunctionCall function)
        {
            return await CodeHost.CallAsync(site, DefinitionLinker.TargetOf(function, _catalog), arguments);
        }

        if (call is RowField field)
        {
            return FieldOf(field, arguments[0], _catalog);
        }

        if (call is SequenceValue { Arguments: [] } current)
        {
            return ReadCurrent(current);
        }

        if (call is SequenceValue)
        {
            return await SetAsync(call.Link, arguments);
        }

        if (_numbers.GetValueOrDefault(call.Link) is not { Count: > 0 })
        {
            var (table, column) = DefinitionLinker.SequenceOf(call.Link, _catalog);
            _numbers[call.Link] = new(await site.Thread.OnGatewayAsync(() => TakeAsync(StoreCatalog.InfoOf(table), column)));
        }

        Note(call.Link, _numbers[call.Link].Peek(), isNext: true);
        return SqlValue.Int64(_numbers[call.Link].Dequeue());
    }

    private SqlValue ReadCurrent(SequenceValue call)
    {
        (SqlTable? Table, int Column) sequence = call.IsLast ? (null, 0) : DefinitionLinker.SequenceOf(call.Link, _catalog);
        var record = sequence.Table is null ? null : StoreCatalog.InfoOf(sequence.Table);
        var taken = HasSession ? site.Stack.Session.Taken : null;
        return SqlValue.Int64(CurrentValues.Find(run.Request, _catalog.View, (record, sequence.Column), taken));
    }

    private void Note(ObjectLink link, long value, bool isNext)
    {
        if (HasSession)
        {
            var (table, column) = DefinitionLinker.SequenceOf(link, _catalog);
            var record = StoreCatalog.InfoOf(table);
            site.Stack.Session.NoteTaken(new SqlSequenceValue(record.Identity, record.ColumnIds[column], value, isNext));
        }
    }

    private async ValueTask<SqlValue> SetAsync(ObjectLink link, SqlValue[] arguments)
    {
        if (arguments is not [{ IsNull: false } value, { IsNull: false } isCalled])
        {
            return SqlValue.Null;
        }

        // The values that were taken in advance are no longer the next ones.
        _numbers[link] = [];
        var (table, column) = DefinitionLinker.SequenceOf(link, _catalog);
        await site.Thread.OnGatewayAsync(async () =>
        {
            SqlErrors.ThrowIf(await run.Sql.Drafts.Reads.ReachAsync(run.Scope, transaction.State, StoreCatalog.InfoOf(table)));
            var sequences = new StatementSequences(run, transaction);
            return await sequences.SetAsync(StoreCatalog.InfoOf(table), column, value.AsInt64, isCalled.IsTrue);
        });
        if (isCalled.IsTrue)
        {
            Note(link, value.AsInt64, isNext: false);
        }

        return value;
    }

    private async Task<long[]> TakeAsync(TableDescriptor sequence, int column)
    {
        SqlErrors.ThrowIf(await run.Sql.Drafts.Reads.ReachAsync(run.Scope, transaction.State, sequence));
        return await new StatementSequences(run, transaction).NextAsync(sequence, column, rows);
    }
}
