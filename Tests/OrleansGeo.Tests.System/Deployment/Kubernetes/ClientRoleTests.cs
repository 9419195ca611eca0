using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Npgsql;
using Orleans;
using Orleans.Configuration;
using Orleans.Hosting;
using Orleans.Messaging;
using Orleans.Runtime;
using OrleansGeo.Clustering;
using OrleansGeo.Membership;
using OrleansGeo.Silo.Deploy;

namespace OrleansGeo.Tests.Deployment.Kubernetes;

/// <summary>The role of clients in the SQL of 'geo-silo deploy', on a real server whose administrator is no superuser.</summary>
public sealed class ClientRoleTests : IDisposable
{
    private const string Cluster = "roles";

    private readonly PostgresServer _server;
    private readonly string _script;

    public ClientRoleTests()
    {
        Assert.SkipWhen(PostgresServer.Missing is not null, PostgresServer.Missing ?? "");
        (_server, _script) = (PostgresServer.Start(), Path.GetTempFileName());
    }

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public void Dispose()
    {
        _server.Dispose();
        File.Delete(_script);
    }

    [Fact]
    public async Task Role_lists_gateways_of_a_single_database_and_nothing_else()
    {
        Create("membership-single.sql", "one");
        Psql("geo", "one", $"""
            INSERT INTO geo_silos_version (cluster, version) VALUES ('{Cluster}', 1);
            INSERT INTO geo_silos (cluster, address, port, generation, name, host, status, gateway, started_at, alive_at)
            VALUES ('{Cluster}', '127.0.0.1', 11111, 1, 'n1', 'n1', 3, 30000, now(), now());
            """);
        await AssertListsGatewayAsync(client => client.UseAdoNetClustering(
            clustering => (clustering.Invariant, clustering.ConnectionString) = ("Npgsql", Connection("geo_clients", "one"))));
        await AssertDeniedAsync("one", "DELETE FROM geo_silos", "UPDATE orleansquery SET querytext = ''");
    }

    // A linearizable read would have to write here, to bring the database that missed the change up to date.
    [Fact]
    public async Task Role_lists_gateways_when_the_remaining_majority_has_different_versions()
    {
        Create("membership-register.sql", "a", "b", "c");
        var acceptors = MembershipRegister.AcceptorsOf(Cluster, Fill(new(), "geo", lost: null));
        Assert.IsType<SeatingOutcome.Seated>(await RegisterSeats.FoundAsync(acceptors, Cancellation));
        await Task.WhenAll(acceptors.Select(static acceptor => acceptor.DisposeAsync().AsTask()));
        using (var silo = HostOf(client => client.UseMajorityClustering(options => Fill(options, "geo", lost: "a"))))
        {
            var table = ActivatorUtilities.CreateInstance<MajorityMembershipTable>(silo.Services);
            var entry = new MembershipEntry
            {
                SiloAddress = SiloAddress.New(IPAddress.Loopback, 11_111, 1),
                SiloName = "n1",
                HostName = "n1",
                Status = SiloStatus.Active,
                ProxyPort = 30_000,
            };
            Assert.True(await table.InsertRow(entry, (await table.ReadAll()).Version.Next()));
        }

        await AssertListsGatewayAsync(client => client.UseMajorityClustering(options => Fill(options, "geo_clients", lost: "c")));
        await AssertDeniedAsync("a", "UPDATE geo_membership_register SET refusal = ''", "DELETE FROM geo_membership_register");
    }

    private static IHost HostOf(Action<IClientBuilder> configure)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.UseOrleansClient(client => configure(client.Configure<ClusterOptions>(static cluster => cluster.ClusterId = Cluster)));
        return builder.Build();
    }

    private static async Task AssertListsGatewayAsync(Action<IClientBuilder> configure)
    {
        using var client = HostOf(configure);
        var list = client.Services.GetRequiredService<IGatewayListProvider>();
        await list.InitializeGatewayListProvider();
        Assert.Equal(30_000, Assert.Single(await list.GetGateways()).Port);
    }

    private async Task AssertDeniedAsync(string database, params string[] writes)
    {
        await using var source = NpgsqlDataSource.Create(Connection("geo_clients", database));
        foreach (var statement in writes.Concat(["SELECT * FROM geo_control", "CREATE TABLE own (id integer)"]))
        {
            await using var command = source.CreateCommand(statement);
            var denied = await Assert.ThrowsAsync<PostgresException>(() => command.ExecuteNonQueryAsync(Cancellation));
            Assert.Equal(PostgresErrorCodes.InsufficientPrivilege, denied.SqlState);
        }
    }

    private MajorityClusteringOptions Fill(MajorityClusteringOptions options, string role, string? lost)
    {
        (options.CallTimeout, options.Register) = (TimeSpan.FromMinutes(2), new() { AcceptorTimeout = TimeSpan.FromMinutes(1) });
        foreach (var name in new[] { "a", "b", "c" })
        {
            options.Databases.Add(new(name, Connection(role, name == lost ? "lost" : name)));
        }

        return options;
    }

    private void Create(string tables, params string[] names)
    {
        // Before PostgreSQL 15, the schema of a new database does not belong to the owner of the database.
        Psql("postgres", "template1", "CREATE ROLE dba LOGIN CREATEDB CREATEROLE; ALTER SCHEMA public OWNER TO dba;");
        foreach (var name in names)
        {
            var database = new PostgresDescription("127.0.0.1", _server.Port, name, "geo", null);
            Psql("dba", "postgres", DatabaseScript.Of(database, "silos"));
            Psql("geo", name, SourceTree.Read($"infra/sql/{tables}") + SourceTree.Read("infra/sql/geo-control.sql"));
            Psql("dba", "postgres", DatabaseScript.OfClients(database, "clients", isOnly: names.Length == 1));
        }
    }

    private void Psql(string role, string database, string script)
    {
        File.WriteAllText(_script, script);
        var (code, _, errors) = InstalledTool.Run(
            "psql", ["-h", "127.0.0.1", "-p", $"{_server.Port}", "-U", role, "-d", database, "-v", "ON_ERROR_STOP=1", "-f", _script],
            "the role of clients was not created");
        Assert.True(code == 0, errors);
    }

    private string Connection(string role, string database) =>
        new NpgsqlConnectionStringBuilder(_server.ConnectionString) { Username = role, Database = database }.ConnectionString;
}
