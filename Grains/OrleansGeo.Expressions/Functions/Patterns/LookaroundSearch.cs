namespace OrleansGeo.Expressions;

/// <summary>
/// Searches one text with an expression that has lookahead or lookbehind. .NET would backtrack for it, without a limit of work. This
/// search follows all ways at once, as a set of positions, and so knows no captures.
/// </summary>
internal sealed class LookaroundSearch(string text, CharacterSet word, EvaluationContext context)
{
    private const int PositionWorkBytes = 32;

    private readonly Dictionary<RegexNode, HashSet<int>> _matchedAt = new(ReferenceEqualityComparer.Instance);

    /// <summary>Returns the positions at which a match begins.</summary>
    public HashSet<int> StartsOf(RegexNode node) => Follow(node, AllPositions(), isBackward: true);

    /// <summary>Returns the end of the longest match from a position at which one begins.</summary>
    public int EndOf(RegexNode node, int start) => Follow(node, [start], isBackward: false).Max();

    private HashSet<int> AllPositions()
    {
        context.Spend((long)PositionWorkBytes * text.Length);
        return [.. Enumerable.Range(0, text.Length + 1).Where(at => at == text.Length || !char.IsLowSurrogate(text[at]))];
    }

    // Returns the positions that a match of the node can reach from the given ones. It changes no set that it has got.
    private HashSet<int> Follow(RegexNode node, HashSet<int> from, bool isBackward)
    {
        context.Spend(PositionWorkBytes * (from.Count + 4L));
        return node switch
        {
            _ when from.Count == 0 => from,
            RegexNode.Character character =>
                [.. from.Select(at => Pass(character.Set, at, isBackward)).Where(static at => at >= 0)],
            RegexNode.Anchor anchor => [.. from.Where(at => Holds(anchor, at))],
            RegexNode.Lookaround look => [.. from.Where(at => MatchedAt(look).Contains(at) != look.IsNegated)],
            RegexNode.Sequence sequence => (isBackward ? Enumerable.Reverse(sequence.Items) : sequence.Items)
                .Aggregate(from, (reached, item) => Follow(item, reached, isBackward)),
            RegexNode.Group group => [.. group.Branches.SelectMany(branch => Follow(branch, from, isBackward))],
            _ => FollowRepeat((RegexNode.Repeat)node, from, isBackward),
        };
    }

    // After the least number of repetitions, a position leads nowhere new if fewer repetitions have reached it too.
    private HashSet<int> FollowRepeat(RegexNode.Repeat repeat, HashSet<int> from, bool isBackward)
    {
        for (var count = 0; count < repeat.Min; count++)
        {
            from = Follow(repeat.Body, from, isBackward);
        }

        HashSet<int> reached = [.. from];
        for (var count = repeat.Min; count != repeat.Max && from.Count > 0; count++)
        {
            from = [.. Follow(repeat.Body, from, isBackward).Where(reached.Add)];
        }

        return reached;
    }

    private HashSet<int> MatchedAt(RegexNode.Lookaround look) => _matchedAt.TryGetValue(look, out var known) ? known
        : _matchedAt[look] = Follow(look.Body, AllPositions(), isBackward: look.IsAhead);

    // Returns the position beyond the next character, or -1 if the set lacks it.
    private int Pass(CharacterSet set, int at, bool isBackward)
    {
        if (at == (isBackward ? 0 : text.Length))
        {
            return -1;
        }

        var start = !isBackward ? at : at - (at > 1 && char.IsLowSurrogate(text[at - 1]) ? 2 : 1);
        return !set.Contains(CodePoints.At(text, start)) ? -1 : isBackward ? start : at + CodePoints.WidthAt(text, at);
    }

    private bool Holds(RegexNode.Anchor anchor, int at) => anchor.Pattern switch
    {
        RegexNode.Anchor.TextStart => at == 0,
        RegexNode.Anchor.TextEnd => at == text.Length,
        RegexNode.Anchor.LineStart => at == 0 || text[at - 1] == '\n',
        RegexNode.Anchor.LineEnd => at == text.Length || text[at] == '\n',
        _ => (Pass(word, at, isBackward: true) < 0) != (Pass(word, at, isBackward: false) < 0),
    };
}
