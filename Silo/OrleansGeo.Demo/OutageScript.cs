using System.Security.Cryptography;
using System.Text.Json;

namespace OrleansGeo.Demo;

/// <summary>
/// Injects faults under load and reports their effect. There are two tables, one with the zone goal and one with the region goal. For each
/// table, every region with a surviving node has a client that continuously writes and makes strong and stale reads.
/// </summary>
public sealed class OutageScript(OutagePlan plan, IOutageStage stage, DemoClient client, DemoOutput output)
{
    private const string Database = "/v1/databases/outage";
    private static readonly ImmutableArray<string> s_goals = ["zone", "region"];
    private static readonly TimeSpan s_warmUp = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan s_faultTime = TimeSpan.FromSeconds(8);

    private readonly string _run = Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(4));

    private IReadOnlyList<string> Regions { get; } = [.. stage.Nodes.Select(node => node.Region).Distinct(StringComparer.Ordinal)];

    /// <summary>Runs the script. Returns true if no acknowledged write was lost and all clients that had to be served again were.</summary>
    public async Task<bool> RunAsync(CancellationToken stop)
    {
        var scene = await PrepareAsync(stop);
        var clients = await ClientsAsync(scene, stop);
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(stop);
        var running = clients.SelectMany(each => each.Loops).Select(loop => loop.RunAsync(ending.Token)).ToArray();
        await UntilAsync(
            () => clients.All(each => each.Loops.All(loop => loop.Meter.HasAcknowledged)), "Some clients were not served", stop);
        await Task.Delay(s_warmUp, stop);

        output.Line($"Now {plan.What}.");
        foreach (var loop in clients.SelectMany(each => each.Loops))
        {
            loop.Meter.Watch(OutageMeter.Now);
        }

        foreach (var fault in plan.Faults(scene))
        {
            await stage.BreakAsync(fault, stop);
        }

        await Task.Delay(s_faultTime, stop);

        // On a busy machine the recovery can take longer. The report shows how long.
        for (var from = OutageMeter.Now; clients.Any(IsAnyStuck) && OutageMeter.Now - from < stage.RecoveryTimeout;)
        {
            await Task.Delay(20, stop);
        }

        var outages = clients.Select(each => each.Loops.Select(loop => loop.Meter.Read(OutageMeter.Now)).ToArray()).ToArray();
        var healed = await HealAsync(clients, stop);
        await Scripts.StopAsync(ending, running);

        var lost = await Task.WhenAll(clients.Select(each => LostAsync(each, clients, stop)));
        Report(clients, outages, lost, healed);
        return CheckResults(clients, outages, lost);
    }

    private async Task<OutageScene> PrepareAsync(CancellationToken stop)
    {
        var home = Regions[0];
        await client.CreateDatabaseAsync(stage.Url, "outage", Regions, "zone", stop);
        foreach (var goal in s_goals)
        {
            var table = $$"""
                {"name":"{{goal}}_goal","survive":"{{goal}}","primaryKey":["run","region","number"],"columns":[
                {"name":"run","type":"string"},{"name":"region","type":"string"},
                {"name":"number","type":"int64"},{"name":"value","type":"int64"}]}
                """;
            await client.CreateAsync(stage.Url, Database + "/tables", table, stop);
        }

        var leader = await MoveLeasesAsync(home, stop);
        ImmutableArray<string> zones = [.. stage.Nodes.Where(node => node.Region == home).Select(node => node.Zone)];
        return new(home, [leader.Zone, .. zones.Where(zone => zone != leader.Zone)]);
    }

    // Moves the leases of both tables to one node, so that the failure of one zone affects both.
    private async Task<OutageNode> MoveLeasesAsync(string home, CancellationToken stop)
    {
        var reply = await client.RepeatAsync(HttpMethod.Get, stage.Url, "/v1/ranges", null, stop);
        var ranges = reply.Json.GetProperty("ranges").EnumerateArray()
            .Where(range => range.GetProperty("table").GetString()!.StartsWith("outage.", StringComparison.Ordinal)).ToArray();
        var common = ranges.Select(Voters).Aggregate((one, other) => [.. one.Intersect(other)]);
        var leader = stage.Nodes.First(node => node.Region == home && common.Contains(node.Name));
        foreach (var range in ranges)
        {
            if (range.GetProperty("leaseholder").GetString() != leader.Name)
            {
                var path = $"/v1/ranges/{range.GetProperty("id").GetInt64()}/transfer-leader";
                await client.RepeatAsync(HttpMethod.Post, stage.Url, path, $$"""{"node":"{{leader.Name}}"}""", stop);
            }
        }

        output.Line($"Both tables, outage.zone_goal and outage.region_goal, are led by {leader.Name} in {leader.Zone}.");
        return leader;
    }

    private static string[] Voters(JsonElement range) =>
    [
        .. range.GetProperty("replicas").EnumerateArray().Where(replica => replica.GetProperty("role").GetString() == "voter")
            .Select(replica => replica.GetProperty("node").GetString()!),
    ];

    private async Task<ImmutableArray<OutageClient>> ClientsAsync(OutageScene scene, CancellationToken stop)
    {
        var clients = ImmutableArray.CreateBuilder<OutageClient>();
        foreach (var region in Regions)
        {
            if (stage.Nodes.FirstOrDefault(node => node.Region == region && !plan.IsLost(scene, node)) is not { } node)
            {
                continue;
            }

            foreach (var goal in s_goals)
            {
                var (table, log) = ($"{Database}/tables/{goal}_goal", new LoadLog(_run, region, goal));
                await client.RepeatAsync(HttpMethod.Put, node.Address, $"{table}/rows/{log.RowPath}/0", """{"value":0}""", stop);
                clients.Add(new(
                    node, goal, table, log, new(goal == "region", region == scene.Home),
                    [.. Enum.GetValues<LoadKind>().Select(kind => new LoadLoop(client, node.Address, table, kind, log))]));
            }
        }

        return clients.ToImmutable();
    }

    private async Task<TimeSpan> HealAsync(ImmutableArray<OutageClient> clients, CancellationToken stop)
    {
        output.Line("Now everything is repaired.");
        var from = OutageMeter.Now;
        await stage.RepairAsync(stop);
        await UntilAsync(
            () => clients.All(each => each.Loops.All(loop => loop.Meter.HasAcknowledgedSince(from))),
            "Some clients were not served again",
            stop);
        var healed = OutageMeter.Now - from;
        await UntilAsync(
            () => clients.All(each => each.Loops.All(loop => loop.Meter.HasAcknowledgedSince(from + healed))),
            "Some clients were no longer served",
            stop);
        return healed;
    }

    // Returns how many acknowledged writes are lost. Makes strong reads of the writer's rows from another region, page by page.
    private async Task<int> LostAsync(OutageClient writer, ImmutableArray<OutageClient> clients, CancellationToken stop)
    {
        var reader = clients.FirstOrDefault(other => other.Node.Region != writer.Node.Region) ?? writer;
        var found = new Dictionary<long, long>();
        string? page = null;
        do
        {
            var query = $"?prefix={_run},{writer.Log.Region}&limit=1000" + (page is null ? "" : $"&page={Uri.EscapeDataString(page)}");
            var reply = await client.RepeatAsync(HttpMethod.Get, reader.Node.Address, $"{writer.Table}/rows{query}", null, stop);
            foreach (var row in reply.Json.GetProperty("rows").EnumerateArray().Select(row => row.GetProperty("row")))
            {
                found[row.GetProperty("number").GetInt64()] = row.GetProperty("value").GetInt64();
            }

            page = reply.Json.GetProperty("next").GetString();
        }
        while (page is not null);
        return Enumerable.Range(1, writer.Log.LastAcknowledged).Count(number => found.GetValueOrDefault(number) != number);
    }

    private void Report(
        ImmutableArray<OutageClient> clients, (TimeSpan Longest, bool IsOpen)[][] outages, int[] lost, TimeSpan healed)
    {
        output.Line();
        output.Line("The longest time without an acknowledgement, from the fault until its repair:");
        output.Table(
            [
                "region", "client at", "goal", "write outage", "strong read outage", "stale read outage", "acknowledged", "failed",
                "unknown", "LOST",
            ],
            clients.Select((each, i) => (IReadOnlyList<string>)
            [
                each.Node.Region, each.Node.Name, each.Goal, .. outages[i].Select(Text),
                $"{each.Log.LastAcknowledged}", $"{each.Loops.Sum(loop => loop.Failed)}", $"{each.Loops.Sum(loop => loop.Unknown)}",
                $"{lost[i]}",
            ]));
        output.Line("The columns acknowledged and LOST count writes; failed and unknown count writes and reads.");
        output.Line("All acknowledged writes were checked at the end.");
        output.Line($"After the repair, all clients were served again within {healed.TotalSeconds:F2} s.");
    }

    private bool CheckResults(ImmutableArray<OutageClient> clients, (TimeSpan Longest, bool IsOpen)[][] outages, int[] lost)
    {
        var complaints = new List<string>();
        for (var i = 0; i < clients.Length; i++)
        {
            var (each, at) = (clients[i], $"{clients[i].Node.Region}, {clients[i].Goal} goal");
            complaints.AddRange(lost[i] == 0 ? [] : [$"{at}: {lost[i]} acknowledged writes are LOST"]);
            for (var j = 0; j < each.Loops.Length; j++)
            {
                var (loop, missed) = (each.Loops[j], each.Loops[j].Missed);
                complaints.AddRange(missed == 0 ? [] : [$"{at}: {missed} strong reads missed an acknowledged write"]);
                complaints.AddRange(IsStuck(each, loop, outages[i][j]) ? [$"{at}: {loop.Kind} did not recover by itself"] : []);
            }
        }

        foreach (var complaint in complaints)
        {
            output.Line($"FAILED: {complaint}");
        }

        output.Line(complaints.Count == 0
            ? "No write was lost, and all clients that had to be served again were."
            : $"{complaints.Count} checks failed.");
        return complaints.Count == 0;
    }

    private bool IsAnyStuck(OutageClient client) => client.Loops.Any(loop => IsStuck(client, loop, loop.Meter.Read(OutageMeter.Now)));

    private bool IsStuck(OutageClient client, LoadLoop loop, (TimeSpan Longest, bool IsOpen) outage) =>
        outage.IsOpen && outage.Longest > s_faultTime / 2 && plan.MustServe(loop.Kind, client.View);

    private static string Text((TimeSpan Longest, bool IsOpen) outage) =>
        $"{outage.Longest.TotalSeconds:F2} s" + (outage is { IsOpen: true, Longest.TotalSeconds: > 1 } ? ", to the end" : "");

    private async Task UntilAsync(Func<bool> condition, string failure, CancellationToken stop)
    {
        for (var from = OutageMeter.Now; !condition(); await Task.Delay(20, stop))
        {
            if (OutageMeter.Now - from > stage.RecoveryTimeout)
            {
                throw new DemoFailedException($"{failure} within {stage.RecoveryTimeout.TotalSeconds:F0} s.");
            }
        }
    }

    private sealed record OutageClient(
        OutageNode Node, string Goal, string Table, LoadLog Log, OutageView View, ImmutableArray<LoadLoop> Loops);
}
