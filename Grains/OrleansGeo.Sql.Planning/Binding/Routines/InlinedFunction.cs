using System.Globalization;
using System.Runtime.CompilerServices;
using OrleansGeo.Primitives;
using OrleansGeo.Sql.Planning.Catalog;
using OrleansGeo.Sql.Planning.Plans;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Planning.Binding;

/// <summary>
/// A function in SQL whose body is one expression that an index can have. An index stores that expression instead of the call. A query
/// gets it too, so that it finds the index.
/// </summary>
internal sealed class InlinedFunction
{
    // An expression can grow exponentially with the depth of its calls.
    private const int IndexedNodesMax = 10_000;

    // The result for the types of the last call of each routine.
    private static readonly ConditionalWeakTable<SqlRoutine, Parsed> s_last = [];

    private readonly Expression _body;

    private InlinedFunction(Expression body) => _body = body;

    /// <summary>Returns the expression that a query computes for a call, which may be the call itself.</summary>
    public static Expression Expand(RoutineCall call, ISqlCatalog catalog) =>
        !call.HasEffects && call.Arguments.All(IsCheap) && call.Target.ParameterTypes.All(static one => one.Collation is null)
        && !catalog.HasAsciiCase && TryCreate(call.Target, catalog) is { } function
            ? function._body.Rewrite(node => node is ColumnRef parameter ? call.Arguments[parameter.Column] : null)
            : call;

    /// <summary>Replaces all calls in an expression of a new index. Its entries are computed where no routine can run.</summary>
    /// <exception cref="SqlException">It calls another routine.</exception>
    public static Expression ExpandInIndex(Expression bound, BindingContext statement) => bound.RewriteUp(node =>
    {
        if (node is not RoutineCall { Target.Routine.Syntax: var syntax } call)
            return node;

        // As in PostgreSQL, the body decides instead of the declaration where it is known.
        var function = TryCreate(call.Target, statement.Catalog!);
        if (function is null && syntax.Volatility != Volatility.Immutable)
            throw new SqlException(SqlStates.InvalidObjectDefinition, "functions in an index must be marked IMMUTABLE");
        if (function is null)
            throw SqlException.Unsupported($"in an index, the function {syntax.Name}, which is more than one expression in SQL,");

        var expanded = new Retyping(statement.Resolver, parameter => call.Arguments[parameter.Column]).Apply(function._body);
        if (!expanded.HasAtMostNodes(IndexedNodesMax))
            throw new SqlException(SqlStates.LimitExceeded, $"the calls in an index can expand to {IndexedNodesMax} parts");
        return expanded;
    });

    // Returns null for any other routine.
    private static InlinedFunction? TryCreate(BoundRoutine target, ISqlCatalog catalog)
    {
        var (routine, types) = (target.Routine, target.ParameterTypes.Add(target.Result));
        if (!s_last.TryGetValue(routine, out var last) || !last.Types.SequenceEqual(types))
            s_last.AddOrUpdate(routine, last = new(types, TryParse(target)));

        // A call in the body may mean a routine.
        return last.Function is null || routine.Outline.Calls.Any(call => RoutineBinder.Find(call, catalog, catalog.Path).Any()) ? null
            : last.Function;
    }

    private static InlinedFunction? TryParse(BoundRoutine target)
    {
        var syntax = target.Routine.Syntax;
        if (syntax is not { Language: RoutineSyntax.Sql, ReturnsSet: false, SearchPath: null, Settings.IsEmpty: true }
            || syntax.Parameters.Any(static one => one.Mode != ParameterMode.In) || !target.ParameterTypes.Add(target.Result).All(IsPlain))
            return null;

        var parameters = syntax.Parameters
            .Select((one, i) => new SqlColumn(one.Name ?? $"${i + 1}", target.ParameterTypes[i].Plain, IsNullable: true)).ToList();
        try
        {
            if (ExpressionOf(syntax.Body, parameters) is not { } text)
                return null;
            text = CastOf(text, target.Result);
            if (syntax.IsStrict && parameters.Count > 0)
            {
                var lacksValue = string.Join(" OR ", parameters.Select(static one => $"{QuotedNames.Quote(one.Name)} IS NULL"));
                text = $"CASE WHEN {lacksValue} THEN NULL ELSE {text} END";
            }

            var body = TextExpression.Read(text, new(PlaceKind.IndexPart, QualifiedNames.PartOf(syntax.Name), parameters)).Bound;

            // The settings of a session decide which time a literal means.
            var mayDiffer = body.HasTimeConstant() || body.Contains(JsonConcatenation.MayMergeLiteral);
            return body.Type == target.Result.Plain && !mayDiffer ? new(body) : null;
        }
        catch (SqlException)
        {
            // The body is more than such an expression. If it is wrong, its call reports that.
            return null;
        }
    }

    // The expression may use an argument several times, or never.
    private static bool IsCheap(Expression argument) => argument is ColumnRef or Constant or Parameter
        || (argument is Cast { Type.Domain: null } cast && IsCheap(cast.Operand));

    private static bool IsPlain(SqlType type) => type.Definition is null && (type.Element ?? type).Kind < TypeKind.RegType;

    private static string CastOf(string text, SqlType type) =>
        $"CAST({text} AS {(type.Element ?? type).ShortName}{(type.Element is null ? "" : "[]")})";

    // Returns what follows SELECT, with names instead of $1 and its like. It is null if the body is more than one expression.
    private static string? ExpressionOf(string body, List<SqlColumn> parameters)
    {
        var tokens = new TokenCursor(body);
        tokens.Expect("select");
        var written = ColumnParser.ParseWritten(tokens, ExpressionParser.Parse).Text;
        tokens.Accept(";");
        if (tokens.Current.Kind != TokenKind.End)
            return null;

        var edits =
            from token in Lexer.Split(written)
            where token.Kind == TokenKind.Parameter
            let parameter = int.TryParse(token.Text, CultureInfo.InvariantCulture, out var number)
                ? parameters.ElementAtOrDefault(number - 1) : null
            where parameter is not null
            select new LiteralEdit(token, QuotedNames.Quote(parameter.Name));
        return LiteralEdit.Apply(written, edits);
    }

    private sealed record Parsed(ImmutableArray<SqlType> Types, InlinedFunction? Function);
}
