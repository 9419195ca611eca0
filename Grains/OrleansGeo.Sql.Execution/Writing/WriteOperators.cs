using OrleansGeo.Sql.Planning.Catalog;
using OrleansGeo.Sql.Planning.Plans;

namespace OrleansGeo.Sql.Execution;

/// <summary>Runs a <see cref="WriteNode"/>. It runs once in a statement, and to its end.</summary>
internal abstract class WriteOperator(Operator input) : Operator
{
    public sealed override async IAsyncEnumerable<Batch> RunAsync(Frame frame, int goal)
    {
        await foreach (var batch in input.RunAsync(frame, AllRows))
        {
            await PrepareAsync(frame);
            var output = new Batch();
            foreach (var row in batch)
            {
                if (Write(frame, row) is { } result)
                {
                    output.Add(result);
                }

                await frame.Run.SpendAsync(StatementRun.RowWorkBytes + MemoryBudget.BytesOf(row));
                await frame.Run.Changes.OfferAsync(frame.Run.Sink);
                if (IsStepwise && output.Count > 0)
                {
                    yield return output;
                    output = [];
                }
            }

            if (output.Count > 0)
            {
                yield return output;
            }
        }

        Finish(frame);
    }

    /// <summary>Runs before each batch. Other parts of the statement may have written since the last one.</summary>
    public virtual ValueTask PrepareAsync(Frame frame) => default;

    /// <summary>Notes the change for a row of the input. Returns the row of the result, or null if nothing changes.</summary>
    public abstract SqlValue[]? Write(Frame frame, SqlValue[] row);

    protected virtual void Finish(Frame frame)
    {
    }
}

internal sealed class DeleteOperator(Operator input, DeleteNode node, Calculation handles) : WriteOperator(input)
{
    public override SqlValue[]? Write(Frame frame, SqlValue[] row)
    {
        var handle = handles.Evaluate(frame, row)[0];
        if (frame.Run.Changes.IsChanged(node.Table, handle))
        {
            return null;
        }

        frame.Run.Changes.Delete(node.Table, handle);
        return row;
    }

    protected override void Finish(Frame frame)
    {
        if (node.RestartsSequences)
        {
            frame.Run.Changes.RestartSequences(node.Table);
        }
    }
}

internal sealed class UpdateOperator(Operator input, RowUpdater updater) : WriteOperator(input)
{
    public override SqlValue[]? Write(Frame frame, SqlValue[] row) => updater.TryUpdate(frame, row) ? row : null;
}

/// <summary>A compiled <see cref="RowUpdate"/>.</summary>
internal sealed class RowUpdater(SqlTable table, RowUpdate update, Func<IEnumerable<Expression>, Calculation> compile)
{
    private readonly Calculation _handle = compile([update.Row]);
    private readonly Calculation _values = compile(update.Values);
    private readonly Calculation _keys = compile(update.Keys);
    private readonly Calculation? _checked = update.Checked.IsEmpty ? null : compile(update.Checked);

    /// <summary>Notes the update, unless the statement has changed the stored row already.</summary>
    public bool TryUpdate(Frame frame, SqlValue[] row)
    {
        var handle = _handle.Evaluate(frame, row)[0];
        if (frame.Run.Changes.IsChanged(table, handle))
        {
            CheckSkipped(frame, row);
            return false;
        }

        frame.Run.Changes.Update(table, handle, update.Columns, _values.Evaluate(frame, row), _keys.Evaluate(frame, row));
        return true;
    }

    // As in PostgreSQL, a change that violates a constraint fails whether it comes first or is skipped.
    private void CheckSkipped(Frame frame, SqlValue[] row)
    {
        if (_checked is not null)
        {
            frame.Run.Sink.Check(table, _checked.Evaluate(frame, row));
            return;
        }

        foreach (var (position, value) in update.Columns.Zip(_values.Evaluate(frame, row)))
        {
            if (value.IsNull && table.Columns[position] is { IsNullable: false, Name: var name })
            {
                throw new SqlException(
                    SqlStates.NotNullViolation,
                    $"null value in column \"{name}\" of relation \"{table.LocalName}\" violates not-null constraint");
            }
        }
    }
}
