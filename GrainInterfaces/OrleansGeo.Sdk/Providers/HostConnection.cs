using Microsoft.Extensions.DependencyInjection;
using OrleansGeo.Client;
using OrleansGeo.GrainInterfaces;
using OrleansGeo.Sdk.Remote;

namespace OrleansGeo.Sdk.Providers;

/// <summary>Registers the one store that all providers of a host share.</summary>
internal static class HostConnection
{
    private const string OtherStore =
        "The host already has a node, or a client of OrleansGeo with other Endpoints, Region, ApiKey or RequestsMax.";

    /// <summary>Registers the client of a connection string, unless the host has the same one.</summary>
    /// <exception cref="ArgumentException">The connection string is invalid.</exception>
    /// <exception cref="OrleansConfigurationException">The host already has another store.</exception>
    public static GeoConnectionString Add(IServiceCollection services, string connectionString)
    {
        var connection = GeoConnectionString.Parse(connectionString);
        var known = services.FirstOrDefault(static service => service.ServiceType == typeof(GeoConnectionString))?.ImplementationInstance;
        if (known is not GeoConnectionString first || first with { Database = connection.Database } != connection)
        {
            RequireOnlyStore(services).AddConnection(connection);
        }

        DefaultDatabase.Add(services, connection.Database);
        return connection;
    }

    /// <summary>Registers a store of the program, and a client for it.</summary>
    /// <exception cref="OrleansConfigurationException">The host already has another store.</exception>
    public static void Add(IServiceCollection services, IGeoStore store, string database, string? region)
    {
        RequireOnlyStore(services).AddSingleton(store).AddSingleton(new OutsideStore(store))
            .AddGeoClient(options => options.Region ??= region);
        DefaultDatabase.Add(services, database);
    }

    private static IServiceCollection RequireOnlyStore(IServiceCollection services)
    {
        if (services.Any(static service => service.ServiceType == typeof(IGeoStore)))
        {
            throw new OrleansConfigurationException(OtherStore);
        }

        return services.AddTransient<IConfigurationValidator, OnlyStore>();
    }

    // A store that is registered later would be ignored.
    private sealed class OnlyStore(IServiceProvider services) : IConfigurationValidator
    {
        public void ValidateConfiguration()
        {
            if (services.GetService<NodeOnSilo>() is not null || services.GetService<RemoteCluster>() is not null)
            {
                throw new OrleansConfigurationException(OtherStore);
            }
        }
    }
}
