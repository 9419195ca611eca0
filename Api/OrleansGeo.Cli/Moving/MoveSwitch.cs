using Npgsql;
using OrleansGeo.Cli.Moving.Target;

namespace OrleansGeo.Cli.Moving;

/// <summary>The end of a move whose target is complete. The application can start as early as possible, and the rest follows.</summary>
internal sealed class MoveSwitch(TextWriter output)
{
    private bool _areRowsGathered;
    private bool _areKeysValid;
    private ImmutableArray<string> _report;

    /// <summary>True if this command has printed the address of the target.</summary>
    public bool HasPrinted { get; private set; }

    /// <summary>True if only the record of the move is left, or nothing.</summary>
    public bool IsComplete { get; private set; }

    /// <summary>Prints the address of the target.</summary>
    public Task AnnounceAsync(Move move, MoveState state) => PrintAsync(
        move,
        (MoveReport.ListLeftBehind(state) is [_, ..] behind
            ? $"The target has the moved tables, but not {AmountText.Some(behind)}."
            : "The target has all tables and their rows.")
        + " Start the application with one of these, and an API key as its password.");

    /// <summary>Removes the traces of an announced move, moves rows to their parents, and validates its foreign keys.</summary>
    public async Task CompleteAsync(Move move, MoveState state, DatabaseConnection target)
    {
        if (!HasPrinted)
        {
            await PrintAsync(move, "An earlier command has switched to the target. Writes to the source since then are not moved.");
        }

        await state.RecordAsync(target, state.SetAnnounced());
        if (_report.IsDefault && state.Plan.Steps.Any(static step => step.Stage == SchemaStage.Gathering))
        {
            move.Progress.Say("Moving the remaining rows to the regions of their parents. The application can run meanwhile.");
        }

        _report = [$"The move is finished. {await DropSlotAsync(move, target.Cancellation)}", "", .. MoveReport.Make(state)];
        var builder = new SchemaBuilder(move.Progress, target, state);
        _areRowsGathered = await builder.GatherAsync();
        _areKeysValid = await builder.ValidateAsync();
        IsComplete = true;
        await MoveState.DropAsync(target);
        Conclude(move);
    }

    /// <summary>Says how the move has ended.</summary>
    public void Conclude(Move move)
    {
        move.Progress.Say(_report);
        if (!_areRowsGathered)
        {
            throw new CommandFailedException(
                ExitCodes.Warning, "some tables do not follow their parents",
                "remove the causes above, and run ALTER TABLE … SET LOCALITY with the lines of these tables");
        }

        if (!_areKeysValid)
        {
            throw new CommandFailedException(
                ExitCodes.Warning, "some foreign keys are not valid", "repair the rows above, and run ALTER TABLE … VALIDATE CONSTRAINT");
        }
    }

    // The user may have stopped the source by now. Returns a sentence about the outcome.
    private static async Task<string> DropSlotAsync(Move move, CancellationToken cancellation)
    {
        try
        {
            await using var source = await move.Source.OpenAsync(cancellation);
            await move.Slot.DropAsync(source);
            return "Its slot and its publication are removed.";
        }
        catch (Exception failed) when (failed is NpgsqlException || MoveFailures.IsTemporary(failed))
        {
            return $"The source may still have the slot {move.Slot.Name}, which keeps its log: {MoveFailures.Describe(failed)}. "
                + "Remove it with --abort if the source runs again.";
        }
    }

    private async Task PrintAsync(Move move, string message)
    {
        move.Progress.Say(message);
        await output.WriteLineAsync(move.Target.UrlFor(move.Source.User));
        await output.WriteLineAsync(move.Target.ConnectionStringFor(move.Source.User));
        await output.FlushAsync();
        HasPrinted = true;
    }
}
