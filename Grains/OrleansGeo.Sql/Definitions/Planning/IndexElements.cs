using OrleansGeo.Sql.Planning.Binding;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql;

/// <summary>Checks the parts and the predicate of a new index, and returns them as the catalog stores them.</summary>
/// <param name="table">The table.</param>
/// <param name="written">The context in which their literals are read.</param>
internal sealed class IndexElements(TableDraft table, EvaluationContext written)
{
    private readonly List<ObjectUse> _functions = [];

    // A call gives its name to its element, also if it was replaced.
    private readonly Dictionary<string, string> _callNames = new(StringComparer.Ordinal);

    /// <summary>Returns the <see cref="IndexSpec.Functions"/> of the parts and the predicate so far.</summary>
    public ImmutableArray<ObjectUse> ListFunctions() => [.. _functions.Distinct()];

    /// <summary>Returns the element of <see cref="IndexSpec.Columns"/> for a part.</summary>
    public string ElementOf(IndexColumnSyntax part)
    {
        if (part.Expression is not { } expression)
        {
            var column = table.ColumnOf(part.Name);
            var type = RowLayout.TypeOf(column).Sql;
            CheckCollation(part, type);
            CheckClass(part, type);
            return type.Kind is TypeKind.Interval or TypeKind.Array
                ? throw SqlException.Unsupported($"a key or index on the type {type.Name}", part.Name.Offset)
                : IndexSpec.ElementOf(column.Name);
        }

        var (text, bound) = Store(expression, isPredicate: false);
        CheckCollation(part, bound.Type);
        CheckClass(part, bound.Type);
        var element = ShortFormOf(bound) ?? IndexSpec.Expression(text);
        if (expression.Syntax is CallSyntax { IsBuiltIn: false } call)
        {
            _callNames[element] = call.RoutineName.Name;
        }

        return element;
    }

    /// <summary>Returns the name that a part gives to its column of the index.</summary>
    public string NameOf(string element) =>
        _callNames.GetValueOrDefault(element) ?? IndexExpressions.BindPart(element, table.Spec)?.Name ?? IndexSpec.ColumnOf(element);

    /// <summary>Returns the text of a predicate; null without one.</summary>
    public string? PredicateOf(IndexSyntax index) => index.Predicate is { } predicate ? Store(predicate, isPredicate: true).Text : null;

    // Entries have the order of "C" whenever the collation of their column is deterministic.
    private static bool Fits(SqlType own, SqlType indexed) =>
        indexed.Collation == own.Collation || (indexed.Collation?.Order is null && Collation.EqualityOf(own.Collation) is null);

    private static void CheckClass(IndexColumnSyntax part, SqlType type)
    {
        if (part.OperatorClass is { } name && !OperatorClasses.IsDefault(name.Text, type))
        {
            throw SqlException.Unsupported($"the operator class {name.Text} for the type {type.Name}", name.Offset);
        }
    }

    private void CheckCollation(IndexColumnSyntax part, SqlType type)
    {
        if (part.Collation is { } name && !Fits(type, CollationRules.Declare(type, CollationResolution.Find(name, table.Catalog))))
        {
            throw SqlException.Unsupported("an index with another collation of ICU than its column has", name.Offset);
        }
    }

    private (string Text, Expression Bound) Store(WrittenExpression expression, bool isPredicate)
    {
        StoredExpression.RefuseSubqueries(expression.Text, isPredicate ? "index predicate" : "index expression", expression.Syntax.Offset);
        expression = StoredTypeNames.Qualify(InlineCalls(expression), table);
        var bound = Bind(expression.Syntax, written);
        StoredExpression.CheckSize(expression, bound);
        var text = written.Times.Changed == TimeUse.None ? expression.Text : StoredLiterals.Fix(expression, bound, written, Bind);
        return (text, bound);

        Expression Bind(ExpressionSyntax syntax, EvaluationContext context) => SchemaExpressions.BindIndexed(
            syntax, isPredicate, table.Spec.Name, RowExpression.ColumnsOf(table.Spec), new(catalog: null, [], context));
    }

    private WrittenExpression InlineCalls(WrittenExpression expression)
    {
        var catalog = table.Catalog.ForQueries();
        var calls = new IndexedCalls(table.Spec.Name, RowExpression.ColumnsOf(table.Spec), catalog, written);
        expression = calls.Inline(expression);
        _functions.AddRange(calls.Routines.Select(one =>
            new ObjectUse(catalog.RecordOfRoutines(one.Schema, one.Syntax.Name)!.Identity, one.Id, UserKind.Index)));
        return expression;
    }

    // The store has elements of its own for these expressions, which REST can scan.
    private string? ShortFormOf(Expression bound) => bound switch
    {
        ColumnRef column => IndexSpec.ElementOf(table.Spec.Columns[column.Column].Name),
        Call { Function.Name: "lower", Type.Collation: null, Arguments: [var text] }
            when (text is Cast { Type.Kind: TypeKind.Text, Operand: var operand } ? operand : text)
                is ColumnRef { Type: { IsString: true, Collation: null }, Column: var position } =>
            IndexSpec.LowerCase(table.Spec.Columns[position].Name),
        _ => null,
    };
}
