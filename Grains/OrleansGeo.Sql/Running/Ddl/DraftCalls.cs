using OrleansGeo.Schema;
using OrleansGeo.Schema.Drafts;

namespace OrleansGeo.Sql.Running;

/// <summary>
/// Makes the calls of functions and sequences with which a statement of DDL tests or converts existing rows. They see the definitions from
/// before the statement, because a new index or the successor of a table does not have its rows and counters yet.
/// </summary>
/// <param name="sql">The parts of SQL.</param>
/// <param name="draft">The draft of the transaction.</param>
/// <param name="before">The definitions of the transaction before the statement.</param>
/// <param name="changed">The tables that the statement changes.</param>
/// <param name="connection">The connection of the statement, or null.</param>
internal sealed class DraftCalls(
    SqlServices sql, CatalogDraft draft, ImmutableSortedDictionary<long, TableDescriptor> before, IEnumerable<TableDescriptor> changed,
    SqlConnection? connection)
{
    /// <inheritdoc cref="DraftEvaluator"/>
    public async Task<GeoError?> EvaluateAsync(RequestState scope, int rows, Func<TreeEvaluation, ValueTask> work)
    {
        var (after, writes) = (draft.Transaction.Definitions, draft.Transaction.Writes);

        // The calls for earlier rows may have changed the results of currval.
        var present = connection is { CurrentValues: { } values } && scope.Whole.Sequences is { } taken
            ? connection with { CurrentValues = values.Then(taken) }
            : connection;
        GeoError? error;
        Use(before);
        try
        {
            error = await new WriteTriggers(sql, scope.Fork(), draft.Transaction, present).EvaluateAsync(rows, work);
        }
        finally
        {
            Use(after);
        }

        if (error is { Code: TriggerErrors.Code } && StatementRestart.Of(error) is not { Large: null })
        {
            return DraftServices.Violation(error.Facts![SqlFacts.State], error.Detail);
        }

        return error ?? CheckUnwritten(writes, draft.Transaction.Writes);
    }

    private void Use(ImmutableSortedDictionary<long, TableDescriptor> definitions)
    {
        draft.Transaction.Definitions = definitions;
        draft.UpdateTransaction();
    }

    // The statement would neither test nor copy such rows.
    private GeoError? CheckUnwritten(WriteBuffer earlier, WriteBuffer now)
    {
        if (ReferenceEquals(earlier, now) || changed.FirstOrDefault(IsWritten) is not { } written)
        {
            return null;
        }

        return DraftServices.Violation(
            SqlStates.ObjectInUse,
            $"a function cannot write to the table \"{DroppedTables.PlainName(written.Spec.Name)}\" while its calling statement alters it");

        bool IsWritten(TableDescriptor table) => IndexSpans.Rows(table, null).Any(span => !earlier.In(span).SequenceEqual(now.In(span)));
    }
}
