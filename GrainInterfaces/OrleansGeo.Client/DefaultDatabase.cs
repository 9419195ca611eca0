using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using OrleansGeo.Tables;

namespace OrleansGeo.Client;

/// <summary>
/// The database of the connection string of a host. Providers use it unless their options name another one. It is not taken from the
/// registered <see cref="GeoDatabase"/>, because a program may register another one for its own tables.
/// </summary>
internal sealed record DefaultDatabase(string Name)
{
    /// <summary>Registers the name and the <see cref="GeoDatabase"/>, unless the name is null or the host has one already.</summary>
    public static void Add(IServiceCollection services, string? name)
    {
        if (name is not null)
        {
            services.TryAddSingleton(new DefaultDatabase(name));
            services.TryAddSingleton(host => host.GetRequiredService<GeoClient>().Database(name));
        }
    }
}
