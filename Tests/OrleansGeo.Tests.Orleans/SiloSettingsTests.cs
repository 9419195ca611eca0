using System.Net;
using System.Net.Sockets;
using OrleansGeo.Grains;
using OrleansGeo.Security;
using OrleansGeo.Silo;
using OrleansGeo.Tests.Deployment.Certificates;

namespace OrleansGeo.Tests.Orleans;

/// <summary>The errors of a silo with invalid settings before it starts: one clear line for each.</summary>
public sealed class SiloSettingsTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("geo-silo-");

    private string ClusterPath => Path.Combine(_folder.FullName, "cluster.json");

    private SiloSettings Good => new()
    {
        Name = "n1",
        Region = "r1",
        Zone = "r1-a",
        Data = Path.Combine(_folder.FullName, "data"),
        ClusterFile = ClusterPath,
        SiloPort = 1,
        GatewayPort = 0,
        HttpPort = 2,
    };

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public void Valid_settings_are_accepted() => Assert.Empty(Good.Wrong());

    [Fact]
    public async Task Help_calls_the_program_as_the_documentation_does()
    {
        await using var output = new StringWriter();
        await SiloCommands.Make().Parse(["run", "--help"]).InvokeAsync(new() { Output = output }, TestContext.Current.CancellationToken);
        Assert.Contains("  geo-silo run [options]", output.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public void All_invalid_settings_are_reported_at_once()
    {
        var wrong = new SiloSettings { SiloPort = 70_000, HttpPort = 30_000, Address = "here" }.Wrong().ToArray();
        foreach (var option in new[] { "--name", "--region", "--zone", "--data", "--cluster-file", "--silo-port", "--address" })
        {
            Assert.Single(wrong, line => line.StartsWith(option + " ", StringComparison.Ordinal));
        }

        Assert.Contains("--gateway-port and --http-port are both 30000.", wrong);
    }

    [Fact]
    public void Node_needs_a_cluster_file_or_databases_that_have_it()
    {
        Assert.StartsWith("--cluster-file ", Assert.Single((Good with { ClusterFile = null }).Wrong()), StringComparison.Ordinal);
        Assert.Empty((Good with { ClusterFile = null, Clustering = ["Host=h;Username=geo"] }).Wrong());
    }

    [Fact]
    public void Grain_storages_have_unique_names()
    {
        Assert.Empty((Good with { GrainStorage = ["carts=Host=h;Username=geo", "users=Host=h;Username=geo"] }).Wrong());
        Assert.Equal(
            ["--grain-storage: each storage must be given as NAME=CONNECTION-STRING; 1 of 3 are not.",
                "--grain-storage: the name carts is given 2 times."],
            (Good with { GrainStorage = ["Host=h;Username=geo", "carts=Host=h", "carts=Host=i"] }).Wrong());
    }

    [Fact]
    public void Each_line_of_an_error_begins_with_the_program_name() => Assert.Equal(
        $"geo-silo: one{Environment.NewLine}geo-silo: two", ExitCodes.LinesOf(new("one", "two")));

    [Fact]
    public void Several_machines_need_a_database() =>
        Assert.Contains("--clustering", Assert.Single(
            (Good with { Address = "10.0.0.1", Security = new() { Insecure = true } }).Wrong()), StringComparison.Ordinal);

    [Theory]
    [InlineData("0.0.0.0", false, false, false)]
    [InlineData("10.0.0.1", false, false, false)]
    [InlineData("::", false, false, false)]
    [InlineData("10.0.0.1", true, false, true)]
    [InlineData("10.0.0.1", false, true, true)]
    [InlineData("127.0.0.2", false, false, true)]
    [InlineData("::1", false, false, true)]
    public void REST_for_other_machines_needs_keys(string address, bool keys, bool insecure, bool isGood)
    {
        var settings = Good with
        {
            HttpAddress = address,
            Security = new() { ApiKeys = keys ? "keys" : null, Insecure = insecure },
        };
        Assert.Equal(isGood ? 0 : 1, settings.Wrong().Count(line => line.StartsWith("--api-keys ", StringComparison.Ordinal)));
    }

    [Fact]
    public void Endpoints_for_other_machines_need_a_certificate()
    {
        var open = Good with
        {
            Address = "10.0.0.1",
            HttpAddress = "10.0.0.1",
            Clustering = ["Host=pg"],
            Security = new() { ApiKeys = "keys" },
        };
        Assert.Equal(["--https-certificate", "--tls-certificate"], open.Wrong().Select(static line => line.Split(' ')[0]));
        Assert.Empty((open with { Security = new() { Insecure = true } }).Wrong());
        Assert.Empty((open with
        {
            Security = open.Security with
            {
                HttpsCertificate = "c",
                HttpsKey = "k",
                TlsCertificate = "c",
                TlsKey = "k",
                TlsAuthority = "a",
            },
        }).Wrong());
    }

    [Fact]
    public void Incomplete_certificate_settings_are_refused_on_loopback_too()
    {
        var wrong = (Good with { Security = new() { HttpsKey = "k", TlsAuthority = "a", Insecure = true } }).Wrong();
        Assert.Equal(["--https-certificate", "--tls-certificate,"], wrong.Select(static line => line.Split(' ')[0]));
    }

    [Fact]
    public async Task Unusable_certificates_are_refused()
    {
        ClusterFile.New("c", [new(1, "n1", "r1", "r1-a", null)]).Write(ClusterPath);
        using var authority = new TestAuthority();
        using var foreign = new TestAuthority();
        var (node, other) = (authority.Issue("n1"), authority.Issue("n2"));
        await RefusedAsync(
            Good with { Security = new() { HttpsCertificate = node.Certificate, HttpsKey = other.Key } }, "is not the private key");
        var tls = new SecuritySettings { TlsCertificate = node.Certificate, TlsKey = node.Key, TlsAuthority = foreign.Path };
        await RefusedAsync(Good with { Security = tls }, "is not signed by the authority");
        var clients = authority.Issue("app", CertificateUses.Client);
        await RefusedAsync(
            Good with { Security = tls with { TlsCertificate = clients.Certificate, TlsKey = clients.Key, TlsAuthority = authority.Path } },
            "is not valid for use as");
    }

    [Fact]
    public async Task Unusable_key_file_is_refused()
    {
        ClusterFile.New("c", [new(1, "n1", "r1", "r1-a", null)]).Write(ClusterPath);
        var path = Path.Combine(_folder.FullName, "keys");
        await RefusedAsync(Good with { Security = new() { ApiKeys = path } }, "cannot be read");
        await File.WriteAllTextAsync(path, "x", TestContext.Current.CancellationToken);
        await RefusedAsync(Good with { Security = new() { ApiKeys = path } }, "line 1");
    }

    [Fact]
    public void Cluster_file_is_read_as_it_was_written_and_never_replaced()
    {
        var made = ClusterFile.New("c", [new(1, "n1", "r1", "r1-a", null), new(2, "n2", "r1", "r1-b", "http://h")]);
        made.Write(ClusterPath);
        var read = ClusterFile.Read(ClusterPath);
        Assert.Equal(made.Seeds.AsEnumerable(), read.Seeds);
        Assert.Equal((made.ClusterId, made.TokenSecret), (read.ClusterId, read.TokenSecret));
        Assert.Throws<NodeRefusedException>(() => made.Write(ClusterPath));
    }

    [Theory]
    [InlineData("""{"clusterId":"c","tokenSecret":"AAAA","seeds":[]}""", "secret")]
    [InlineData("""{"clusterId":"","tokenSecret":"AAAA","seeds":[]}""", "cluster id")]
    [InlineData("""{"clusterId":"c"}""", "secret")]
    [InlineData("{", "cannot be read")]
    [InlineData("null", "empty")]
    public void Invalid_cluster_file_is_refused(string text, string words)
    {
        File.WriteAllText(ClusterPath, text);
        var refused = Assert.Throws<NodeRefusedException>(() => ClusterFile.Read(ClusterPath));
        Assert.Contains(words, refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Cluster_file_with_duplicate_node_names_is_refused() =>
        Assert.Contains(
            "two nodes have the name n1",
            ClusterFile.New(null, [new(1, "n1", "r", "a", null), new(2, "n1", "r", "b", null)]).Wrong(),
            StringComparison.Ordinal);

    [Fact]
    public async Task Labels_that_differ_from_the_cluster_file_are_refused()
    {
        ClusterFile.New("c", [new(1, "n1", "r1", "r1-a", null)]).Write(ClusterPath);
        await RefusedAsync(Good with { Zone = "r1-b" }, "not in r1, r1-b");
        await RefusedAsync(Good with { Name = "n1~2" }, "--name must be 1 to 63 letters");
        await RefusedAsync(Good with { RestartWaitSeconds = -1 }, "--restart-wait-seconds is -1; it must be between 0 and 86400");
        await RefusedAsync(Good with { AdvertiseHttp = "n2:7100" }, "--advertise-http is n2:7100");
        await RefusedAsync(Good with { KeepVersionsHours = 0 }, "--keep-versions-hours is 0; it must be between 1 and 8760");
        await RefusedAsync(
            Good with { TimeUntilDeadSeconds = 5 }, "--time-until-dead-seconds is 5; it must be between 10 and 604800");
        await RefusedAsync(Good with { MergeAfterSeconds = -1 }, "--merge-after-seconds is -1; it must be between 0 and 604800");
        await RefusedAsync(Good with { MinFreeDiskMb = -1 }, "--min-free-disk-mb is -1; it must be 0 or more");
        await RefusedAsync(Good with { SlowRequestMs = 60_001 }, "--slow-request-ms is 60001; it must be between 0 and 60000");
        await RefusedAsync(Good with { AuditLog = "/nowhere/audit.log" }, "--audit-log /nowhere/audit.log cannot be written: ");
        await RefusedAsync(Good with { MemoryMb = 0 }, "--memory-mb is 0; it must be 1 or more");
        await RefusedAsync(Good with { DrainSeconds = -1 }, "--drain-seconds is -1; it must be between 0 and 600");
    }

    [Fact]
    public async Task Used_port_is_refused()
    {
        ClusterFile.New("c", [new(1, "n1", "r1", "r1-a", null)]).Write(ClusterPath);
        using var taken = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        taken.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        taken.Listen();
        var port = ((IPEndPoint)taken.LocalEndPoint!).Port;
        await RefusedAsync(Good with { SiloPort = port }, $"--silo-port {port}");
    }

    [Fact]
    public async Task Empty_data_directory_starts_as_a_seed_only_once_after_init()
    {
        var init = InitCommand.Make().Parse(["--cluster-file", ClusterPath, "--seed", "n1=r1/r1-a", "--seed", "n3=r1/r1-a"]);
        Assert.Equal(ExitCodes.Done, await init.InvokeAsync(cancellationToken: TestContext.Current.CancellationToken));
        var settings = Good with { SiloPort = FreePorts.Next(), HttpPort = FreePorts.Next() };
        Assert.True(await StartsAsSeedAsync(settings));
        Assert.False(await StartsAsSeedAsync(settings with { Name = "n2" }));
        Assert.False(await StartsAsSeedAsync(settings with { Join = true }));

        Assert.Null(await IFirstStart.Of(settings, "any").RemoveAsync());
        Assert.False(await StartsAsSeedAsync(settings));
        Assert.True(await StartsAsSeedAsync(settings with { FirstStart = true }));
        Assert.True(await StartsAsSeedAsync(settings with { Name = "n3" }));

        static async Task<bool> StartsAsSeedAsync(SiloSettings settings)
        {
            var copy = settings with { };
            await Preflight.CheckAsync(copy);
            return copy.FirstStart;
        }
    }

    private static async Task RefusedAsync(SiloSettings settings, string words) =>
        Assert.Contains(
            words,
            (await Assert.ThrowsAnyAsync<NodeRefusedException>(() => Preflight.CheckAsync(settings))).Message,
            StringComparison.Ordinal);
}
