namespace OrleansGeo.Sql;

/// <summary>Errors of the transactions that span several requests.</summary>
internal static class BlockErrors
{
    public static GeoError CommitUnknown { get; } = RequestState.UnknownOutcome with
    {
        Detail = "the commit was sent, and its outcome is not known; read the rows to find out",
    };

    public static GeoError TableChanged { get; } = OpenTransactionErrors.Conflict("a table that the transaction uses was changed");

    public static GeoError Lost(string why) =>
        new(GeoErrorKind.Conflict, "transaction-lost", $"the transaction is lost, because {why}; nothing was written: begin it again");
}
