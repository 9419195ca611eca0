namespace OrleansGeo.Expressions;

/// <summary>
/// Builds typed expressions as PostgreSQL does: it chooses overloads, adds implicit casts, and reads unknown literals. Errors have no
/// offset; the binder adds it.
/// </summary>
/// <param name="context">Literals such as 'now' and those with a named time zone need it.</param>
internal sealed class Resolver(EvaluationContext context)
{
    /// <summary>The traits of all functions that were resolved. A cast to regclass reads definitions too.</summary>
    public FunctionTraits UsedTraits { get; private set; }

    /// <summary>True if it binds an expression that the catalog stores as text, such as the condition of a trigger.</summary>
    public bool IsForStoredExpression { get; set; }

    /// <summary>Whether a text without a collation has the classes and the case of the collation "C".</summary>
    public bool HasAsciiCase { get; init; }

    /// <summary>Tells if the name is that of an aggregate.</summary>
    public static bool IsAggregate(string name) => FunctionCatalog.BuiltIn.Find(name).Any(routine => routine is AggregateFunction);

    public static bool IsTableFunction(string name) => FunctionCatalog.BuiltIn.Find(name).Any(routine => routine is TableFunction);

    /// <summary>
    /// Returns the type of a column of UNION or VALUES, or of CASE. It has modifiers only if all types have the same. Unknown literals
    /// alone are text. Apply it with <see cref="Cast"/> and <see cref="CastContext.Implicit"/>.
    /// </summary>
    /// <param name="construct">The name for the message, such as "UNION".</param>
    public static SqlType CommonType(IReadOnlyList<SqlType> types, string construct)
    {
        var known = types.Where(type => type.Kind != TypeKind.Unknown);
        if (TypeCategories.FindCommon(types) is not { } common)
        {
            throw new SqlException(SqlStates.DatatypeMismatch, $"{construct} types {known.First().Name} and "
                + $"{known.First(type => type.Category() != known.First().Category()).Name} cannot be matched");
        }

        return types.Count > 0 && types[0].HasModifiers && types[0].WithCollation(common.Collation) is var first
            && types.All(type => type.WithCollation(common.Collation) == first) ? first : common;
    }

    /// <summary>Converts to exactly this type, or fails with 42846. An unknown literal is read now, and becomes a constant.</summary>
    public Expression Cast(Expression operand, SqlType type, CastContext castContext)
    {
        if (operand.Type == type)
        {
            return operand;
        }

        if (operand is Cast { IsCollate: true, Type.Kind: TypeKind.Unknown } collate)
        {
            return Cast(collate.Operand, type, castContext);
        }

        if (!Conversions.Exists(operand.Type, type, castContext))
        {
            throw new SqlException(SqlStates.CannotCoerce, $"cannot cast type {operand.Type.Name} to {type.Name}");
        }

        if (HasAsciiCase || context.RefusesDefaultCase)
        {
            CollationRules.RefuseCitextWithAsciiCase(type);
        }

        UsedTraits |= (type.Element ?? type).Kind is TypeKind.RegClass or TypeKind.RegNamespace
            || RegProcBehavior.NeedsDefinitions(operand, type) ? FunctionTraits.ReadsDefinitions : FunctionTraits.None;
        if (operand is Constant { Type.Kind: TypeKind.Unknown } literal)
        {
            var plain = type.WithoutModifiers;
            context.Literals?.NoteType(literal, plain);
            return literal.Value.IsNull && type.Domain is null ? new Constant(SqlValue.Null, type)
                : Cast(new Constant(literal.ReadAs(plain, context), plain), type, castContext);
        }

        if (operand is Parameter { Type.Kind: TypeKind.Unknown } unknown)
        {
            context.Deduction?.Add(unknown.Index, type.Plain);
            return Cast(context.ParameterCasts!.Add(unknown, type.Plain), type, castContext);
        }

        // An implicit cast of an integer cannot fail, and the planner needs constants to find spans.
        var cast = new Cast(operand, type, castContext == CastContext.Explicit && (type.Element ?? type).Length is not null)
        {
            ShiftsUnevenly = type.Kind == TypeKind.TimestampTz && operand.Type.Kind != type.Kind && !context.Times.Zone.IsFixed,
        };
        return operand is Constant { Type.IsInteger: true } && !type.HasModifiers
            && Conversions.Exists(operand.Type, type, CastContext.Implicit)
            ? new Constant(ExpressionCompiler.Evaluate(cast, context), type) : cast;
    }

    /// <summary>Does the same, but the result keeps the collation of the operand, as with CAST.</summary>
    public Expression Convert(Expression operand, SqlType type, CastContext castContext)
    {
        var derived = DerivedCollation.Of(operand);
        var converted = operand is Cast { IsCollate: true, Type.Kind: TypeKind.Unknown } collate
            ? Cast(collate.Operand, type.WithCollation(null), castContext)
            : Cast(operand, type.WithCollation(derived.Collation), castContext);
        return derived.IsExplicit && type.IsCollatable ? CollationRules.Collate(converted, derived.Collation) : converted;
    }

    /// <summary>Returns the argument of WHERE, AND, LIMIT and the like as the type that it must have, or fails with 42804.</summary>
    public Expression Require(Expression operand, SqlType type, string construct)
    {
        if (!Conversions.Exists(operand.Type, type, CastContext.Assignment))
        {
            throw new SqlException(
                SqlStates.DatatypeMismatch, $"argument of {construct} must be type {type.Name}, not type {operand.Type.Name}");
        }

        return Cast(operand, type, CastContext.Assignment);
    }

    /// <summary>Makes an unknown literal a text, as an output column or a sort key needs it.</summary>
    public Expression Known(Expression operand) =>
        operand.Type.Kind == TypeKind.Unknown ? Convert(operand, SqlType.Text, CastContext.Implicit) : operand;

    /// <summary>Does the same, but leaves a parameter or a literal free to get its type from a later place.</summary>
    public Expression KnownForNow(Expression operand) => operand switch
    {
        Parameter { Type.Kind: TypeKind.Unknown } unknown => context.ParameterCasts!.Add(unknown, SqlType.Text),
        Constant { Type.Kind: TypeKind.Unknown } literal => new Constant(literal.ReadAs(SqlType.Text, context), SqlType.Text),
        _ => Known(operand),
    };

    /// <summary>
    /// Resolves an operator with one or two operands. A comparison becomes a <see cref="Comparison"/>. LIKE is "~~", ILIKE "~~*", and
    /// their negations begin with "!". For ESCAPE, pass the pattern through the function like_escape(pattern, escape).
    /// </summary>
    public Expression Operator(string symbol, params ImmutableArray<Expression> operands) =>
        WithCollation(OperatorWithoutCollation(symbol, operands));

    /// <summary>
    /// Resolves a function by its name in pg_proc. So the special forms are substring(text, from, for), position(text, sought),
    /// overlay(text, placing, from, for), btrim, ltrim and rtrim(text, characters), extract(field, source) and timezone(zone, source).
    /// </summary>
    public Expression Function(string name, params ImmutableArray<Expression> arguments)
    {
        if (arguments is [{ Type.Kind: not TypeKind.Record } operand] && TypeNames.FindByShortName(name) is { } type
            && Conversions.Exists(operand.Type, type, CastContext.Explicit))
        {
            return Convert(operand, type, CastContext.Explicit);
        }

        var (routine, passed, result) = Resolve(name, arguments);
        return routine switch
        {
            ScalarFunction function => WithCollation(new Call(function, passed, result)),
            GatewayFunction function => new GatewayCall(function, passed, result),
            _ => throw SqlException.Unsupported($"{name} in this place"),
        };
    }

    /// <summary>Resolves an aggregate. count(*) has no arguments.</summary>
    public AggregateCall Aggregate(string name, params ImmutableArray<Expression> arguments)
    {
        if (Resolve(name, arguments) is not (AggregateFunction function, var passed, var result))
        {
            throw new SqlException(SqlStates.WrongObjectType, $"{name} is not an aggregate function");
        }

        if (name is "min" or "max")
        {
            RowVersion.RefuseOrder(arguments);
        }

        return new(function, passed, result.WithCollation(DerivedCollation.Of(passed).Collation)) { Times = context.Times };
    }

    /// <summary>Resolves a function in FROM. A scalar function gives one row.</summary>
    public TableCall Table(string name, params ImmutableArray<Expression> arguments)
    {
        if (IsTableFunction(name) && Resolve(name, arguments) is (TableFunction function, var passed, var result))
        {
            var collation = DerivedCollation.Of(passed).Collation;
            return new(
                function, CollationRules.ArgumentsOf(name, passed, collation ?? CaseOf(name, passed)), result.WithCollation(collation));
        }

        return TableCall.OfValue(Function(name, arguments));
    }

    /// <summary>IS DISTINCT FROM. With <see cref="Constant.True"/> it is IS NOT TRUE, after <see cref="Require"/>.</summary>
    public Expression IsDistinct(Expression left, Expression right)
    {
        if (left == Constant.Null || right == Constant.Null)
        {
            return new Not(new IsNull(left == Constant.Null ? right : left));
        }

        var equal = Equal(left, right);
        return new IsDistinct(equal.Left, equal.Right);
    }

    /// <summary>IN with a list of at least one item.</summary>
    public Expression In(Expression operand, ImmutableArray<Expression> items)
    {
        // PostgreSQL gives a common type only to the items without columns, and compares each other item by itself.
        var byColumns = items.ToLookup(item => item.Contains(node => node is ColumnRef));
        var listed = byColumns[false].ToImmutableArray();
        var types = listed.Select(item => item.Type).Prepend(operand.Type);
        if (listed.Length < 2 || TypeCategories.FindCommon(types) is not { Element: null } common
            || !types.All(type => Conversions.Exists(type, common, CastContext.Implicit)))
        {
            return Or.Of(items.Select(item => Equal(operand, item)));
        }

        var equal = (Comparison)OperatorWithoutCollation("=", operand, new Constant(SqlValue.Null, common.Plain));
        var list = new InList(equal.Left, [.. listed.Select(item => Comparable(Comparable(item, common), equal.Right.Type))]);
        return Or.Of([CollationRules.Apply(list), .. byColumns[true].Select(item => Equal(operand, item))]);
    }

    /// <summary>Resolves "left symbol ANY (array)", or ALL.</summary>
    public Expression Quantified(string symbol, Expression left, Expression array, bool isAll)
    {
        var element = array.Type.Kind == TypeKind.Unknown ? array.Type : array.Type.Element
            ?? throw new SqlException(SqlStates.WrongObjectType, "op ANY/ALL (array) requires array on right side");
        var test = OperatorWithoutCollation(symbol, left, new Constant(SqlValue.Null, element));
        if (test.Type != SqlType.Boolean)
        {
            throw new SqlException(SqlStates.WrongObjectType, "op ANY/ALL (array) requires operator to yield boolean");
        }

        var (operand, needed) = (test.Children[0], test.Children[1].Type);
        if (needed.Element is not null)
        {
            throw new SqlException(SqlStates.UndefinedObject, $"could not find array type for data type {needed.Name}");
        }

        var elements = Comparable(array, needed.WithoutModifiers.ToArray());
        return WithCollation(test is Comparison comparison ? new Quantified(comparison.Operator, operand, elements, isAll)
            : new Call(SpecialForms.Quantified(((Call)test).Function, isAll), [operand, elements], SqlType.Boolean));
    }

    /// <summary>Resolves both forms of CASE.</summary>
    public Expression Case(Expression? operand, IReadOnlyList<CaseBranch> branches, Expression? otherwise)
    {
        operand = operand is null ? null : Known(operand);
        var whens = branches.Select(branch =>
            operand is null ? Require(branch.When, SqlType.Boolean, "CASE/WHEN") : CaseValue(operand, branch.When)).ToList();
        var (results, type) = Unify([otherwise ?? Constant.Null, .. branches.Select(branch => branch.Then)], "CASE");
        return CollationRules.Apply(
            new Case(operand, [.. whens.Select((when, i) => new CaseBranch(when, results[i + 1]))], results[0], type));
    }

    public Expression Coalesce(ImmutableArray<Expression> operands)
    {
        var (unified, type) = Unify(operands, "COALESCE");
        return CollationRules.Apply(new Coalesce(unified, type));
    }

    public Expression NullIf(Expression left, Expression right)
    {
        var (_, parameters, _) = Overloads.Choose("=", [left.Type, right.Type], isOperator: true);
        ImmutableArray<Expression> operands = [Pass(left, parameters[0]), Pass(right, parameters[1])];

        // A local time that the clocks skip would not come back from its instant.
        if (operands[0] is Cast { ShiftsUnevenly: true } && !left.IsVolatile)
        {
            return Case(null, [new(Equal(left, right), Constant.Null)], left);
        }

        var call = CollationRules.Apply(new Call(SpecialForms.NullIf, operands, operands[0].Type.WithoutDomain));

        // PostgreSQL compares dates and timestamps without a cast, so the result keeps the type of the first.
        return left.Type.Category() == TypeCategory.DateTime && call.Type.Category() == TypeCategory.DateTime
            ? Cast(call, left.Type.WithoutDomain, CastContext.Assignment) : call;
    }

    public Expression Greatest(ImmutableArray<Expression> operands) => Extreme(SpecialForms.Greatest, operands, "GREATEST");

    public Expression Least(ImmutableArray<Expression> operands) => Extreme(SpecialForms.Least, operands, "LEAST");

    /// <summary>Resolves ARRAY[…].</summary>
    /// <param name="castTo">The array type of a cast that directly follows. It gives its type to the elements.</param>
    public Expression Array(ImmutableArray<Expression> elements, SqlType? castTo = null)
    {
        SqlException.UnsupportedIf(elements.Any(element => element.Type.Element is not null), "an array with several dimensions");
        if (castTo?.Element is { } target)
        {
            return CollationRules.Apply(
                ArrayConstructor.Of([.. elements.Select(element => Convert(element, target, CastContext.Explicit))], target));
        }

        SqlException.ThrowIf(elements.IsEmpty, SqlStates.IndeterminateDatatype, "cannot determine type of empty array");
        var (unified, type) = Unify(elements, "ARRAY");
        return CollationRules.Apply(ArrayConstructor.Of(unified, type));
    }

    /// <summary>Resolves array[index].</summary>
    public Expression Subscript(Expression array, Expression index) => array.Type switch
    {
        { Element: { } element } => CollationRules.Apply(
            new Call(SpecialForms.Subscript, [VectorCasts.KeepBounds(array), Require(index, SqlType.Integer, "a subscript")], element)),
        { Kind: TypeKind.Name } =>
            new Call(NameBehavior.Subscript, [array, Require(index, SqlType.Integer, "a subscript")], SqlType.Letter),
        { IsJson: true } => JsonSubscript.Resolve(this, array, index),
        _ => throw new SqlException(
            SqlStates.DatatypeMismatch, $"cannot subscript type {array.Type.Name} because it does not support subscripting"),
    };

    /// <summary>Casts the operands to their common type.</summary>
    public (ImmutableArray<Expression> Operands, SqlType Type) Unify(ImmutableArray<Expression> operands, string construct)
    {
        var type = CommonType([.. operands.Select(operand => operand.Type)], construct);
        return ([.. operands.Select(operand => Pass(operand, type))], type);
    }

    private Expression OperatorWithoutCollation(string symbol, params ImmutableArray<Expression> operands)
    {
        symbol = symbol == "!=" ? "<>" : symbol;
        if (JsonConcatenation.HasUntypedOperand(symbol, operands))
        {
            operands = IsForStoredExpression ? operands : [.. operands.Select(Known)];
        }

        if (symbol is "<" or "<=" or ">" or ">=" && !IsForStoredExpression)
        {
            RowVersion.RefuseOrder(operands);
        }

        var (routine, parameters, result) = Overloads.Choose(symbol, [.. operands.Select(operand => operand.Type)], isOperator: true);
        return ComparisonOperators.Find(symbol) is { } comparison
            ? new Comparison(comparison, Comparable(operands[0], parameters[0]), Comparable(operands[1], parameters[1]))
            : new Call((ScalarFunction)routine, PassToRoutine(operands, parameters), result);
    }

    private Expression WithCollation(Expression node) =>
        CollationRules.Apply(node, node is Call call ? CaseOf(call.Function.Name, call.Arguments) : null);

    // Returns the collation that a function takes in place of the default one.
    private Collation? CaseOf(string function, ImmutableArray<Expression> arguments)
    {
        if (!(HasAsciiCase || context.RefusesDefaultCase) || !CollationRules.UsesDefaultCase(function, arguments))
        {
            return null;
        }

        if (!HasAsciiCase)
        {
            throw SqlException.Unsupported($"in a database with LC_CTYPE \"C\", {function} without COLLATE \"C\" in this place");
        }

        return Collation.OfBytes("C");
    }

    private Expression Extreme(ScalarFunction function, ImmutableArray<Expression> operands, string construct)
    {
        var (unified, type) = Unify(operands, construct);
        return CollationRules.Apply(new Call(function, unified, type));
    }

    /// <summary>Where the operand needs a cast, the value gets the same type, from which the node learns that cast.</summary>
    private Expression CaseValue(Expression operand, Expression when)
    {
        var equal = Equal(operand, when);
        return equal.Left.Type == operand.Type ? equal.Right : Pass(equal.Right, equal.Left.Type);
    }

    private Comparison Equal(Expression left, Expression right) => (Comparison)Operator("=", left, right);

    private (Routine Routine, ImmutableArray<Expression> Arguments, SqlType Result) Resolve(
        string name, ImmutableArray<Expression> arguments)
    {
        var (routine, parameters, result) = Overloads.Choose(name, [.. arguments.Select(argument => argument.Type)], isOperator: false);
        UsedTraits |= routine.Traits;
        return (routine, VectorCasts.KeepBounds(name, PassToRoutine(arguments, parameters)), result);
    }

    private Expression Comparable(Expression operand, SqlType type) =>
        operand.Type.SharesBehaviorWith(type) ? operand : Pass(operand, type);

    private Expression Pass(Expression argument, SqlType parameter) =>
        argument.Type.Plain == parameter.Plain ? argument : Convert(argument, parameter.Plain, CastContext.Implicit);

    // A literal may become a part of the result, so it must meet the domain of its parameter.
    private ImmutableArray<Expression> PassToRoutine(ImmutableArray<Expression> arguments, SqlType[] parameters) =>
    [
        .. arguments.Select((argument, i) => argument.Type.Kind == TypeKind.Unknown && parameters[i].HasDomain
            ? Convert(argument, parameters[i], CastContext.Implicit) : Pass(argument, parameters[i])),
    ];
}
