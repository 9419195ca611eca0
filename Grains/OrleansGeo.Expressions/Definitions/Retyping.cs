namespace OrleansGeo.Expressions;

/// <summary>
/// Puts other values in the places of the columns of a stored tree, and chooses its operators and functions again where a type has changed.
/// The casts and the types of constants stay, as in PostgreSQL. So <c>price / 2</c> keeps its remainder when a numeric becomes an integer.
/// </summary>
/// <param name="resolver">Chooses the operators and functions.</param>
/// <param name="replace">Returns the value for a column.</param>
internal sealed class Retyping(Resolver resolver, Func<ColumnRef, Expression> replace)
{
    /// <summary>Returns a tree in which some columns have other types.</summary>
    /// <exception cref="SqlException">No operator or function takes the new types.</exception>
    public Expression Apply(Expression tree) => Resolve(tree.WithWrittenCollations());

    private Expression Resolve(Expression node)
    {
        if (node is ColumnRef column)
        {
            return replace(column);
        }

        if (node is Constant or KeywordValue or NextValue || node.IsWholeRow())
        {
            return node;
        }

        var operands = ImmutableArray.CreateRange(node.Children, before => OperandOf(node, before));
        return node switch
        {
            Cast { IsCollate: true } => CollationRules.Collate(operands[0], node.Type.Collation),
            Cast => resolver.Convert(operands[0], node.Type, CastContext.Explicit),
            Comparison test => resolver.Operator(test.Operator.Symbol(), operands),
            IsDistinct => resolver.IsDistinct(operands[0], operands[1]),
            InList => resolver.In(operands[0], operands[1..]),
            Quantified test => resolver.Quantified(test.Operator.Symbol(), operands[0], operands[1], test.IsAll),
            Junction or Not => node.WithChildren([.. operands.Select(one => resolver.Require(one, SqlType.Boolean, "a condition"))]),
            Case when node.WithChildren(operands) is Case choice => resolver.Case(choice.Operand, choice.Branches, choice.Else),
            Coalesce => resolver.Coalesce(operands),
            ArrayConstructor => resolver.Array(operands),
            Call call => ResolveCall(call, operands),
            LinkedCall call => call.WithChildren([.. operands.Zip(call.Arguments, (next, before) => Pass(next, before.Type, call))]),
            _ => node.WithChildren(operands),
        };
    }

    // The binder compares a varchar without a cast, where PostgreSQL casts it to text.
    private Expression OperandOf(Expression parent, Expression before)
    {
        var next = Resolve(before);
        return parent is not Cast && before.Type.Kind == TypeKind.VarChar && !next.Type.SharesBehaviorWith(before.Type)
            ? resolver.Convert(next, SqlType.Text, CastContext.Explicit)
            : next;
    }

    private Expression ResolveCall(Call call, ImmutableArray<Expression> operands) => call.Function switch
    {
        var function when SpecialForms.TestOf(function) is var (test, isAll) =>
            resolver.Quantified(test.Name, operands[0], operands[1], isAll),
        { Name: var name } when VariadicCalls.NamedBy(call) is not null => VariadicCalls.Resolve(resolver, name, operands),
        { IsOperator: true, Name: var symbol } => resolver.Operator(symbol, operands),
        { Name: "nullif" } => resolver.NullIf(operands[0], operands[1]),
        { Name: "greatest" } => resolver.Greatest(operands),
        { Name: "least" } => resolver.Least(operands),
        { Name: "subscript" } => resolver.Subscript(operands[0], operands[1]),
        { Name: "slice" } => ArraySlice.Resolve(resolver, operands[0], operands[1], operands[2]),
        var function when RecordForms.All.Contains(function) =>
            call.WithChildren([.. operands.Zip(call.Arguments, (next, before) => resolver.Require(next, before.Type, "a row"))]),
        var function => resolver.Function(function.Name, operands),
    };

    private Expression Pass(Expression argument, SqlType parameter, LinkedCall call)
    {
        if (!Conversions.Exists(argument.Type, parameter, CastContext.Implicit))
        {
            throw new SqlException(SqlStates.UndefinedFunction, $"function {call.Link.Name} does not take the type {argument.Type.Name}");
        }

        return resolver.Cast(argument, parameter, CastContext.Implicit);
    }
}
