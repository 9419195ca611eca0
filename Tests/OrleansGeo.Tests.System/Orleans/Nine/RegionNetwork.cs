using System.Globalization;
using System.Net.NetworkInformation;

namespace OrleansGeo.Tests.Orleans.Nine;

/// <summary>
/// Three regions as Linux network namespaces on one bridge, which is the WAN. To cut a region off, its interface is removed from the
/// bridge. Its links stay up, but packets from and to it are lost. To lose packets in one direction, they are sent to an unused link
/// address, without an error. The host is on the WAN too. Each region has a second link to the host for observers, which is never cut.
/// </summary>
internal sealed class RegionNetwork : IDisposable
{
    private const int Regions = 3;
    private const ulong NetworkAndSystemAdministrator = (1UL << 12) | (1UL << 21);
    private const string UnusedLink = "02:00:00:00:00:fe";
    private readonly string _id = Random.Shared.Next(0x1000, 0xFFFF).ToString("x", CultureInfo.InvariantCulture);
    private readonly int _net = FreeNet();

    public RegionNetwork()
    {
        try
        {
            Make();
        }
        catch
        {
            Dispose();
            throw;
        }
    }

    /// <summary>The reason why this machine cannot create the network; null if it can.</summary>
    public static string? Missing =>
        !OperatingSystem.IsLinux() ? "network namespaces need Linux"
        : (Capabilities() & NetworkAndSystemAdministrator) != NetworkAndSystemAdministrator
            ? "this user may not make network namespaces (CAP_NET_ADMIN and CAP_SYS_ADMIN)"
        : !File.Exists("/usr/sbin/ip") && !File.Exists("/sbin/ip") ? "ip (iproute2) is not installed"
        : null;

    /// <summary>The prefix of all addresses.</summary>
    public string Prefix => $"10.{_net}.0.0/16";

    private string Bridge => $"gb{_id}";

    /// <summary>The address of a region on the WAN.</summary>
    public string WanAddress(int region) => $"10.{_net}.1.{region + 1}";

    /// <summary>The address of a region for observers.</summary>
    public string LookAddress(int region) => $"10.{_net}.{100 + region}.1";

    /// <summary>The command prefix that runs a command in a region.</summary>
    public IReadOnlyList<string> Inside(int region) => ["ip", "netns", "exec", Space(region)];

    /// <summary>Cuts a region off from the others.</summary>
    public void Cut(int region) => Ip($"link set {Wan(region)} nomaster");

    /// <summary>Connects a region again.</summary>
    public void Join(int region) => Ip($"link set {Wan(region)} master {Bridge}");

    /// <summary>Starts to lose all packets from one region to another.</summary>
    public void Lose(int from, int to) => Within(from, $"neigh replace {WanAddress(to)} lladdr {UnusedLink} dev wan nud permanent");

    /// <summary>Stops losing packets from one region to another.</summary>
    public void Find(int from, int to) => Within(from, $"neigh del {WanAddress(to)} dev wan");

    public void Dispose()
    {
        for (var region = 0; region < Regions; region++)
        {
            Posix.Run(["ip", "netns", "del", Space(region)], mayFail: true);
        }

        Posix.Run(["ip", "link", "del", Bridge], mayFail: true);
    }

    // The host routes an address to only one network. Others may belong to the machine, to a running test, or to a test that was killed.
    private static int FreeNet()
    {
        var used = NetworkInterface.GetAllNetworkInterfaces()
            .SelectMany(static link => link.GetIPProperties().UnicastAddresses)
            .Select(static own => own.Address.GetAddressBytes() is [10, var net, _, _] ? net : 0);
        return Enumerable.Range(64, 136).Except(used).First();
    }

    // Root in a container may lack both capabilities.
    private static ulong Capabilities() => Convert.ToUInt64(
        File.ReadLines("/proc/self/status").First(static line => line.StartsWith("CapEff:", StringComparison.Ordinal))[7..].Trim(), 16);

    private void Make()
    {
        Ip($"link add {Bridge} type bridge");
        Ip($"link set {Bridge} up");
        Ip($"addr add 10.{_net}.1.254/24 dev {Bridge}");
        for (var region = 0; region < Regions; region++)
        {
            Ip($"netns add {Space(region)}");
            Ip($"link add {Wan(region)} type veth peer name wan netns {Space(region)}");
            Ip($"link set {Wan(region)} master {Bridge}");
            Ip($"link set {Wan(region)} up");
            Ip($"link add {Look(region)} type veth peer name look netns {Space(region)}");
            Ip($"addr add 10.{_net}.{100 + region}.254/24 dev {Look(region)}");
            Ip($"link set {Look(region)} up");
            Within(region, "link set lo up");
            Within(region, $"addr add {WanAddress(region)}/24 dev wan");
            Within(region, "link set wan up");
            Within(region, $"addr add {LookAddress(region)}/24 dev look");
            Within(region, "link set look up");
        }
    }

    private string Space(int region) => $"geo{_id}r{region}";

    private string Wan(int region) => $"gw{_id}r{region}";

    private string Look(int region) => $"gl{_id}r{region}";

    private void Within(int region, string what) => Posix.Run([.. Inside(region), "ip", .. what.Split(' ')]);

    private static void Ip(string what) => Posix.Run(["ip", .. what.Split(' ')]);
}
