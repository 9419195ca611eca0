using OrleansGeo.Sql.Planning.Binding;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Running;

/// <summary>Gives AS OF SYSTEM TIME its meaning: it sets the consistency of the whole request.</summary>
internal sealed class SystemTimeClause(IReadOnlyList<SqlType> parameterTypes, EvaluationContext context)
{
    // Closed timestamps are half a second old, and need time to reach every replica.
    private static readonly TimeSpan s_followerStaleness = TimeSpan.FromSeconds(2);

    /// <summary>Returns the consistency at which the statements read.</summary>
    /// <exception cref="SqlException">A clause is invalid, or contradicts another one or the consistency of the request.</exception>
    public static ReadBound BoundOf(
        IEnumerable<SqlStatement> statements, ReadBound requested, IReadOnlyList<SqlType> parameterTypes, EvaluationContext context)
    {
        var bound = requested;
        foreach (var statement in statements)
        {
            var time = Of(statement);
            var next = time is null ? bound : new SystemTimeClause(parameterTypes, context).Read(time);
            if (bound is not ReadBound.StrongRead && bound != next)
            {
                throw new SqlException(
                    SqlStates.InvalidParameterValue, "all statements of a request read at one time, which is set already", time!.Offset);
            }

            bound = next;
        }

        return bound;
    }

    /// <summary>Returns the time that a statement names for itself or for its transaction, or null.</summary>
    public static ExpressionSyntax? Of(SqlStatement statement) => statement switch
    {
        QueryStatement query => query.AsOfSystemTime,
        ExplainStatement explain => explain.Statement.AsOfSystemTime,
        TransactionStatement control => control.Modes.AsOfSystemTime,
        SessionStatement.SetModes set => set.Modes.AsOfSystemTime,
        _ => null,
    };

    private static SqlException Invalid(ExpressionSyntax time) => new(
        SqlStates.InvalidParameterValue,
        "AS OF SYSTEM TIME needs a time, a version, a negative interval, follower_read_timestamp() or with_max_staleness(interval)",
        time.Offset);

    private static TimeSpan LengthOf(Interval interval) =>
        TimeSpan.FromMilliseconds((long)Int128.Min(Int128.Abs(interval.Length) / 1_000, FixedTimestampReads.StalenessMsMax));

    private ReadBound Read(ExpressionSyntax time) => time switch
    {
        CallSyntax { Name: "follower_read_timestamp", Arguments: [] } => ReadBound.ExactStaleness(s_followerStaleness),
        CallSyntax { Name: "with_max_staleness", Arguments: [var age] } => Evaluate(age, SqlType.Interval) switch
        {
            ({ Kind: TypeKind.Interval }, var value) when Interval.Of(value).Length > 0 =>
                ReadBound.BoundedStaleness(LengthOf(Interval.Of(value))),
            _ => throw Invalid(time),
        },
        _ => Evaluate(time, textAs: null) switch
        {
            ({ Kind: TypeKind.Unknown }, var text) when HlcTimestamp.TryParse(text.AsText, out var version) => new ReadBound.At(version),
            ({ Kind: TypeKind.Unknown }, var text) =>
                MomentOf(time, Evaluate(time, text.AsText.StartsWith('-') ? SqlType.Interval : SqlType.TimestampTz)),
            var typed => MomentOf(time, typed),
        },
    };

    private ReadBound MomentOf(ExpressionSyntax time, (SqlType Type, SqlValue Value) moment) => moment.Type.Kind switch
    {
        TypeKind.TimestampTz => new ReadBound.At(HlcTimestamp.FromMillis(moment.Value.AsInt64 / 1_000)),
        TypeKind.Timestamp => new ReadBound.At(HlcTimestamp.FromMillis(context.Times.Zone.ToInstant(moment.Value.AsInt64) / 1_000)),
        TypeKind.Interval when Interval.Of(moment.Value) is var interval && interval.Length < 0 =>
            ReadBound.ExactStaleness(LengthOf(interval)),
        _ => throw Invalid(time),
    };

    private (SqlType Type, SqlValue Value) Evaluate(ExpressionSyntax syntax, SqlType? textAs)
    {
        var expression = Binder.BindAsOfSystemTime(syntax, parameterTypes, context);
        var value = ExpressionCompiler.Evaluate(expression, context);
        try
        {
            if (value.IsNull)
            {
                throw Invalid(syntax);
            }

            return expression.Type.Kind == TypeKind.Unknown && textAs is not null ? (textAs, textAs.Parse(value.AsText, context))
                : (expression.Type, value);
        }
        catch (SqlException)
        {
            throw Invalid(syntax);
        }
    }
}
