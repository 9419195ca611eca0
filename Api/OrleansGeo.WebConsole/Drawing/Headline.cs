using OrleansGeo.Api.Watching;
using OrleansGeo.Descriptions;

namespace OrleansGeo.WebConsole;

/// <summary>The title of the map: the answer to "is everything all right?", computed from the state.</summary>
internal sealed record Headline(string Title, string Text)
{
    /// <summary>Returns the title for the state of a page.</summary>
    public static Headline Of(PageContext page)
    {
        var (state, faults) = (page.State, page.Faults);
        var silent = state.Nodes.Where(static node => !ClusterState.IsUp(node)).ToArray();
        var places = Places(state, silent.Select(static node => node.Name));
        var unnoticed = faults.Crashed.Where(name => state.Node(name) is { } node && ClusterState.IsUp(node)).ToArray();
        var leaderless = state.Ranges.Count(range => !state.IsLed(range));
        var survives = state.Survival.Cluster;
        if (Stopped(state) is { } stopped)
        {
            return stopped;
        }

        if (unnoticed.Length > 0)
        {
            return new(
                $"{Display.List(Places(state, faults.Crashed))} just stopped.",
                "The other nodes have not noticed yet. They wait for its heartbeats.");
        }

        if (leaderless > 0)
        {
            return new(
                silent.Length > 0 ? $"{Display.List(places)} {Verb(places.Length, "does", "do")} not answer."
                    : $"{Display.Many(leaderless, "range")} without a leader.",
                $"{Display.Many(leaderless, "range")} {(leaderless == 1 ? "has" : "have")} no leader yet. The other replicas elect one.");
        }

        if (faults.CutOff is [_, ..] cut)
        {
            return new(
                $"{Display.List(cut)} {Verb(cut.Length, "is", "are")} cut off. The others continue.",
                "Its users can still read data that is a little old. Their writes wait until the network is back.");
        }

        if (faults.Paused is [_, ..] paused)
        {
            return new(
                $"{Display.List(paused)} {Verb(paused.Length, "is", "are")} paused. The others took over.",
                "Requests to the paused node wait until it continues. Requests to other nodes do not.");
        }

        if (silent.Length > 0)
        {
            return new(
                $"{Display.List(places)} {Verb(places.Length, "is", "are")} down. The others took over.",
                $"{TakenOver(page)}{Rebuilding(state)} {CanLose(survives)}");
        }

        if (faults.Clocks is [_, ..] clocks)
        {
            return new(
                $"The clock of {Display.List(clocks)} is wrong. Nothing else changed.",
                "Consistency does not depend on clocks that agree: writes and reads continue as before.");
        }

        var all = state.Nodes.Length == 1 ? "The only node is" : $"All {state.Nodes.Length} nodes are";
        return new($"{all} up. {CanLose(survives)}", faults.Healed is not null
            ? Returning(state)
            : page.Demo is not null ? "Crash a region to see what happens. The pulse below the map shows what its users notice."
            : "Each range has a leader that answers.");
    }

    /// <summary>Describes the ranges that have no quorum; null if there are none.</summary>
    public static Headline? Stopped(ClusterState state)
    {
        if (state.Survival.Cluster.Shortfalls.FirstOrDefault(static one => one.Lost?.Kind == LossKind.Nothing) is not { } stopped)
        {
            return null;
        }

        var places = Places(state, state.Nodes.Where(static node => !ClusterState.IsUp(node)).Select(static node => node.Name));
        var cause = places.Length > 0 ? $"{Display.List(places)} {Verb(places.Length, "is", "are")} down. " : "";
        var heard = state.Nodes.Count(static node => node.Live);
        return new(
            $"{cause}{Display.Many(stopped.Ranges, "range")} {Verb(stopped.Ranges, "has", "have")} stopped.",
            "They have no majority of their voters, so they take no writes and no strong reads."
            + (2 * heard > state.Nodes.Count(static node => node.Standing != "left") ? ""
                : $" This node hears only {Display.Many(heard, "node")}. If it is cut off, ask a node in another region."));
    }

    /// <summary>Says what can be lost next.</summary>
    public static string CanLose(SurvivalReport cluster) =>
        cluster.AnyRegion ? "Any one region can be lost."
        : cluster.AnyZone ? "Any one zone can be lost."
        : cluster.AnyNode ? "Any one node can be lost."
        : "One more loss would stop something.";

    private static string TakenOver(PageContext page)
    {
        var events = page.Events.Where(change => change.TakenOver is not null && change.At >= page.Faults.Since).ToArray();
        return events.Length == 0 ? ""
            : $"{Display.Many(events.Sum(static change => change.TakenOver!.Value), "range")} found new leaders within "
                + $"{Display.Seconds((events[^1].At - page.Faults.Since!.Value).TotalSeconds)}. ";
    }

    private static string Rebuilding(ClusterState state) =>
        state.Ranges.Count(range => range.Replicas.Any(replica => state.Node(replica.Node) is { } node && !ClusterState.IsUp(node))) switch
        {
            0 => "No range has a replica there.",
            var count => $"{Display.Many(count, "range lacks", "ranges lack")} a replica until it is back or rebuilt.",
        };

    private static string Returning(ClusterState state) => state.Ranges.Count(range => range.Misplaced is not null
        || (range.HomeRegion is { } home && state.Node(range.Leaseholder) is { } leader && leader.Region != home)) switch
    {
        0 => "Everything is back, and each region leads its own data again.",
        var count => $"Everything is back. The replicas or the leader of {Display.Many(count, "range")} have not returned home yet.",
    };

    /// <summary>Names whole regions instead of all their nodes.</summary>
    public static string[] Places(ClusterState state, IEnumerable<string> names)
    {
        var nodes = names.ToHashSet(StringComparer.Ordinal);
        var regions = state.Regions.Where(region => state.NodesOf(region).All(node => nodes.Contains(node.Name))).ToArray();
        return
        [
            .. regions,
            .. state.Nodes.Where(node => nodes.Contains(node.Name) && !regions.Contains(node.Region)).Select(static node => node.Name),
        ];
    }

    private static string Verb(int count, string one, string more) => count == 1 ? one : more;
}
