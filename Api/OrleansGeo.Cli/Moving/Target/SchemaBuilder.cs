using Npgsql;
using OrleansGeo.Cli.Moving.Source;

namespace OrleansGeo.Cli.Moving.Target;

/// <summary>Executes the steps of a move that are left.</summary>
internal sealed class SchemaBuilder(MoveProgress progress, DatabaseConnection target, MoveState state)
{
    /// <summary>
    /// Gives the target exactly the objects up to a stage, in as few transactions as it accepts. An index costs nothing in the transaction
    /// that creates its table, and several round trips in a later one.
    /// </summary>
    public async Task BuildAsync(SchemaStage stage)
    {
        var wanted = state.Plan.Steps.Count(step => step.Stage <= stage);
        for (var size = state.Plan.Steps.Length; state.StepsDone != wanted;)
        {
            var (from, to) = (state.StepsDone, Math.Clamp(wanted, state.StepsDone - size, state.StepsDone + size));
            try
            {
                await target.ExecuteAsync(MoveState.Begin);
                await ExecuteAsync(from, to);
                await state.CommitAsync(target, state.SetStepsDone(to));
            }
            catch (PostgresException failed) when (failed.SqlState == PostgresErrorCodes.ProgramLimitExceeded && Math.Abs(to - from) > 1)
            {
                await target.ExecuteAsync("ROLLBACK");
                state.SetStepsDone(from);
                size = (Math.Abs(to - from) + 1) / 2;
            }
        }
    }

    /// <summary>Moves rows to the regions of their parents, while their tables stay in use. Returns false if a table is refused.</summary>
    public Task<bool> GatherAsync() =>
        ExecuteAloneAsync(SchemaStage.Gathering, "Moving rows to their parents", "tables", "does not follow its parent");

    /// <summary>Validates the foreign keys, while their tables stay in use. Returns false if rows of the source violate some.</summary>
    public Task<bool> ValidateAsync() =>
        ExecuteAloneAsync(SchemaStage.Validation, "Validating", "foreign keys", "holds for new writes, but is not valid");

    // Each step is an operation of the target, which no transaction can contain. Returns false if one is refused.
    private async Task<bool> ExecuteAloneAsync(SchemaStage stage, string activity, string objects, string failure)
    {
        var (steps, areDone) = (state.Plan.Steps.RemoveAll(step => step.Stage != stage), true);
        foreach (var (number, step) in steps.Index())
        {
            progress.Activity = () => $"{activity}: {number} of {steps.Length} {objects}";
            progress.Show(progress.Activity());
            try
            {
                await target.ExecuteAsync(step.Statements);
            }
            catch (PostgresException failed) when (!MoveFailures.IsTemporary(failed))
            {
                progress.Say($"The {step.Title} {failure}: {MoveFailures.Describe(failed)}");
                areDone = false;
            }
        }

        return areDone;
    }

    private async Task ExecuteAsync(int from, int to)
    {
        var steps = state.Plan.Steps[Math.Min(from, to)..Math.Max(from, to)];
        await LockTablesAsync(steps.Where(static step => step.Stage == SchemaStage.Switch));
        foreach (var (number, step) in steps.Index())
        {
            progress.Activity = () => $"{(from < to ? "Creating" : "Removing")}: {number} of {steps.Length} objects";
            progress.Show(progress.Activity());
            IEnumerable<string> statements = from < to ? step.Statements : step.Undo is { } undo ? [undo] : [];
            try
            {
                await target.ExecuteAsync(statements);
            }
            catch (PostgresException failed) when (!MoveFailures.IsTemporary(failed))
            {
                throw MoveFailures.Stop(
                    $"the target has refused the {step.Title}: {MoveFailures.Describe(failed)}",
                    $"if its schema was changed by hand, undo that and run the command again; or else {MoveFailures.BeginAgain}");
            }
        }
    }

    // One lock of all tables costs the round trips that each foreign key or trigger would cost for its own tables.
    private async Task LockTablesAsync(IEnumerable<SchemaStep> steps)
    {
        var named = steps.SelectMany(static step => DumpedName.FindAll(step.Statements[0])).ToHashSet();
        var tables = state.Plan.Tables.Where(table => named.Contains(new(table.Schema, table.Table))).Select(static table => table.Sql);
        if (string.Join(", ", tables) is [_, ..] listed)
        {
            await target.ExecuteAsync($"LOCK TABLE {listed}");
        }
    }
}
