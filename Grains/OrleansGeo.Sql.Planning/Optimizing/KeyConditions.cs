using OrleansGeo.Sql.Planning.Catalog;
using OrleansGeo.Sql.Planning.Plans;

namespace OrleansGeo.Sql.Planning.Optimizing;

/// <summary>Finds the conjuncts that compare a part of an index with values that are known before the table is read.</summary>
internal sealed class KeyConditions(ScanNode scan)
{
    private readonly HashSet<int> _own = scan.ColumnIds();

    private readonly (Expression Form, SqlIndexColumn Part)[] _computed =
    [
        .. scan.Table.Indexes.SelectMany(index => index.Columns).Where(part => part.Computed is not null).Distinct()
            .Select(part => (scan.WithOwnColumns(NormalForms.OfDefinition(part.Computed!)), part)),
    ];

    /// <summary>Returns the parts that have a value: the column that it is, or the expressions of indexes that equal it.</summary>
    public List<SqlIndexColumn> PartsOf(Expression value)
    {
        if (value.Type is { IsJson: true } or { Kind: TypeKind.Array })
        {
            return [];
        }

        var form = _computed.Length == 0 ? value : NormalForms.Of(value);
        List<SqlIndexColumn> parts = [.. _computed.Where(one => one.Form == form).Select(one => one.Part)];
        return PositionOf(value) is { } position ? [new(position), .. parts] : parts;
    }

    private int? PositionOf(Expression value)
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
    public List<KeyCondition> Find(Expression conjunct) =>
        [.. FindCompared(conjunct), .. Create(Prefilter.Unwrap(conjunct), KeyComparison.Equal, KeyForm.Values, [Constant.True])];

    private List<KeyCondition> FindCompared(Expression conjunct) => Prefilter.Unwrap(conjunct) switch
    {
        And and => [.. and.Operands.SelectMany(Find)],
        Or or => FindCommon(or),
        Comparison test =>
            [.. FindCompared(test.Left, test.Operator, test.Right), .. FindCompared(test.Right, test.Operator.Mirrored(), test.Left)],
        InList list => Create(list.Operand, KeyComparison.Equal, KeyForm.Values, list.Items),
        Quantified { Operator: ComparisonOperator.Equal, IsAll: false } any =>
            Create(any.Left, KeyComparison.Equal, KeyForm.Array, [any.Array]),
        IsNull test => Create(test.Operand, KeyComparison.Equal, KeyForm.Null, []),
        Not { Operand: IsDistinct test } => [.. CreateWithNulls(test.Left, test.Right), .. CreateWithNulls(test.Right, test.Left)],
        Not not => Create(not.Operand, KeyComparison.Equal, KeyForm.Values, [Constant.False]),
        Call { Function.Name: "~~" or "starts_with" or "^@", Arguments: [{ Type.Kind: TypeKind.Text } text, var pattern] }
            when pattern is not Constant { Value.Reference: string and ['%' or '_', ..] } =>
            Create(text, KeyComparison.GreaterOrEqual, KeyForm.Pattern, [pattern]),
        Call { Function.Name: "~", Arguments: [{ Type.Kind: TypeKind.Text } text, Constant { Value.Reference: string regex } pattern] }
            when RegexPrefix.Of(regex, text.Type.Collation) is [not ('%' or '_'), ..] start =>
            Create(text, KeyComparison.GreaterOrEqual, KeyForm.Pattern, [new Constant(SqlValue.Text(start), pattern.Type)]),
        _ => [],
    };

    private List<KeyCondition> FindCompared(Expression operand, ComparisonOperator comparison, Expression value)
    {
        if (comparison != ComparisonOperator.Equal && operand.Type.Enum is not null && IsKnownBefore(value))
        {
            return EnumLabels.Passing(comparison, value) is [_, ..] labels
                ? Create(operand, KeyComparison.Equal, KeyForm.Values, labels)
                : [];
        }

        return comparison == ComparisonOperator.NotEqual ? [] : Create(operand, Convert(comparison), KeyForm.Values, [value]);
    }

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
        : operand is Cast { Operand.Type.Domain: not null } plain && plain.Type == plain.Operand.Type.WithoutModifiers ? plain.Operand
        : operand is Cast { Type.HasModifiers: false, Operand: var column } cast && (column.Type.Kind, cast.Type.Kind) is
            (TypeKind.SmallInt or TypeKind.Integer or TypeKind.BigInt, TypeKind.BigInt or TypeKind.Numeric)
            or (TypeKind.SmallInt or TypeKind.Integer, TypeKind.Integer or TypeKind.Double)
            or (TypeKind.Date or TypeKind.Timestamp, TypeKind.Timestamp or TypeKind.TimestampTz)
            or (TypeKind.Numeric, TypeKind.Numeric)
            or (TypeKind.VarChar, TypeKind.Text)
            ? column : operand;

    // A key has a text in the order of code points, unless different texts can be equal in its column.
    private static SqlIndexColumn? WithCollations(SqlIndexColumn part, SqlType own, Collation? compared, bool needsOrder) =>
        Collation.EqualityOf(own.Collation) != Collation.EqualityOf(compared) || (needsOrder && compared?.Order is not null) ? null
        : !own.HasLooseEquality ? part
        : part with { Case = TextCase.Collated };

    // A column without nulls is left to the filter, so that a span of a primary key never has a null.
    private List<KeyCondition> CreateWithNulls(Expression operand, Expression value) =>
        Create(operand, KeyComparison.Equal, KeyForm.ValueOrNull, [value]).FindAll(item => item.Column.IsNullableIn(scan.Table));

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

        var isFolded = operand is Call call && call.Function == SqlIndexColumn.Folding;
        var value = isFolded ? operand.Children[0] : operand;
        var needsOrder = comparison != KeyComparison.Equal && form != KeyForm.Pattern;
        if (needsOrder && operand.Type.Behavior.HasUnorderedKeys)
        {
            return [];
        }

        var found = new List<KeyCondition>();
        foreach (var one in (Expression[])(Uncast(value) is var uncast && ReferenceEquals(uncast, value) ? [value] : [uncast, value]))
        {
            foreach (var part in PartsOf(one).Where(part => part.Case == TextCase.Folded ? comparison == KeyComparison.Equal : !isFolded))
            {
                if (WithCollations(part, one.Type, operand.Type.Collation, needsOrder) is { } fitting)
                {
                    found.Add(new(fitting, operand, comparison, form, values));
                }
            }
        }

        return found.Count > 0 && values.All(IsKnownBefore) ? [.. found.DistinctBy(item => item.Column)] : [];
    }

    private bool IsKnownBefore(Expression value) =>
        !value.IsVolatile && !value.Reads(_own) && !value.Contains(node => node is Subquery { Test: not null });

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
