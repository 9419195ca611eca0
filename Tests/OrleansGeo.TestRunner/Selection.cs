namespace OrleansGeo.TestRunner;

[Flags]
internal enum Tiers
{
    None = 0,
    Default = 1,
    System = 2,
    Long = 4,
    All = Default | System | Long,
}

/// <summary>The tests that a command line asks for.</summary>
/// <param name="Tiers">Their tiers.</param>
/// <param name="Name">A part of the full name of their classes; null for all classes.</param>
internal sealed record Selection(Tiers Tiers, string? Name)
{
    public const string ProjectPrefix = "OrleansGeo.Tests.";

    private const string SystemProject = ProjectPrefix + "System";
    private const string LongTrait = "Tier=long";

    // These projects run last, the slowest at the end. All others take a few seconds.
    private static readonly string[] s_slow = ["Unit", "Conformance", "Api", "Simulation", "System"];

    /// <summary>The default tier, which <c>./geo check</c> chooses from.</summary>
    public static Selection Default { get; } = new(Tiers.Default, null);

    /// <summary>True if the run takes so long that the next one continues it after an interruption.</summary>
    public bool IsResumable => Name is null && Tiers.HasFlag(Tiers.Long);

    /// <summary>Reads <c>[TIER] [NAME]</c>; null if the words are not of this form.</summary>
    public static Selection? Parse(string[] words) => words switch
    {
        [] => Default,
        [var tier] when TierOf(tier) is { } tiers => new(tiers, null),
        [var name] when IsName(name) => new(Tiers.All, name),
        [var tier, var name] when TierOf(tier) is { } tiers && IsName(name) => new(tiers, name),
        _ => null,
    };

    /// <summary>True if a project waits for all others, because its clusters run in real time.</summary>
    public static bool RunsAlone(string project) => project == SystemProject;

    /// <summary>Returns the projects that may have selected tests, the fastest first.</summary>
    public IEnumerable<string> Projects(IEnumerable<string> all) => all
        .Where(project => (Tiers & (TierOfProject(project) | Tiers.Long)) != Tiers.None)
        .OrderBy(static project => Array.IndexOf(s_slow, project[ProjectPrefix.Length..]))
        .ThenBy(static project => project, StringComparer.Ordinal);

    /// <summary>
    /// True if a project runs beside the others. They leave a fifth of two cores unused, or a whole core during their last long test. The
    /// simulations do not depend on real time.
    /// </summary>
    public bool RunsBeside(string project) => Name is null && project == ProjectPrefix + "Simulation";

    /// <summary>True if a project gets only the time that the others leave. A long test would then exceed its time limit.</summary>
    public bool HasLowPriority(string project) => this == Default && RunsBeside(project);

    /// <summary>True if a project must have a selected test.</summary>
    public bool NeedsTestsIn(string project) => Name is null && Tiers.HasFlag(TierOfProject(project));

    /// <summary>Returns the options of xunit that select the tests of a project.</summary>
    public IEnumerable<string> Filter(string project) =>
    [
        .. Tiers.HasFlag(Tiers.Long) ? [] : new[] { "-trait-", LongTrait },
        .. Tiers.HasFlag(TierOfProject(project)) ? [] : new[] { "-trait", LongTrait },
        .. Name is null ? [] : new[] { "-class", $"*{Name}*", "-diagnostics" },
    ];

    private static Tiers TierOfProject(string project) => project == SystemProject ? Tiers.System : Tiers.Default;

    private static bool IsName(string word) => word.Length > 0 && word.All(static c => char.IsAsciiLetterOrDigit(c) || c is '.' or '_');

    private static Tiers? TierOf(string word) => word switch
    {
        "default" => Tiers.Default,
        "system" => Tiers.System,
        "long" => Tiers.Long,
        "all" => Tiers.All,
        _ => null,
    };
}
