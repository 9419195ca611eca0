using System.Text.Json;
using OrleansGeo.Hosting;
using OrleansGeo.Simulation.Scenarios;

namespace OrleansGeo.Patterns;

/// <summary>
/// Multi-active by consensus: the engine of OrleansGeo, unchanged, on the nine nodes of the demo. The rows are in a regional table of the
/// home region, and all reads are strong. The servers here only translate requests.
/// </summary>
internal sealed class ConsensusCluster(SurvivalGoal goal) : Pattern(
    goal == SurvivalGoal.Zone ? "consensus-zone" : "consensus-region",
    goal == SurvivalGoal.Zone ? "Consensus, zone goal" : "Consensus, region goal",
    [.. WanTopology.Demo.Nodes.Select(static node => node.Id)])
{
    private const string Items = "items";
    private static readonly TableRef s_table = new("geo", "shop");
    private ScenarioHost? _host;

    public override NodeId Primary => Host.LeaseholderOf(s_table);

    private ScenarioHost Host => _host ?? throw new InvalidOperationException("the cluster is not set up");

    public override WanNetwork SetUp(SimWorld world)
    {
        _host = new(world);
        _host.CreateTable(s_table, goal, value: new(Items, DatumType.Json));
        foreach (var key in Shop.FirstRows)
        {
            var write = new RowWrite(WriteKind.Put, ScenarioHost.Key(key), [new(Items, Datum.FromJson("{}"))], Precondition.None);
            var written = _host.Ask(1, store => store.WriteRowAsync(s_table, write, RequestOptions.Default, CancellationToken.None));
            Invariant.Holds(written.IsOk);
        }

        return _host.Cluster.Network;
    }

    public override Server Start(Machine machine)
    {
        Host.Cluster.Restart(machine.Id);
        return new NodeServer(machine, Host);
    }

    public override void Crash(NodeId machine) => Host.Cluster.Crash(machine);

    /// <summary>Compares the commit index of the leader with the logs of all replicas every millisecond.</summary>
    public override long MeasureLag(Lab lab, TimeSpan duration)
    {
        var commits = new Queue<(LogIndex Index, long AtMicros)>();
        long longest = 0;
        for (var end = lab.NowMicros + duration.TotalMicroseconds; lab.NowMicros < end; lab.RunFor(TimeSpan.FromMilliseconds(1)))
        {
            var (committed, everywhere) = Host.ReplicationOf(s_table);
            commits.Enqueue((committed, lab.NowMicros));
            while (commits.TryPeek(out var oldest) && oldest.Index <= everywhere)
            {
                longest = Math.Max(longest, lab.NowMicros - commits.Dequeue().AtMicros);
            }
        }

        return longest;
    }

    private sealed class NodeServer(Machine machine, ScenarioHost host) : Server(machine)
    {
        private static readonly RequestOptions s_options = new(CallTimeout);

        // Like /readyz, this speaks of the node alone: a node without a quorum stays in service, and refuses the requests itself.
        public override Service Service => host.StoreOf(Id) is null ? Service.None : Service.ReadsAndWrites;

        public override Task<Answer> HandleAsync(Request request) =>
            host.StoreOf(Id) is not { } store ? Task.FromResult(Answer.Refused)
            : request.IsWrite ? WriteAsync(store, request)
            : ReadAsync(store, request.Key);

        private static async Task<Answer> ReadAsync(IGeoStore store, string key)
        {
            var read = await store.ReadRowAsync(s_table, ScenarioHost.Key(key), ReadBound.Strong, s_options, CancellationToken.None);
            var answer = read.IsOk
                ? Answer.Found(Rows.Of(JsonSerializer.Deserialize<Dictionary<string, int>>(read.Value.Row[Items].AsJson())!.Keys))
                : read.Error.Code == "row-not-found" ? Answer.Found(Rows.Empty) : Answer.Refused;
            return answer with { ExecutedBy = NodeNamed(read.Meta.ServedBy) };
        }

        // The items are the members of a JSON object, so a merge adds one.
        private static async Task<Answer> WriteAsync(IGeoStore store, Request request)
        {
            var kind = request.Kind switch
            {
                RequestKind.Add => WriteKind.Merge,
                RequestKind.Claim => WriteKind.Insert,
                _ => WriteKind.Put,
            };
            var items = Datum.FromJson($$"""{"{{request.Item}}":1}""");
            var write = new RowWrite(kind, ScenarioHost.Key(request.Key), [new(Items, items)], Precondition.None);
            var written = await store.WriteRowAsync(s_table, write, s_options, CancellationToken.None);
            var answer = written.IsOk ? Answer.Done : written.Error.Kind == GeoErrorKind.AlreadyExists ? Answer.Taken : Answer.Refused;
            return answer with { ExecutedBy = NodeNamed(written.Meta.ServedBy) };
        }

        private static NodeId NodeNamed(string? name) =>
            WanTopology.Demo.Nodes.Select(static node => node.Id).FirstOrDefault(node => node.ToString() == name, NodeId.None);
    }
}
