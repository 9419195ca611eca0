namespace OrleansGeo.Placement;

/// <summary>A voter and its location.</summary>
internal readonly record struct VoterPlace(NodeId Node, string Region, string Zone, bool Live);

/// <summary>
/// Checks whether a range currently meets its survival goal. It does if, after the loss of any one zone (or region), the live voters
/// elsewhere are still a majority of all voters. Voters on nodes that are down count as missing.
/// </summary>
internal static class GoalCheck
{
    /// <summary>Returns null if the goal is met, else a sentence that says which loss would stop the range.</summary>
    /// <param name="voters">The voters of one configuration. For a joint configuration, check each half separately.</param>
    /// <param name="goal">The survival goal.</param>
    public static string? Evaluate(IReadOnlyList<VoterPlace> voters, SurvivalGoal goal)
    {
        var needed = (voters.Count / 2) + 1;
        var live = voters.Count(static voter => voter.Live);
        if (live < needed)
        {
            return $"{live} of {voters.Count} voters are live and {needed} are needed: {Down(voters)}";
        }

        string? worst = null;
        var fewest = int.MaxValue;
        foreach (var lost in voters)
        {
            var remaining = voters.Count(voter => voter.Live && !IsSamePlace(voter, lost, goal));
            var place = goal == SurvivalGoal.Region ? $"region {lost.Region}" : $"zone {lost.Zone} of {lost.Region}";
            var text = $"the loss of {place} would leave {remaining} of {voters.Count} voters and {needed} are needed";
            if (remaining < needed && (remaining < fewest || (remaining == fewest && string.CompareOrdinal(text, worst) < 0)))
            {
                (worst, fewest) = (text, remaining);
            }
        }

        return worst is null || live == voters.Count ? worst : $"{worst}; {Down(voters)}";
    }

    private static bool IsSamePlace(VoterPlace a, VoterPlace b, SurvivalGoal goal) =>
        string.Equals(a.Region, b.Region, StringComparison.Ordinal)
        && (goal == SurvivalGoal.Region || string.Equals(a.Zone, b.Zone, StringComparison.Ordinal));

    private static string Down(IReadOnlyList<VoterPlace> voters)
    {
        var down = voters.Where(static voter => !voter.Live).Select(static voter => voter.Node).Order().ToList();
        return down.Count == 0 ? "no voter is down" : string.Join(", ", down) + (down.Count == 1 ? " is down" : " are down");
    }
}
