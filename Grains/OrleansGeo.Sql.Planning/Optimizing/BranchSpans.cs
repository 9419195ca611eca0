using OrleansGeo.Sql.Planning.Plans;

namespace OrleansGeo.Sql.Planning.Optimizing;

/// <summary>
/// Gives each branch of a long OR its own span in one index, such as each pair of <c>(a, b) IN (…)</c>. The conditions that all branches
/// share would combine each a with each b.
/// </summary>
internal sealed class BranchSpans
{
    // Each branch examines a copy of the other conditions.
    private const int SharedNodesMax = 256;
    private const int SharedConditionsMax = 32;

    // Each is built when it is first needed. Most indexes fail at the first branch.
    private readonly Lazy<AccessPaths>[] _branches;

    private BranchSpans(ScanNode scan, Or or, List<Expression> others) =>
        _branches = [.. or.Operands.Select(branch => new Lazy<AccessPaths>(() => new(scan, [.. Conjuncts.Of(branch), .. others])))];

    /// <summary>Returns null unless a conjunct has too many branches for a union.</summary>
    public static BranchSpans? Find(ScanNode scan, List<Expression> conjuncts) =>
        conjuncts.OfType<Or>().FirstOrDefault(static or => !AccessChoice.MayUnite(or) && or.MayBeCopied()) is { } found
            ? new(scan, found, SharedOf(scan, new(scan), conjuncts.Where(item => !ReferenceEquals(item, found))))
            : null;

    /// <summary>Returns a way with the spans of the branches; null if they are no narrower.</summary>
    /// <param name="shared">The way for all conjuncts, without an order.</param>
    public Access? Narrow(Access shared)
    {
        var (path, first) = (shared.Path, Through(_branches[0], shared));
        var isNarrower = first.Prefix.Length > path.Prefix.Length || (first.Prefix.Length == path.Prefix.Length
            && (!first.Bounds.IsEmpty || path.Prefix.Count(static condition => !condition.IsSingleValue) > 1));
        if (shared.IsOneRow || !isNarrower || (first.SpanCount - 1) * _branches.Length > AccessPath.CombinedSpansMax)
        {
            return null;
        }

        ImmutableArray<AccessPath> branches =
        [
            .. _branches.Select(branch => Through(branch, shared))
                .TakeWhile(branch => branch.Prefix.Length == first.Prefix.Length && !(branch.Prefix.IsEmpty && branch.Bounds.IsEmpty)),
        ];
        return branches.Length < _branches.Length ? null : shared with { Path = path with { Branches = branches } };
    }

    // Those that can narrow a span come first.
    private static List<Expression> SharedOf(ScanNode scan, KeyConditions finder, IEnumerable<Expression> others) =>
    [
        .. others.Where(static item => item.MayBeCopied() && item.HasAtMostNodes(SharedNodesMax))
            .OrderBy(item => !finder.Find(item).Any(condition => condition.IsOnKeyOf(scan))).Take(SharedConditionsMax),
    ];

    private static AccessPath Through(Lazy<AccessPaths> branch, Access shared) =>
        branch.Value.Through(shared.Path.Index, []).Path with { Hints = [] };
}
