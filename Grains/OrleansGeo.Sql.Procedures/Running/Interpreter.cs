namespace OrleansGeo.Sql.Procedures;

/// <summary>
/// Executes the steps of one call. A method that returns a step has ended early: that step is the EXIT, CONTINUE or RETURN for which an
/// enclosing statement must end too.
/// </summary>
internal sealed class Interpreter(ICodeHost host, SqlSteps sql, CallResult result)
{
    private readonly Frame _frame = sql.Frame;

    // The error whose handler is running.
    private CodeException? _handled;

    private CodeException Handled =>
        _handled ?? throw new SqlException(SqlStates.NoActiveHandler, "this statement can only be used in an exception handler");

    public async ValueTask<Step?> RunAsync(Step.Block block)
    {
        await sql.DeclareAsync(block.Declarations);
        Step? jump;
        if (block.Exceptions is { } clause)
        {
            jump = await RunGuardedAsync(block.Steps, clause);
        }
        else
        {
            jump = await RunAsync(block.Steps);
        }

        return jump is Step.Exit { Label: { } label } && label == block.Label ? null : jump;
    }

    private async ValueTask<Step?> RunAsync(ImmutableArray<Step> steps)
    {
        foreach (var step in steps)
        {
            await SpendAsync();
            if (await RunAsync(step) is { } jump)
            {
                return jump;
            }
        }

        return null;
    }

    private ValueTask SpendAsync() => host.State.Spend() ? host.YieldAsync() : default;

    private async ValueTask<Step?> RunAsync(Step step)
    {
        switch (step)
        {
            case Step.Block block:
                return await RunAsync(block);
            case Step.Choose choice:
                return await ChooseAsync(choice);
            case Step.Loop loop:
                return await RepeatAsync(loop);
            case Step.Exit exit:
                var exits = await sql.HoldsAsync(exit.Condition);
                return exits ? exit : null;
            case Step.Return end:
                if (end.Value is not null)
                {
                    await result.ReturnAsync(end.Value);
                }

                return end;
            case Step.ReturnNext { Value: null }:
                result.ReturnOutputs();
                return null;
            case Step.GetDiagnostics diagnostics:
                Report(diagnostics);
                return null;
            case Step.Open open:
                await sql.Cursors.OpenAsync(open);
                return null;
            case Step.Close close:
                sql.Cursors.Close(close);
                return null;
            default:
                await PerformAsync(step);
                return null;
        }
    }

    private ValueTask PerformAsync(Step step) => step switch
    {
        Step.Assign assign => AssignAsync(assign),
        Step.Run run => sql.RunAsync(run),
        Step.Fetch fetch => sql.Cursors.FetchAsync(fetch),
        Step.ReturnNext next => result.ReturnAsync(next.Value!),
        Step.ReturnQuery rows => result.ReturnQueryAsync(rows.Query),
        Step.ReturnRows rows => result.ReturnRowsAsync(rows.Query),
        Step.Raise raise => Raising.RaiseAsync(raise, sql, host.State),
        Step.Assert assert => Raising.AssertAsync(assert, sql),
        Step.RaiseAgain => throw Handled,
        _ => throw new ArgumentOutOfRangeException(nameof(step)),
    };

    private async ValueTask AssignAsync(Step.Assign step)
    {
        TypedValue subscript = default;
        if (step.Subscript is not null)
        {
            subscript = await sql.EvaluateAsync(step.Subscript);
        }

        var value = await sql.EvaluateAsync(step.Value);
        value = step.Subscript is null ? value : Assignments.WithElement(_frame.Read(step.Target), subscript, value, sql.Context);
        _frame.Assign(step.Target, value);
    }

    private void Report(Step.GetDiagnostics step)
    {
        foreach (var (target, item) in step.Items)
        {
            _frame.Assign(target, CodeException.HasItem(item)
                ? new(SqlType.Text, SqlValue.Text(Handled.Item(item)))
                : new(SqlType.BigInt, SqlValue.Int64(_frame.RowCount)));
        }
    }

    private async ValueTask<Step?> ChooseAsync(Step.Choose choice)
    {
        if (choice.Operand is var (variable, expression))
        {
            var (type, value) = await sql.EvaluateAsync(expression);
            _frame.Define(variable, type, value);
        }

        foreach (var (condition, steps) in choice.Branches)
        {
            if (await sql.HoldsAsync(condition))
            {
                return await RunAsync(steps);
            }
        }

        if (choice.NeedsBranch)
        {
            throw new SqlException(SqlStates.CaseNotFound, "case not found");
        }

        return null;
    }

    private async ValueTask<Step?> RepeatAsync(Step.Loop loop)
    {
        var (outer, hasRun) = (default(Step), false);
        await foreach (var _ in new Iterations(sql).RoundsAsync(loop.Iteration))
        {
            hasRun = true;
            await SpendAsync();
            var jump = await RunAsync(loop.Steps);
            outer = jump is Step.Exit exit && (exit.Label ?? loop.Label) == loop.Label ? null : jump;
            if (outer is not null || jump is Step.Exit { Continues: false })
            {
                break;
            }
        }

        if (((loop.Iteration as Iteration.Fetched)?.Open ?? (loop.Iteration as Iteration.Rows)?.Open) is { } open)
        {
            sql.Cursors.Forget(open.Cursor);
        }

        if (loop.Iteration is not Iteration.While)
        {
            _frame.SetFound(hasRun);
        }

        return outer;
    }

    private async ValueTask<Step?> RunGuardedAsync(ImmutableArray<Step> steps, ExceptionClause clause)
    {
        CodeException caught;
        var (savepoint, opened) = (host.AddSavepoint(), sql.Cursors.Opened);
        try
        {
            return await RunAsync(steps);
        }
        catch (Exception failure) when (CodeException.Of(failure) is { } error && clause.Handlers.Any(one => one.Takes(error.State)))
        {
            caught = error;
            sql.Cursors.RemoveAfter(opened);
            await host.RollBackAsync(savepoint);
        }
        finally
        {
            host.RemoveSavepoint(savepoint);
        }

        return await HandleAsync(clause, caught);
    }

    private async ValueTask<Step?> HandleAsync(ExceptionClause clause, CodeException error)
    {
        _frame.Define(clause.State, SqlType.Text, SqlValue.Text(error.State));
        _frame.Define(clause.Message, SqlType.Text, SqlValue.Text(error.Message));
        (var outer, _handled) = (_handled, error);
        try
        {
            return await RunAsync(clause.Handlers.First(one => one.Takes(error.State)).Steps);
        }
        finally
        {
            _handled = outer;
        }
    }
}
