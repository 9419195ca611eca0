using OrleansGeo.Expressions;
using OrleansGeo.Sql;
using OrleansGeo.Wire;

namespace OrleansGeo.Localities;

/// <summary>The reason why foreign keys do not allow some writes, or could not be enforced. Pure.</summary>
/// <param name="Error">The error. It quotes no values, so it may be recorded in any region.</param>
/// <param name="Cause">The position of the write that is refused; null if another attempt may succeed.</param>
/// <param name="Particulars">The end of the message, with the values; or null.</param>
internal sealed record ForeignKeyFault(GeoError Error, int? Cause = null, string? Particulars = null)
{
    public const string LeavesParentCode = "region-follows-parent";

    private static readonly RecordFormat<GeoError> s_format = new("the error of a foreign key", StoreCodec.Write, StoreCodec.ReadGeoError);

    /// <summary>The error with its values.</summary>
    public GeoError Whole => Particulars is null ? Error : Error with { Detail = $"{Error.Detail}: {Particulars}" };

    /// <summary>The key whose child has no parent, or is in the way of one; null for other faults.</summary>
    public ForeignKeyName? Violated { get; private init; }

    public bool IsViolation => Violated is not null;

    public static ForeignKeyFault NoParent(ForeignKey key, Datum[] values, int cause) => Violation(
        key,
        $"insert or update on table \"{key.Child.Spec.Name}\" "
        + (key.Spec.IsFollowing ? "has no parent to follow" : $"violates foreign key constraint \"{key.Spec.Name}\""),
        cause,
        $"{Describe(key.Spec.Columns, values)} is not present in table \"{key.Parent.Table.Spec.Name}\"");

    public static ForeignKeyFault HasChild(ForeignKey key, LostParent parent) => Violation(
        key,
        $"update or delete on table \"{key.Parent.Table.Spec.Name}\" violates foreign key constraint \"{key.Spec.Name}\" "
        + $"on table \"{key.Child.Spec.Name}\"",
        parent.Cause,
        $"{Describe(key.Spec.ReferencedColumns, parent.Values)} is still referenced");

    /// <summary>Returns the fault of a write that gives a row another region than its parent has.</summary>
    public static ForeignKeyFault LeavesParent(ForeignKey key, int cause) => new(
        new GeoError(
            GeoErrorKind.Unprocessable,
            LeavesParentCode,
            $"the rows of \"{key.Child.Spec.Name}\" follow \"{key.Parent.Table.Spec.Name}\", so they cannot get another region; "
            + "change the region of the parent instead").WithState(SqlStates.GeneratedAlways),
        cause);

    public static ForeignKeyFault TooDeep(int cause) => new(
        new GeoError(
            GeoErrorKind.TooLarge,
            "cascade-too-deep",
            $"the actions of foreign keys pass through more than {GeoLimits.CascadeDepthMax} levels; change the deepest rows first")
            .WithState(SqlStates.TooComplex),
        cause);

    /// <summary>Converts an error of the reads and writes that a foreign key needs.</summary>
    public static ForeignKeyFault Of(ForeignKey key, GeoError error, int cause)
    {
        var subject = (key.Spec.IsFollowing ? "the FOLLOWS clause" : $"the foreign key \"{key.Spec.Name}\"")
            + $" of table \"{key.Child.Spec.Name}\"";
        return error.Kind switch
        {
            _ when LockErrors.IsUnavailable(error) => new(error),
            GeoErrorKind.TooLarge =>
                new(error with { Detail = $"{subject} needs too much: {error.Detail}", Field = null }, cause),
            GeoErrorKind.Invalid or GeoErrorKind.Unprocessable or GeoErrorKind.AlreadyExists => new(
                error with { Kind = GeoErrorKind.Unprocessable, Detail = $"the action of {subject} is refused", Field = null },
                cause,
                error.Detail),

            // A scan has shown a row whose key the transaction has taken as free.
            GeoErrorKind.NotFound when error.Code == "row-not-found" =>
                new(OpenTransactionErrors.Conflict($"a row of {subject} has changed")),
            _ => new(error),
        };
    }

    /// <summary>Reads the result of <see cref="ToRefusal"/>.</summary>
    public static GeoError ErrorOf(RangeOutcome.Refused refused) => s_format.Decode(refused.Content.AsSpan());

    /// <summary>Returns the refusal as a range can record it.</summary>
    public RangeOutcome.Refused ToRefusal() =>
        new(Cause!.Value, RefusalReason.ForeignKey, HlcTimestamp.Zero) { Content = [.. s_format.Encode(Error)] };

    /// <summary>Converts a violation that PostgreSQL would accept.</summary>
    public ForeignKeyFault DespiteDisabledTriggers() => this with
    {
        Error = Error with
        {
            Detail = $"a child without its parent is not supported, also if triggers are disabled; {Error.Detail}",
            Facts = Error.Facts!.SetItem(SqlFacts.State, SqlStates.FeatureNotSupported),
        },
    };

    // As in PostgreSQL, the table of the error is that of the constraint, whichever table was written.
    private static ForeignKeyFault Violation(ForeignKey key, string detail, int cause, string particulars) => new(
        new GeoError(GeoErrorKind.Unprocessable, RowReferences.ViolationCode, detail)
            .WithState(SqlStates.ForeignKeyViolation, key.Child, constraint: key.Spec.Name),
        cause,
        particulars)
    {
        Violated = ForeignKeyName.Of(key),
    };

    private static string Describe(ImmutableArray<string> columns, Datum[] values) =>
        $"({string.Join(", ", columns)})=({string.Join(", ", values.Select(static value => DatumText.Quote(value.ToString())))})";
}
