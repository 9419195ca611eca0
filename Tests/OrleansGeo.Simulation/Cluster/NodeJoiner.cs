using OrleansGeo.Embedded;
using OrleansGeo.Hosting;
using OrleansGeo.Protocol;
using OrleansGeo.Schema.Cluster;

namespace OrleansGeo.Simulation;

/// <summary>Adds a node to the running cluster during load and faults: it retries until the node is a member.</summary>
internal sealed class NodeJoiner(SimRun run, int number)
{
    private readonly Prng _prng = run.World.Prng.Fork(78 + (ulong)number);

    /// <summary>Joins in an existing zone, a new zone or a new region; sometimes several nodes join at the same time.</summary>
    public async Task RunAsync()
    {
        var places = run.Cluster.Network.Topology.Nodes;
        await Task.Delay(TimeSpan.FromMilliseconds(_prng.Chance(0.8) ? 5_000 : _prng.Between(500, 25_000)), run.Time);
        var place = places[_prng.Below(places.Length)];
        var (region, zone) = _prng.Below(3) switch
        {
            0 => (place.Region, place.Zone),
            1 => (place.Region, $"z{number}"),
            _ => ($"new{number}", "a"),
        };
        await JoinAsync(region, zone);
    }

    /// <summary>Joins in a zone.</summary>
    public Task JoinAsync(string region, string zone) => JoinAsync($"joined{number}", region, zone, isReplacement: false);

    /// <summary>Joins on the silo of a node that lost its disk. It is refused while delayed heartbeats of that node arrive.</summary>
    public Task ReplaceAsync(NodeRecord lost) => JoinAsync(NodeNames.SiloOf(lost.Name), lost.Region, lost.Zone, isReplacement: true);

    private async Task JoinAsync(string name, string region, string zone, bool isReplacement)
    {
        var token = new byte[16];
        _prng.Fill(token);
        var join = new JoinRequest("sim", name, region, zone, null, [.. token]);
        while (true)
        {
            ImmutableArray<EmbeddedNode> members = [.. run.Cluster.Cluster.Nodes.Values.Where(node => node.Store is not null)];
            if (!members.IsEmpty)
            {
                var member = members[_prng.Below(members.Length)].Record.Id;
                var answer = await run.Cluster.Cluster.JoinAsync(member, join, new(TimeSpan.FromSeconds(5)));
                if (answer.IsOk)
                {
                    return;
                }

                if (answer.Error.Kind == GeoErrorKind.Unprocessable || (answer.Error.Kind == GeoErrorKind.AlreadyExists && !isReplacement))
                {
                    run.World.Fail($"{join.Name} was rejected: {answer.Error}");
                }
            }

            await Task.Delay(TimeSpan.FromMilliseconds(_prng.Between(50, 500)), run.Time);
        }
    }
}
