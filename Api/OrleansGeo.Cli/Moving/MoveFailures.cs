using System.Net.Sockets;
using Npgsql;
using OrleansGeo.Cli.Moving.Source;

namespace OrleansGeo.Cli.Moving;

/// <summary>Tables of the target do not have the rows of the source.</summary>
internal sealed class TablesDifferException(ImmutableArray<SourceTable> tables, string message) : Exception(message)
{
    public ImmutableArray<SourceTable> Tables => tables;
}

/// <summary>The source was used while the target was being prepared for the application. The next attempt waits again.</summary>
internal sealed class SourceInUseException(string message) : Exception(message);

/// <summary>The errors that end a move, and those after which it tries again.</summary>
internal static class MoveFailures
{
    private const string BeginAgain = "give the move up with --abort, drop the database in OrleansGeo, and begin again";

    /// <summary>Returns whether the same work may succeed on new connections.</summary>
    public static bool IsTemporary(Exception failed) => failed switch
    {
        PostgresException error => error.SqlState is ['0', '8', ..] or "40001" or "40003" or "40P01" or "25P03"
            or "53000" or "53200" or "53300" or "55006" or "55P03" or "57014" or "57P01" or "57P02" or "57P03",
        _ => failed is NpgsqlException or SocketException or TimeoutException or SourceInUseException,
    };

    /// <summary>Returns an error of a server or a connection in one line.</summary>
    public static string Describe(Exception failed) => failed switch
    {
        PostgresException error => string.Join("; ", ((string?[])[error.MessageText, error.Detail, error.Where]).OfType<string>())
            .ReplaceLineEndings(" ") + $" ({error.SqlState})",
        { InnerException: { } inner } => $"{failed.Message.TrimEnd('.')}: {inner.GetBaseException().Message}",
        _ => failed.Message,
    };

    /// <summary>Runs some work. An error of a server that would occur again ends the command, and says what has failed.</summary>
    public static async Task NameAsync(string work, Func<Task> run)
    {
        try
        {
            await run();
        }
        catch (PostgresException failed) when (!IsTemporary(failed))
        {
            throw new CommandFailedException(ExitCodes.Failed, $"{work} failed: {Describe(failed)}", failed.Hint);
        }
    }

    public static CommandFailedException SchemaChanged(IEnumerable<string> objects) => new(
        ExitCodes.Failed, $"the schema of the source has changed since the move began: {AmountText.Some(objects)}",
        $"remove what was added; or else {BeginAgain}");

    public static CommandFailedException PublicationChanged(SourceSlot slot) =>
        new(ExitCodes.Failed, $"the publication {slot.Name} was changed, so the target may lack writes", BeginAgain);

    public static CommandFailedException WrittenAfterEnd() => new(
        ExitCodes.Failed, "the source was written after an interrupted --finish, and the target can no longer follow it",
        $"unless the application already uses the target, {BeginAgain}");

    public static CommandFailedException SlotLost(SourceSlot slot) => new(
        ExitCodes.Failed,
        $"the source no longer has the changes of the slot {slot.Name}: it was removed, or it has reached max_slot_wal_keep_size",
        BeginAgain);

    public static TablesDifferException LacksChangedRow(SourceTable table) =>
        new([table], $"{table.Name} lacks a row that the source has changed or deleted");

    public static CommandFailedException TakenOver() => new(ExitCodes.Failed, "another geo move has taken this move over");
}
