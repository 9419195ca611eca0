using OrleansGeo.Sql.Planning.Estimating;
using OrleansGeo.Sql.Planning.Plans;

namespace OrleansGeo.Sql.Planning.Optimizing;

/// <summary>Finds the equality on a key that spares a system table the computation of its other rows.</summary>
internal static class SystemLookups
{
    private const double OuterRowsMax = 200;

    /// <summary>Returns the look-up for a filter on a system table, or null. It prefers a value that is the same in each run.</summary>
    public static SystemLookup? Find(FilterNode filter) => filter.Input is not SystemScanNode scan ? null
        : Conjuncts.Of(filter.Condition).SelectMany(Equalities).Select(pair => Create(scan, pair.Operand, pair.Value))
            .OfType<SystemLookup>().MinBy(IsCorrelated);

    /// <summary>
    /// Returns the physical plan of a subquery of a node. If it runs for many rows, it loses the look-ups of outer values, because one
    /// hash table of all rows is then cheaper.
    /// </summary>
    public static PlanNode ForSubqueryOf(PlanNode owner, PlanNode plan, PlanEstimates estimates) =>
        plan.Descendants(entersSubqueries: false).Any(node => node is SystemScanNode { Lookup: { } lookup } && IsCorrelated(lookup))
        && estimates.RowsOf(owner is AggregateNode aggregate ? aggregate.Input : owner) > OuterRowsMax
            ? WithoutCorrelated(plan)
            : plan;

    private static PlanNode WithoutCorrelated(PlanNode node)
    {
        PlanTraversal.CheckStack();
        return node is SystemScanNode { Lookup: { } lookup } scan && IsCorrelated(lookup) ? scan with { Lookup = null }
            : node.Map(WithoutCorrelated, expression => expression);
    }

    private static bool IsCorrelated(SystemLookup lookup) => lookup.Value.FindColumns().Count > 0;

    private static (Expression Operand, Expression Value)[] Equalities(Expression conjunct) => Prefilter.Unwrap(conjunct) switch
    {
        Comparison { Operator: ComparisonOperator.Equal } test => [(test.Left, test.Right), (test.Right, test.Left)],
        InList { Items: [var only] } list => [(list.Operand, only)],

        // psql asks for a name with the pattern ^(name)$.
        Call { Function.Name: "~", Arguments: [var text, Constant { Value.Reference: string and ['^', '(', .. var name, ')', '$'] }] }
            when name.All(letter => char.IsLetterOrDigit(letter) || letter == '_') =>
            [(text, new Constant(SqlValue.Text(name), SqlType.Text))],
        _ => [],
    };

    private static SystemLookup? Create(SystemScanNode scan, Expression operand, Expression value)
    {
        if (operand.Type.HasLooseEquality)
        {
            return null;
        }

        while (operand is Cast { Type: { HasModifiers: false, Kind: not TypeKind.Name } } cast && AreAlike(cast.Operand.Type, cast.Type))
        {
            operand = cast.Operand;
        }

        if (operand is not ColumnRef column || !AreAlike(column.Type, value.Type) || !value.IsRepeatable() || value.Reads(scan.ColumnIds()))
        {
            return null;
        }

        return scan.Positions.Where((position, i) => scan.Output[i].Id == column.Column && scan.Table.Columns[position].IsKey)
            .Select(position => new SystemLookup(position, value)).FirstOrDefault();
    }

    // Values of such types are equal exactly if their numbers or texts are.
    private static bool AreAlike(SqlType x, SqlType y) => (x.Kind, y.Kind)
        is (TypeKind.Oid or TypeKind.RegClass, TypeKind.Oid or TypeKind.RegClass)
        or (TypeKind.Name or TypeKind.Text or TypeKind.VarChar, TypeKind.Name or TypeKind.Text or TypeKind.VarChar);
}
