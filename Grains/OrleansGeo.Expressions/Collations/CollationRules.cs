namespace OrleansGeo.Expressions;

/// <summary>The collation that some values have together.</summary>
/// <param name="IsExplicit">Whether it comes from COLLATE, and so wins against that of a column.</param>
internal readonly record struct DerivedCollation(Collation? Collation, bool IsExplicit)
{
    public static DerivedCollation Of(Expression value) => new(value.Type.Collation, value is Cast { IsCollate: true });

    /// <summary>Returns the collation of the operands of a function or operator.</summary>
    /// <exception cref="SqlException">Two of them have different COLLATE clauses.</exception>
    public static DerivedCollation Of(IEnumerable<Expression> values) =>
        values.Aggregate(default(DerivedCollation), static (all, value) => all.With(Of(value)));

    /// <summary>Adds the collation of a further operand.</summary>
    /// <exception cref="SqlException">Both are explicit, and differ.</exception>
    public DerivedCollation With(DerivedCollation other) => (IsExplicit, other.IsExplicit) switch
    {
        (false, false) => new(Collation.Merge(Collation, other.Collation), IsExplicit: false),
        (true, true) when Collation != other.Collation => throw new SqlException(
            SqlStates.CollationMismatch,
            $"collation mismatch between explicit collations \"{Collation?.Name ?? "default"}\" and "
            + $"\"{other.Collation?.Name ?? "default"}\""),
        _ => IsExplicit ? this : other,
    };
}

/// <summary>
/// Gives an expression the collation that follows from its operands, as in section 24.2 of PostgreSQL's manual. A collation is a part of
/// a type, so all that sorts or hashes by <see cref="SqlType.Behavior"/> follows it. An explicit one is a <see cref="Cast.IsCollate"/>.
/// </summary>
internal static class CollationRules
{
    private const string RegularExpressions = "regular expressions";

    /// <summary>Returns "value COLLATE collation". A literal without a type keeps none.</summary>
    public static Expression Collate(Expression value, Collation? collation) =>
        new Cast(WithoutCollate(value), Declare(value.Type, collation)) { IsCollate = true };

    /// <summary>Returns "type COLLATE collation", or fails with 42804.</summary>
    public static SqlType Declare(SqlType type, Collation? collation)
    {
        if (type.IsCollatable)
        {
            return type.WithCollation(collation);
        }

        SqlException.UnsupportedIf((type.Element ?? type).Kind == TypeKind.Citext, "COLLATE with citext");
        throw new SqlException(SqlStates.DatatypeMismatch, $"collations are not supported by type {type.Name}");
    }

    /// <summary>Removes a COLLATE that leaves the order as it is, so that the planner sees the column.</summary>
    public static Expression ForSorting(Expression value) =>
        value is Cast { IsCollate: true } cast && cast.Type.Collation?.Order == cast.Operand.Type.Collation?.Order ? cast.Operand : value;

    /// <summary>Returns a key of ORDER BY or its like. A column without a collation fails only when its values are compared.</summary>
    public static Expression RequireDecided(Expression key)
    {
        if (key is not ColumnRef)
        {
            RequireDecided(key.Type);
        }

        return key;
    }

    /// <summary>Returns the type of a key, or fails with 42P21 if it has no collation.</summary>
    public static SqlType RequireDecided(SqlType type)
    {
        if (type.Collation == Collation.Undecided)
        {
            throw new SqlException(SqlStates.CollationMismatch, "collation mismatch between implicit collations; choose one with COLLATE");
        }

        return type;
    }

    /// <summary>Returns a new node whose operands and result have the derived collation.</summary>
    /// <param name="node">The node.</param>
    /// <param name="ofDefault">The collation with which a call works if its operands have none. The result does not get it.</param>
    public static Expression Apply(Expression node, Collation? ofDefault = null)
    {
        var derived = DerivedCollation.Of(
            node is Case choice ? choice.Branches.Select(static one => one.Then).Append(choice.Else) : node.Children);
        return derived == default && ofDefault is null ? node : node switch
        {
            Comparison { Operator: var symbol } => Compare(node, symbol, derived.Collation),
            Quantified { Operator: var symbol } => Compare(node, symbol, derived.Collation),
            InList => Compare(node, ComparisonOperator.Equal, derived.Collation),
            Call call =>
                Inherit(call with { Arguments = ArgumentsOf(call.Function.Name, call.Arguments, derived.Collation ?? ofDefault) }, derived),
            _ => Inherit(node, derived),
        };
    }

    /// <summary>True if the result of a function may depend on the letters and classes of the default collation.</summary>
    public static bool UsesDefaultCase(string function, ImmutableArray<Expression> arguments) =>
        arguments is [{ Type.IsString: true }, ..] && DerivedCollation.Of(arguments).Collation is null && function.Split(' ')[0] switch
        {
            "lower" or "upper" or "initcap" => true,
            "~" or "!~" when arguments[1] is Constant { Value.Reference: string pattern } => PatternFunctions.DependsOnCollation(pattern),
            var name => SearchOf(name, arguments) is "ILIKE" or RegularExpressions,
        };

    /// <summary>True for a search by a regular expression that is known to use the classes or cases of a collation.</summary>
    public static bool IsCollatedSearch(Expression node) =>
        node is Call { Arguments: [{ Type.Collation: not null }, ..] } call
        && HasClassesOrCase(call.Function.Name.Split(' ')[0], call.Arguments);

    /// <summary>Fails with 0A000 for citext, which always has the case of the default collation of other databases.</summary>
    public static void RefuseCitextWithAsciiCase(SqlType type) =>
        SqlException.UnsupportedIf((type.Element ?? type).Kind == TypeKind.Citext, "citext in a database with LC_CTYPE \"C\"");

    /// <summary>Gives the result of a node a collation, if its type can have one.</summary>
    public static Expression Inherit(Expression node, DerivedCollation derived)
    {
        if (derived == default || !node.Type.IsCollatable)
        {
            return node;
        }

        var typed = node.Type.Collation == derived.Collation ? node : node with { Type = node.Type.WithCollation(derived.Collation) };
        return derived.IsExplicit ? Collate(typed, derived.Collation) : typed;
    }

    /// <summary>Returns the arguments of a function. If its result depends on the collation, each of them then has it.</summary>
    /// <exception cref="SqlException">The function cannot work with the collation.</exception>
    public static ImmutableArray<Expression> ArgumentsOf(string function, ImmutableArray<Expression> arguments, Collation? collation)
    {
        // The name of an operator on all elements of an array ends with ANY or ALL.
        var name = function.Split(' ')[0];
        var search = arguments is [{ Type.IsString: true }, ..] ? SearchOf(name, arguments) : null;
        if (search is null && name is not ("lower" or "upper" or "initcap") && !arguments.Any(static one => one.Type.Element is not null))
        {
            return arguments;
        }

        if (collation == Collation.Undecided && (search is not null || name is "lower" or "upper" or "initcap"))
        {
            throw UndecidedOrder.Error(search ?? name);
        }

        // The type citext cannot pass the collation of another argument to the search.
        SqlException.UnsupportedIf(
            collation is not null && arguments is [{ Type.Kind: TypeKind.Citext }, ..] && HasClassesOrCase(name, arguments),
            "COLLATE with citext");

        if (search is not null && collation is { IsDeterministic: false })
        {
            throw new SqlException(SqlStates.FeatureNotSupported, $"nondeterministic collations are not supported for {search}");
        }

        return [.. arguments.Select(value => Relabel(value, collation, other => other == collation))];
    }

    private static string? SearchOf(string name, ImmutableArray<Expression> arguments) => name switch
    {
        "~~" or "!~~" => "LIKE",
        "~~*" or "!~~*" => "ILIKE",
        "~" or "!~" or "~*" or "!~*" or ['r', 'e', 'g', 'e', 'x', 'p', '_', ..] => RegularExpressions,
        "substring" when arguments is [_, { Type.IsString: true }] => RegularExpressions,
        "position" or "strpos" or "replace" or "split_part" or "string_to_array" or "starts_with" or "^@" => "substring searches",
        "string_to_table" => "substring searches",
        "hashtext" or "hashtextextended" => name,
        _ => null,
    };

    private static bool HasClassesOrCase(string name, ImmutableArray<Expression> arguments) =>
        SearchOf(name, arguments) == RegularExpressions && (name.EndsWith('*')
            || (WithoutCollate(arguments[1]) is Constant { Value.Reference: string text } && PatternFunctions.DependsOnCollation(text)));

    // An operand that already gives the same result stays as it is, so that an index can serve it.
    private static Expression Compare(Expression node, ComparisonOperator comparison, Collation? collation)
    {
        Func<Collation?, bool> fits = comparison is ComparisonOperator.Equal or ComparisonOperator.NotEqual
            ? other => Collation.EqualityOf(other) == Collation.EqualityOf(collation)
            : other => other?.Order == collation?.Order;
        if (collation == Collation.Undecided)
        {
            throw UndecidedOrder.Error("string comparison");
        }

        return node.WithChildren([.. node.Children.Select(value => Relabel(value, collation, fits))]);
    }

    private static Expression Relabel(Expression value, Collation? collation, Func<Collation?, bool> fits) => WithoutCollate(value) switch
    {
        { Type.IsCollatable: false } or { Type.Kind: TypeKind.Unknown } => value,
        var operand when fits(operand.Type.Collation) => operand,
        _ when fits(value.Type.Collation) => value,
        Constant constant => constant with { Type = constant.Type.WithCollation(collation) },
        var operand => new Cast(operand, operand.Type.Plain.WithCollation(collation)),
    };

    private static Expression WithoutCollate(Expression value) => value is Cast { IsCollate: true } cast ? cast.Operand : value;
}
