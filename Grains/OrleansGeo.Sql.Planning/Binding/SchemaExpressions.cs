using OrleansGeo.Sql.Planning.Plans;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Planning.Binding;

/// <summary>Binds the SQL in the definition of a table: its types and its expressions.</summary>
internal static class SchemaExpressions
{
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

    /// <summary>
    /// Binds an expression. A value has no cast to the type of its column, so that it can get another one; see <see cref="Assign"/>.
    /// </summary>
    /// <param name="syntax">The expression.</param>
    /// <param name="place">Its place.</param>
    /// <param name="statement">The context, with <see cref="BindingContext.IsForDefinition"/>.</param>
    /// <exception cref="SqlException">It is wrong, or its place does not allow it.</exception>
    public static Expression Bind(ExpressionSyntax syntax, ExpressionPlace place, BindingContext statement)
    {
        var scope = place.ScopeIn(statement);
        var bound = place.Kind switch
        {
            PlaceKind.Check => ExpressionBinder.BindCondition(syntax, scope, "CHECK"),
            PlaceKind.IndexPredicate => ExpressionBinder.BindCondition(syntax, scope, "WHERE"),
            PlaceKind.Condition => ExpressionBinder.BindCondition(syntax, scope, "WHEN"),
            _ => ExpressionBinder.Bind(syntax, scope),
        };
        if (bound.Contains(static node => node is Subquery))
            throw new SqlException(SqlStates.FeatureNotSupported, $"cannot use subquery in {place.Name}", syntax.Offset);
        if (statement.Resolver.UsedTraits.HasFlag(FunctionTraits.ReadsDefinitions))
            throw SqlException.Unsupported($"a {place.Name} that reads the system tables", syntax.Offset);

        try
        {
            return Complete(bound, place, statement, syntax.Offset);
        }
        catch (SqlException error) when (error.Offset is null)
        {
            throw error.At(syntax.Offset);
        }
    }

    /// <summary>Does the same for an expression that needs no catalog, and adds the cast to the type of its column.</summary>
    /// <exception cref="SqlException">It is wrong.</exception>
    public static Expression Bind(ExpressionSyntax syntax, ExpressionPlace place, EvaluationContext context)
    {
        var bound = Bind(syntax, place, new BindingContext(catalog: null, [], context));
        return place.Target is { } type ? Assign(bound, type) : bound;
    }

    /// <summary>Returns a value with the cast to the type of its column.</summary>
    /// <exception cref="SqlException">There is no such cast.</exception>
    public static Expression Assign(Expression value, SqlType type) => new Resolver(new()).Require(value, type, "the value of a column");

    /// <summary>Refuses a text with a subquery, which no stored expression can have.</summary>
    /// <exception cref="SqlException">It has one.</exception>
    public static void RefuseSubqueries(string text, string place, int? offset = null)
    {
        for (var tokens = new TokenCursor(text); tokens.Current.Kind != TokenKind.End; tokens.Take())
        {
            if (tokens.AtQueryInParentheses)
                throw new SqlException(SqlStates.FeatureNotSupported, $"cannot use subquery in {place}", offset ?? tokens.Offset);
        }
    }

    /// <summary>Returns the name that an expression gives to its column of an index.</summary>
    public static string NameOfIndexPart(string text, HashSet<string> columns)
    {
        var statement = new BindingContext(catalog: null, [], new());
        foreach (var token in Lexer.Split(text).Where(token => columns.Contains(token.Text)))
            statement.ResolvedNames[token.Offset] = token.Text;
        return ResultNames.Of(Parse(text), statement) is var name && name == ResultNames.Unnamed ? "expr" : name;
    }

    private static Expression Complete(Expression bound, ExpressionPlace place, BindingContext statement, int offset)
    {
        if (place.IsOfIndex)
        {
            if (bound.Contains(RecordForms.IsWholeRow))
                throw SqlException.Unsupported("the whole row of a table in an index");
            bound = InlinedFunction.ExpandInIndex(bound, statement);
            IndexExpressionRules.Check(bound, place.Kind == PlaceKind.IndexPredicate, offset);
        }

        if (place.Kind == PlaceKind.Generated && bound.Contains(IndexExpressionRules.IsMutable))
            throw new SqlException(SqlStates.InvalidObjectDefinition, "generation expression is not immutable");
        if (place.Target is not { } type)
            return bound;

        if (bound.Type.Kind == TypeKind.Unknown)
            bound = statement.Resolver.Cast(bound, type.Plain, CastContext.Assignment);
        var construct = place.Kind switch { PlaceKind.Default => "DEFAULT", PlaceKind.Generated => "GENERATED ALWAYS AS", _ => "USING" };
        if (IndexExpressionRules.IsMutable(statement.Resolver.Require(bound, type, construct)) && place.Kind == PlaceKind.Generated)
            throw SqlException.Unsupported("a generated column whose cast depends on the settings of a session");
        return bound;
    }

    private static T Whole<T>(string text, Func<TokenCursor, T> parse)
    {
        var tokens = new TokenCursor(text);
        var result = parse(tokens);
        tokens.ExpectEnd();
        return result;
    }
}
