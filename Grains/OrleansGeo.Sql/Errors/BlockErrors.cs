using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql;

/// <summary>Errors of the transactions that span several requests.</summary>
internal static class BlockErrors
{
    public static GeoError CommitUnknown { get; } = RequestState.UnknownOutcome with
    {
        Detail = "the commit was sent, and its outcome is not known; read the rows to find out",
    };

    /// <summary>Adds advice if a transaction that has changed the schema, such as the restore of a dump, is too large as a whole.</summary>
    public static GeoError? InDraft(GeoError? error) =>
        error is not { Kind: GeoErrorKind.TooLarge } || (error.Code == SqlErrors.Code && StatementRestart.LargeWriteOf(error) is null)
        ? error
        : error with
        {
            Detail = $"{error.Detail}; divide the transaction, or send its statements one by one",
        };

    /// <summary>Returns the error for a change of the schema that would run after the last transaction of a token.</summary>
    public static SqlException TokenHasExpired(DefinitionStatement statement) => new(
        SqlStates.InvalidPassword,
        $"this {statement.Command} is not transactional, and the token of this connection has expired; connect with a new one");

    /// <summary>Returns the error for a change that no rollback could undo, in a transaction that has other statements.</summary>
    public static SqlException NotAlone(string change, int offset) => new(
        SqlStates.ActiveTransaction, $"{change} cannot run inside a transaction block; send the statement alone, without BEGIN", offset);

    public static GeoError Lost(string why) =>
        new(GeoErrorKind.Conflict, "transaction-lost", $"the transaction is lost, because {why}; nothing was written: begin it again");
}
