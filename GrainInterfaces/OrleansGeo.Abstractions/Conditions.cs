namespace OrleansGeo;

/// <summary>
/// A condition on a row: a comparison of one column, or a group of conditions. A null satisfies only <see cref="ScanOperator.IsNull"/>.
/// </summary>
/// <param name="Column">The column; empty in a group.</param>
/// <param name="Operator">The operator.</param>
/// <param name="Literal">The value to compare with, of the column's type; null in a test for null and in a group.</param>
public sealed record ScanCondition(string Column, ScanOperator Operator, Datum Literal)
{
    /// <summary>The maximum number of comparisons in a group, including those of the groups in it.</summary>
    public const int ComparisonsMax = 100;

    /// <summary>The maximum nesting depth of groups.</summary>
    public const int DepthMax = 16;

    private ScanCondition(ScanCondition comparison, ImmutableArray<string> path)
        : this(comparison.Column, comparison.Operator, comparison.Literal) => Path = path;

    private ScanCondition(ScanOperator junction, ImmutableArray<ScanCondition> operands)
        : this("", junction, Datum.Null) => Operands = operands;

    /// <summary>The steps to the compared value inside a json column; empty if the whole column is compared.</summary>
    public ImmutableArray<string> Path { get; } = [];

    /// <summary>The conditions of a group; empty in a comparison.</summary>
    public ImmutableArray<ScanCondition> Operands { get; } = [];

    /// <summary>True if the operator is <see cref="ScanOperator.Or"/> or <see cref="ScanOperator.And"/>.</summary>
    public bool IsGroup => Operator is ScanOperator.Or or ScanOperator.And;

    /// <summary>Creates a group with the operator <see cref="ScanOperator.Or"/> or <see cref="ScanOperator.And"/>.</summary>
    public static ScanCondition Group(ScanOperator junction, ImmutableArray<ScanCondition> operands)
    {
        if (junction is not (ScanOperator.Or or ScanOperator.And))
        {
            throw new ArgumentOutOfRangeException(nameof(junction), junction, "the operator of a group must be Or or And");
        }

        return new(junction, operands);
    }

    /// <summary>Returns the condition that this one or the other holds.</summary>
    public ScanCondition Or(ScanCondition other) => Join(ScanOperator.Or, other);

    /// <summary>Returns the condition that this one and the other hold.</summary>
    public ScanCondition And(ScanCondition other) => Join(ScanOperator.And, other);

    /// <summary>
    /// Returns the same comparison for a value inside the json column. Each step is the name of a member, or a position in an array from 0.
    /// A missing value and a JSON null count as null. Values of different JSON types are unequal, and neither is less than the other.
    /// </summary>
    public ScanCondition At(params ImmutableArray<string> path)
    {
        if (IsGroup)
        {
            throw new InvalidOperationException("a group has no column, so it cannot have a path");
        }

        return new(this, path);
    }

    /// <summary>Returns all comparisons of a group at any depth, or this comparison.</summary>
    public IEnumerable<ScanCondition> Comparisons() => IsGroup ? Operands.SelectMany(static operand => operand.Comparisons()) : [this];

    /// <summary>Returns the same condition with each comparison replaced.</summary>
    public ScanCondition Replace(Func<ScanCondition, ScanCondition> replace) =>
        IsGroup ? new(Operator, [.. Operands.Select(operand => operand.Replace(replace))]) : replace(this);

    // A chain of one operator becomes one group, so that its length does not count as depth.
    private ScanCondition Join(ScanOperator junction, ScanCondition other) =>
        new(junction, [.. Operator == junction ? Operands : [this], .. other.Operator == junction ? other.Operands : [other]]);
}

/// <summary>The operators of conditions.</summary>
public enum ScanOperator : byte
{
    /// <summary>Equal.</summary>
    Equal = 1,

    /// <summary>Not equal.</summary>
    NotEqual = 2,

    /// <summary>Less.</summary>
    Less = 3,

    /// <summary>Less or equal.</summary>
    LessOrEqual = 4,

    /// <summary>Greater.</summary>
    Greater = 5,

    /// <summary>Greater or equal.</summary>
    GreaterOrEqual = 6,

    /// <summary>The value is null. The literal must be null.</summary>
    IsNull = 7,

    /// <summary>The value is not null. The literal must be null.</summary>
    IsNotNull = 8,

    /// <summary>At least one of the operands holds. See <see cref="ScanCondition.Or"/>.</summary>
    Or = 9,

    /// <summary>All operands hold. See <see cref="ScanCondition.And"/>.</summary>
    And = 10,
}
