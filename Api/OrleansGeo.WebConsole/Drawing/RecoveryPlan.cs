using System.Text.RegularExpressions;
using OrleansGeo.Api.Watching;
using OrleansGeo.Descriptions;

namespace OrleansGeo.WebConsole;

/// <summary>The steps that make stopped tables work again without their silent nodes. Pure.</summary>
/// <param name="SilentNodes">The nodes that do not answer, and that have voters of stopped ranges.</param>
/// <param name="IsSystemStopped">True if the system data has no majority. No node or database can be changed then.</param>
/// <param name="Commands">The arguments of <c>geo</c> for each step, quoted for a shell; empty if it cannot help.</param>
/// <param name="GivesUpData">True if a range has no replica left, so that the commands replace it by an empty one.</param>
internal sealed partial record RecoveryPlan(string[] SilentNodes, bool IsSystemStopped, string[] Commands, bool GivesUpData)
{
    public static RecoveryPlan Of(ClusterState state, StoppedTable[] stopped)
    {
        // A voter is also missing if its disk is full or it has fallen behind. Its node must not be given up for that.
        var missing = stopped.SelectMany(static table => table.MissingNodes).ToHashSet(StringComparer.Ordinal);
        NodeInfo[] silent = [.. state.Nodes.Where(node => !node.Live && missing.Contains(node.Name))];
        var isSystemStopped = stopped.Any(static table => table.Owner.Kind == RangeOwnerKind.System);
        var databases = stopped.Where(table => table.Owner.TableInUse() is not null && table.Stopped.Any(range => IsLost(state, range)))
            .ToLookup(static table => table.Owner.Database!, StringComparer.Ordinal);
        string[] commands = isSystemStopped || databases.Count == 0 ? [] :
        [
            .. silent.Where(static node => node.Standing is not ("leaving" or "left"))
                .Select(static node => $"nodes decommission {Argument(node.Name)}"),
            .. databases.Select(static tables =>
                $"db rebuild {(tables.All(static table => table.HasReplicas) ? "" : "--empty ")}{Argument(tables.Key)}"),
        ];
        return new(
            [.. silent.Select(static node => node.Name)], isSystemStopped, commands,
            databases.SelectMany(static tables => tables).Any(static table => !table.HasReplicas));
    }

    private static bool IsLost(ClusterState state, RangeInfo range) =>
        2 * StoppedTable.VotersOf(range).Count(voter => state.Node(voter.Node)?.Live == true) <= StoppedTable.VotersOf(range).Count();

    // It is the last word of its command.
    private static string Argument(string name) => (name.StartsWith('-') ? "-- " : "")
        + (PlainWord().IsMatch(name) ? name : $"'{name.Replace("'", @"'\''", StringComparison.Ordinal)}'");

    [GeneratedRegex(@"\A[A-Za-z0-9_.-]+\z")]
    private static partial Regex PlainWord();
}
