using OrleansGeo.Expressions;

namespace OrleansGeo.Localities;

/// <summary>Validates the conditions of a scan, and tests decoded rows of a table with them. One thread at a time may use it.</summary>
internal sealed class RowFilter
{
    private readonly RowLayout _layout;
    private readonly ImmutableArray<ScanCondition> _where;
    private ConditionTest? _test;
    private Datum[] _row = [];

    private RowFilter(RowLayout layout, ImmutableArray<ScanCondition> where) => (_layout, _where) = (layout, where);

    /// <summary>Checks the conditions against the table. Returns null when they are valid.</summary>
    public static GeoError? TryCreate(TableDescriptor table, ImmutableArray<ScanCondition> where, out RowFilter filter)
    {
        var layout = RowLayout.Of(table);
        foreach (var condition in where)
        {
            if (Check(layout, condition) is { } error)
            {
                filter = new(layout, []);
                return error;
            }
        }

        filter = new(layout, where);
        return null;
    }

    /// <summary>Returns null when a condition is valid for a table.</summary>
    internal static GeoError? Check(RowLayout layout, ScanCondition condition)
    {
        var comparisons = 0;
        return Check(layout, condition, 0, ref comparisons);
    }

    /// <summary>True when the position of every condition's column satisfies a predicate.</summary>
    public bool AreAllOn(Func<int, bool> predicate) =>
        _where.SelectMany(static one => one.Comparisons()).All(one => predicate(_layout.PositionOf(one.Column)));

    /// <summary>True when a row, by position, satisfies all conditions.</summary>
    public bool Matches(Datum[] row)
    {
        _row = row;
        return _where.IsEmpty || (_test ??= Compile()).Holds();
    }

    private ConditionTest Compile() => new(
        [.. _where.Select(one => RowCheck.Of(_layout, one, static position => (position, Datum.Null)))], check => _row[check.ColumnId]);

    private static GeoError? Check(RowLayout layout, ScanCondition condition, int depth, ref int comparisons)
    {
        if (!condition.IsGroup)
        {
            return ++comparisons <= ScanCondition.ComparisonsMax ? CheckComparison(layout, condition) : new(
                GeoErrorKind.TooLarge, "too-many-conditions", $"a condition has more than {ScanCondition.ComparisonsMax} comparisons",
                "where");
        }

        if (depth == ScanCondition.DepthMax)
        {
            return new(GeoErrorKind.TooLarge, "condition-too-deep", $"a condition has more than {ScanCondition.DepthMax} levels", "where");
        }

        foreach (var operand in condition.Operands)
        {
            if (Check(layout, operand, depth + 1, ref comparisons) is { } error)
            {
                return error;
            }
        }

        return condition.Operands.IsEmpty ? new(GeoErrorKind.Invalid, "bad-condition", "a group of conditions is empty", "where") : null;
    }

    private static GeoError? CheckComparison(RowLayout layout, ScanCondition condition)
    {
        var (name, comparison, literal) = condition;
        var position = layout.PositionOf(name);
        if (position < 0)
        {
            return new(GeoErrorKind.Unprocessable, "unknown-column", $"the table {layout.Table.Spec.Name} has no column {name}", name);
        }

        if (comparison is < ScanOperator.Equal or > ScanOperator.IsNotNull)
        {
            return new(GeoErrorKind.Invalid, "unknown-operator", $"the condition on {name} has an unknown operator", name);
        }

        var type = layout.Column(position).Type;
        var wrong = comparison is ScanOperator.IsNull or ScanOperator.IsNotNull
            ? literal.IsNull ? null : $"the test of {name} for null must not have a value"
            : layout.Accepts(position, literal.Type) ? null : $"the column {name} must be compared with {DatumText.Expected(type)}";
        wrong ??= condition.Path.IsEmpty ? null : CheckPath(condition, type);
        return wrong is not null ? new(GeoErrorKind.Unprocessable, "wrong-type", wrong, name)
            : layout.CheckBound(position, literal, name) ?? CheckDeclared(layout.Types[position], condition);
    }

    private static GeoError? CheckDeclared(StoredType column, ScanCondition comparison)
    {
        try
        {
            if (DeclaredComparison.TypeOf(column, comparison) is not { } type)
            {
                return null;
            }

            DeclaredComparison.Check(type, comparison);

            // The condition of a write goes into a log, which this node could then not read.
            return type.Collation is not null && IcuOrder.LoadFailure is { } why
                ? new GeoError(GeoErrorKind.Unprocessable, "wrong-collation", why, comparison.Column).WithState(SqlStates.WrongObjectState)
                : null;
        }
        catch (SqlException error)
        {
            return RowLayout.WrongValue(comparison.Column, error.Message, comparison.Column);
        }
    }

    private static string? CheckPath(ScanCondition condition, DatumType type)
    {
        var (name, _, literal) = condition;
        return type != DatumType.Json ? $"the column {name} does not have the type json, so a condition on it cannot have a path"
            : condition.Path.Length > DatumJson.DepthMax ? $"a path in {name} has more than {DatumJson.DepthMax} steps"
            : !condition.Path.All(static step => DatumText.IsWellFormed(step)) ? $"a path in {name} has an unpaired surrogate"
            : literal.IsNull ? null
            : !DatumText.TryParse(type, literal.AsJson(), out var canonical, out var why) ? $"the value for {name}: {why}"
            : canonical.IsNull ? $"a value in {name} cannot be compared with null; test whether it is null"
            : canonical.AsJson() != literal.AsJson() ? $"the value for {name} must be canonical JSON: {DatumText.Quote(canonical.AsJson())}"
            : null;
    }
}
