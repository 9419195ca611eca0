using OrleansGeo.Sql.Planning.Plans;

namespace OrleansGeo.Sql.Planning.Optimizing;

/// <summary>
/// Finds the parameters that switch a condition on an indexed column on or off, as in <c>$1 IS NULL OR a = $1</c> or
/// <c>a = coalesce($1, a)</c>. Only a plan for their values can use the index.
/// </summary>
internal static class OptionalConditions
{
    /// <summary>Returns the indexes of the parameters.</summary>
    /// <param name="nodes">All nodes of some plans.</param>
    public static IEnumerable<int> FindSwitches(List<PlanNode> nodes) => nodes.OfType<FilterNode>()
        .SelectMany(static filter => filter.Input is ScanNode { IsByKey: false, IsByUniqueValue: false } scan
            ? filter.Condition.Descendants().SelectMany(node => SwitchesOf(node, scan))
            : [])
        .SelectMany(static test => test.Descendants().OfType<Parameter>()).Select(static parameter => parameter.Index);

    private static List<Expression> SwitchesOf(Expression node, ScanNode scan)
    {
        var tests = node switch
        {
            Or or => or.Operands,
            Coalesce coalesce => coalesce.Operands.Take(1),
            Case { Operand: null } choice => choice.Branches.Select(static branch => branch.When),
            _ => [],
        };
        var switches = tests.Where(static test => !test.Contains(static part => part is ColumnRef) && test.IsRepeatable()).ToList();
        return switches.Count > 0 && ReadsIndexedColumn(node, scan) ? switches : [];
    }

    private static bool ReadsIndexedColumn(Expression node, ScanNode scan) => scan.Table.Indexes.Prepend(null)
        .SelectMany(index => scan.Table.KeyOf(index))
        .Any(part => node.Reads([.. scan.WithOwnColumns(part.ValueIn(scan.Table)).FindColumns().Select(static one => one.Column)]));
}
