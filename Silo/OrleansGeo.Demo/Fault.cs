using System.Text.Json;
using OrleansGeo.Api.Requests;
using OrleansGeo.Hosting;
using OrleansGeo.Primitives;

namespace OrleansGeo.Demo;

/// <summary>A fault that the demo can inject.</summary>
internal abstract record Fault
{
    private const long PauseMsMax = 600_000;
    private const long JumpMsMax = 365L * 24 * 3600 * 1000;

    private Fault()
    {
    }

    /// <summary>Nodes crash.</summary>
    public sealed record Crash(ImmutableArray<DemoNode> Nodes) : Fault;

    /// <summary>Crashed nodes restart.</summary>
    public sealed record Restart(ImmutableArray<DemoNode> Nodes) : Fault;

    /// <summary>A node stops running for a while without noticing it.</summary>
    public sealed record Pause(DemoNode Node, TimeSpan For) : Fault;

    /// <summary>Regions are cut off from the others.</summary>
    public sealed record Partition(ImmutableArray<string> Regions, CutDirection Direction) : Fault;

    /// <summary>A node's wall clock jumps.</summary>
    public sealed record Clock(DemoNode Node, TimeSpan By) : Fault;

    /// <summary>Reads a fault. Errors are recorded in the members.</summary>
    public static Fault Read(JsonMembers members, DemoCluster cluster)
    {
        var faults = s_kinds.Select(kind => members.Object(kind.Kind, inner => kind.Read(inner, cluster))).OfType<Fault>().ToList();
        if (faults is [var fault])
        {
            return fault;
        }

        members.Refuse(members.Finish() ?? Refusal.Wrong(
            "body", "one-fault",
            $"The body must have exactly one of these faults: {string.Join(", ", s_kinds.Select(kind => kind.Kind))}."));
        return new Crash([]);
    }

    // After an error a reader returns any fault, which is not used.
    private static readonly (string Kind, Func<JsonMembers, DemoCluster, Fault> Read)[] s_kinds =
    [
        ("crash", static (members, cluster) => new Crash(ReadNodes(members, cluster))),
        ("restart", static (members, cluster) => new Restart(ReadNodes(members, cluster))),
        ("pause", static (members, cluster) => new Pause(ReadNode(members, cluster), ReadMs(members, "ms", 1, PauseMsMax))),
        ("partition", ReadPartition),
        ("clock", static (members, cluster) => new Clock(ReadNode(members, cluster), ReadMs(members, "jumpMs", -JumpMsMax, JumpMsMax))),
    ];

    private static ImmutableArray<DemoNode> ReadNodes(JsonMembers members, DemoCluster cluster)
    {
        var found = new List<ImmutableArray<DemoNode>>();
        Take("node", static node => node.Record.Name);
        Take("zone", static node => node.Record.Zone);
        Take("region", static node => node.Record.Region);
        if (members.Error is null && found.Count != 1)
        {
            members.Refuse(members.Finish() ?? Refusal.Wrong(
                members.Path, "one-target", $"'{members.Path}' must have exactly one target: node, zone or region."));
        }

        return members.Error is null ? found[0] : [];

        void Take(string member, Func<DemoNode, string> labelOf)
        {
            if (members.Text(member) is { } name)
            {
                Known(members, member, name, cluster.Nodes.Select(labelOf));
                found.Add([.. cluster.Nodes.Where(node => labelOf(node) == name)]);
            }
        }
    }

    private static Partition ReadPartition(JsonMembers members, DemoCluster cluster)
    {
        var regions = members.Texts("regions", required: true);
        for (var i = 0; i < regions.Length; i++)
        {
            Known(members, $"regions[{i}]", regions[i], cluster.Regions);
        }

        var distinct = regions.Distinct(StringComparer.Ordinal).Count();
        if (distinct != regions.Length)
        {
            members.Refuse("regions", "duplicate-region", "names a region twice.");
        }
        else if (distinct == 0 || distinct == cluster.Regions.Length)
        {
            members.Refuse("regions", "no-other-side", "must name at least one region, but not all of them.");
        }

        var direction = members.Choice("direction", ("both", CutDirection.Both), ("in", CutDirection.In), ("out", CutDirection.Out));
        return new(regions, direction ?? CutDirection.Both);
    }

    private static DemoNode ReadNode(JsonMembers members, DemoCluster cluster)
    {
        var name = members.RequiredText("node");
        Known(members, "node", name, cluster.Nodes.Select(static node => node.Record.Name));
        return cluster.Find(name) ?? cluster.Nodes[0];
    }

    private static void Known(JsonMembers members, string member, string name, IEnumerable<string> names)
    {
        var known = names.Distinct(StringComparer.Ordinal).ToArray();
        if (!known.Contains(name, StringComparer.Ordinal))
        {
            members.Refuse(member, "unknown-name", $"must be one of {string.Join(", ", known)}, not {DatumText.Quote(name)}.");
        }
    }

    private static TimeSpan ReadMs(JsonMembers members, string member, long least, long most)
    {
        if (members.Element(member) is { ValueKind: not JsonValueKind.Number } other)
        {
            members.Refuse(JsonMembers.WrongType(members.PathOf(member), "a whole number", other));
        }

        return TimeSpan.FromMilliseconds(members.Number(member, least, most, "out-of-range", required: true) ?? 0);
    }
}
