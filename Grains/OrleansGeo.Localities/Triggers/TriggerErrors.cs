using OrleansGeo.Expressions;
using OrleansGeo.Sql;

namespace OrleansGeo.Localities;

/// <summary>The errors of writes that fire triggers. They travel and are recorded as those of foreign keys. Pure.</summary>
internal static class TriggerErrors
{
    /// <summary>The code for a write that a trigger has refused, or with which it has failed.</summary>
    public const string Code = "trigger-failed";

    private const int RecordedCharsMax = 1_000;

    /// <summary>Converts an error that the code of a trigger, or its row, has caused.</summary>
    public static GeoError Of(GeoError error) => new GeoError(GeoErrorKind.Unprocessable, Code, error.Detail, Facts: error.Facts)
        .WithState(error.Facts?.GetValueOrDefault(SqlFacts.State) ?? SqlStates.InvalidParameterValue);

    public static GeoError Unsupported(TableDescriptor table, string what) =>
        new GeoError(GeoErrorKind.Unprocessable, Code, $"a trigger of \"{table.Spec.Name}\" {what}, which only a statement of SQL on "
            + "that table allows").WithState(SqlStates.FeatureNotSupported, table);

    public static GeoError ChangedTwice(TableDescriptor table) =>
        new GeoError(GeoErrorKind.Unprocessable, Code, $"a trigger has changed a row of \"{table.Spec.Name}\" that was about to be "
            + "written; use an AFTER trigger").WithState(SqlStates.TriggeredDataChange, table);

    /// <summary>Converts an error that the write at a position has met. Returns null for none.</summary>
    public static ForeignKeyFault? FaultOf(GeoError? error, int cause) => error switch
    {
        null => null,

        // A scan has shown a row that was absent when the request read it.
        { Code: "row-not-found" } => new(OpenTransactionErrors.Conflict("a row of a trigger has changed")),
        { Code: Code } or { Kind: GeoErrorKind.TooLarge } when !LockErrors.IsUnavailable(error) => new(error, cause),
        _ when RowViolation.IsViolation(error) => new(error, cause),
        _ => new(error),
    };

    /// <summary>Returns a fault for the record of a request. The message of a trigger may be long, and may quote any row.</summary>
    public static ForeignKeyFault ToRecord(ForeignKeyFault fault, bool mayShowRows)
    {
        if (fault.Error is not { Code: Code, Facts: { } facts } error
            || (mayShowRows && error.Detail.Length + facts.Values.Sum(static one => one.Length) <= RecordedCharsMax))
        {
            return fault;
        }

        var detail = mayShowRows ? DatumText.Quote(error.Detail)
            : "a trigger has failed; its message is not kept, because rows must stay in their regions";
        return fault with { Error = new GeoError(error.Kind, Code, detail).WithState(facts[SqlFacts.State]) };
    }
}
