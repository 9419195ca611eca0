namespace OrleansGeo.Protocol;

/// <summary>Applies the conditions of a scan to rows of a table. All must hold.</summary>
internal sealed class RowFilter
{
    private readonly Test[] _tests;

    private RowFilter(Test[] tests) => _tests = tests;

    /// <summary>Checks the conditions against the table. Returns null when they are valid.</summary>
    public static GeoError? TryCreate(TableInfo table, ImmutableArray<ScanCondition> where, out RowFilter filter)
    {
        var layout = RowLayout.Of(table);
        foreach (var condition in where)
        {
            if (Check(layout, condition) is { } error)
            {
                filter = new([]);
                return error;
            }
        }

        filter = new(TestsOf(layout, where));
        return null;
    }

    /// <summary>Returns null when a condition is valid for a table.</summary>
    internal static GeoError? Check(RowLayout layout, ScanCondition condition)
    {
        var comparisons = 0;
        return Check(layout, condition, 0, ref comparisons);
    }

    /// <summary>True when the position of every condition's column satisfies a predicate.</summary>
    public bool AreAllOn(Func<int, bool> predicate) => AreAllOn(_tests, predicate);

    /// <summary>True when a row, by position, satisfies all conditions.</summary>
    public bool Matches(ReadOnlySpan<Datum> row) => Matches(ScanOperator.And, _tests, row);

    /// <summary>True when the value of a column, or the value at a path inside it, satisfies a comparison.</summary>
    internal static bool Holds(Datum column, ImmutableArray<string> path, ScanOperator comparison, Datum literal)
    {
        var value = path.IsEmpty ? column : column.Type == DatumType.Json ? JsonPath.Find(column.AsJson(), path) : Datum.Null;
        if (value.IsNull || comparison is ScanOperator.IsNull or ScanOperator.IsNotNull)
        {
            return comparison == (value.IsNull ? ScanOperator.IsNull : ScanOperator.IsNotNull);
        }

        // In the order of JSON values, every string is greater than every number. A comparison with a number must not find strings.
        return path.IsEmpty || JsonPath.HaveSameType(value.AsJson(), literal.AsJson())
            ? Holds(DatumWidening.Compare(value, literal), comparison)
            : comparison == ScanOperator.NotEqual;
    }

    private static bool Holds(int order, ScanOperator comparison) => comparison switch
    {
        ScanOperator.Equal => order == 0,
        ScanOperator.NotEqual => order != 0,
        ScanOperator.Less => order < 0,
        ScanOperator.LessOrEqual => order <= 0,
        ScanOperator.Greater => order > 0,
        _ => order >= 0,
    };

    private static bool Matches(ScanOperator junction, Test[] tests, ReadOnlySpan<Datum> row)
    {
        var decisive = junction == ScanOperator.Or;
        foreach (var (condition, position, operands) in tests)
        {
            var holds = condition.IsGroup
                ? Matches(condition.Operator, operands, row)
                : Holds(row[position], condition.Path, condition.Operator, condition.Literal);
            if (holds == decisive)
            {
                return decisive;
            }
        }

        return !decisive;
    }

    private static bool AreAllOn(Test[] tests, Func<int, bool> predicate) =>
        Array.TrueForAll(tests, test => test.Condition.IsGroup ? AreAllOn(test.Operands, predicate) : predicate(test.Position));

    private static Test[] TestsOf(RowLayout layout, ImmutableArray<ScanCondition> conditions) => conditions.IsEmpty
        ? []
        : [.. conditions.Select(one => new Test(one, layout.PositionOf(one.Column), TestsOf(layout, one.Operands)))];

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
        return wrong is null ? null : new(GeoErrorKind.Unprocessable, "wrong-type", wrong, name);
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
            : canonical != literal ? $"the value for {name} must be canonical JSON: {DatumText.Quote(canonical.AsJson())}"
            : null;
    }

    private readonly record struct Test(ScanCondition Condition, int Position, Test[] Operands);
}
