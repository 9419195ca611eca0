using OrleansGeo.Sql.Planning.Binding;
using OrleansGeo.Sql.Planning.Plans;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql;

/// <summary>
/// Keeps the meaning of checks and indexes when a column gets another type. PostgreSQL stores them with their implicit casts and the types
/// of their literals. Here they are stored as written, so they would take the operators of the new type: <c>price / 2</c> would lose its
/// remainder when a numeric becomes an integer. This writes the casts into them.
/// </summary>
internal sealed class FormerCasts(TableSteps steps, string column, SqlType fromType, SqlType toType)
{
    private readonly SqlType _from = fromType.Element ?? fromType;
    private readonly SqlType _to = toType.Element ?? toType;

    // The operators of citext ignore case, and a date would drop the time of a literal.
    private bool ChangesLiterals => _from.Category() != _to.Category()
        || (_from.Kind != _to.Kind && _to.Kind is TypeKind.Citext or TypeKind.Date);

    private bool ChangesArithmetic => _from.Category() == TypeCategory.Number && _to.Category() == TypeCategory.Number
        && (_from.IsInteger, _from.IsFloat) != (_to.IsInteger, _to.IsFloat);

    /// <summary>Returns true if it has changed an expression.</summary>
    /// <exception cref="SqlException">An expression would get another meaning.</exception>
    public bool Add(int offset)
    {
        if (!ChangesLiterals && !ChangesArithmetic)
        {
            return false;
        }

        var isChanged = false;
        steps.Table.Spec = StoredTexts.InConstraints(steps.Table.Spec, steps.Before.Spec, (text, bind) =>
        {
            var stored = bind(text);
            var next = !stored.Columns.Contains(column) ? text
                : ChangesArithmetic ? WithNumberCasts(text, stored.Bound, offset)
                : fromType.Kind == TypeKind.VarChar ? stored.ReplaceColumns(AsText)
                : StoredLiterals.WithCasts(text, _from, stored.Literals);
            isChanged |= next != text;
            return next;
        });
        return isChanged;
    }

    private string? AsText(string name, Token first, bool isQualified) => name == column ? $"({Identifiers.Quote(name)})::text" : null;

    // A comparison of numbers has the same result in each type, so only a computation needs its casts.
    private string WithNumberCasts(string text, Expression bound, int offset)
    {
        var position = steps.Before.IndexOf(column);
        bool ComputesWithColumn(Expression node) => node is Call && node.Type.Category() == TypeCategory.Number
            && node.FindColumns().Exists(used => used.Column == position);
        if (!bound.Contains(ComputesWithColumn))
        {
            return text;
        }

        string[] names = [.. steps.Before.Spec.Columns.Select(static one => one.Name)];
        if (new ExpressionTexts(names, isPretty: true).TryPrint(bound) is { } printed)
        {
            return printed.Contains("::", StringComparison.Ordinal) ? printed : text;
        }

        // Other operands are converted to the new type, unless that is the narrower one.
        if (_to.IsInteger || _from.IsFloat)
        {
            throw new SqlException(
                SqlStates.FeatureNotSupported,
                $"the expression {text} would compute in the type {_to.Name}; drop its check or index, and add it after the change",
                offset);
        }

        return text;
    }
}
