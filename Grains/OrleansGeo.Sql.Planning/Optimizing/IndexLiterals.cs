using OrleansGeo.Sql.Planning.Catalog;
using OrleansGeo.Sql.Planning.Plans;

namespace OrleansGeo.Sql.Planning.Optimizing;

/// <summary>Finds the parameters of a plan that hide an index from it. Only a plan for their values can use that index.</summary>
internal static class IndexLiterals
{
    /// <summary>Returns the indexes of the parameters whose values could let a scan of some plans use another index.</summary>
    /// <param name="nodes">All nodes of the plans.</param>
    public static List<int> Find(List<PlanNode> nodes) => [.. FindForConstants(nodes).Union(OptionalConditions.FindSwitches(nodes))];

    // These parameters stand where an index has a constant.
    private static IEnumerable<int> FindForConstants(List<PlanNode> nodes)
    {
        var indexes = nodes.OfType<ScanNode>().Where(static scan => !scan.IsByKey && !scan.IsByUniqueValue)
            .SelectMany(static scan => scan.Table.Indexes.Select(index => CandidateOf(scan, index)))
            .Where(static one => one.Tests.Count + one.Parts.Count > 0).ToList();
        if (indexes.Count == 0)
        {
            return [];
        }

        var uses = nodes.SelectMany(static node => node.Expressions()).SelectMany(static value => value.Descendants())
            .Where(static node => node.Children.Any(static child => ParameterOf(child) is not null));
        var needed = uses.Where(use => indexes.Exists(one => MayProve(one, use) || MayMatch(one, use)));
        return needed.SelectMany(static use => use.Children).Select(ParameterOf).OfType<int>();
    }

    private static int? ParameterOf(Expression value) =>
        ((value as Cast)?.Operand ?? value) is Parameter { Index: var index } ? index : null;

    private static Candidate CandidateOf(ScanNode scan, SqlIndex index) => new(
        [.. WithConstants(scan, index.Name == scan.Access.Index?.Name ? null : index.Predicate)],
        [.. index.Columns.SelectMany(part => WithConstants(scan, part.Computed))]);

    private static bool MayProve(Candidate candidate, Expression use) => candidate.Tests.Exists(test => ShareColumn(use, test));

    // A comparison with a parameter gives a span. Only a parameter within the expression hides it.
    private static bool MayMatch(Candidate candidate, Expression use) =>
        candidate.Parts.Exists(node => AreAlike(use, node) && ShareColumn(use, node));

    private static IEnumerable<Expression> WithConstants(ScanNode scan, Expression? value) => value is null ? []
        : scan.WithOwnColumns(NormalForms.OfDefinition(value)).Descendants()
            .Where(static node => node.Children.Any(static child => child is Constant));

    private static bool AreAlike(Expression x, Expression y) =>
        x.GetType() == y.GetType() && (x as Call)?.Function == (y as Call)?.Function;

    private static bool ShareColumn(Expression x, Expression y) => x.Reads([.. y.FindColumns().Select(static column => column.Column)]);

    /// <summary>The nodes with a constant operand in the predicate of an index, and in its parts.</summary>
    private sealed record Candidate(List<Expression> Tests, List<Expression> Parts);
}
