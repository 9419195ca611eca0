using OrleansGeo.Cli.Moving.Target;

namespace OrleansGeo.Cli.Moving;

/// <summary>The end of a move whose target is complete. The application can start as early as possible, and the rest follows.</summary>
internal sealed class MoveSwitch(TextWriter output)
{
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

    /// <summary>Removes the traces of an announced move, and validates its foreign keys.</summary>
    public async Task CompleteAsync(
        Move move, MoveState state, DatabaseConnection source, DatabaseConnection target, CancellationToken cancellation)
    {
        if (!HasPrinted)
        {
            await PrintAsync(move, "An earlier command has switched to the target. Writes to the source since then are not moved.");
        }

        await state.RecordAsync(target, state.SetAnnounced());
        await move.Slot.DropAsync(source);
        _report = await MoveReport.MakeAsync(move, state, source, cancellation);
        _areKeysValid = await new SchemaBuilder(move.Progress, target, state).ValidateAsync();
        IsComplete = true;
        await MoveState.DropAsync(target);
        Conclude(move);
    }

    /// <summary>Says how the move has ended.</summary>
    public void Conclude(Move move)
    {
        move.Progress.Say(["The move is finished. Its slot and its publication are removed.", "", .. _report]);
        if (!_areKeysValid)
        {
            throw new CommandFailedException(
                ExitCodes.Warning, "some foreign keys are not valid", "repair the rows above, and run ALTER TABLE … VALIDATE CONSTRAINT");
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
