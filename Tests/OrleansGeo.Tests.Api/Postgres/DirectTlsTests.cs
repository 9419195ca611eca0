using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Npgsql;
using OrleansGeo.Tests.Deployment.Certificates;

namespace OrleansGeo.Tests.Api.Postgres;

/// <summary>Clients that begin with the handshake of TLS, as with <c>sslnegotiation=direct</c>.</summary>
public sealed class DirectTlsTests(ShopCluster shop) : IClassFixture<ShopCluster>, IDisposable
{
    private readonly TestAuthority _authority = new();

    public void Dispose() => _authority.Dispose();

    [Theory]
    [InlineData("Direct")]
    [InlineData("Postgres")]
    public async Task Npgsql_connects_in_both_ways(string negotiation)
    {
        await using var host = await StartAsync();
        await using var source = NpgsqlDataSource.Create(
            $"Host=localhost;Port={host.Port};Database=shop;Username=app;SSL Mode=VerifyFull;SSL Negotiation={negotiation};"
            + $"Root Certificate={_authority.Path};Timeout=120;Command Timeout=120");
        await using var select = source.CreateCommand("SELECT 1");
        Assert.Equal(1, await select.ExecuteScalarAsync(TestContext.Current.CancellationToken));
    }

    [Fact]
    public async Task Client_must_name_the_protocol_of_PostgreSQL()
    {
        await using var host = await StartAsync();
        await using var client = await ConnectAsync(host);
        Assert.Equal("FATAL 08P01, closed", await client.ReadAsync());
    }

    [Fact]
    public async Task Encryption_cannot_be_negotiated_again()
    {
        await using var host = await StartAsync();
        await using var client = await ConnectAsync(host, new SslApplicationProtocol("postgresql"));
        Assert.Equal("FATAL 08P01, closed", await client.Packet(RawClient.TlsCode).ReadAsync());
    }

    // A client would take an error of PostgreSQL's protocol for a record of TLS, and report a wrong version number.
    [Fact]
    public async Task Port_without_a_certificate_closes_the_connection_without_an_answer()
    {
        await using var host = await PostgresHost.StartAsync(shop);
        await using var client = await RawClient.OpenAsync(host.Port);
        Assert.Equal("closed", await client.Bytes(0x16030100).ReadAsync());
    }

    private Task<PostgresHost> StartAsync() => PostgresHost.StartAsync(shop, static _ => { }, _authority.Issue("sql"));

    private async Task<RawClient> ConnectAsync(PostgresHost host, params List<SslApplicationProtocol> protocols)
    {
        var trust = new X509ChainPolicy { TrustMode = X509ChainTrustMode.CustomRootTrust, RevocationMode = X509RevocationMode.NoCheck };
        trust.CustomTrustStore.ImportFromPemFile(_authority.Path);
        var client = await RawClient.OpenAsync(host.Port);
        return await client.BeginTlsAsync(
            new() { TargetHost = "localhost", CertificateChainPolicy = trust, ApplicationProtocols = protocols });
    }
}
