using System.Diagnostics.CodeAnalysis;
using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orleans;
using Orleans.Configuration;
using Orleans.Connections.Security;
using Orleans.Hosting;
using Orleans.Runtime;
using OrleansGeo.GrainInterfaces.Streams;
using OrleansGeo.Sdk;
using OrleansGeo.Security;
using OrleansGeo.Tables;
using OrleansGeo.Tests.Deployment.Certificates;
using OrleansGeo.Tests.Engine;
using OrleansGeo.Tests.Orleans.Clustering;
using OrleansGeo.Tests.Orleans.Samples;

namespace OrleansGeo.Tests.Orleans.Sdk;

/// <summary>Clients whose certificates limit their rights, on real connections.</summary>
public sealed class LimitedClientTests(LimitedClientTests.Node node) : IClassFixture<LimitedClientTests.Node>
{
    private const string Refused = "not-allowed";

    private static readonly RequestOptions s_options = new(TimeSpan.FromSeconds(60));
    private static readonly RowWrite s_write = new(WriteKind.Put, [Datum.FromString("tea")], [], Precondition.None);

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("observe", "nodes")]
    [InlineData("read:shop", "read-shop")]
    [InlineData("write:shop,read:bank", "read-shop write-shop read-bank")]
    [InlineData("admin:shop", "read-shop write-shop drop-table")]
    [InlineData("read:*", "nodes ranges read-shop read-bank")]
    [InlineData("own:shop,read:bank", "read-bank")]
    [InlineData("", "")]
    [InlineData(null, "nodes ranges read-shop write-shop read-bank write-bank drop-table drop-database")]
    public async Task Client_may_do_exactly_what_its_certificate_grants(string? grants, string allowed)
    {
        using var host = await ConnectAsync(grants is null ? [] : [CertificateGrants.CreateExtension(grants)]);
        var store = StoreOf(host);
        (string Name, GeoError? Error)[] answers =
        [
            ("nodes", (await store.ListNodesAsync(s_options, Cancellation)).Error),
            ("ranges", (await store.ListRangesAsync(null, s_options, Cancellation)).Error),
            ("read-shop", (await store.ReadRowAsync(new("shop", "items"), s_write.Key, ReadBound.Strong, s_options, Cancellation)).Error),
            ("write-shop", (await store.WriteRowAsync(new("shop", "items"), s_write, s_options, Cancellation)).Error),
            ("read-bank", (await store.ReadRowAsync(new("bank", "items"), s_write.Key, ReadBound.Strong, s_options, Cancellation)).Error),
            ("write-bank", (await store.WriteRowAsync(new("bank", "items"), s_write, s_options, Cancellation)).Error),
            ("drop-table", (await store.DropTableAsync(new("shop", "none"), s_options, Cancellation)).Error),
            ("drop-database", (await store.DropDatabaseAsync("none", s_options, Cancellation)).Error),
        ];
        Assert.Equal(allowed, string.Join(' ', answers.Where(static one => one.Error?.Code != Refused).Select(static one => one.Name)));
        await host.StopAsync(Cancellation);
    }

    [Fact]
    public async Task Refused_request_names_the_missing_right_and_changes_nothing()
    {
        using var host = await ConnectAsync(CertificateGrants.CreateExtension("read:shop,observe"));
        var items = host.Services.GetRequiredService<GeoClient>().Database("shop").Table<Item>("items");
        var refused = await Assert.ThrowsAsync<GeoRequestException>(() => items.PutAsync(new("rum"), cancellation: Cancellation));
        Assert.Equal("This request needs the right write:shop; the certificate app has read:shop, observe.", refused.Error.Detail);

        await StoreOf(host).DropTableAsync(new("shop", "items"), s_options, Cancellation);
        node.AssertLogged("dropTable: not-allowed, key=certificate:app address=");
        Assert.False((await items.GetAsync("rum", cancellation: Cancellation)).Found);
    }

    [Fact]
    public async Task Unreadable_grants_give_no_right()
    {
        using var host = await ConnectAsync(new X509Extension(CertificateGrants.Oid, "admin:*"u8, critical: false));
        var answer = await StoreOf(host).ListNodesAsync(s_options, Cancellation);
        Assert.EndsWith("has no valid grant.", answer.Error?.Detail, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Open_transaction_of_another_database_cannot_be_used_with_its_id()
    {
        using var owner = await ConnectAsync(CertificateGrants.CreateExtension("write:bank"));
        using var other = await ConnectAsync(CertificateGrants.CreateExtension("admin:shop"));
        var begun = await StoreOf(owner).BeginTransactionAsync("bank", new(IdleTimeout: TimeSpan.FromMinutes(5)), s_options, Cancellation);
        var write = new TransactionStep.Write([new("items", s_write)]);
        foreach (var step in new TransactionStep[] { new TransactionStep.Read([]), write, new TransactionStep.Rollback() })
        {
            Assert.Equal(Refused, (await StepAsync(other, "bank", step))?.Code);
            Assert.NotNull(await StepAsync(other, "shop", step));
        }

        Assert.Null(await StepAsync(owner, "bank", write));

        async Task<GeoError?> StepAsync(IHost host, string database, TransactionStep step) =>
            (await StoreOf(host).StepTransactionAsync(database, begun.Value!.Id, step, s_options, Cancellation)).Error;
    }

    [Fact]
    public async Task Gateway_closes_connections_for_grain_calls_of_a_limited_certificate()
    {
        var files = node.Authority.IssueLimited("caller", "admin:*");
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.UseOrleansClient(client => node.Cluster.Connect(client
            .UseConnectionRetryFilter(static (_, _) => Task.FromResult(false))
            .Configure<ConnectionOptions>(static connections => connections.OpenConnectionTimeout = s_options.Timeout)
            .Configure<ClientConnectionOptions>(connections => connections.ConfigureConnection(WithoutOwnChecks(files)))));
        using var host = builder.Build();
        await Assert.ThrowsAnyAsync<OrleansException>(() => host.StartAsync(Cancellation));
        node.AssertLogged("The certificate caller has limited rights and may not call grains");
    }

    [Fact]
    public void Orleans_client_with_a_limited_certificate_says_how_to_connect()
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.UseOrleansClient(client => node.Cluster.Connect(client.UseGeoTls(node.Authority.IssueLimited("app", "observe"))));
        using var host = builder.Build();
        var refused = Assert.Throws<OrleansConfigurationException>(host.Services.GetRequiredService<IClusterClient>);
        Assert.Contains("cannot call grains. Connect with AddRemoteOrleansGeo", refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Limited_certificate_with_any_other_fault_opens_no_stream()
    {
        using var foreign = new TestAuthority();
        var grants = CertificateGrants.CreateExtension("read:shop");
        var valid = node.Authority.Issue("app", extensions: grants);
        (await OpenAsync(valid)).Close();
        CertificateFiles[] faulty =
        [
            foreign.Issue("app", extensions: grants),
            node.Authority.Issue("expired", fromDays: -2, toDays: -1, extensions: grants),
            node.Authority.Issue("server", CertificateUses.Server, extensions: grants),
            node.Authority.Issue("unknown", extensions: [grants, new("2.999.1", [5, 0], critical: true)]),
            WithEditedGrant(valid),
        ];
        foreach (var files in faulty)
        {
            await Assert.ThrowsAsync<IOException>(() => OpenAsync(files));
        }

        Task<OutgoingStream> OpenAsync(CertificateFiles files) => OutgoingStream.OpenAsync(
            new(node.Cluster.Services.First(), WithoutOwnChecks(files), Cancellation), node.Cluster.Gateways[0],
            new(node.Cluster.Id, "", StreamGreeting.StoreChannel), Cancellation);
    }

    [Fact]
    public async Task Client_that_no_gateway_accepts_does_not_start()
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddRemoteOrleansGeo(client => client
            .UseLocalhostClustering(node.Cluster.Gateways[0].Port, clusterId: "another")
            .UseGeoTls(node.Authority.IssueLimited("app", "observe"))
            .Configure<ConnectionOptions>(static connections => connections.OpenConnectionTimeout = TimeSpan.FromMilliseconds(1))
            .UseConnectionRetryFilter(static (_, _) => Task.FromResult(false)));
        using var host = builder.Build();
        var refused = await Assert.ThrowsAsync<SiloUnavailableException>(() => host.StartAsync(Cancellation));
        Assert.StartsWith("No gateway accepted this client.", refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Limited_client_uses_its_region_and_leaves_it_when_lost()
    {
        await using var cluster = await TcpCluster.StartAsync(node.Secure, "us-west1-a", "us-east1-a", "europe-west1-a");
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddRemoteOrleansGeo(client =>
        {
            cluster.Connect(client.UseGeoTls(node.Authority.IssueLimited("app", "observe")));
            Connecting.ToRegion(client, TimeSpan.FromSeconds(1));
        });
        using var host = builder.Build();
        await host.StartAsync(Cancellation);
        await UsesOnlyAsync("europe-west1");
        await cluster.KillAsync("europe-west1-a");
        await UsesOnlyAsync("us-east1");

        async Task UsesOnlyAsync(string region)
        {
            for (var inRow = 0; inRow < 20; Cancellation.ThrowIfCancellationRequested())
            {
                inRow = (await StoreOf(host).GetClusterAsync(s_options, Cancellation)).Value?.Region == region ? inRow + 1 : 0;
            }
        }
    }

    [SuppressMessage("Performance", "CA1859", Justification = "The operations are default methods of the interface.")]
    private static IGeoStore StoreOf(IHost host) =>
        new RetryingStore(host.Services.GetRequiredService<IGeoStore>());

    // Presents a certificate that UseGeoTls would refuse, so that the gateway has to decide.
    private static Action<IConnectionBuilder> WithoutOwnChecks(CertificateFiles files) => connection => connection.UseClientTls(new()
    {
        HandshakeTimeout = s_options.Timeout,
        RemoteCertificateValidation = static (_, _, _) => true,
        OnAuthenticateAsClient = (_, options) =>
        {
            var client = (SslClientAuthenticationOptions)options.SslClientAuthenticationOptions;
            (client.TargetHost, client.LocalCertificateSelectionCallback) = ("geo", null);
            client.ClientCertificateContext = SslStreamCertificateContext.Create(
                X509Certificate2.CreateFromPemFile(files.Certificate, files.Key), null, offline: true);
        },
    });

    private static CertificateFiles WithEditedGrant(CertificateFiles files)
    {
        using var certificate = X509CertificateLoader.LoadCertificateFromFile(files.Certificate);
        var bytes = certificate.RawData;
        "read:bank"u8.CopyTo(bytes.AsSpan(bytes.AsSpan().IndexOf("read:shop"u8)));
        File.WriteAllText(files.Certificate, PemEncoding.WriteString("CERTIFICATE", bytes));
        return files;
    }

    private async Task<IHost> ConnectAsync(params X509Extension[] extensions)
    {
        var folder = Directory.CreateDirectory($"{node.Authority.Path}-{Guid.NewGuid():N}").FullName;
        node.Authority.IssueTo(new($"{folder}/tls.crt", $"{folder}/tls.key", null), "app", CertificateUses.Client, extensions: extensions);
        File.Copy(node.Authority.Path, $"{folder}/ca.crt");
        var builder = Host.CreateEmptyApplicationBuilder(null);
        Connecting.WithLimitedRights(builder, node.Cluster.Gateways, node.Cluster.Id, folder);
        builder.Services.Configure<GeoClientOptions>(static options => options.Timeout = s_options.Timeout);
        var host = builder.Build();
        await host.StartAsync(Cancellation);
        return host;
    }

    /// <summary>A node with certificates, and two databases.</summary>
    public sealed class Node : IAsyncLifetime
    {
        private readonly RecordedLog<Node> _log = new();

        internal TestAuthority Authority { get; } = new();

        internal TcpCluster Cluster { get; private set; } = null!;

        public async ValueTask InitializeAsync()
        {
            Cluster = await TcpCluster.StartAsync(Secure, "us-a");
            var client = new GeoClient(Cluster.Services.First().GetRequiredService<IGeoStore>(), new() { Timeout = s_options.Timeout });
            foreach (var name in new[] { "shop", "bank" })
            {
                var database = await client.EnsureDatabaseAsync(new(name, "us", ["us"]), Cancellation);
                await database.EnsureTableAsync<Item>("items", cancellation: Cancellation);
            }
        }

        public async ValueTask DisposeAsync()
        {
            await Cluster.DisposeAsync();
            Authority.Dispose();
        }

        internal void Secure(ISiloBuilder silo) =>
            silo.UseGeoTls(Authority.Issue("silo")).Services.AddSingleton<ILoggerProvider>(_ => new SingleLog(_log));

        internal void AssertLogged(string text) => Assert.Contains(_log.Lines, line => line.Text.Contains(text, StringComparison.Ordinal));
    }

    private sealed class SingleLog(ILogger log) : ILoggerProvider
    {
        public ILogger CreateLogger(string categoryName) => log;

        public void Dispose()
        {
        }
    }

    private sealed record Item(string Id);
}
