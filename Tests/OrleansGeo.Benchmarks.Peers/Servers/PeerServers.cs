using OrleansGeo.Security;

namespace OrleansGeo.Benchmarks.Peers.Servers;

/// <summary>The three servers of a system. Disposing them ends their processes.</summary>
internal abstract class PeerServers : IDisposable
{
    /// <summary>The version of the system.</summary>
    public string Version { get; protected set; } = "";

    /// <summary>The process ids of the servers.</summary>
    public abstract ImmutableArray<int> Processes { get; }

    /// <inheritdoc cref="Clients.ClientJob.Silos"/>
    public virtual ImmutableArray<string> Silos => [];

    /// <summary>The certificate of clients; null without TLS.</summary>
    public virtual CertificateFiles? ClientCertificate => null;

    /// <summary>The connection string of Npgsql for the first server.</summary>
    public virtual string SqlConnection => throw new NotSupportedException("These servers do not speak PostgreSQL's protocol.");

    /// <summary>
    /// Starts the servers for an interface with their data in a folder. Returns when they are ready for clients.
    /// </summary>
    public static Task<PeerServers> StartAsync(
        PeerInterface one, string? silo, string folder, CancellationToken cancellation) => StartAsync(
        one.System switch
        {
            PeerInterface.OrleansGeo => new GeoServers(one.HasTls, silo),
            PeerInterface.Etcd => new EtcdServers(),
            _ => new PostgresServers(),
        },
        folder, cancellation);

    /// <summary>Starts the given servers, and ends them again if that fails.</summary>
    public static async Task<PeerServers> StartAsync(PeerServers servers, string folder, CancellationToken cancellation)
    {
        try
        {
            await servers.StartAsync(folder, cancellation);
            return servers;
        }
        catch
        {
            servers.Dispose();
            throw;
        }
    }

    /// <summary>Returns what clients of an interface need to connect. The leader comes first.</summary>
    public abstract ImmutableArray<string> AddressesOf(PeerInterface one);

    /// <summary>Makes the first server the leader of a table, in a system whose tables have leaders of their own.</summary>
    /// <returns>True if another server was the leader.</returns>
    public virtual Task<bool> LeadOnFirstAsync(string table, CancellationToken cancellation) => Task.FromResult(false);

    public abstract void Dispose();

    protected abstract Task StartAsync(string folder, CancellationToken cancellation);
}
