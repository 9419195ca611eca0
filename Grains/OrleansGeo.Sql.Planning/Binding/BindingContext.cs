using OrleansGeo.Sql.Planning.Catalog;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Planning.Binding;

/// <summary>The state that all parts of one statement share while it is bound.</summary>
/// <param name="catalog">Null for an expression that can name no table.</param>
internal sealed class BindingContext(ISqlCatalog? catalog, IReadOnlyList<SqlType> parameterTypes, EvaluationContext context)
{
    private int _commonTables;

    public ISqlCatalog? Catalog => catalog;

    public Resolver Resolver { get; } = new(context);

    public BindingBudget Budget { get; } = new();

    public ColumnRegistry Columns { get; } = new();

    public ExpressionSyntax? AsOfSystemTime { get; init; }

    /// <summary>The names of columns and scalar subqueries, by their offset. The text alone does not always tell them.</summary>
    public Dictionary<int, string> ResolvedNames { get; } = [];

    public int NextCommonTableId() => _commonTables++;

    public Expression BindParameter(ParameterSyntax parameter)
    {
        var index = parameter.Number - 1;
        if (index >= parameterTypes.Count)
            throw new SqlException(SqlStates.UndefinedParameter, $"there is no parameter ${parameter.Number}", parameter.Offset);
        if (parameterTypes[index].Kind != TypeKind.Unknown)
            return new Parameter(index, parameterTypes[index]);
        var literal = new Constant(context.Parameters[index], SqlType.Unknown);
        Budget.Measure(literal, parameter.Offset);
        return literal;
    }
}
