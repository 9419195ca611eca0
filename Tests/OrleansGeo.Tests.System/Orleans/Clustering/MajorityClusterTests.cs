using System.Collections.Concurrent;
using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans;
using Orleans.Configuration;
using Orleans.Hosting;
using Orleans.Runtime;
using OrleansGeo.Clustering;
using OrleansGeo.Demo.Silos;
using OrleansGeo.Tests.Membership.Postgres;

namespace OrleansGeo.Tests.Orleans.Clustering;

/// <summary>Runs the tests with databases in memory.</summary>
public sealed class MemoryClusterTests : MajorityClusterTests
{
    private protected override IMembershipDatabases Databases { get; } = new MemoryDatabases();
}

/// <summary>Runs the tests with three real PostgreSQL servers.</summary>
[Collection(PostgresServers.Name)]
[Long]
public sealed class PostgresClusterTests(PostgresFixture fixture) : MajorityClusterTests
{
    private protected override IMembershipDatabases Databases => new PostgresDatabases(fixture.Servers);
}

/// <summary>Real silos over TCP with their membership in a majority of databases, while databases and silos fail.</summary>
public abstract class MajorityClusterTests
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    private protected abstract IMembershipDatabases Databases { get; }

    [Fact]
    public async Task Cluster_without_one_database_forms_evicts_a_killed_silo_and_admits_another()
    {
        await using var membership = await Membership.FoundAsync(Databases);
        var databases = membership.Databases;
        databases.Stop(1);
        try
        {
            await using var cluster = new SiloCluster(membership);
            var killed = await cluster.StartThreeAsync();
            await using var client = await ClusterClient.StartAsync(membership);
            Assert.Equal(3, await client.ActiveSilosAsync());

            await cluster.KillAsync(killed);
            await cluster.UntilAsync(snapshot => snapshot.GetSiloStatus(killed.Address) == SiloStatus.Dead);
            var (row, _) = (await membership.Table().ReadRow(killed.Address)).Members.Single();
            var living = cluster.Running.Select(silo => silo.Address).ToHashSet();
            Assert.Equal(living, row.SuspectTimes!.Select(vote => vote.Item1).ToHashSet());
            Assert.All(cluster.Running, silo => Assert.Empty(silo.Fatal));

            var again = await cluster.StartAsync("c");
            await cluster.UntilAsync(snapshot => snapshot.GetSiloStatus(again.Address) == SiloStatus.Active);
            Assert.Equal(3, (await membership.Gateways().GetGateways()).Count);
            await using var late = await ClusterClient.StartAsync(membership);
            Assert.Equal(3, await late.ActiveSilosAsync());
        }
        finally
        {
            databases.Start(1);
        }
    }

    [Fact]
    public async Task Cluster_without_a_database_majority_keeps_serving_evicts_no_silo_and_recovers()
    {
        await using var membership = await Membership.FoundAsync(Databases);
        var databases = membership.Databases;
        await using var cluster = new SiloCluster(membership);
        var killed = await cluster.StartThreeAsync();
        await using var client = await ClusterClient.StartAsync(membership);
        databases.Stop(0);
        databases.Stop(2);
        try
        {
            // Silos still call each other. Requests for the member list, and new silos, get an error with the reason.
            Assert.Equal(3, await client.LivingAsync(cluster.Running.Select(silo => silo.Address)));
            await Assert.ThrowsAsync<MembershipUnavailableException>(client.ActiveSilosAsync);
            await Assert.ThrowsAsync<MembershipUnavailableException>(() => cluster.StartAsync("d"));
            await cluster.KillAsync(killed);
            await Task.WhenAll(cluster.Running.Select(silo => silo.Table.FailuresAsync(4, Cancellation)));
            Assert.All(cluster.Running, silo => Assert.Equal(SiloStatus.Active, silo.Snapshot.GetSiloStatus(killed.Address)));
        }
        finally
        {
            databases.Start(0);
            databases.Start(2);
        }

        await cluster.UntilAsync(snapshot => snapshot.GetSiloStatus(killed.Address) == SiloStatus.Dead);
        var again = await cluster.StartAsync("d");
        await cluster.UntilAsync(snapshot => snapshot.GetSiloStatus(again.Address) == SiloStatus.Active);
        Assert.All(cluster.Running, silo => Assert.Empty(silo.Fatal));
    }

    [Fact]
    [Long]
    public async Task Delayed_eviction_without_a_majority_does_not_happen()
    {
        await using var membership = await Membership.FoundAsync(Databases);
        await using var cluster = new SiloCluster(membership);
        await cluster.StartThreeAsync();
        var (judge, judged) = (cluster.Running[0], cluster.Running[1]);
        membership.Databases.Stop(0);
        membership.Databases.Stop(2);
        try
        {
            Assert.True(await judge.Host.Services.GetRequiredService<IClusterMembershipService>().TryKill(judged.Address));
            await judge.Table.FailuresAsync(4, Cancellation);
        }
        finally
        {
            membership.Databases.Start(0);
            membership.Databases.Start(2);
        }

        Assert.False(await judge.Table.ChangedAsync(judged.Address, Cancellation));
        Assert.Equal(SiloStatus.Active, (await membership.Table().ReadRow(judged.Address)).Members.Single().Item1.Status);
        Assert.All(cluster.Running, silo => Assert.Empty(silo.Fatal));
    }

    [Fact]
    [Long]
    public async Task Client_that_starts_without_a_majority_connects_when_it_returns()
    {
        await using var membership = await Membership.FoundAsync(Databases);
        var databases = membership.Databases;
        await using var cluster = new SiloCluster(membership);
        await cluster.StartAsync("a");
        Task<ClusterClient> starting;
        databases.Stop(0);
        databases.Stop(2);
        try
        {
            await Assert.ThrowsAsync<MembershipUnavailableException>(() => membership.Gateways().GetGateways());
            starting = ClusterClient.StartAsync(membership);

            // The connection fails at least once in this time, and a client without retries would end here.
            await Assert.ThrowsAsync<TimeoutException>(() => starting.WaitAsync(TimeSpan.FromSeconds(5), Cancellation));
        }
        finally
        {
            databases.Start(0);
            databases.Start(2);
        }

        await using var client = await starting;
        Assert.Equal(1, await client.ActiveSilosAsync());
    }

    /// <summary>A running silo.</summary>
    private sealed record RunningSilo(IHost Host, SiloAddress Address, KillableTable Table, ConcurrentQueue<string> Fatal)
    {
        public ClusterMembershipSnapshot Snapshot => Host.Services.GetRequiredService<IClusterMembershipService>().CurrentSnapshot;
    }

    private sealed class SiloCluster(Membership membership) : IAsyncDisposable
    {
        private readonly List<RunningSilo> _running = [];

        public List<RunningSilo> Running => _running;

        /// <summary>Starts three silos and returns the last one.</summary>
        public async Task<RunningSilo> StartThreeAsync()
        {
            await StartAsync("a");
            await StartAsync("b");
            var last = await StartAsync("c");
            await UntilAsync(static snapshot => snapshot.Members.Values.Count(member => member.Status == SiloStatus.Active) == 3);
            return last;
        }

        public async Task<RunningSilo> StartAsync(string name)
        {
            var fatal = new FatalErrors();
            var builder = Host.CreateEmptyApplicationBuilder(null);
            builder.UseOrleans(silo => Configure(silo, name, fatal));
            var host = builder.Build();
            await SiloStart.RunAsync(host, Cancellation);
            var address = host.Services.GetRequiredService<ILocalSiloDetails>().SiloAddress;
            var started = new RunningSilo(host, address, host.Services.GetRequiredService<KillableTable>(), fatal.Seen);
            _running.Add(started);
            return started;
        }

        /// <summary>Kills a silo without a notice to others: its later writes are dropped and its connections end.</summary>
        public async Task KillAsync(RunningSilo silo)
        {
            _running.Remove(silo);
            silo.Table.Kill();
            await StopAsync(silo, new CancellationToken(canceled: true));
        }

        /// <summary>Waits until a condition condition for the membership of every silo.</summary>
        public Task UntilAsync(Func<ClusterMembershipSnapshot, bool> condition) => Task.WhenAll(_running.Select(async silo =>
        {
            await foreach (var snapshot in
                silo.Host.Services.GetRequiredService<IClusterMembershipService>().MembershipUpdates.WithCancellation(Cancellation))
            {
                if (condition(snapshot))
                {
                    return;
                }
            }
        }));

        public async ValueTask DisposeAsync()
        {
            foreach (var silo in _running)
            {
                silo.Table.Kill();
                await StopAsync(silo, new CancellationToken(canceled: true));
            }
        }

        private static async Task StopAsync(RunningSilo silo, CancellationToken cancellation)
        {
            try
            {
                await silo.Host.StopAsync(cancellation);
            }
            catch (OperationCanceledException)
            {
                // The silo could not stop gracefully, which is the purpose.
            }

            await ((IAsyncDisposable)silo.Host).DisposeAsync();
        }

        private void Configure(ISiloBuilder silo, string name, FatalErrors fatal)
        {
            silo.Configure<ClusterOptions>(options => (options.ClusterId, options.ServiceId) = (membership.ClusterId, "test"));
            silo.Configure<SiloOptions>(options => options.SiloName = name);
            silo.ConfigureEndpoints(
                IPAddress.Loopback, FreePorts.Next(), FreePorts.Next(), listenOnAnyHostAddress: false);
            silo.Configure<ClusterMembershipOptions>(options =>
            {
                options.ProbeTimeout = TimeSpan.FromSeconds(1);
                options.NumMissedProbesLimit = 2;
                options.TableRefreshTimeout = TimeSpan.FromSeconds(2);
                options.IAmAliveTablePublishTimeout = TimeSpan.FromSeconds(2);

                // If a silo's heartbeat is late, as on a busy machine, one vote would be enough to evict it.
                options.NumMissedTableIAmAliveLimit = 1_000;

                // A stopping silo would notify the others.
                options.UseLivenessGossip = false;
            });
            silo.Services.AddSingleton<IFatalErrorHandler>(fatal);
            membership.Use(silo.Services);
            silo.UseMajorityClustering(membership.CopyTo);
            silo.Services.AddSingleton<MajorityMembershipTable>();
            silo.Services.AddSingleton<KillableTable>();
            silo.Services.AddSingleton<IMembershipTable>(services => services.GetRequiredService<KillableTable>());
        }
    }

    private sealed class FatalErrors : IFatalErrorHandler
    {
        public ConcurrentQueue<string> Seen { get; } = new();

        public bool IsUnexpected(Exception exception) => true;

        public void OnFatalException(object? sender = null, string? context = null, Exception? exception = null) =>
            Seen.Enqueue($"{context} {exception}");
    }

    /// <summary>A client that looks like a separate process to the cluster.</summary>
    private sealed class ClusterClient(IHost host) : IAsyncDisposable
    {
        private IManagementGrain Management => host.Services.GetRequiredService<IClusterClient>().GetGrain<IManagementGrain>(0);

        public static async Task<ClusterClient> StartAsync(Membership membership)
        {
            var builder = Host.CreateEmptyApplicationBuilder(null);
            builder.UseOrleansClient(client =>
            {
                client.Configure<ClusterOptions>(options => (options.ClusterId, options.ServiceId) = (membership.ClusterId, "test"));
                membership.Use(client.Services);
                client.UseMajorityClustering(membership.CopyTo);
            });
            var host = builder.Build();
            await host.StartAsync(Cancellation);
            return new(host);
        }

        /// <summary>Counts how many of these silos report their status through the called silo.</summary>
        public async Task<int> LivingAsync(IEnumerable<SiloAddress> silos) =>
            (await Management.GetRuntimeStatistics([.. silos])).Count(statistics => statistics is not null);

        /// <summary>Counts the active silos in the membership as a silo reads it.</summary>
        public async Task<int> ActiveSilosAsync() => (await Management.GetHosts(onlyActive: true)).Count;

        public async ValueTask DisposeAsync()
        {
            await host.StopAsync(CancellationToken.None);
            await ((IAsyncDisposable)host).DisposeAsync();
        }
    }
}
