using System.Net.Sockets;
using Npgsql;
using OrleansGeo.Cli.Moving.Source;

namespace OrleansGeo.Cli.Moving;

/// <summary>Tables of the target do not have the rows of the source.</summary>
internal sealed class TablesDifferException(ImmutableArray<SourceTable> tables, string message) : Exception(message)
{
    public ImmutableArray<SourceTable> Tables => tables;

    /// <summary>True if the cause is known, and is not a write to the target.</summary>
    public bool IsExplained { get; init; }
}

/// <summary>The target has refused rows of the source.</summary>
/// <param name="table">Their table.</param>
/// <param name="lines">The lines that were sent; null for the whole table.</param>
/// <param name="error">The answer of the target.</param>
internal sealed class RowsRefusedException(SourceTable table, List<byte[]>? lines, PostgresException error)
    : Exception(error.Message, error)
{
    public SourceTable Table => table;

    public List<byte[]>? Lines => lines;

    public PostgresException Error => error;

    /// <summary>True if the rows came from the stream, and false for a copy.</summary>
    public bool IsChange { get; init; }
}

/// <summary>The attempt cannot continue, but the next one can.</summary>
internal sealed class NewAttemptException(string message) : Exception(message);

/// <summary>The errors that stop a command, and those after which it tries again.</summary>
internal static class MoveFailures
{
    /// <summary>The last resort.</summary>
    public const string BeginAgain = "give the move up with --abort, drop the database in OrleansGeo, and begin again";

    private const int ReasonCharactersMax = 300;

    /// <summary>Returns whether the same work may succeed on new connections.</summary>
    public static bool IsTemporary(Exception failed) => failed switch
    {
        PostgresException error => error.SqlState is ['0', '8', ..] or "40001" or "40003" or "40P01" or "25P03"
            or "53000" or "53200" or "53300" or "55006" or "55P03" or "57014" or "57P01" or "57P02" or "57P03",
        _ => failed is NpgsqlException or SocketException or TimeoutException or NewAttemptException,
    };

    /// <summary>Returns whether other rows could succeed. That holds unless the error is about rights, names or resources.</summary>
    public static bool IsAboutRows(PostgresException error) =>
        !IsTemporary(error) && error.SqlState[..2] is not ("28" or "3D" or "42" or "53");

    /// <summary>Returns an error of a server or a connection in one line.</summary>
    public static string Describe(Exception failed) => failed switch
    {
        PostgresException error => string.Join("; ", ((string?[])[error.MessageText, error.Detail, error.Where]).OfType<string>())
            .ReplaceLineEndings(" ") + $" ({error.SqlState})",
        { InnerException: { } inner } => $"{failed.Message.TrimEnd('.')}: {inner.GetBaseException().Message}",
        _ => failed.Message,
    };

    /// <summary>Returns the message of an error in a short line.</summary>
    public static string ReasonOf(PostgresException error) =>
        SqlText.Shorten(error.MessageText.ReplaceLineEndings(" "), ReasonCharactersMax);

    /// <summary>Returns the step that helps after an error of a server or a connection, for which a move has no rule of its own.</summary>
    public static string NextAfter(Exception failed) => (failed as PostgresException)?.SqlState switch
    {
        null => "check the address, its sslmode and the firewall, and run the command again",
        ['2', '8', ..] => "check the user, the password or API key, and whether the server admits this machine; then run the command again",
        ['3', 'D', ..] => "check the name of the database",
        PostgresErrorCodes.InsufficientPrivilege => "give the user or API key that right, and run the command again",
        ['5', '3', ..] => "free that resource or raise its limit, and run the command again",
        _ => "remove the cause, and run the command again: it continues where it has stopped",
    };

    /// <summary>Returns the error that stops a command. Each names the next step.</summary>
    public static CommandFailedException Stop(string message, string next) => new(ExitCodes.Failed, message, next);

    public static CommandFailedException StreamFailed(PostgresException error) => Stop(
        $"the source cannot send its changes: {Describe(error)}",
        "remove the cause, and run the command again. If the same change still fails, run the command with --abort and then again: "
        + "it creates a new slot, and copies only the tables that differ");

    public static CommandFailedException SlotLost(SourceSlot slot, string loss) => Stop(
        $"the source no longer has the changes of the slot {slot.Name}: {loss}",
        "run the command again: it creates a new slot, and copies only the tables that differ");

    public static CommandFailedException ChangedAfterEnd(string change) => Stop(
        $"an interrupted --finish may have printed the address of the target, and since then {change}",
        $"unless the application already uses the target, {BeginAgain}");

    public static TablesDifferException LacksChangedRow(SourceTable table) =>
        new([table], $"{table.Name} lacks a row that the source has changed or deleted");

    public static CommandFailedException TakenOver() =>
        Stop("another geo move has taken this move over", "watch that command; this one has nothing left to do");
}
