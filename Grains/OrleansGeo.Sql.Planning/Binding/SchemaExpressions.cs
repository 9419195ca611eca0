using OrleansGeo.Primitives;
using OrleansGeo.Sql.Planning.Catalog;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Planning.Binding;

/// <summary>Reads the SQL that the definition of a table contains as text: types, defaults and checks.</summary>
internal static class SchemaExpressions
{
    private static readonly Clause s_check = new("check constraints");
    private static readonly Clause s_predicate = new("index predicates");
    private static readonly Clause s_generation = new("column generation expressions");
    private static readonly Clause s_default = new("DEFAULT expressions") { ForbidsColumns = true };
    private static readonly Clause s_conversion = new("transform expressions");

    /// <summary>Reads a <see cref="SqlType.Declaration"/>.</summary>
    /// <exception cref="SqlException">The text is not a supported type.</exception>
    public static SqlType ParseType(string text) => Whole(text, static tokens =>
    {
        var type = TypeDeclarations.ParseDefinitions(tokens, TypeOf(TypeParser.Parse(tokens)));
        return tokens.At("collate") ? CollationRules.Declare(type, CollationResolution.ParseDeclared(tokens)) : type;
    });

    /// <summary>Returns the type that a statement names.</summary>
    /// <exception cref="SqlException">The type is not supported.</exception>
    public static SqlType TypeOf(TypeSyntax syntax) =>
        SqlType.Named(syntax.Name, syntax.Modifiers.AsSpan()) is var type && syntax.IsArray ? type.ToArray() : type;

    /// <summary>Reads an expression.</summary>
    /// <exception cref="SqlException">The text is not one expression.</exception>
    public static ExpressionSyntax Parse(string text) => Whole(text, ExpressionParser.Parse);

    /// <summary>Binds a condition on one row. The id of each column is its position.</summary>
    /// <exception cref="SqlException">The condition is wrong.</exception>
    public static Expression BindCheck(ExpressionSyntax check, string table, IReadOnlyList<SqlColumn> columns, EvaluationContext context) =>
        BindCheck(check, table, columns, new BindingContext(catalog: null, [], context));

    /// <summary>Does the same in a context, which then has the names of the columns that the condition uses.</summary>
    public static Expression BindCheck(ExpressionSyntax check, string table, IReadOnlyList<SqlColumn> columns, BindingContext statement) =>
        ExpressionBinder.BindCondition(check, Stored(ScopeOfRow(table, columns, statement)) with { Clause = s_check }, "CHECK");

    /// <summary>Binds an expression or the predicate of an index. The id of each column is its position.</summary>
    /// <exception cref="SqlException">It is wrong, or no index can have it.</exception>
    public static Expression BindIndexed(
        ExpressionSyntax value, bool isPredicate, string table, IReadOnlyList<SqlColumn> columns, BindingContext statement)
    {
        var scope = Stored(ScopeOfRow(table, columns, statement)) with { Clause = isPredicate ? s_predicate : Clause.IndexExpression };
        var bound = isPredicate ? ExpressionBinder.BindCondition(value, scope, "WHERE") : ExpressionBinder.Bind(value, scope);
        IndexExpressionRules.Check(bound, isPredicate, value.Offset);
        return bound;
    }

    /// <summary>Binds the expression of a generated column, with the cast to its type. The id of each column is its position.</summary>
    /// <exception cref="SqlException">It is wrong, or its result does not follow from the row alone.</exception>
    public static Expression BindGenerated(
        ExpressionSyntax value, string table, IReadOnlyList<SqlColumn> columns, SqlType type, BindingContext statement)
    {
        var scope = Stored(ScopeOfRow(table, columns, statement)) with { Clause = s_generation };
        var bound = ExpressionBinder.Bind(value, scope);
        if (bound.Contains(IndexExpressionRules.IsMutable))
            throw new SqlException(SqlStates.InvalidObjectDefinition, "generation expression is not immutable", value.Offset);
        var converted = scope.Resolver.Require(bound, type, "GENERATED ALWAYS AS");
        return IndexExpressionRules.IsMutable(converted)
            ? throw SqlException.Unsupported("a generated column whose cast depends on the settings of a session", value.Offset)
            : converted;
    }

    /// <summary>Binds the USING of a new type, with the cast to that type. The id of each column is its position.</summary>
    /// <exception cref="SqlException">The expression is wrong.</exception>
    public static Expression BindConversion(
        ExpressionSyntax value, string table, IReadOnlyList<SqlColumn> columns, SqlType type, EvaluationContext context, TypeLookup types)
    {
        var scope = ScopeOfRow(table, columns, new(catalog: null, [], context));
        return BindWithoutSession(value, scope with { Clause = s_conversion with { Types = types } }, type, "USING");
    }

    /// <summary>Binds the default of a column, with the cast to its type.</summary>
    /// <exception cref="SqlException">The expression is wrong.</exception>
    public static Expression BindDefault(ExpressionSyntax value, SqlType type, EvaluationContext context, TypeLookup? types = null)
    {
        types ??= type.Definition is null ? null : TypeResolution.Among([type]);
        var clause = types is null ? s_default : s_default with { Types = types };
        var scope = Stored(Scope.Outermost(new(catalog: null, [], context)));
        return BindWithoutSession(value, scope with { Clause = clause }, type, "DEFAULT");
    }

    /// <summary>Returns the scope of an expression on one row. The id of each column is its position.</summary>
    public static Scope ScopeOfRow(string table, IReadOnlyList<SqlColumn> columns, BindingContext statement)
    {
        var scope = Scope.Outermost(statement);
        var values = columns.Select(column =>
            new NamedValue(column.Name, new ColumnRef(scope.AddColumn(column.Name, column.Type).Id, column.Type)));
        return scope with { Relations = [new(QualifiedNames.LocalOf(table), [.. values]) { Schema = QualifiedNames.SchemaOf(table) }] };
    }

    /// <summary>Marks the statement of a scope as one that binds a stored expression.</summary>
    public static Scope Stored(Scope scope)
    {
        scope.Resolver.IsForStoredExpression = true;
        return scope;
    }

    // Writes without SQL compute defaults too, and no session computes the rows of a rewrite.
    private static Expression BindWithoutSession(ExpressionSyntax value, Scope scope, SqlType type, string construct)
    {
        var bound = ExpressionBinder.BindAs(value, scope, type, construct);
        return (scope.Resolver.UsedTraits & (FunctionTraits.ReadsSession | FunctionTraits.ReadsDefinitions)) == FunctionTraits.None ? bound
            : throw SqlException.Unsupported($"a {construct} expression that reads the session or the system tables", value.Offset);
    }

    private static T Whole<T>(string text, Func<TokenCursor, T> parse)
    {
        var tokens = new TokenCursor(text);
        var result = parse(tokens);
        return tokens.Current.Kind == TokenKind.End ? result : throw tokens.Unexpected();
    }
}
