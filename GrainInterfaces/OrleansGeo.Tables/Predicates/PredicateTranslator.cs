using System.Collections;
using System.Linq.Expressions;

namespace OrleansGeo.Tables.Predicates;

/// <summary>
/// Translates a C# predicate into a condition that selects the same rows. Nodes have no negation, and their comparisons are false for null.
/// So the translator moves each negation to the comparisons, and adds a test for null where C# would give true.
/// </summary>
internal sealed class PredicateTranslator<TRow>
    where TRow : class
{
    private readonly ParameterExpression _row;

    private PredicateTranslator(ParameterExpression row) => _row = row;

    /// <summary>Returns the condition. Values that the predicate has captured are read now.</summary>
    /// <exception cref="GeoMappingException">A part of the predicate has no equivalent on the nodes.</exception>
    public static ScanCondition Translate(Expression<Func<TRow, bool>> predicate)
    {
        var term = new PredicateTranslator<TRow>(predicate.Parameters[0]).Translate(predicate.Body, wanted: true);
        var any = new ScanCondition(Mapping.RowMap<TRow>.Instance.Columns[0].Column, ScanOperator.IsNull, Datum.Null);
        var opposite = any with { Operator = ScanOperator.IsNotNull };
        return term.Condition ?? (term.Value ? any.Or(opposite) : any.And(opposite));
    }

    private static object? Evaluate(Expression value) => value is ConstantExpression constant
        ? constant.Value
        : Expression.Lambda<Func<object?>>(Expression.Convert(value, typeof(object))).Compile(preferInterpretation: true)();

    // The right side is not evaluated if the left side decides, as in "name == null || row.Name == name.Trim()".
    private static Term Join(bool needsBoth, Term left, Func<Term> getRight)
    {
        if (left.Condition is not { } first)
        {
            return left.Value == needsBoth ? getRight() : left;
        }

        var right = getRight();
        return right.Condition is { } second ? new(needsBoth ? first.And(second) : first.Or(second))
            : right.Value == needsBoth ? left
            : right;
    }

    private static Term Compare(Operand<TRow> operand, ScanOperator comparison, object? literal, bool wanted)
    {
        var isEquality = comparison is ScanOperator.Equal or ScanOperator.NotEqual;
        if (literal is null)
        {
            return isEquality
                ? new(operand.Test(wanted == (comparison == ScanOperator.Equal) ? ScanOperator.IsNull : ScanOperator.IsNotNull))
                : new(null, !wanted);
        }

        var condition = operand.Compare(wanted ? comparison : Negate(comparison), literal);
        var selectsNull = wanted == (comparison == ScanOperator.NotEqual);
        return new(selectsNull && operand.CanBeNull ? condition.Or(operand.Test(ScanOperator.IsNull)) : condition);
    }

    private static ScanOperator Negate(ScanOperator comparison) => comparison switch
    {
        ScanOperator.Equal => ScanOperator.NotEqual,
        ScanOperator.NotEqual => ScanOperator.Equal,
        ScanOperator.Less => ScanOperator.GreaterOrEqual,
        ScanOperator.LessOrEqual => ScanOperator.Greater,
        ScanOperator.Greater => ScanOperator.LessOrEqual,
        _ => ScanOperator.Less,
    };

    private static ScanOperator? OperatorOf(ExpressionType node, bool isMirrored) => node switch
    {
        ExpressionType.Equal => ScanOperator.Equal,
        ExpressionType.NotEqual => ScanOperator.NotEqual,
        ExpressionType.LessThan => isMirrored ? ScanOperator.Greater : ScanOperator.Less,
        ExpressionType.LessThanOrEqual => isMirrored ? ScanOperator.GreaterOrEqual : ScanOperator.LessOrEqual,
        ExpressionType.GreaterThan => isMirrored ? ScanOperator.Less : ScanOperator.Greater,
        ExpressionType.GreaterThanOrEqual => isMirrored ? ScanOperator.LessOrEqual : ScanOperator.GreaterOrEqual,
        _ => null,
    };

    // Returns the condition under which a part of the predicate has the wanted value.
    private Term Translate(Expression part, bool wanted) => part switch
    {
        _ when !UsesRow(part) => new(null, (bool)Evaluate(part)! == wanted),
        UnaryExpression { NodeType: ExpressionType.Not, Method: null } not => Translate(not.Operand, !wanted),
        BinaryExpression { NodeType: ExpressionType.AndAlso or ExpressionType.OrElse, Method: null } both => Join(
            needsBoth: wanted == (both.NodeType == ExpressionType.AndAlso), Translate(both.Left, wanted),
            () => Translate(both.Right, wanted)),
        BinaryExpression comparison => TranslateComparison(comparison, wanted),
        MemberExpression { Member.Name: "HasValue", Expression: { } value } when Nullable.GetUnderlyingType(value.Type) is not null =>
            Compare(Operand<TRow>.Of(value, _row), ScanOperator.NotEqual, null, wanted),
        MethodCallExpression { Method.Name: nameof(Enumerable.Contains) } call => TranslateContains(call, wanted),
        _ => Compare(Operand<TRow>.Of(part, _row), ScanOperator.Equal, true, wanted),
    };

    private Term TranslateComparison(BinaryExpression comparison, bool wanted)
    {
        var isMirrored = UsesRow(comparison.Right);
        var (column, value) = isMirrored ? (comparison.Right, comparison.Left) : (comparison.Left, comparison.Right);
        if (OperatorOf(comparison.NodeType, isMirrored) is not { } known)
        {
            throw Operand<TRow>.Refuse(comparison, "is not a comparison");
        }

        if (UsesRow(value))
        {
            throw Operand<TRow>.Refuse(comparison, "compares two columns");
        }

        return Compare(Operand<TRow>.Of(column, _row), known, Evaluate(value), wanted);
    }

    private Term TranslateContains(MethodCallExpression call, bool wanted)
    {
        var (source, item) = call switch
        {
            { Object: { } list, Arguments: [var one] } => (list, one),
            { Object: null, Arguments: [_, _] or [_, _, ConstantExpression { Value: null }] } => (call.Arguments[0], call.Arguments[1]),
            _ => (call, call),
        };

        // The compiler converts an array to a span, which cannot be boxed.
        source = source is MethodCallExpression { Type.IsByRefLike: true, Arguments: [var array] } ? array : source;
        if (call.Method.DeclaringType?.Namespace?.Split('.')[0] != "System" || UsesRow(source)
            || Evaluate(source) is not IEnumerable values || !(values is IList || IsPlainSet(values, item.Type)))
        {
            throw Operand<TRow>.Refuse(call, "does not look for a column in an array, a list or a set with the default comparer");
        }

        var (operand, all) = (Operand<TRow>.Of(item, _row), values.Cast<object?>().Distinct().ToList());
        var withValue = all.OfType<object>().Select(value => operand.Compare(wanted ? ScanOperator.Equal : ScanOperator.NotEqual, value))
            .Aggregate(new Term(null, !wanted), (some, next) => Join(needsBoth: !wanted, some, () => new(next)));
        return !operand.CanBeNull ? withValue
            : all.Contains(null) == wanted ? Join(needsBoth: false, withValue, () => new(operand.Test(ScanOperator.IsNull)))
            : Join(needsBoth: true, withValue, () => new(operand.Test(ScanOperator.IsNotNull)));
    }

    private static bool IsPlainSet(object values, Type item)
    {
        var plain = typeof(EqualityComparer<>).MakeGenericType(item).GetProperty(nameof(EqualityComparer<>.Default))!.GetValue(null);
        return values.GetType() == typeof(HashSet<>).MakeGenericType(item)
            && values.GetType().GetProperty(nameof(HashSet<>.Comparer))!.GetValue(values) is var comparer
            && (comparer == plain || comparer == StringComparer.Ordinal);
    }

    private bool UsesRow(Expression part)
    {
        var finder = new ParameterFinder(_row);
        finder.Visit(part);
        return finder.IsFound;
    }

    /// <summary>A condition, or a value that is the same for all rows.</summary>
    private readonly record struct Term(ScanCondition? Condition, bool Value = false);

    private sealed class ParameterFinder(ParameterExpression wanted) : ExpressionVisitor
    {
        public bool IsFound { get; private set; }

        protected override Expression VisitParameter(ParameterExpression node)
        {
            IsFound |= node == wanted;
            return node;
        }
    }
}
