namespace OrleansGeo.Patterns;

/// <summary>
/// The classic story of three servers A, B and C and the row abc, told by the patterns in which every server takes writes.
/// </summary>
public static class Story
{
    private const string Key = "abc";

    // Long enough for an election, and for a server that returns to catch up.
    private static readonly TimeSpan s_pause = TimeSpan.FromSeconds(5);

    private static readonly ImmutableArray<string> s_steps =
    [
        "A is given abc=123",
        "A dies at once; 5 s later B is asked for abc",
        "B is given abc=456",
        "A returns; 5 s later it is asked for abc",
        "A and B die; 5 s later C is given abc=789",
    ];

    /// <summary>Plays the story in each pattern, and returns the answers.</summary>
    public static Table Run(ulong seed)
    {
        (Pattern Pattern, bool InZones)[] patterns =
        [
            (new LastWriterWins(), false),
            (new KeepBothVersions(), false),
            (new ConsensusCluster(SurvivalGoal.Zone), true),
            (new ConsensusCluster(SurvivalGoal.Region), false),
        ];
        var columns = patterns.Select(one => Play(one.Pattern, one.InZones, seed).Insert(0, one.Pattern.Title))
            .Prepend(s_steps.Insert(0, "step")).ToList();
        return new([.. columns[0].Select((_, row) => columns.Select(column => column[row]).ToImmutableArray())], columns.Count);
    }

    // A, B and C are the three regions, or the three zones of the home region.
    private static ImmutableArray<string> Play(Pattern pattern, bool inZones, ulong seed)
    {
        var lab = new Lab(pattern, seed);
        var sites = pattern.Machines.Select(Places.Of).GroupBy(node => inZones ? node.Zone : node.Region, static node => node.Id).ToList();
        var (a, b, c) = (sites[0], sites[1], sites[2]);
        var answers = ImmutableArray.CreateBuilder<string>();

        // Halfway between two shipments of the asynchronous patterns.
        lab.RunFor(TimeSpan.FromMilliseconds(50));
        Ask(a, new(RequestKind.Set, Key, "123"));
        lab.Crash(a);
        lab.RunFor(s_pause);
        Ask(b, new(RequestKind.Read, Key));
        Ask(b, new(RequestKind.Set, Key, "456"));
        lab.Start(a);
        lab.RunFor(s_pause);
        Ask(a, new(RequestKind.Read, Key));
        lab.Crash([.. a, .. b]);
        lab.RunFor(s_pause);
        Ask(c, new(RequestKind.Set, Key, "789"));
        return answers.ToImmutable();

        void Ask(IEnumerable<NodeId> site, Request request)
        {
            var balancer = lab.Balancers[Places.Regions.IndexOf(Places.Of(site.First()).Region)];
            var answer = lab.Run(balancer.Machine, () => balancer.SendAsync(site.First(), request, Server.CallTimeout));
            answers.Add(answer.Outcome == Outcome.Refused ? "refused"
                : request.IsWrite ? "acknowledged"
                : answer.Row.IsEmpty ? "nothing"
                : string.Join(" and ", answer.Row));
        }
    }
}
