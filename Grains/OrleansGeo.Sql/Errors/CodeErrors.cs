using OrleansGeo.Sql.Planning.Plans;
using OrleansGeo.Sql.Procedures;

namespace OrleansGeo.Sql;

/// <summary>Converts between the errors of the store and those that code handles. Pure.</summary>
internal static class CodeErrors
{
    /// <summary>The fact of an error from RAISE. Its SQLSTATE says nothing about the transaction.</summary>
    public const string RaisedFact = "raised";

    private const string Schema = "schema";

    /// <summary>
    /// Returns the exception for a statement in code. A conflict, a deadline or a failure of the store gets past all handlers, because
    /// the calling statement must begin again or end. The position counts in a text that the client has not sent, and only a statement of
    /// the client can become a large write.
    /// </summary>
    public static Exception ToCode(GeoError error)
    {
        var failure = new StoreFailedException(error with { Facts = error.Facts?.RemoveRange([SqlFacts.Position, SqlFacts.Size]) });
        if (error is not { Code: SqlErrors.Code, Kind: not GeoErrorKind.Conflict } && !LockErrors.IsUnavailable(error))
        {
            return failure;
        }

        var fields = SqlErrors.WithState(error).Facts!;
        if (fields.GetValueOrDefault(SqlFacts.Table) is { } table)
        {
            fields = fields.SetItem(SqlFacts.Table, QualifiedNames.LocalOf(table)).SetItem(Schema, QualifiedNames.SchemaOf(table));
        }

        return new CodeException(SqlErrors.State(error), error.Detail) { Fields = fields, Cause = IsRaised(error) ? null : failure };
    }

    /// <summary>Returns the exception with which a call ends.</summary>
    public static Exception OfCall(Exception failure) => failure switch
    {
        SqlException own => new SqlException(own.State, own.Message),
        CodeException { Cause: { } cause } => OfCall(cause),
        CodeException raised => new StoreFailedException(ErrorOf(raised)),
        _ => failure,
    };

    /// <summary>Returns the restart for code that uses tables or writes, although its calling statement was not run for that.</summary>
    public static StoreFailedException NeedsTransaction() => StatementRestart.For(
        StatementNeeds.Transaction,
        "a function cannot write if the query of a cursor calls it, or a request of REST whose text does not show a call of it");

    public static bool IsRaised(GeoError error) => error.Facts?.ContainsKey(RaisedFact) == true;

    private static GeoError ErrorOf(CodeException raised)
    {
        var facts = raised.Fields.SetItem(SqlFacts.State, raised.State).SetItem(RaisedFact, "true");
        if (facts.GetValueOrDefault(SqlFacts.Table) is { } table)
        {
            facts = facts.SetItem(SqlFacts.Table, QualifiedNames.Join(facts.GetValueOrDefault(Schema, QualifiedNames.Public), table));
        }

        return new(GeoErrorKind.Unprocessable, SqlErrors.Code, raised.Message, "sql", Facts: facts);
    }
}
