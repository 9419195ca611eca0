using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using k8s.Models;
using Npgsql;

namespace OrleansGeo.Tests.Deployment.Lab;

/// <summary>
/// A user operates a cluster with helm and kubectl, while clients write. Each test also checks that the cluster becomes healthy and that
/// no acknowledged write is lost. The tests share the cluster, and can run in any order.
/// </summary>
[Long]
public sealed class ChartOnKubernetesTests(Laboratory lab) : IClassFixture<Laboratory>
{
    private static readonly string s_first = LabUser.Regions[0].Name;

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Upgrade_of_all_regions_restarts_one_node_at_a_time() => Assert.Empty(await lab.UnderLoadAsync(async () =>
    {
        var old = lab.Nodes.ToArray();
        lab.User.Image = "registry.example/orleansgeo:2";
        await Task.WhenAll(lab.Regions.Select(region => lab.User.UpgradeAsync(region.Name)));
        Assert.All(lab.Nodes, pod => Assert.Equal(lab.User.Image, pod.Container.Spec.Image));
        await AssertRestartedInTurnAsync(old);
    }));

    [Fact]
    public async Task Drains_in_all_regions_restart_one_node_at_a_time() => Assert.Empty(await lab.UnderLoadAsync(async () =>
    {
        var drained = lab.Regions.Select(static region => (region.Name, Pod: region.Pods.First(Laboratory.IsNode))).ToArray();
        await Task.WhenAll(drained.Select(one => DrainAsync(one.Name, one.Pod)));
        await AssertRestartedInTurnAsync([.. drained.Select(static one => one.Pod)]);
        Assert.All(drained, one => Assert.NotEqual(one.Pod.Spec.Spec.NodeName, NodeOf(one.Pod.Spec.Name()).Spec.Spec.NodeName));
        await Task.WhenAll(drained.Select(one => lab.User.KubectlAsync(one.Name, "uncordon", one.Pod.Spec.Spec.NodeName)));
    }));

    [Fact]
    public async Task Service_has_the_SQL_port_with_TLS_and_a_key_as_the_password() => Assert.Empty(await lab.UnderLoadAsync(async () =>
    {
        var (address, key) = (lab.Regions[0].AddressOf("geo", port: 1)!, await lab.User.ReadSecretAsync("geo-admin", "key"));
        await using var source = NpgsqlDataSource.Create(
            $"Host={address.Address};Port={address.Port};Database=postgres;Username=app;Password={key};SSL Mode=Require;Timeout=120");
        await using var query = source.CreateCommand("SELECT gateway_region()");
        Assert.Equal(s_first, await query.ExecuteScalarAsync(Cancellation));
    }));

    [Fact]
    public async Task Drain_moves_a_membership_database() => Assert.Empty(await lab.UnderLoadAsync(async () =>
    {
        var old = DatabaseOf(lab.Regions[0])!;
        await DrainAsync(s_first, old);
        await lab.Wait.UntilAsync(
            "the database runs again", () => Task.FromResult(DatabaseOf(lab.Regions[0])), pod => pod != old && pod?.IsServing == true);
        await lab.User.KubectlAsync(s_first, "uncordon", old.Spec.Spec.NodeName);
    }));

    [Fact]
    public async Task Node_is_added_and_removed_by_its_value() => Assert.Empty(await lab.UnderLoadAsync(async () =>
    {
        const string Added = "geo-europe-west1-a-1";
        var (region, others) = (lab.Regions[^1].Name, lab.Nodes.ToHashSet());
        lab.User.NodesOfLastRegion = 2;
        await lab.User.UpgradeAsync(region);
        await lab.HealthyAsync();
        await UntilMembersAsync($"{Added} is a member", static members => members.Contains(Added));

        lab.User.NodesOfLastRegion = 1;
        await lab.User.UpgradeAsync(region);
        await UntilMembersAsync($"{Added} has left", static members => !members.Contains(Added));
        await lab.User.KubectlAsync(region, "wait", "--for=delete", $"pvc/data-{Added}", "--timeout=10m");
        Assert.Subset(lab.Nodes.ToHashSet(), others);
    }));

    [Fact]
    public Task Node_with_a_lost_disk_is_replaced() => lab.UnderLoadAsync(async () =>
    {
        const string Pod = "geo-us-east1-a-0";
        await lab.User.KubectlAsync(s_first, "delete", "pvc", $"data-{Pod}", "--wait=false");
        await lab.User.KubectlAsync(s_first, "delete", "pod", Pod, "--now");
        await UntilReplacedAsync(Pod);
    });

    [Fact]
    public Task Node_with_a_damaged_disk_is_replaced() => lab.UnderLoadAsync(async () =>
    {
        // After a restart the rows are in a table file, and not in a cache.
        const string Pod = "geo-us-east1-b-0";
        await lab.User.KubectlAsync(s_first, "delete", "pod", Pod);
        await lab.HealthyAsync();
        var damaged = NodeOf(Pod);
        await FlipBytesAsync(new DirectoryInfo(Path.Combine(damaged.Disk, "data")).GetFiles("*.sst").MaxBy(static file => file.Length)!);

        // Every replica reads its rows. The request fails if the node ends before it has answered.
        using var client = lab.Connect();
        lab.Log.Note($"{await client.SendAsync(HttpMethod.Post, "/v1/ranges:verify")}");
        await UntilReplacedAsync(Pod);
        Assert.Same(damaged, NodeOf(Pod));
    });

    [Fact]
    public async Task Renewed_certificates_have_new_keys_and_need_no_restart() => Assert.Empty(await lab.UnderLoadAsync(async () =>
    {
        var pods = lab.Nodes.Concat(lab.Regions.Select(static region => DatabaseOf(region)!)).Select(static pod => (pod, pod.Restarts))
            .ToArray();

        // The SQL port has the certificate of HTTPS, and does not begin with TLS.
        var ports = pods.SelectMany(static one => one.pod.Container.Spec.Ports.Select(port => (one.pod, port.Name)))
            .Where(static one => one.Name != "sql").ToArray();
        var before = await Task.WhenAll(ports.Select(static one => ReadPublicKeyAsync(one.pod, one.Name)));
        foreach (var region in lab.Regions)
        {
            await lab.User.UpgradeAsync(region.Name);
        }

        foreach (var ((pod, port), old) in ports.Zip(before))
        {
            await lab.Wait.UntilAsync($"{pod.Spec.Name()} has a new {port} key", () => ReadPublicKeyAsync(pod, port), key => key != old);
        }

        Assert.All(pods, static one => Assert.Equal((one.Restarts, null), (one.pod.Restarts, one.pod.Spec.Metadata.DeletionTimestamp)));

        // A node that starts opens new connections to all silos and databases.
        await lab.User.KubectlAsync(s_first, "delete", "pod", "geo-us-east1-c-0");
    }));

    private static LabPod? DatabaseOf(LabRegion region) => region.Pods.FirstOrDefault(static pod => pod.Spec.Name() == "geo-postgres-0");

    // In every block, because only some of them have rows.
    private static async Task FlipBytesAsync(FileInfo file)
    {
        using var handle = File.OpenHandle(file.FullName, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite);
        var bytes = new byte[8];
        for (var at = 0; at + bytes.Length < file.Length; at += 4_096)
        {
            await RandomAccess.ReadAsync(handle, bytes, at, Cancellation);
            await RandomAccess.WriteAsync(handle, Array.ConvertAll(bytes, static one => (byte)~one), at, Cancellation);
        }
    }

    private static async Task<string> ReadPublicKeyAsync(LabPod pod, string port)
    {
        using var connection = new TcpClient();
        await connection.ConnectAsync(pod.Container.EndPointOf(port), Cancellation);
        if (port == "postgres")
        {
            // The message SSLRequest, and its answer.
            await connection.GetStream().WriteAsync(Convert.FromHexString("0000000804D2162F"), Cancellation);
            await connection.GetStream().ReadExactlyAsync(new byte[1], Cancellation);
        }

        string? key = null;
        await using var tls = new SslStream(connection.GetStream(), leaveInnerStreamOpen: false, (_, shown, _, _) =>
        {
            key = shown?.GetPublicKeyString();
            return false;
        });
        await Assert.ThrowsAsync<AuthenticationException>(() => tls.AuthenticateAsClientAsync(LabClient.Host));
        return Assert.IsType<string>(key);
    }

    private LabPod NodeOf(string name) => lab.Nodes.Single(pod => pod.Spec.Name() == name);

    private Task<string> DrainAsync(string region, LabPod pod) =>
        lab.User.KubectlAsync(region, "drain", pod.Spec.Spec.NodeName, "--ignore-daemonsets");

    // Each of the pods must have ended after the successor of the one before it was ready.
    // The permit passes on when the new process answers its peers. The readiness probe may notice that process only after the next pod has
    // ended. UnderLoadAsync shows that no request fails.
    private async Task AssertRestartedInTurnAsync(LabPod[] old)
    {
        await lab.HealthyAsync();
        var gaps = old.Select(pod => (Pod: pod.Spec.Name(), From: pod.EndedAt!.Value, Until: NodeOf(pod.Spec.Name()).StartedAt!.Value))
            .OrderBy(static gap => gap.From).ToArray();
        Assert.All(gaps.Zip(gaps[1..]), static pair => Assert.True(pair.First.Until < pair.Second.From, $"both were down: {pair}"));
    }

    private Task UntilReplacedAsync(string pod) =>
        UntilMembersAsync($"{pod}~2 has replaced {pod}", members => members.Contains($"{pod}~2") && !members.Contains(pod));

    private async Task UntilMembersAsync(string what, Func<string[], bool> holds)
    {
        using var client = lab.Connect();
        await lab.Wait.UntilAsync(what, () => client.GetAsync("/v1/nodes"), answer => answer.IsOk && holds(
        [
            .. answer.Json["nodes"]!.AsArray().Where(static node => (string?)node!["standing"] != "left")
                .Select(static node => (string)node!["name"]!),
        ]));
    }
}
