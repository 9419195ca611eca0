using OrleansGeo.Sql.Planning.Plans;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Planning.Binding;

/// <summary>Binds an expression. <see cref="Resolver"/> decides about types; this gives its errors their offset.</summary>
internal static class ExpressionBinder
{
    /// <summary>Binds an expression. A quoted literal or NULL keeps the type unknown.</summary>
    public static Expression Bind(ExpressionSyntax syntax, Scope scope)
    {
        scope.Budget.Enter(syntax.Offset, isLeaf: syntax is LiteralSyntax or ParameterSyntax or ColumnSyntax);
        try
        {
            return BindNode(syntax, scope);
        }
        catch (SqlException error) when (error.Offset is null)
        {
            throw error.At(syntax is CastSyntax { Operand: LiteralSyntax { Kind: LiteralKind.String } text } ? text.Offset : syntax.Offset);
        }
        finally
        {
            scope.Budget.Leave();
        }
    }

    public static ImmutableArray<Expression> BindAll(ImmutableArray<ExpressionSyntax> list, Scope scope)
    {
        var bound = ImmutableArray.CreateBuilder<Expression>(list.Length);
        foreach (var syntax in list)
            bound.Add(Bind(syntax, scope));
        return bound.MoveToImmutable();
    }

    public static Expression BindKnown(ExpressionSyntax syntax, Scope scope) => scope.Resolver.Known(Bind(syntax, scope));

    public static Expression BindCondition(ExpressionSyntax syntax, Scope scope, string construct) =>
        BindAs(syntax, scope, SqlType.Boolean, construct);

    public static Expression BindAs(ExpressionSyntax syntax, Scope scope, SqlType type, string construct)
    {
        var value = Bind(syntax, scope);
        try
        {
            return scope.Resolver.Require(value, type, construct);
        }
        catch (SqlException error)
        {
            throw error.At(syntax.Offset);
        }
    }

    /// <summary>Binds a value by which rows are sorted or grouped.</summary>
    public static Expression BindSortValue(ExpressionSyntax syntax, Scope scope) =>
        CollationRules.ForSorting(CollationRules.RequireDecided(Bind(syntax, scope)));

    private static Expression BindNode(ExpressionSyntax syntax, Scope scope) => syntax switch
    {
        LiteralSyntax literal => BindLiteral(literal, scope),
        ParameterSyntax parameter => scope.Statement.BindParameter(parameter),
        ColumnSyntax column => VariableBinder.TryBind(column, scope) ?? NameResolution.BindColumn(column, scope),
        OperatorSyntax operation => BindOperator(operation, scope),
        LogicalSyntax logical => BindLogical(logical, scope),
        NotSyntax not => new Not(BindCondition(not.Operand, scope, "NOT")),
        IsSyntax test => PredicateBinder.BindIs(test, scope),
        IsDistinctSyntax test => PredicateBinder.BindIsDistinct(test, scope),
        BetweenSyntax between => PredicateBinder.BindBetween(between, scope),
        InListSyntax list => PredicateBinder.BindIn(list, scope),
        QuantifiedArraySyntax test => PredicateBinder.BindQuantified(test, scope),
        QuantifiedQuerySyntax test => SubqueryBinder.BindQuantified(test, scope),
        SubquerySyntax subquery => SubqueryBinder.Bind(subquery, scope),
        CaseSyntax choice => BindCase(choice, scope),
        CastSyntax cast => BindCast(cast, scope),
        CollateSyntax collate =>
            CollationRules.Collate(Bind(collate.Operand, scope), CollationResolution.Bind(collate.Collation, scope.Statement)),
        CallSyntax call => CallBinder.Bind(call, scope),
        KeywordCallSyntax call => CallBinder.BindKeyword(call, scope),
        ArraySyntax array => scope.Resolver.Array(BindAll(array.Elements, scope)),
        SubscriptSyntax { Operand: not SliceSyntax } subscript => BindSubscript(subscript, scope),
        SliceSyntax { Operand: not (SubscriptSyntax or SliceSyntax) } slice => ArraySlice.Resolve(
            scope.Resolver, Bind(slice.Operand, scope),
            slice.Lower is null ? null : Bind(slice.Lower, scope), slice.Upper is null ? null : Bind(slice.Upper, scope)),
        ArgumentSyntax argument => throw SqlException.Unsupported(argument.Name is null ? "VARIADIC" : "a named argument"),
        DefaultSyntax => throw new SqlException(SqlStates.SyntaxError, "DEFAULT is not allowed in this context"),
        SubscriptSyntax or SliceSyntax => throw SqlException.Unsupported("more than one subscript"),
        RowSyntax row => RowBinder.BindConstructor(row, scope),
        FieldSyntax field => RowBinder.BindField(field, scope),
        _ => NameResolution.BindStar((StarSyntax)syntax, scope),
    };

    // Subscripts of jsonb can follow each other. Those of an array would be further dimensions.
    private static Expression BindSubscript(SubscriptSyntax subscript, Scope scope)
    {
        var operand = Bind(subscript.Operand, scope);
        if (subscript.Operand is SubscriptSyntax && operand is Call call && call.Function == SpecialForms.Subscript)
            throw SqlException.Unsupported("more than one subscript");
        return scope.Resolver.Subscript(operand, Bind(subscript.Index, scope));
    }

    private static Constant BindLiteral(LiteralSyntax literal, Scope scope)
    {
        var constant = literal.Kind switch
        {
            LiteralKind.Null => Constant.Null,
            LiteralKind.Boolean => literal.Text == "true" ? Constant.True : Constant.False,
            LiteralKind.Number => Constant.Number(literal.Text),
            _ => Constant.Unknown(literal.Text),
        };
        scope.Budget.Measure(constant, literal.Offset);
        if (literal.Kind == LiteralKind.String)
            scope.Statement.Literals?.NotePlace(constant, literal.Offset);
        return constant;
    }

    private static Expression BindOperator(OperatorSyntax operation, Scope scope) => operation switch
    {
        { Left: null } => scope.Resolver.Operator(operation.Symbol, Bind(operation.Right, scope)),
        { Left: RowSyntax row, Right: SubquerySyntax { Form: SubqueryForm.Scalar } query } =>
            SubqueryBinder.BindRowComparison(operation.Symbol, row, query, scope),
        { Left: RowSyntax left, Right: RowSyntax right } =>
            RowComparison.Build(
                operation.Symbol, RowBinder.BindFields(left, scope), RowBinder.BindFields(right, scope), scope, operation.Offset),
        _ => ResolveOperator(operation.Symbol, Bind(operation.Left, scope), Bind(operation.Right, scope), scope),
    };

    // Before cluster version 3, a check could compare a value in "C" with one in "POSIX" or "default". Its table must stay usable.
    private static Expression ResolveOperator(string symbol, Expression left, Expression right, Scope scope)
    {
        static bool AsksForCodePoints(Expression value) => value is Cast { IsCollate: true } && value.Type.Collation?.Order is null;
        var isLenient = scope.Statement.Catalog is null && ComparisonOperators.Find(symbol) is not null
            && AsksForCodePoints(left) && AsksForCodePoints(right);
        return scope.Resolver.Operator(symbol, left, isLenient ? CollationRules.Collate(right, left.Type.Collation) : right);
    }

    private static Expression BindLogical(LogicalSyntax logical, Scope scope)
    {
        var operands = new List<Expression>();
        foreach (var operand in logical.Operands)
            operands.Add(BindCondition(operand, scope, logical.IsAnd ? "AND" : "OR"));
        return logical.IsAnd ? And.Of(operands) : Or.Of(operands);
    }

    private static Expression BindCase(CaseSyntax choice, Scope scope)
    {
        var operand = choice.Operand is null ? null : Bind(choice.Operand, scope);
        var branches = new List<CaseBranch>();
        foreach (var branch in choice.Branches)
        {
            var when = operand is null ? BindCondition(branch.Condition, scope, "CASE/WHEN") : Bind(branch.Condition, scope);

            // A parameter gets the type of the operand before the result uses it again.
            if (operand is not null && scope.Statement.DeducesTypes)
                scope.Resolver.Operator("=", scope.Resolver.Known(operand), when);

            branches.Add(new(when, Bind(branch.Result, scope)));
        }
        var otherwise = choice.Else is null ? null : Bind(choice.Else, scope);
        return CallBinder.RefuseSetFunction(scope.Resolver.Case(operand, branches, otherwise), "CASE", scope);
    }

    private static Expression BindCast(CastSyntax cast, Scope scope)
    {
        var type = BindType(cast.Type, scope);
        var operand = cast.Operand is ArraySyntax array && type.Element is not null
            ? scope.Resolver.Array(BindAll(array.Elements, scope), type)
            : Bind(cast.Operand, scope);
        return scope.Resolver.Convert(operand, type, CastContext.Explicit);
    }

    public static SqlType BindType(TypeSyntax syntax, Scope scope)
    {
        try
        {
            var type = SqlType.Named(syntax.Name, syntax.Modifiers.AsSpan());
            return syntax.IsArray ? type.ToArray() : type;
        }
        catch (SqlException error) when (error.State == SqlStates.UndefinedObject)
        {
            return TypeResolution.FindDefined(syntax, scope, error);
        }
        catch (SqlException error)
        {
            throw error.At(syntax.Offset);
        }
    }
}
