using OrleansGeo.Sql.Catalog;
using OrleansGeo.Sql.Planning.Binding;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Definitions;

/// <summary>Checks the parts and the predicate of a new index, and returns them as the catalog stores them.</summary>
internal sealed class IndexElements(TableDraft table)
{
    private readonly DefinitionBinder _binder = new(table.Catalog, table.Context);
    private readonly Dictionary<string, TableExpression> _expressions = new(StringComparer.Ordinal);

    // The text as it was written gives its name to its element, also if its call was replaced.
    private readonly Dictionary<string, string> _written = new(StringComparer.Ordinal);

    /// <summary>Returns the element of <see cref="IndexSpec.Columns"/> for a part.</summary>
    public string ElementOf(IndexColumnSyntax part)
    {
        if (part.Expression is not { } expression)
        {
            var column = table.ColumnOf(part.Name);
            var type = RowLayout.TypeOf(column).Sql;
            CheckCollation(part, type);
            CheckClass(part, type);
            if (type.Kind is TypeKind.Interval or TypeKind.Array)
            {
                throw SqlException.Unsupported($"a key or index on the type {type.Name}", part.Name.Offset);
            }

            return IndexSpec.ElementOf(column.Name);
        }

        var (stored, bound) = _binder.Store(expression, PlaceKind.IndexPart, table.Spec);
        CheckCollation(part, bound.Type);
        CheckClass(part, bound.Type);
        var element = ShortFormOf(bound) ?? IndexSpec.Expression(stored.Text);
        if (bound is not ColumnRef)
        {
            (_expressions[element], _written[element]) = (stored, expression.Text);
        }
        return element;
    }

    /// <summary>Does the same for a result of <see cref="ElementOf"/>.</summary>
    public string NameOf(string element) =>
        _written.TryGetValue(element, out var text) ? DefinitionNames.OfIndexExpression(text, table.Spec) : IndexSpec.ColumnOf(element);

    /// <summary>Completes an index whose parts are results of <see cref="ElementOf"/>.</summary>
    public IndexSpec WithExpressions(IndexSpec index, WrittenExpression? predicate)
    {
        List<TableExpression> all = [.. index.Columns.Where(IndexSpec.IsExpression).Select(element => _expressions[element])];
        if (predicate is not null)
        {
            all.Add(_binder.Store(predicate, PlaceKind.IndexPredicate, table.Spec).Stored);
        }

        return index.With(all, table.Spec) with
        {
            Functions = [.. _binder.Functions.Select(static one => new ObjectUse(one.Record, one.Part, UserKind.Index)).Distinct()],
        };
    }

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

    // The store has elements of its own for these expressions, which REST can scan.
    private string? ShortFormOf(Expression bound) => bound switch
    {
        ColumnRef column => IndexSpec.ElementOf(table.Spec.Columns[column.Column].Name),
        Call { Function.Name: "lower", Type.Collation: null, Arguments: [{ Type.Collation: null } text] }
            when (text is Cast { Type.Kind: TypeKind.Text, Operand: var operand } ? operand : text)
                is ColumnRef { Type: { IsString: true, Collation: null }, Column: var position } =>
            IndexSpec.LowerCase(table.Spec.Columns[position].Name),
        _ => null,
    };
}
