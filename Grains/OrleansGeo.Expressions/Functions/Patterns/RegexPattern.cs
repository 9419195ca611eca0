using System.Text.RegularExpressions;

namespace OrleansGeo.Expressions;

/// <summary>A regular expression of PostgreSQL, for the engine of .NET that does not backtrack, or for a search by positions.</summary>
internal sealed partial class RegexPattern
{
    private const int LengthMax = 2000;
    private const int SizeMax = 1000;
    private const int BranchesMax = 64;

    /// <summary>Building an automaton takes about as long as reading this many bytes.</summary>
    private const int BuildWorkBytes = 2 << 20;

    private readonly RegexNode.Group _root;
    private readonly bool _hasLookaround;
    private readonly ClassUse _classUse;
    private readonly CharacterSet _word;
    private readonly StandIns? _standIns;
    private readonly bool _readsAhead;
    private readonly long _workPerCharacter;
    private Regex? _whole;
    private Regex[]? _branches;

    public RegexPattern(string pattern, RegexFlags flags, Collation? collation)
    {
        RegexParser.RefuseIfTooComplex(pattern.Length > LengthMax);
        var parser = new RegexParser(pattern, flags, collation);
        _root = parser.Parse();
        RegexParser.RefuseIfTooComplex(_root.Size > SizeMax || _root.WithAllParts.Any(IsNestedAndAmbiguous));

        (Captures, _classUse) = (parser.Captures, collation is null ? parser.ClassUse : ClassUse.None);
        _word = parser.ClassUse.HasFlag(ClassUse.WordBoundaries) ? CharacterClasses.WordOf(collation) : CharacterSet.Empty;
        _hasLookaround = _root.WithAllParts.Any(part => part is RegexNode.Lookaround);

        // Stand-ins also keep the automaton small for the classes of ICU, which have hundreds of ranges of surrogate pairs.
        _standIns = collation is null || parser.ClassUse == ClassUse.None || _hasLookaround ? null : new(_root, _word);
        _readsAhead = (_root.Branches.Count > 1 || !RegexAmbiguity.IsChain(_root))
            && _root.WithAllParts.Any(part => part is RegexNode.Repeat { Max: null });

        // Many optional parts can all be active at once, and each can lead to all others. With few, the automaton is soon complete.
        var optional = OptionalSize(_root);
        _workPerCharacter = (long)(_root.Size + (optional > 20 ? 2 * optional * optional : 0));
    }

    public int Captures { get; }

    /// <summary>Returns a capture, or the whole match for 0. It is null if the capture took no part in the match.</summary>
    public static string? Capture(string text, Match match, int number) => ValueOf(text, GroupOf(match, number));

    /// <summary>Returns the part of the string that a group has matched. The group's own value may consist of stand-ins.</summary>
    public static string? ValueOf(string text, Group? group) => group is null ? null : text.Substring(group.Index, group.Length);

    /// <summary>Returns the position of a capture, or that of the whole match for 0.</summary>
    public static Group? GroupOf(Match match, int number) =>
        number == 0 ? match : match.Groups[$"g{number}"] is { Success: true } group ? group : null;

    public bool IsMatch(string text, EvaluationContext context)
    {
        Admit(text, context);
        return _hasLookaround ? new LookaroundSearch(text, _word, context).StartsOf(_root).Count > 0
            : (_whole ??= Build(_root, context)).IsMatch(_standIns?.Replace(text) ?? text);
    }

    /// <summary>Returns the matches that PostgreSQL finds from the left.</summary>
    public IEnumerable<Match> Matches(string text, EvaluationContext context, int first = 0) =>
        _hasLookaround ? MatchesWithLookaround(text, context, first) : MatchesOfBranches(text, context, first);

    private IEnumerable<Match> MatchesWithLookaround(string text, EvaluationContext context, int first)
    {
        if (Captures > 0 || _root.WithAllParts.Any(part => part is RegexNode.Repeat { IsLazy: true }))
        {
            throw SqlException.Unsupported("extracting or replacing with lookahead or lookbehind beside a capture or a lazy quantifier");
        }

        Admit(text, context);
        var search = new LookaroundSearch(text, _word, context);
        foreach (var start in search.StartsOf(_root).Order())
        {
            if (start >= first)
            {
                first = search.EndOf(_root, start);
                yield return Everything().Match(text, start, first - start);
            }
        }
    }

    // Each branch searches alone, and the longest match wins.
    private IEnumerable<Match> MatchesOfBranches(string text, EvaluationContext context, int first)
    {
        Admit(text, context);
        _branches ??= BuildBranches(context);
        var (searched, next) = (_standIns?.Replace(text) ?? text, new Match?[_branches.Length]);
        for (var start = first; start <= text.Length;)
        {
            Match? best = null;
            for (var i = 0; i < next.Length; i++)
            {
                var match = next[i] = next[i] is { } kept && (!kept.Success || kept.Index >= start)
                    ? kept : _branches[i].Match(searched, start);
                best = match.Success && (best is null || (match.Index, -match.Length).CompareTo((best.Index, -best.Length)) < 0)
                    ? match : best;
            }

            if (best is null)
            {
                yield break;
            }

            yield return best;
            start = best.Index + (best.Length > 0 ? best.Length : CodePoints.WidthAt(text, best.Index));

            // To rule out a longer match, each search can read the whole rest of the text.
            context.Spend((128 * next.Length) + (_readsAhead ? (text.Length - start) / 4 : 0));
        }
    }

    /// <summary>.NET needs seconds for a hundred characters if a large repetition can divide them among its parts in many ways.</summary>
    private static bool IsNestedAndAmbiguous(RegexNode node) =>
        node is RegexNode.Repeat { Body.Width: null, Max: not 1, Size: > 100 } && !RegexAmbiguity.IsDeterministic(node, CharacterSet.Empty);

    [GeneratedRegex(".*", RegexOptions.Singleline | RegexOptions.CultureInvariant)]
    private static partial Regex Everything();

    private static double OptionalSize(RegexNode node) => node is RegexNode.Repeat { Width: null } ? node.Size
        : node.Parts.Sum(OptionalSize) + (node is RegexNode.Group { Width: null, Branches.Count: > 1 } ? 1 : 0);

    private Regex Build(RegexNode node, EvaluationContext context)
    {
        context.SetupBytes += BuildWorkBytes;
        context.Spend(BuildWorkBytes);
        try
        {
            var pattern = node.ToPattern(set => _standIns?.ToPattern(set) ?? set.ToPattern());
            return new(pattern, RegexOptions.NonBacktracking | RegexOptions.CultureInvariant, Regex.InfiniteMatchTimeout);
        }
        catch (NotSupportedException)
        {
            throw RegexParser.TooComplex();
        }
    }

    private Regex[] BuildBranches(EvaluationContext context)
    {
        if (RegexAmbiguity.HasSameMatch(new([_root]), allowsLazy: true))
        {
            return [Build(_root, context)];
        }

        // Parentheses around the whole expression belong to each of its branches.
        var group = _root.Branches is [{ Items: [RegexNode.Group inner] }] ? inner : _root;
        RegexParser.RefuseIfTooComplex(group.Branches.Count > BranchesMax);

        if (!group.Branches.TrueForAll(branch => RegexAmbiguity.HasSameMatch(branch, allowsLazy: false)))
        {
            throw SqlException.Unsupported("extracting or replacing with a regular expression that can match in several ways");
        }

        return [.. group.Branches.Select(branch => Build(new RegexNode.Group([branch], group.Number), context))];
    }

    private void Admit(string text, EvaluationContext context)
    {
        context.Spend(_workPerCharacter * text.Length);
        CharacterClasses.RequireCertain(text, _classUse);
    }
}
