using OrleansGeo.Expressions;
using OrleansGeo.Sql;

namespace OrleansGeo.Protocol;

/// <summary>A row violates a check, a value does not fit its declared type, or an expression of its table fails for it.</summary>
/// <param name="State">The SQLSTATE. For a check it is 23514, unless the expression has failed with an error.</param>
/// <param name="Column">The column; null for a check, and empty for an index.</param>
/// <param name="Check">The name of the check or index; null for a type.</param>
[Encoded]
internal sealed record RowViolation(string State, string? Column, string? Check)
{
    public const string NullCode = "null-not-allowed";
    public const string ForeignKeyCode = "foreign-key-violation";

    private const string CheckCode = "check-violation";
    private const string TypeCode = "value-does-not-fit";

    private const string GeneratedCode = "generated-column";
    private const string IndexCode = "index-expression-failed";

    private static readonly RecordFormat<RowViolation> s_format = new("a violation", ProtocolCodec.Write, ProtocolCodec.ReadRowViolation);

    /// <summary>The message of the error, or null. It is not recorded, because it may quote values that must stay in a region.</summary>
    [NotEncoded]
    public string? Message { get; init; }

    /// <summary>The violation in words, after the subject "the row".</summary>
    public string Description => (Check is null ? $"has a value in {Column} that does not fit the type of the column"
        : IsOfGenerated ? $"gives the generated column {Column} no valid value"
        : IsOfIndex ? $"makes the index {Check} fail with an error"
        : State == SqlStates.CheckViolation ? $"violates the check {Check}"
        : $"makes the check {Check} fail with an error") + (Message is null ? "" : $": {Message}");

    private bool IsOfIndex => Column is "";

    private bool IsOfGenerated => Check is "";

    /// <summary>Returns the violation of a row for which a generated column has no valid value.</summary>
    public static RowViolation OfGenerated(string column, SqlException error) => new(error.State, column, "") { Message = error.Message };

    /// <summary>Returns the violation of a row for which an expression or the predicate of an index fails.</summary>
    public static RowViolation OfIndex(string index, SqlException error) => new(error.State, "", index) { Message = error.Message };

    /// <summary>True for the errors of <see cref="ToError"/>, and for those of a null that is not allowed and of a foreign key.</summary>
    public static bool IsViolation(GeoError error) =>
        error.Code is CheckCode or TypeCode or IndexCode or GeneratedCode or NullCode or ForeignKeyCode;

    /// <summary>Reads the result of <see cref="ToRefusal"/>.</summary>
    public static RowViolation Of(RangeOutcome.Refused refused) => s_format.Decode(refused.Content.AsSpan());

    /// <summary>Returns the refusal of the write at a position, as a range can record it.</summary>
    public RangeOutcome.Refused ToRefusal(int position, HlcTimestamp version) =>
        new(position, RefusalReason.Violation, version) { Content = [.. s_format.Encode(this)] };

    public GeoError ToError(TableDescriptor table)
    {
        var (code, column, constraint) = this switch
        {
            { IsOfIndex: true } => (IndexCode, null, Check),
            { IsOfGenerated: true } => (GeneratedCode, Column, null),
            _ => (Check is null ? TypeCode : CheckCode, Column, Check),
        };
        return new GeoError(GeoErrorKind.Unprocessable, code, $"the row of {table.Spec.Name} {Description}", column)
            .WithState(State, table, column, constraint);
    }
}

/// <summary>Adds the facts by which drivers of SQL recognise an error.</summary>
internal static class ConstraintFacts
{
    /// <summary>Returns an error with a SQLSTATE, and with those of the other facts that are given.</summary>
    public static GeoError WithState(
        this GeoError error, string state, TableDescriptor? table = null, string? column = null, string? constraint = null)
    {
        var facts = (error.Facts ?? ImmutableSortedDictionary<string, string>.Empty).SetItem(SqlFacts.State, state);
        facts = table is null ? facts : facts.SetItem(SqlFacts.Table, table.Spec.Name);
        facts = column is null ? facts : facts.SetItem(SqlFacts.Column, column);
        return error with { Facts = constraint is null ? facts : facts.SetItem(SqlFacts.Constraint, constraint) };
    }

    /// <summary>Returns the error for a column that needs a value.</summary>
    public static GeoError NullIn(TableDescriptor table, string column, string code, string detail) =>
        new GeoError(GeoErrorKind.Unprocessable, code, detail, column).WithState(SqlStates.NotNullViolation, table, column);
}
