using OrleansGeo.Sql.Planning.Binding;
using OrleansGeo.Sql.Planning.Catalog;
using OrleansGeo.Sql.Planning.Plans;

namespace OrleansGeo.Sql.Procedures;

/// <summary>Computes the expressions that need only their variables, without a statement. Each is compiled once.</summary>
internal sealed class PlainExpressions(EvaluationContext context)
{
    private const FunctionTraits NeedsStatement = FunctionTraits.ReadsDefinitions | FunctionTraits.ReadsSession;

    private static readonly Clause s_clause = new("an expression of a function");

    private readonly Dictionary<EmbeddedSql, Compiled> _compiled = [];

    /// <summary>Returns null if the expression must run as a query, which also reports its mistakes.</summary>
    public TypedValue? TryEvaluate(EmbeddedSql sql, TypedValue[] parameters, ISqlCatalog catalog)
    {
        if (!_compiled.TryGetValue(sql, out var compiled) || !compiled.Fits(parameters, catalog))
        {
            var types = Array.ConvertAll(parameters, static one => one.Type);
            _compiled[sql] = compiled = new(types, catalog, TryBindBriefly(sql, types, catalog));
        }

        var outer = context.Parameters;
        try
        {
            return compiled.TryEvaluate(parameters, context);
        }
        finally
        {
            context.Parameters = outer;
        }
    }

    // The planning of a query can end at its deadline, and this cannot.
    private Expression? TryBindBriefly(EmbeddedSql sql, SqlType[] types, ISqlCatalog catalog) =>
        Interrupts.TryRunBriefly(() => TryBind(sql, types, catalog), out var bound) ? bound : null;

    private Expression? TryBind(EmbeddedSql sql, SqlType[] types, ISqlCatalog catalog)
    {
        if (sql.Parsed is not [QueryStatement { Query: SelectSyntax { Items: [var item], From: null, Where: null } select }]
            || select is not { With: null, GroupBy: [], Having: null, OrderBy: [], Limit: null, Skip: null }
            || item.Expression is StarSyntax or FieldSyntax { Name: null })
        {
            return null;
        }

        try
        {
            var scope = Scope.Outermost(new(catalog, types, context) { Variables = sql.Variables }) with { Clause = s_clause };
            var bound = ExpressionBinder.Bind(item.Expression, scope);
            return (scope.Resolver.UsedTraits & NeedsStatement) != FunctionTraits.None
                || bound.Contains(static node => node is Subquery or WaitingCall) ? null : scope.Resolver.Known(bound);
        }
        catch (SqlException)
        {
            return null;
        }
    }

    private sealed class Compiled(SqlType[] types, ISqlCatalog boundIn, Expression? bound)
    {
        private readonly Evaluator? _evaluator = bound is null ? null : ExpressionCompiler.Compile(bound, static _ => -1);

        public bool Fits(TypedValue[] parameters, ISqlCatalog catalog)
        {
            for (var i = 0; i < types.Length; i++)
            {
                if (types[i] != parameters[i].Type)
                {
                    return false;
                }
            }

            return ReferenceEquals(catalog, boundIn);
        }

        public TypedValue? TryEvaluate(TypedValue[] parameters, EvaluationContext context)
        {
            context.Parameters = Array.ConvertAll(parameters, static one => one.Value);
            return _evaluator is null ? null : new(bound!.Type, _evaluator([], context));
        }
    }
}
