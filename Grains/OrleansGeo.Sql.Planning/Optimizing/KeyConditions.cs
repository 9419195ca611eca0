using OrleansGeo.Sql.Planning.Catalog;
using OrleansGeo.Sql.Planning.Plans;

namespace OrleansGeo.Sql.Planning.Optimizing;

/// <summary>Finds the conjuncts that compare a column of a scan with values that are known before the table is read.</summary>
internal sealed class KeyConditions(ScanNode scan)
{
    private readonly HashSet<int> _own = scan.ColumnIds();

    /// <summary>Returns the position in the table of a plain column of the scan, or null.</summary>
    public int? PositionOf(Expression value)
    {
        for (var i = 0; value is ColumnRef column && i < scan.Output.Length; i++)
        {
            if (scan.Output[i].Id == column.Column)
            {
                return scan.Positions[i] < scan.Table.Columns.Length ? scan.Positions[i] : null;
            }
        }

        return null;
    }

    /// <summary>Returns conditions that each row meets for which the conjunct is true.</summary>
    public List<KeyCondition> Find(Expression conjunct) => Prefilter.Unwrap(conjunct) switch
    {
        And and => [.. and.Operands.SelectMany(Find)],
        Or or => FindCommon(or),
        Comparison { Operator: not ComparisonOperator.NotEqual } test => [
            .. Create(test.Left, Convert(test.Operator), KeyForm.Values, [test.Right]),
            .. Create(test.Right, Convert(test.Operator.Mirrored()), KeyForm.Values, [test.Left])],
        InList list => Create(list.Operand, KeyComparison.Equal, KeyForm.Values, list.Items),
        Quantified { Operator: ComparisonOperator.Equal, IsAll: false } any =>
            Create(any.Left, KeyComparison.Equal, KeyForm.Array, [any.Array]),
        IsNull { Operand: ColumnRef column } => Create(column, KeyComparison.Equal, KeyForm.Null, []),
        ColumnRef flag => Create(flag, KeyComparison.Equal, KeyForm.Values, [Constant.True]),
        Not { Operand: ColumnRef flag } => Create(flag, KeyComparison.Equal, KeyForm.Values, [Constant.False]),
        Call { Function.Name: "~~", Arguments: [{ Type.Kind: TypeKind.Text } text, var pattern] }
            when pattern is not Constant { Value.Reference: string and ['%' or '_', ..] } =>
            Create(text, KeyComparison.GreaterOrEqual, KeyForm.Pattern, [pattern]),
        _ => [],
    };

    private static KeyComparison Convert(ComparisonOperator comparison) => comparison switch
    {
        ComparisonOperator.Equal => KeyComparison.Equal,
        ComparisonOperator.Less => KeyComparison.Less,
        ComparisonOperator.LessOrEqual => KeyComparison.LessOrEqual,
        ComparisonOperator.Greater => KeyComparison.Greater,
        _ => KeyComparison.GreaterOrEqual,
    };

    /// <summary>Removes a cast that keeps the order of all values, and keeps different values apart. It ignores collations.</summary>
    /// <remarks>A cast that shifts unevenly nearly does so. Its bounds are widened when they are evaluated.</remarks>
    private static Expression Uncast(Expression operand) => operand is Cast { ChangesCollation: true } relabel ? Uncast(relabel.Operand)
        : operand is Cast { Type.HasModifiers: false, Operand: ColumnRef column } cast && (column.Type.Kind, cast.Type.Kind) is
            (TypeKind.SmallInt or TypeKind.Integer or TypeKind.BigInt, TypeKind.BigInt or TypeKind.Numeric)
            or (TypeKind.SmallInt or TypeKind.Integer, TypeKind.Integer or TypeKind.Double)
            or (TypeKind.Date or TypeKind.Timestamp, TypeKind.Timestamp or TypeKind.TimestampTz)
            or (TypeKind.Numeric, TypeKind.Numeric)
            or (TypeKind.VarChar, TypeKind.Text)
            ? column : operand;

    // Returns the text whose letter case an operand removes, and the indexes that can find its rows.
    private static (Expression Value, TextCase[] Cases) WithoutCase(Expression operand) => operand switch
    {
        Call { Function.Name: "lower", Arguments: [var text], Type.Collation: null } => (text, [TextCase.Lower, TextCase.Folded]),
        Call call when call.Function == SqlIndexColumn.Folding => (call.Arguments[0], [TextCase.Folded]),
        _ => (operand, [TextCase.Kept]),
    };

    // A key has a text in the order of code points, unless the collation of its column is not deterministic.
    private static TextCase[] WithCollations(TextCase[] cases, Collation? column, Collation? compared, bool needsOrder) =>
        Collation.EqualityOf(column) != Collation.EqualityOf(compared) || (needsOrder && compared?.Order is not null) ? []
        : Collation.EqualityOf(column) is null ? cases
        : [TextCase.Collated];

    private List<KeyCondition> Create(Expression operand, KeyComparison comparison, KeyForm form, ImmutableArray<Expression> values)
    {
        // Several local times may equal one instant, and all lie between its two bounds.
        if (comparison == KeyComparison.Equal && operand is Cast { ShiftsUnevenly: true })
        {
            KeyComparison[] bounds = [KeyComparison.GreaterOrEqual, KeyComparison.LessOrEqual];
            return form == KeyForm.Values && values.Length == 1
                ? [.. bounds.SelectMany(bound => Create(operand, bound, form, values))]
                : [];
        }

        var (value, cases) = comparison == KeyComparison.Equal ? WithoutCase(operand) : (operand, [TextCase.Kept]);
        var column = Uncast(value);
        cases = WithCollations(
            cases, column.Type.Collation, operand.Type.Collation, comparison != KeyComparison.Equal && form != KeyForm.Pattern);
        return PositionOf(column) is { } position && column.Type.Kind is not (TypeKind.Jsonb or TypeKind.Json or TypeKind.Array)
            && !values.Any(item => item.IsVolatile || item.Reads(_own) || item.Contains(node => node is Subquery { Test: not null }))
            ? [.. cases.Select(textCase => new KeyCondition(new(position, textCase), operand, comparison, form, values))] : [];
    }

    /// <summary>Joins equalities to a list, and <c>a &lt; x OR a = x AND …</c> to a bound.</summary>
    private List<KeyCondition> FindCommon(Or or)
    {
        var branches = or.Operands.Select(operand => Find(operand).FindAll(item => item.Form == KeyForm.Values)).ToList();
        var common = new List<KeyCondition>();
        foreach (var column in branches[0].Select(item => item.Column).Distinct())
        {
            var found = branches.ConvertAll(branch => branch.Where(item => item.Column == column).MinBy(item => item.Comparison));
            if (found.Exists(item => item is null || !item.Values[0].Type.SharesBehaviorWith(found[0]!.Values[0].Type)))
            {
                continue;
            }

            ImmutableArray<Expression> values = [.. found.SelectMany(item => item!.Values).Distinct()];
            var isBelow = found.Exists(item => item!.Comparison is KeyComparison.Less or KeyComparison.LessOrEqual);
            var isAbove = found.Exists(item => item!.Comparison is KeyComparison.Greater or KeyComparison.GreaterOrEqual);
            if ((!isBelow && !isAbove) || (isBelow != isAbove && values.Length == 1))
            {
                var comparison = isBelow ? KeyComparison.LessOrEqual : isAbove ? KeyComparison.GreaterOrEqual : KeyComparison.Equal;
                common.Add(new(column, found[0]!.Operand, comparison, KeyForm.Values, values));
            }
        }

        return common;
    }
}
