using System.Globalization;
using dotnet_etcd;
using Etcdserverpb;
using Grpc.Core;
using OrleansGeo.Benchmarks.Peers.Clients;
using OrleansGeo.Testing;

namespace OrleansGeo.Benchmarks.Peers.Servers;

/// <summary>A cluster of three etcd members.</summary>
internal sealed class EtcdServers : PeerServers
{
    // Runs of many minutes write more than the default quota of 2 GiB, because etcd keeps all revisions.
    private const string QuotaBytes = "8589934592";

    private readonly List<Member> _members =
        [.. Enumerable.Range(1, 3).Select(static i => new Member($"m{i}", Address(), Address()))];
    private readonly List<ServerProcess> _processes = [];
    private ImmutableArray<string> _addresses = [];

    public override ImmutableArray<int> Processes => [.. _processes.Select(static process => process.Id)];

    public override ImmutableArray<string> AddressesOf(PeerInterface one) => _addresses;

    public override void Dispose() => _processes.ForEach(static process => process.Dispose());

    protected override async Task StartAsync(string folder, CancellationToken cancellation)
    {
        foreach (var member in _members)
        {
            _processes.Add(new(member.Name, Path.Combine(folder, $"{member.Name}.log"),
            [
                "etcd", "--name", member.Name, "--data-dir", Path.Combine(folder, member.Name), "--quota-backend-bytes", QuotaBytes,
                "--listen-client-urls", member.Client, "--advertise-client-urls", member.Client,
                "--listen-peer-urls", member.Peer, "--initial-advertise-peer-urls", member.Peer,
                "--initial-cluster", string.Join(',', _members.Select(static one => $"{one.Name}={one.Peer}")),
                "--initial-cluster-state", "new", "--logger", "zap", "--log-level", "warn",
            ]));
        }

        var leader = 0;
        foreach (var (i, process) in _processes.Index())
        {
            using var client = EtcdGrpcClient.Connect(_members[i].Client);
            await process.UntilAsync(
                async () =>
                {
                    try
                    {
                        var status = await client.StatusAsync(new StatusRequest(), cancellationToken: cancellation);
                        leader = status.Leader == status.Header.MemberId ? i : leader;
                        Version = status.Version;
                        return status.Leader != 0;
                    }
                    catch (RpcException)
                    {
                        return false;
                    }
                },
                cancellation);
        }

        _addresses = [_members[leader].Client, .. _members.Where((_, i) => i != leader).Select(static member => member.Client)];
    }

    private static string Address() => $"http://127.0.0.1:{FreePorts.Next().ToString(CultureInfo.InvariantCulture)}";

    private sealed record Member(string Name, string Client, string Peer);
}
