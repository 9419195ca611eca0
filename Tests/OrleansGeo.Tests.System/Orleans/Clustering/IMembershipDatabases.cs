using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using OrleansGeo.Clustering;
using OrleansGeo.Membership;

namespace OrleansGeo.Tests.Orleans.Clustering;

/// <summary>Three databases, in memory or real, that can be stopped, started and restored.</summary>
internal interface IMembershipDatabases
{
    /// <summary>The timeouts of calls.</summary>
    MajorityClusteringOptions Options { get; }

    /// <summary>Returns new connections to the acceptors of a cluster, like those of another process.</summary>
    IReadOnlyList<IAcceptor> Connect(string clusterId);

    /// <summary>Prepares the databases like 'geo-silo init' before it founds the register.</summary>
    Task PrepareAsync(string clusterId);

    /// <summary>True if the databases are in memory, so that a silo cannot reach them with its options.</summary>
    bool AreInMemory { get; }

    void Stop(int database);

    void Start(int database);

    /// <summary>Copies a stopped database. The returned action restores the copy and needs a stopped database too.</summary>
    Action BackUp(int database);
}

/// <summary>The membership of one cluster in three databases, and the clients that use it.</summary>
internal sealed class Membership : IAsyncDisposable
{
    private readonly List<MembershipRegister> _registers = [];

    private Membership(IMembershipDatabases databases, string clusterId) => (Databases, ClusterId) = (databases, clusterId);

    public IMembershipDatabases Databases { get; }

    public string ClusterId { get; }

    public RecordedLog<MembershipRegister> Log { get; } = new();

    public IOptions<ClusterOptions> Cluster => Options.Create(new ClusterOptions { ClusterId = ClusterId });

    /// <summary>Founds the membership of a new cluster.</summary>
    public static async Task<Membership> FoundAsync(IMembershipDatabases databases)
    {
        var membership = NotFounded(databases);
        await databases.PrepareAsync(membership.ClusterId);
        var acceptors = databases.Connect(membership.ClusterId);
        Assert.IsType<SeatingOutcome.Seated>(await RegisterSeats.FoundAsync(acceptors, CancellationToken.None));
        await DisposeAsync(acceptors);
        return membership;
    }

    /// <summary>The membership of a cluster that was not founded.</summary>
    public static Membership NotFounded(IMembershipDatabases databases) => new(databases, $"c-{Guid.NewGuid():N}");

    /// <summary>Creates a register client, like that of another process.</summary>
    public MembershipRegister Register(TimeProvider? time = null)
    {
        var register = new MembershipRegister(Databases.Connect(ClusterId), Databases.Options, time ?? TimeProvider.System, Log);
        lock (_registers)
        {
            _registers.Add(register);
        }

        return register;
    }

    /// <summary>Creates a membership table, like that of another silo.</summary>
    public MajorityMembershipTable Table() => new(Register(), Cluster);

    /// <summary>Creates a gateway list, like that of another client.</summary>
    public MajorityGatewayListProvider Gateways(GatewayOptions? options = null) => new(Register(), Options.Create(options ?? new()));

    /// <summary>Adds the services that a silo or client needs to reach the databases in addition to its options.</summary>
    public void Use(IServiceCollection services)
    {
        if (Databases.AreInMemory)
        {
            services.AddSingleton(Register());
        }
    }

    /// <summary>Sets the options of a silo or client.</summary>
    public void CopyTo(MajorityClusteringOptions options)
    {
        (options.CallTimeout, options.Register) = (Databases.Options.CallTimeout, Databases.Options.Register);
        foreach (var database in Databases.Options.Databases)
        {
            options.Databases.Add(database);
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var register in _registers)
        {
            await register.DisposeAsync();
        }
    }

    private static async Task DisposeAsync(IEnumerable<IAcceptor> acceptors)
    {
        foreach (var acceptor in acceptors.OfType<IAsyncDisposable>())
        {
            await acceptor.DisposeAsync();
        }
    }
}
