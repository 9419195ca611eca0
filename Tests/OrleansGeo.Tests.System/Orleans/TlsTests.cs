using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orleans;
using Orleans.Hosting;
using Orleans.Runtime;
using OrleansGeo.Sdk;
using OrleansGeo.Security;
using OrleansGeo.Tests.Deployment.Certificates;

namespace OrleansGeo.Tests.Orleans;

/// <summary>Silos and clients with certificates, over real connections.</summary>
public sealed class TlsTests : IAsyncDisposable
{
    private readonly TestAuthority _authority = new();
    private readonly TestAuthority _foreign = new();
    private readonly List<IHost> _hosts = [];

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public async ValueTask DisposeAsync()
    {
        foreach (var host in Enumerable.Reverse(_hosts))
        {
            await host.StopAsync(new CancellationToken(canceled: true));
            host.Dispose();
        }

        _authority.Dispose();
        _foreign.Dispose();
    }

    [Fact]
    public async Task Silos_with_certificates_of_one_authority_form_a_cluster_for_clients()
    {
        var first = await StartAsync(new Node(_authority.Issue("n1")));
        await StartAsync(new Node(_authority.Issue("n2"), first.SiloPort));
        Assert.Equal(2, await MembersAsync(await ClientAsync(first, _authority.Issue("app", CertificateUses.Client))));
    }

    [Fact]
    public async Task Client_certificate_is_accepted_on_the_client_port_but_not_between_silos()
    {
        var first = await StartAsync(new Node(_authority.Issue("n1")));
        var app = _authority.Issue("app", CertificateUses.Client);
        Assert.False(await IsRefusedAsync(first, first.GatewayPort, app));
        Assert.True(await IsRefusedAsync(first, first.SiloPort, app));
    }

    [Fact]
    public async Task Silo_without_a_node_refuses_limited_certificates_on_both_ports()
    {
        var first = await StartAsync(new Node(_authority.Issue("n1")));
        var grants = CertificateGrants.CreateExtension("admin:*");
        foreach (var isCritical in new[] { true, false })
        {
            grants.Critical = isCritical;
            var app = _authority.Issue("app", extensions: grants);
            Assert.True(await IsRefusedAsync(first, first.GatewayPort, app));
            Assert.True(await IsRefusedAsync(first, first.SiloPort, app));
        }
    }

    [Fact]
    public async Task Missing_or_foreign_certificates_and_unencrypted_connections_are_refused()
    {
        var first = await StartAsync(new Node(_authority.Issue("n1")));
        foreach (var port in new[] { first.SiloPort, first.GatewayPort })
        {
            Assert.False(await IsRefusedAsync(first, port, _authority.Issue("n2")));
            Assert.True(await IsRefusedAsync(first, port, _foreign.Issue("n2")));
            Assert.True(await IsRefusedAsync(first, port, null));
            var before = first.Refusals.Count;
            using var plain = new TcpClient();
            await plain.ConnectAsync(IPAddress.Loopback, port, Cancellation);
            await EndAsync(plain.GetStream());
            Assert.Equal(before + 1, first.Refusals.Count);
        }
    }

    [Fact]
    public async Task Replaced_certificate_is_used_without_a_restart()
    {
        var files = _authority.Issue("before");
        var first = await StartAsync(new Node(files));
        var peer = _authority.Issue("n2");
        Assert.Equal("CN=before", await NameAsync(first.SiloPort, peer));
        _authority.IssueTo(files, "after");
        first.Host!.Services.GetRequiredService<Reloaded<CertificateSet>>().Reload();
        Assert.Equal("CN=after", await NameAsync(first.SiloPort, peer));
        Assert.Equal("CN=after", await NameAsync(first.GatewayPort, peer));
        await StartAsync(new Node(_authority.Issue("n3"), first.SiloPort));
        Assert.Equal(2, await MembersAsync(await ClientAsync(first, peer)));
    }

    private static async Task<int> MembersAsync(IClusterClient client) =>
        (await client.GetGrain<IManagementGrain>(0).GetHosts(onlyActive: true)).Count;

    private static async Task<string> NameAsync(int port, CertificateFiles files)
    {
        using var client = new TcpClient();
        await client.ConnectAsync(IPAddress.Loopback, port, Cancellation);
        await using var stream = await EncryptAsync(client.GetStream(), files);
        return stream.RemoteCertificate!.Subject;
    }

    // With TLS 1.3 a client considers the connection open before the silo has checked its certificate. So the test sends bytes that are not
    // an Orleans message, and the silo closes the connection in any case. If it has rejected the certificate, it has logged that before.
    private static async Task<bool> IsRefusedAsync(Node node, int port, CertificateFiles? files)
    {
        var before = node.Refusals.Count;
        using var client = new TcpClient();
        await client.ConnectAsync(IPAddress.Loopback, port, Cancellation);
        var plain = client.GetStream();
        try
        {
            await using var stream = await EncryptAsync(plain, files);
            await EndAsync(stream);
        }
        catch (Exception refused) when (refused is AuthenticationException or IOException)
        {
            // The silo has sent an alert, or closed the connection.
        }

        // It logs a refusal after its alert, and before it closes the connection.
        await EndAsync(plain);
        return node.Refusals.Count > before;
    }

    private static async Task EndAsync(Stream stream)
    {
        var words = new byte[64];
        words.AsSpan().Fill(0x7f);
        try
        {
            await stream.WriteAsync(words, Cancellation);
            while (await stream.ReadAsync(words, Cancellation) > 0)
            {
                // The silo sends a TLS alert at most.
            }
        }
        catch (IOException)
        {
            // The silo has already closed the connection.
        }
    }

    private static async Task<SslStream> EncryptAsync(Stream plain, CertificateFiles? files)
    {
        var stream = new SslStream(plain, leaveInnerStreamOpen: true, static (_, shown, _, _) => shown is not null);
        var options = new SslClientAuthenticationOptions
        {
            TargetHost = "geo",
            ApplicationProtocols = [new SslApplicationProtocol("Orleans1")],
        };
        if (files is not null)
        {
            CertificateSet.Read(files, CertificateUses.Client, DateTimeOffset.UtcNow).Open(options);
        }

        try
        {
            await stream.AuthenticateAsClientAsync(options, Cancellation);
            return stream;
        }
        catch
        {
            await stream.DisposeAsync();
            throw;
        }
    }

    private static IHost HostOf(Node node)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Logging.AddProvider(node.Refusals);
        builder.UseOrleans(silo =>
        {
            var primary = node.PrimaryPort is { } port ? new IPEndPoint(IPAddress.Loopback, port) : null;
            silo.UseLocalhostClustering(node.SiloPort, node.GatewayPort, primary, "geo", "tls");
            silo.UseGeoTls(node.Files);
        });
        return builder.Build();
    }

    private async Task<Node> StartAsync(Node node)
    {
        node.Host = HostOf(node);
        _hosts.Add(node.Host);
        await node.Host.StartAsync(Cancellation);
        return node;
    }

    private async Task<IClusterClient> ClientAsync(Node node, CertificateFiles files)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.UseOrleansClient(client =>
        {
            client.UseLocalhostClustering(node.GatewayPort, "geo", "tls");
            client.UseGeoTls(files);
        });
        var host = builder.Build();
        _hosts.Add(host);
        await host.StartAsync(Cancellation);
        return host.Services.GetRequiredService<IClusterClient>();
    }

    /// <summary>A silo and its log of rejected handshakes.</summary>
    private sealed record Node(CertificateFiles Files, int? PrimaryPort = null)
    {
        public int SiloPort { get; } = FreePorts.Next();

        public int GatewayPort { get; } = FreePorts.Next();

        public RefusalLog Refusals { get; } = new();

        public IHost? Host { get; set; }
    }

    /// <summary>Records failed handshakes.</summary>
    private sealed class RefusalLog : ILoggerProvider, ILogger
    {
        private int _count;

        public int Count => Volatile.Read(ref _count);

        public ILogger CreateLogger(string categoryName) =>
            categoryName.EndsWith("TlsServerConnectionMiddleware", StringComparison.Ordinal)
                ? this
                : Microsoft.Extensions.Logging.Abstractions.NullLogger.Instance;

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
            Interlocked.Increment(ref _count);

        public void Dispose()
        {
        }
    }
}
