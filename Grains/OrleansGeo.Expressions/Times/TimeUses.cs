namespace OrleansGeo.Expressions;

/// <summary>The parts of <see cref="TimeSettings"/> on which a value can depend.</summary>
[Flags]
internal enum TimeUse
{
    None = 0,
    Zone = 1,
    DateOutput = 2,
    DateInput = 4,
    IntervalText = 8,
    All = Zone | DateOutput | DateInput | IntervalText,
}

/// <summary>
/// Finds the settings that an expression may read. Such an expression is immutable for given settings: a plan belongs to its settings and
/// can fold it, but a replica or a rule of a table knows only the defaults.
/// </summary>
internal static class TimeUses
{
    /// <summary>Returns the uses of a node without those of its children.</summary>
    public static TimeUse Of(Expression node) => node switch
    {
        Cast cast => OfCast(cast.Operand.Type, cast.Type),
        Case { Operand: { } operand } choice =>
            choice.Branches.Aggregate(TimeUse.None, (all, branch) => all | OfCast(operand.Type, branch.When.Type)),
        Call call => OfCall(call),
        _ => TimeUse.None,
    };

    private static TimeUse OfCall(Call call)
    {
        var uses = call.Function.Traits.HasFlag(FunctionTraits.ReadsZone) ? TimeUse.Zone : TimeUse.None;

        // A function that takes values of any type and returns a text or a document prints them.
        var mayPrint = (call.Type.IsString || call.Type.IsJson) && !call.Function.Parameters.IsEmpty;
        for (var i = 0; i < call.Arguments.Length && mayPrint; i++)
        {
            uses |= call.Function.ParameterAt(i).Category() == TypeCategory.Pseudo ? OfText(call.Arguments[i].Type) : TimeUse.None;
        }

        return uses;
    }

    private static TimeUse OfCast(SqlType from, SqlType to) =>
        from.Element is { } source && to.Element is { } target ? OfCast(source, target)
        : from.Kind == to.Kind ? TimeUse.None
        : to.IsString ? OfText(from)
        : from.IsString ? OfText(to) | (OfText(to).HasFlag(TimeUse.DateOutput) ? TimeUse.DateInput | TimeUse.Zone : TimeUse.None)
        : from.Kind == TypeKind.TimestampTz || to.Kind == TypeKind.TimestampTz ? TimeUse.Zone
        : TimeUse.None;

    public static TimeUse OfText(SqlType type) => (type.Element ?? type).Kind switch
    {
        TypeKind.Date or TypeKind.Timestamp => TimeUse.DateOutput,
        TypeKind.TimestampTz => TimeUse.DateOutput | TimeUse.Zone,
        TypeKind.Interval => TimeUse.IntervalText,
        <= TypeKind.Void or TypeKind.Enum => TimeUse.None,

        // Any other type may contain times.
        _ => TimeUse.All,
    };
}
