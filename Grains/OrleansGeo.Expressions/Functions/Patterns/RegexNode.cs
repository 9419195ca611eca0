namespace OrleansGeo.Expressions;

/// <summary>A part of a regular expression.</summary>
internal abstract record RegexNode
{
    /// <summary>The code points that each match has, or null if matches differ in length.</summary>
    public abstract long? Width { get; }

    public abstract bool CanBeEmpty { get; }

    /// <summary>The characters with which a match can begin.</summary>
    public abstract CharacterSet First { get; }

    /// <summary>About the number of states of the automaton.</summary>
    public abstract double Size { get; }

    public virtual IEnumerable<RegexNode> Parts => [];

    public IEnumerable<RegexNode> WithAllParts => Parts.SelectMany(part => part.WithAllParts).Prepend(this);

    /// <summary>Returns the pattern in the syntax of .NET.</summary>
    /// <param name="write">Returns the pattern for one character of a set.</param>
    public abstract string ToPattern(Func<CharacterSet, string> write);

    internal sealed record Character(CharacterSet Set) : RegexNode
    {
        public override long? Width => 1;

        public override bool CanBeEmpty => false;

        public override CharacterSet First => Set;

        public override double Size => 1;

        public override string ToPattern(Func<CharacterSet, string> write) => write(Set);
    }

    internal sealed record Anchor(string Pattern) : RegexNode
    {
        public const string TextStart = @"\A";
        public const string TextEnd = @"\z";
        public const string LineStart = "(?m:^)";
        public const string LineEnd = "(?m:$)";

        public override long? Width => 0;

        public override bool CanBeEmpty => true;

        public override CharacterSet First => CharacterSet.Empty;

        public override double Size => 1;

        public override string ToPattern(Func<CharacterSet, string> write) => Pattern;
    }

    /// <summary>Lookahead or lookbehind: the condition that a match of the body begins, or ends, at a position.</summary>
    internal sealed record Lookaround(RegexNode Body, bool IsAhead, bool IsNegated) : RegexNode
    {
        public override long? Width => 0;

        public override bool CanBeEmpty => true;

        public override CharacterSet First => CharacterSet.Empty;

        public override double Size => 1 + Body.Size;

        public override IEnumerable<RegexNode> Parts => [Body];

        public override string ToPattern(Func<CharacterSet, string> write) =>
            $"(?{(IsAhead ? "" : "<")}{(IsNegated ? '!' : '=')}{Body.ToPattern(write)})";
    }

    internal sealed record Sequence(List<RegexNode> Items) : RegexNode
    {
        public override long? Width { get; } = Items.Aggregate((long?)0, (sum, item) => sum + item.Width);

        public override bool CanBeEmpty { get; } = Items.TrueForAll(item => item.CanBeEmpty);

        public override CharacterSet First { get; } = Items.Take(Items.TakeWhile(item => item.CanBeEmpty).Count() + 1)
            .Aggregate(CharacterSet.Empty, (set, item) => set.Union(item.First));

        public override double Size { get; } = Items.Sum(item => item.Size);

        public override IEnumerable<RegexNode> Parts => Items;

        public override string ToPattern(Func<CharacterSet, string> write) => string.Concat(Items.Select(item => item.ToPattern(write)));
    }

    /// <summary>Alternatives in parentheses, or the whole expression.</summary>
    /// <param name="Number">The number of the capture, or 0.</param>
    internal sealed record Group(List<Sequence> Branches, int Number) : RegexNode
    {
        public override long? Width { get; } = Branches.TrueForAll(branch => branch.Width == Branches[0].Width) ? Branches[0].Width : null;

        public override bool CanBeEmpty { get; } = Branches.Exists(branch => branch.CanBeEmpty);

        public override CharacterSet First { get; } = Branches.Aggregate(CharacterSet.Empty, (set, branch) => set.Union(branch.First));

        public override double Size { get; } = 1 + Branches.Sum(branch => branch.Size);

        public override IEnumerable<RegexNode> Parts => Branches;

        public override string ToPattern(Func<CharacterSet, string> write) =>
            $"(?{(Number > 0 ? $"<g{Number}>" : ":")}{string.Join('|', Branches.Select(branch => branch.ToPattern(write)))})";
    }

    /// <summary>A part with a quantifier. <paramref name="IsLazy"/> is null for {n}, which has no preference.</summary>
    internal sealed record Repeat(RegexNode Body, int Min, int? Max, bool? IsLazy) : RegexNode
    {
        public override long? Width => Min == Max ? Min * Body.Width : null;

        public override bool CanBeEmpty => Min == 0 || Body.CanBeEmpty;

        public override CharacterSet First => Body.First;

        public override double Size => Body.Size * Math.Max(Max ?? (Min + 1), 1);

        public override IEnumerable<RegexNode> Parts => [Body];

        public override string ToPattern(Func<CharacterSet, string> write) =>
            $"{Body.ToPattern(write)}{{{Min},{Max}}}{(IsLazy == true ? "?" : "")}";
    }
}
