using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using OrleansGeo.Tables;

namespace OrleansGeo.Client;

/// <summary>Creates the <see cref="GeoClient"/> of a host, for every kind of store and in any order of registration.</summary>
internal static partial class HostedClient
{
    /// <summary>Creates the client with the options and the log of the host.</summary>
    /// <param name="services">The services of the host.</param>
    /// <param name="store">The store.</param>
    /// <param name="nodeRegion">The region of the node in this process; null if there is none.</param>
    public static GeoClient Create(IServiceProvider services, IGeoStore store, string? nodeRegion = null)
    {
        var calls = services.GetRequiredService<IOptions<GeoClientOptions>>().Value;
        var log = services.GetService<ILogger<GeoClient>>();
        return new(store, calls with
        {
            Region = calls.Region ?? services.GetRequiredService<IOptions<HttpGeoStoreOptions>>().Value.Region,
            OnMismatch = calls.OnMismatch ?? (log is null ? null : mismatch => LogMismatch(log, mismatch)),
            NodeRegion = nodeRegion,
        });
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "{Mismatch}")]
    private static partial void LogMismatch(ILogger log, GeoMismatch mismatch);
}
