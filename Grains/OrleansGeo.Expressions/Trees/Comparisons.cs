namespace OrleansGeo.Expressions;

internal enum ComparisonOperator
{
    Equal,
    NotEqual,
    Less,
    LessOrEqual,
    Greater,
    GreaterOrEqual,
}

internal static class ComparisonOperators
{
    private static readonly string[] s_symbols = ["=", "<>", "<", "<=", ">", ">="];

    public static ComparisonOperator? Find(string symbol) =>
        Array.IndexOf(s_symbols, symbol) is >= 0 and var index ? (ComparisonOperator)index : null;

    public static string Symbol(this ComparisonOperator comparison) => s_symbols[(int)comparison];

    /// <summary>Tells if the operator holds for the result of <see cref="TypeBehavior.Compare"/>.</summary>
    public static bool Holds(this ComparisonOperator comparison, int order) => comparison switch
    {
        ComparisonOperator.Equal => order == 0,
        ComparisonOperator.NotEqual => order != 0,
        ComparisonOperator.Less => order < 0,
        ComparisonOperator.LessOrEqual => order <= 0,
        ComparisonOperator.Greater => order > 0,
        _ => order >= 0,
    };

    /// <summary>Returns the operator that means the same when the operands change sides.</summary>
    public static ComparisonOperator Mirrored(this ComparisonOperator comparison) => comparison switch
    {
        ComparisonOperator.Less => ComparisonOperator.Greater,
        ComparisonOperator.LessOrEqual => ComparisonOperator.GreaterOrEqual,
        ComparisonOperator.Greater => ComparisonOperator.Less,
        ComparisonOperator.GreaterOrEqual => ComparisonOperator.LessOrEqual,
        _ => comparison,
    };
}

/// <summary>
/// The types of the operands may differ, but they share their behavior. So a smallint is compared with a bigint, and a varchar with a text,
/// without a cast that would hide the column from the planner. The same holds for the other comparing nodes.
/// </summary>
internal sealed record Comparison(ComparisonOperator Operator, Expression Left, Expression Right) : Expression(SqlType.Boolean)
{
    public override ImmutableArray<Expression> Children => [Left, Right];

    public override Expression WithChildren(ImmutableArray<Expression> children) => new Comparison(Operator, children[0], children[1]);

    public override Evaluator CreateEvaluator(ExpressionCompiler compiler)
    {
        var (left, right, behavior, comparison) = (compiler.Compile(Left), compiler.Compile(Right), Left.Type.Behavior, Operator);
        return (row, context) =>
        {
            var (a, b) = (left(row, context), right(row, context));
            return a.IsNull || b.IsNull ? default : SqlValue.Boolean(comparison.Holds(behavior.Compare(a, b)));
        };
    }
}

/// <summary>IS DISTINCT FROM. The result is never null.</summary>
internal sealed record IsDistinct(Expression Left, Expression Right) : Expression(SqlType.Boolean)
{
    public override ImmutableArray<Expression> Children => [Left, Right];

    public override Expression WithChildren(ImmutableArray<Expression> children) => new IsDistinct(children[0], children[1]);

    public override Evaluator CreateEvaluator(ExpressionCompiler compiler)
    {
        var (left, right, behavior) = (compiler.Compile(Left), compiler.Compile(Right), Left.Type.Behavior);
        return (row, context) =>
        {
            var (a, b) = (left(row, context), right(row, context));
            return SqlValue.Boolean(a.IsNull || b.IsNull ? a.IsNull != b.IsNull : behavior.Compare(a, b) != 0);
        };
    }
}

/// <summary>IN with a list. NOT IN is this under a <see cref="Not"/>.</summary>
internal sealed record InList(Expression Operand, ImmutableArray<Expression> Items) : Expression(SqlType.Boolean)
{
    public override ImmutableArray<Expression> Children => [Operand, .. Items];

    public override Expression WithChildren(ImmutableArray<Expression> children) => new InList(children[0], children[1..]);

    public bool Equals(InList? other) => HasSameChildren(other);

    public override int GetHashCode() => HashOfChildren();

    public override Evaluator CreateEvaluator(ExpressionCompiler compiler) =>
        new Quantified(ComparisonOperator.Equal, Operand, ArrayConstructor.Of(Items, Operand.Type), IsAll: false).CreateEvaluator(compiler);
}

/// <summary>A comparison with ANY or ALL elements of an array.</summary>
internal sealed record Quantified(ComparisonOperator Operator, Expression Left, Expression Array, bool IsAll) : Expression(SqlType.Boolean)
{
    private const int ScannedLengthMax = 8;

    public override ImmutableArray<Expression> Children => [Left, Array];

    public override Expression WithChildren(ImmutableArray<Expression> children) => this with { Left = children[0], Array = children[1] };

    public override Evaluator CreateEvaluator(ExpressionCompiler compiler)
    {
        var (left, array, behavior) = (compiler.Compile(Left), compiler.Compile(Array), Left.Type.Behavior);

        // A comparison of records can fail, and a sort would wrap that error.
        var isMembership = Operator == (IsAll ? ComparisonOperator.NotEqual : ComparisonOperator.Equal) && !Left.Type.HasRecords;
        var comparer = Comparer<SqlValue>.Create(behavior.Compare);
        SqlValue[]? previous = null, sorted = null;
        return (row, context) =>
        {
            var (value, list) = (left(row, context), array(row, context));
            if (list.IsNull)
            {
                return default;
            }

            // Sorting pays only if the same array comes again, as a constant or a parameter does.
            var elements = list.AsArray;
            if (isMembership && !value.IsNull && elements.Length > ScannedLengthMax && ReferenceEquals(elements, previous))
            {
                sorted ??= [.. elements.Where(element => !element.IsNull).Order(comparer)];
                return System.Array.BinarySearch(sorted, value, comparer) >= 0 ? SqlValue.Boolean(!IsAll)
                    : sorted.Length < elements.Length ? default : SqlValue.Boolean(IsAll);
            }

            if (!ReferenceEquals(elements, previous))
            {
                (previous, sorted) = (elements, null);
            }

            context.Spend(16L * elements.Length);
            return value.IsNull && elements.Length > 0 ? default : Scan(value, elements, behavior);
        };
    }

    private SqlValue Scan(SqlValue value, SqlValue[] elements, TypeBehavior behavior)
    {
        var result = SqlValue.Boolean(IsAll);
        foreach (var element in elements)
        {
            if (element.IsNull)
            {
                result = default;
            }
            else if (Operator.Holds(behavior.Compare(value, element)) != IsAll)
            {
                return SqlValue.Boolean(!IsAll);
            }
        }

        return result;
    }
}
