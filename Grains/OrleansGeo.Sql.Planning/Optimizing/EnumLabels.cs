namespace OrleansGeo.Sql.Planning.Optimizing;

/// <summary>An index has the labels of an enum in another order than SQL. So a range or an order of them is read label by label.</summary>
internal static class EnumLabels
{
    private const int LabelsMax = 64;

    /// <summary>Returns all labels of a type; none if it is not an enum, or has too many.</summary>
    public static ImmutableArray<Expression> Of(SqlType type) => type.Enum is { Labels.Length: <= LabelsMax } labels
        ? [.. labels.Labels.Select(label => new Constant(SqlValue.Text(label), labels.Type))]
        : [];

    /// <summary>Returns the labels that pass a comparison with a bound. Where only the execution can tell, the others are null.</summary>
    public static ImmutableArray<Expression> Passing(ComparisonOperator comparison, Expression bound) =>
    [
        .. (bound.IsRepeatable() ? Of(bound.Type) : []).Select(label => IfTrue(new Comparison(comparison, label, bound), label))
            .OfType<Expression>(),
    ];

    /// <summary>Returns an expression that is the label if a condition is true, and else null. Returns null if it is never true.</summary>
    public static Expression? IfTrue(Expression condition, Expression label) => new ConstantFolding(TimeSettings.Default)
        .Fold(new Case(Operand: null, [new(condition, label)], new Constant(SqlValue.Null, label.Type), label.Type))
        is not Constant { Value.IsNull: true } and var value ? value : null;
}
