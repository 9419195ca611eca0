namespace OrleansGeo.Expressions;

/// <summary>
/// If several matches begin at one position, PostgreSQL returns the longest or the shortest. .NET returns the first in backtracking order.
/// This class recognizes the expressions for which both are the same, with the same captures.
/// </summary>
internal static class RegexAmbiguity
{
    /// <summary>Tells if both engines find the same match of a branch.</summary>
    /// <param name="allowsLazy">PostgreSQL prefers the longest match of an expression with several branches, whatever they contain.</param>
    public static bool HasSameMatch(RegexNode.Sequence branch, bool allowsLazy)
    {
        var repeats = branch.WithAllParts.OfType<RegexNode.Repeat>().ToList();

        // PostgreSQL forgets the inner captures of earlier repetitions, and .NET keeps them.
        if (repeats.Exists(repeat =>
            repeat.Body.WithAllParts.Skip(1).Any(part => part is RegexNode.Group { Number: > 0 }) && repeat.Max != 1))
        {
            return false;
        }

        return repeats.Exists(repeat => repeat.IsLazy == true)
            ? allowsLazy && IsChain(branch) && repeats.TrueForAll(repeat => repeat.IsLazy != false)
                && !branch.WithAllParts.Any(part => part is RegexNode.Group { Branches.Count: > 1 })
            : IsChain(branch) || IsDeterministic(branch, CharacterSet.Empty);
    }

    /// <summary>
    /// A chain has only parts of a fixed width and repetitions of one character. If two matches end each part at different places, the
    /// later of each two places also form a match. So the match that prefers long parts from the left is the longest. The same holds for
    /// short parts.
    /// </summary>
    public static bool IsChain(RegexNode node) => node switch
    {
        { Width: not null } => true,
        RegexNode.Repeat repeat => repeat.Body.Width == 1,
        RegexNode.Group { Branches.Count: > 1 } => false,
        _ => node.Parts.All(IsChain),
    };

    /// <summary>Tells if the next characters decide each choice, so that a text has one way through the expression.</summary>
    public static bool IsDeterministic(RegexNode node, CharacterSet follow)
    {
        switch (node)
        {
            case RegexNode.Sequence sequence:
                foreach (var item in Enumerable.Reverse(sequence.Items))
                {
                    if (!IsDeterministic(item, follow))
                    {
                        return false;
                    }

                    follow = item.CanBeEmpty ? follow.Union(item.First) : item.First;
                }

                return true;
            case RegexNode.Repeat repeat:
                return !repeat.Body.CanBeEmpty && (repeat.Min == repeat.Max || !repeat.First.Overlaps(follow))
                    && IsDeterministic(repeat.Body, repeat.Max == 1 ? follow : follow.Union(repeat.First));
            case RegexNode.Group { Branches: var branches } group:
                return branches.TrueForAll(branch => IsDeterministic(branch, follow))
                    && (branches.Count == 1 || !group.CanBeEmpty || !group.First.Overlaps(follow))
                    && branches.Index().All(a => branches.Skip(a.Index + 1).All(b => !a.Item.CanBeEmpty && Diverge(a.Item, b)));
            default:
                return true;
        }
    }

    private static bool Diverge(RegexNode.Sequence a, RegexNode.Sequence b) => !a.First.Overlaps(b.First)
        || a.Items.Zip(b.Items).TakeWhile(pair => pair is (RegexNode.Character, RegexNode.Character))
            .Any(pair => !pair.First.First.Overlaps(pair.Second.First));
}
